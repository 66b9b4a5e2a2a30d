import Domain
import Testing

@testable import PostgresDriver

/// A restore never has less than its recovery point claims.
struct RecoveryAccuracyTests {
    private static func at(_ seconds: Int64) -> Timestamp { Timestamp(milliseconds: seconds * 1000) }
    private static let base = Backup(
        name: "base",
        begin: at(0),
        end: at(0),
        bytes: 1,
        log: .init(timeline: 1, start: LogPosition(bytes: 1 << 24))
    )

    /// Timeline 1 is archived until 103, and timeline 2 from 202 or later. A fork in segment 4 is a plain promotion.
    @Test(arguments: [(2, 102, true), (2, 150, false), (2, 203, true), (4, 150, true)] as [(Int, Int64, Bool)])
    func aTimeBetweenAnAbandonedTimelineAndTheNextIsRefused(fork: Int, time: Int64, isAccepted: Bool) {
        let names = (1...3).map { "00000001000000000000000\($0)" } + (fork...5).map { "00000002000000000000000\($0)" }
        let archive = WALArchive(names + ["00000002.history"], segmentBytes: 1 << 24) { _ in
            "1\t0/\(fork)000100\tfork\n"
        }
        let log = BackupInventory.Log(archive, after: [Self.base]) {
            Self.at(Int64($1.timeline * 100) + Int64($1.number))
        }
        #expect(((try? WALReplay(of: Self.base, to: .time(Self.at(time)), in: log)) != nil) == isAccepted)
    }
}
