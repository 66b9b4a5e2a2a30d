import Domain

/// The earlier timelines of a server's WAL, and where it left each (PostgreSQL 15, 26.3.5).
package struct TimelineHistory: Hashable, Sendable, CustomStringConvertible {
    private let ends: [Int: LogPosition]

    /// Parses a history file: each line has a timeline, where it was left, and why.
    package init(_ text: String) {
        let entries = text.split(separator: "\n").map { $0.split(whereSeparator: { $0 == "\t" || $0 == " " }) }
        let pairs = entries.compactMap { entry -> (Int, LogPosition)? in
            guard entry.count >= 2, let timeline = Int(entry[0]) else { return nil }
            return LogPosition(String(entry[1])).map { (timeline, $0) }
        }
        ends = Dictionary(pairs) { first, _ in first }
    }

    package var description: String {
        ends.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }.joined(separator: ", ")
    }

    /// Where the last of them was left; `nil` if there is none.
    package var last: LogPosition? { ends.max { $0.key < $1.key }?.value }

    /// Where a server with this history left the WAL of another server; `nil` unless that one has all WAL up to there, and this one
    /// was promoted just once since.
    ///
    /// - Parameters:
    ///   - other: the other server's history.
    ///   - timeline: its present timeline.
    ///   - end: the end of its WAL.
    /// - Returns: the position.
    package func fork(from other: TimelineHistory, on timeline: Int, endingAt end: LogPosition) -> LogPosition? {
        guard let (parent, fork) = ends.max(by: { $0.key < $1.key }),
            ends.allSatisfy({ $0.key == parent || other.ends[$0.key] == $0.value }),
            let reached = parent == timeline ? end : other.ends[parent], reached >= fork
        else { return nil }
        return fork
    }

    /// One timeline of a server's WAL.
    package struct Branch: Hashable, Sendable {
        package let timeline: Int
        package let start: LogPosition
        /// `nil` for the current one.
        package let end: LogPosition?
    }

    /// The timelines that lead to that one, and then that one.
    package func branches(upTo timeline: Int) -> [Branch] {
        let timelines: [Int] = ends.keys.sorted() + [timeline]
        let starts: [LogPosition] = [LogPosition(bytes: 0)] + timelines.compactMap { ends[$0] }
        return zip(timelines, starts).map { Branch(timeline: $0, start: $1, end: ends[$0]) }
    }

    /// Whether it includes the whole other history.
    package func begins(as other: TimelineHistory) -> Bool { other.ends.allSatisfy { ends[$0.key] == $0.value } }

    /// Where that timeline was left for the next; `nil` if the WAL was never on it, or still is.
    package func end(of timeline: Int) -> LogPosition? { ends[timeline] }
}

extension LogPosition {
    /// The name of the file with this position, for segments of that size (PostgreSQL 15, 70.2.4).
    package func segment(of bytes: UInt64, on timeline: Int) -> String {
        let number = self.bytes / bytes
        let perLog = (UInt64(1) << 32) / bytes
        return [UInt64(timeline), number / perLog, number % perLog].map {
            let digits = String($0, radix: 16, uppercase: true)
            return String(repeating: "0", count: max(0, 8 - digits.count)) + digits
        }.joined()
    }
}
