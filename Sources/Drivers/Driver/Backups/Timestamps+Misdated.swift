import Domain

extension [Timestamp] {
    /// For the times of backups in the order in which they were taken: the places of those whose clock was wrong. The
    /// times of the others ascend, and the last is always among them.
    ///
    /// Where the time goes back, either the clock was fast before, or it is slow now. The earlier backups are trusted only
    /// if they are far more than the later ones that they overlap, and the clock has since passed them again.
    var misdated: [Int] {
        var (trusted, next): ([Int], Int) = ([], 0)
        while next < count {
            if let last = trusted.last, self[next] < self[last] {
                let overlapped: Int = trusted.reversed().prefix { self[$0] > self[next] }.count
                if let end = self[next...].firstIndex(where: { $0 >= self[last] }), overlapped > 2 * (end - next) {
                    next = end
                    continue
                }
                trusted.removeLast(overlapped)
            }
            trusted.append(next)
            next += 1
        }
        return Set(indices).subtracting(trusted).sorted()
    }
}
