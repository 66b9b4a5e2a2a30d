import Domain

// A file's own time is only an upper bound for that of its data: it may be a copy. Its name and header give a lower
// one, but in an unknown zone. So the time of a backup is a range (safety contract, 3.7).
extension [BackupFacts] {
    /// Sets the times of all files. `zone` is this host's offset from UTC.
    mutating func resolveTimes(in zone: Duration) {
        var dated: [[String]: [DatedFile]] = [:]
        for index in indices {
            guard let file = self[index].file else { continue }
            self[index].point.narrow(to: file.written)
            // A file without a date in its name may have been overwritten since its creation.
            if let header = file.header, !file.name.isDated, file.written.contains(header) {
                self[index].point.time = header
            }
            if let range = file.rangeOfHeader { self[index].point.narrow(to: range) }
            guard let date = file.name.date else { continue }
            let entry = DatedFile(index: index, date: date, created: file.written.lowerBound)
            dated[file.name.series, default: []].append(entry)
        }
        for series in dated.values {
            resolveCopies(among: series.sorted { $0.date.clock > $1.date.clock }, in: zone)
        }
    }

    /// A file is a copy if it was written later after the date in its name than a zone, or the newer files, can explain.
    private mutating func resolveCopies(among newestFirst: [DatedFile], in zone: Duration) {
        // The job presumably runs in this zone or in UTC.
        let presumed: Duration = Swift.min(.zero - zone, .zero)
        var newer: (date: Timestamp, time: Timestamp)?
        for (position, file) in newestFirst.enumerated() where file.delay >= .zero - ZoneOffset.maxEast {
            let date: BackupFileName.Date = file.date
            let maxDelay: Duration = date.precision + (date.isUTC ? .zero : ZoneOffset.maxWest)
            let usual: Duration? = newer.map { $0.time - $0.date }
            var isCopy: Bool = file.delay > maxDelay
            if let newer, newer.date >= date.clock + date.precision, file.created > newer.time { isCopy = true }
            if let older = newestFirst.dropFirst(position + 1).first, file.wasCopied(with: older) { isCopy = true }
            if isCopy, self[file.index].file?.header == nil {
                let delay: Duration = date.isUTC ? .zero : Swift.min(usual ?? presumed, maxDelay)
                let end: Timestamp = date.clock + maxDelay + (date.isUTC ? ZoneOffset.step : .zero)
                self[file.index].point.narrow(to: date.clock + delay...end)
            }
            newer = (date.clock, self[file.index].point.time)
        }
    }
}

private struct DatedFile {
    let index: Int
    let date: BackupFileName.Date
    let created: Timestamp

    var delay: Duration { created - date.clock }

    /// Whether the two were written much closer together than their names say.
    func wasCopied(with older: DatedFile) -> Bool {
        let gap: Duration = date.clock - older.date.clock
        let distance: Duration = max(created - older.created, older.created - created)
        return gap > .seconds(60) && distance < gap / 100
    }
}

private enum ZoneOffset {
    static let maxWest: Duration = .seconds(12 * 3600)
    static let maxEast: Duration = .seconds(14 * 3600)
    /// All zones differ by multiples of this.
    static let step: Duration = .seconds(900)
}

extension BackupFacts.File {
    /// The header's time in this zone, up to the latest that another zone and the file's time allow.
    fileprivate var rangeOfHeader: ClosedRange<Timestamp>? {
        guard let header, header <= written.upperBound else { return nil }
        // The clocks of the job and of the storage may differ by a minute.
        let delay: Duration = min(written.upperBound - header + .seconds(60), ZoneOffset.maxWest)
        return header...header + ZoneOffset.step * Int(delay / ZoneOffset.step) + .seconds(1)
    }
}

extension RecoveryPoint {
    /// Evidence only ever makes a backup older.
    fileprivate mutating func narrow(to range: ClosedRange<Timestamp>) {
        time = min(time, range.lowerBound)
        ended = min(ended ?? range.upperBound, range.upperBound)
    }
}
