import Foundation
import Glibc
import Logging
import Program
import TestSupport
import Testing

/// Safety contract, 3.1: nothing waits for a log.
struct LogQueueTests {
    private func available(in reader: Int32) -> String {
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        let count = read(reader, &buffer, buffer.count)
        return String(decoding: buffer.prefix(max(count, 0)), as: UTF8.self)
    }

    /// Reads up to the given line.
    private func lines(from reader: Int32, until last: String) async -> [String] {
        var text = ""
        _ = fcntl(reader, F_SETFL, O_NONBLOCK)
        _ = await eventually {
            text += available(in: reader)
            return text.hasSuffix("\(last)\n")
        }
        return text.split(separator: "\n").map(String.init)
    }

    @Test(arguments: [false, true], [0, O_NONBLOCK])
    func stalledReaderGetsEveryLineOrItsCount(isSocket: Bool, flags: Int32) async throws {
        var ends: [Int32] = [0, 0]
        let result = isSocket ? socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends) : pipe(&ends)
        try #require(result == 0)
        _ = fcntl(ends[1], F_SETFL, flags)
        let queue = LogQueue(to: ends[1], capacity: 1000) { "-\($0)" }
        for number in 1...50_000 { queue.add(Array("\(number)\n".utf8)) }
        queue.flush(within: .seconds(3600))
        let numbers = await lines(from: ends[0], until: "50000").compactMap { Int($0) }
        var position = 0
        let isInOrder = numbers.allSatisfy {
            position += $0 < 0 ? -$0 : 1
            return $0 < 0 || $0 == position
        }
        #expect(isInOrder && position == 50_000 && numbers.contains { $0 < 0 })
    }

    @Test func neitherALoggerNorACLibraryWaitsForAStalledLog() async {
        await #expect(processExitsWith: .success) {
            var ends: [Int32] = [0, 0]
            guard pipe(&ends) == 0, dup2(ends[1], STDERR_FILENO) >= 0 else { _exit(1) }
            LoggingSystem.bootstrapHoldfast()
            Thread.detachNewThread {
                sleep(60)
                _exit(1)
            }
            let line = String(repeating: "x", count: 4000)
            for _ in 0..<100 {
                Logger(label: "test").error("\(line)")
                psignal(SIGINT, line)
            }
            _exit(0)
        }
    }

    @Test func linesWaitForTheNextReaderOfANamedPipe() async throws {
        let scratch = try Scratch()
        try #require(mkfifo(scratch.file("log"), 0o600) == 0)
        let first = open(scratch.file("log"), O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        let queue = LogQueue(to: open(scratch.file("log"), O_WRONLY | O_CLOEXEC)) { "-\($0)" }
        close(first)
        queue.add(Array("kept\n".utf8))
        queue.flush(within: .seconds(3600))
        let second = open(scratch.file("log"), O_RDONLY | O_CLOEXEC)
        #expect(await lines(from: second, until: "kept") == ["kept"])
    }

    @Test func flushWritesTheLastLinesAndCountsAnOversizedOne() throws {
        let scratch = try Scratch()
        let queue = LogQueue(to: creat(scratch.file("log"), 0o600), capacity: 10) { "-\($0)" }
        for line in ["longer than the queue\n", "last\n"] { queue.add(Array(line.utf8)) }
        queue.flush(within: .seconds(3600))
        #expect(available(in: open(scratch.file("log"), O_RDONLY | O_CLOEXEC)) == "-1\nlast\n")
    }
}
