import Domain
import Testing

@testable import Driver

/// Safety contract, 3.16: only an unbroken log rolls a backup forward.
struct ArchivedLogTests {
    @Test func eachRotationExtendsTheChain() {
        var log = ArchivedLog(batches: [])
        for count in 2...60 {
            archive(Self.files(1...count), from: "3", into: &log, at: count * 100)
            #expect(log.isCurrent(from: "3", with: Self.files(1...count)) == (count > 3))
        }
        let chain = log.chain(from: "3")
        #expect(chain.flatMap(\.marks) == (3...59).map(String.init))
        #expect(chain.count == 3)
        #expect(chain.last?.until == Self.time(6000))
    }

    @Test func chainEndsWhereTheServerRestarted() {
        var log = ArchivedLog(batches: [])
        let files = Self.files(1...6, restartingAt: 4)
        archive(files, from: "1", into: &log, at: 900)
        #expect(log.chain(from: "1").flatMap(\.marks) == ["1", "2", "3"])
        #expect(log.chain(from: "1").last?.until == Self.time(3))
        #expect(!log.isCurrent(from: "1", with: files))
        archive(files, from: "4", into: &log, at: 900)
        #expect(log.isCurrent(from: "4", with: files))
        #expect(log.chain(from: "1").flatMap(\.marks) == ["1", "2", "3"])
    }

    @Test func purgedFileIsNeverSkipped() {
        var log = ArchivedLog(batches: [])
        archive(Self.files(1...2), from: "1", into: &log, at: 100)
        archive(Self.files(3...5), from: "1", into: &log, at: 200)
        #expect(log.chain(from: "1").last?.until == Self.time(100))
        #expect(!log.isCurrent(from: "1", with: Self.files(3...5)))
    }

    @Test func lostBatchEndsTheChainBeforeIt() {
        var log = ArchivedLog(batches: [])
        archive(Self.files(1...70), from: "1", into: &log, at: 900)
        let batches = log.chain(from: "1")
        #expect(batches.map(\.until) == [Self.time(24), Self.time(48), Self.time(900)])
        #expect(ArchivedLog(batches: [batches[0], batches[2]]).chain(from: "1") == [batches[0]])
    }

    private func archive(_ files: [LogFile], from start: String, into log: inout ArchivedLog, at second: Int) {
        while let (batch, _) = log.nextBatch(from: start, among: files, rotatedAt: Self.time(second)) { log.add(batch) }
    }

    private static func time(_ second: Int) -> Timestamp { Timestamp(milliseconds: Int64(second) * 1000) }

    /// Each was last written at the second of its number.
    private static func files(_ numbers: ClosedRange<Int>, restartingAt restart: Int = 1) -> [LogFile] {
        numbers.map {
            LogFile(path: "/\($0)", mark: "\($0)", isContinuation: $0 != restart, modified: time($0), bytes: 1)
        }
    }
}
