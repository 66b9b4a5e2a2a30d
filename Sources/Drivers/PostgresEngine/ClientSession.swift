import Domain
import Driver
import DumpDriver
import Glibc
import Host
import Ports
import Synchronization

/// One connection of `psql` at a place, which stays open between scripts. Its first error ends it.
final class ClientSession {
    /// What a script has printed.
    struct Answer: Sendable {
        /// The fields of the lines that begin with `=` and a tab.
        var rows: [[String]] = []
        /// Of what ``ClientSession/copy(_:)`` has read.
        var checksum = RowChecksum()
    }

    private let name: String
    private let socket: Int32
    private var answers: AsyncStream<Result<Answer, PortError>>.Iterator

    private init(name: String, socket: Int32, answers: AsyncStream<Result<Answer, PortError>>) {
        (self.name, self.socket, self.answers) = (name, socket, answers.makeAsyncIterator())
    }

    /// `psql` ends with its input, and so with this process.
    static func open<Value>(
        to connection: String,
        at place: Place,
        _ work: (ClientSession) async throws(PortError) -> Value
    ) async throws(PortError) -> Value {
        var ends: [Int32] = [0, 0]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw PortError(.unavailable, "a socket cannot be created: \(errorText(errno))")
        }
        let (near, far): (Int32, Int32) = (ends[0], ends[1])
        defer { for end in ends { close(end) } }
        var command: Command = place.command(
            PostgresEngine.client + ["-v", "VERBOSITY=verbose", "--dbname=\(connection)"]
        )
        command.arguments = ["sh", "-c", #"exec "$@" <&3 3<&-"#, "sh"] + command.arguments
        command.socket = far
        let process = CommandRun(
            command,
            limits: CommandLimits(timeout: CommandLimits.day, starting: CommandLimits.slowStartTimeout)
        )
        let (answers, sink) = AsyncStream<Result<Answer, PortError>>.makeStream()
        let result: Result<Value, PortError> = await withTaskGroup(of: Void.self) { group in
            group.addTask {
                let reader: Mutex<Reader> = Mutex(Reader())
                let end: CommandEnd = await withTaskCancellationHandler {
                    await process.run(output: { piece in
                        for answer in reader.withLock({ $0.read(piece) }) { sink.yield(.success(answer)) }
                    })
                } onCancel: {
                    process.stop()
                }
                shutdown(far, Int32(SHUT_RDWR))
                let reason: String = reader.withLock { $0.reason }
                sink.yield(.failure(PortError(.unavailable, "\(place.name): psql: \(end.summary(with: reason))")))
                sink.finish()
            }
            defer { shutdown(near, Int32(SHUT_WR)) }
            let session = ClientSession(name: place.name, socket: near, answers: answers)
            do throws(PortError) {
                // Names and values must not be converted, which may fail or lose characters.
                try await session.rows(
                    "SELECT pg_catalog.getdatabaseencoding() AS encoding \\gset\n\\encoding :encoding"
                )
                return .success(try await work(session))
            } catch {
                group.cancelAll()
                return .failure(error)
            }
        }
        return try result.get()
    }

    /// Runs a script of `psql`. An error of the server has its SQLSTATE in the message.
    @discardableResult
    func rows(_ script: String) async throws(PortError) -> [[String]] { try await answer(to: script).rows }

    /// Runs a script whose only output is that of `COPY … TO STDOUT`.
    func copy(_ script: String) async throws(PortError) -> RowChecksum {
        try await answer(to: "\\echo \(Reader.copyMark)\n\(script)\n\\echo '\\\\.'").checksum
    }

    private func answer(to script: String) async throws(PortError) -> Answer {
        let (bytes, socket): ([UInt8], Int32) = (Array("\(script)\n\\echo \(Reader.endMark)\n".utf8), socket)
        await DedicatedThread.run {
            var rest: ArraySlice<UInt8> = bytes[...]
            while !rest.isEmpty {
                let count: Int = rest.withUnsafeBytes { send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
                guard count >= 0 || errno == EINTR else { return }
                rest = rest.dropFirst(max(count, 0))
            }
        }
        guard let answer = await answers.next() else { throw PortError(.unavailable, "\(name): psql has ended") }
        return try answer.get()
    }
}

extension ClientSession {
    /// Divides the output of `psql` into answers.
    private struct Reader {
        static let endMark: String = "holdfast-end"
        static let copyMark: String = "holdfast-copy"

        private var cutter = LineCutter()
        private var answer = Answer()
        private var isCopying: Bool = false
        private var error: String?
        private var others = FailureReason()

        /// It never quotes a row.
        var reason: String { isCopying ? "COPY has failed; see the server's log" : error ?? others.text }

        mutating func read(_ piece: ArraySlice<UInt8>) -> [Answer] {
            var (rest, complete): (ArraySlice<UInt8>, [Answer]) = (piece, [])
            while !rest.isEmpty {
                if isCopying {
                    guard let used = rest.withUnsafeBufferPointer({ answer.checksum.add($0) }) else { break }
                    (rest, isCopying) = (rest.dropFirst(used), false)
                }
                let end: Int = rest.firstIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? rest.endIndex
                for line in cutter.cut(rest[..<end]) {
                    if line == Self.endMark {
                        complete.append(answer)
                        answer = Answer()
                    } else if line == Self.copyMark {
                        isCopying = true
                    } else if line.hasPrefix("=\t") {
                        answer.rows.append(Array(line.fields(separatedBy: "\t").dropFirst()))
                    } else {
                        if error == nil, line.contains(#/:  [0-9][0-9A-Z]{4}: |:  XX000: /#) { error = line.asShown }
                        others.read(line.asShown)
                    }
                }
                rest = rest[end...]
            }
            return complete
        }
    }
}

/// The number of rows in the text of `COPY`, and a checksum that does not depend on their order. Backups store it.
struct RowChecksum: Sendable {
    private(set) var count: Int = 0
    private(set) var sum: UInt64 = 0
    /// FNV-1a of the present row.
    private var hash: UInt64 = Self.basis

    /// Returns how many of the bytes it has used, once they include the line `\.` that ends the rows.
    mutating func add(_ bytes: UnsafeBufferPointer<UInt8>) -> Int? {
        guard let start = bytes.baseAddress else { return nil }
        // This module is not optimised, and a plain loop is then the fastest by far.
        var (next, present): (UnsafePointer<UInt8>, UInt64) = (start, hash)
        let end: UnsafePointer<UInt8> = start + bytes.count
        while next != end {
            let byte: UInt8 = next.pointee
            next += 1
            guard byte == 10 else {
                present = (present ^ UInt64(truncatingIfNeeded: byte)) &* Self.prime
                continue
            }
            if present == Self.endOfRows { return next - start }
            // Without mixing, two rows could exchange their last bytes unnoticed.
            present = (present ^ present >> 32) &* 0x9E37_79B9_7F4A_7C15
            (count, sum, present) = (count + 1, sum &+ (present ^ present >> 29), Self.basis)
        }
        hash = present
        return nil
    }

    private static let basis: UInt64 = "".fingerprint
    private static let endOfRows: UInt64 = #"\."#.fingerprint
    private static var prime: UInt64 { 0x100_0000_01B3 }
}
