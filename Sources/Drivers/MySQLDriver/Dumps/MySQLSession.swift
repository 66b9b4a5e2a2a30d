import Domain
import Driver
import DumpDriver
import Glibc
import Host
import Ports
import Synchronization

/// One connection of the client, which stays open between scripts, and survives the errors of their statements.
final class MySQLSession {
    /// What a script has printed.
    struct Answer: Sendable {
        /// The fields of the lines that begin with `=` and a tab.
        var rows: [[String]] = []
        /// The first other line, which may be a row too.
        var other: String?
        /// Of the first statement that has failed.
        var error: String?
    }

    /// Its ID in the server.
    private(set) var id: String = ""
    private let place: Place
    private let socket: Int32
    private var answers: AsyncStream<Answer>.Iterator

    private init(at place: Place, socket: Int32, answers: AsyncStream<Answer>) {
        (self.place, self.socket, self.answers) = (place, socket, answers.makeAsyncIterator())
    }

    /// The client ends with its input, and so with this process. Its locks end with it.
    static func open<Value>(on server: MySQLServer, _ work: (MySQLSession) async throws(PortError) -> Value)
        async throws(PortError) -> Value
    {
        var ends: [Int32] = [0, 0]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw PortError(.unavailable, "a socket cannot be created: \(errorText(errno))")
        }
        let (near, far): (Int32, Int32) = (ends[0], ends[1])
        defer { for end in ends { close(end) } }
        var command: Command = server.place.command(server.session(["--force", "--unbuffered"]))
        command.arguments = ["sh", "-c", #"exec "$@" <&3 3<&-"#, "sh"] + command.arguments
        command.socket = far
        let limits = CommandLimits(timeout: CommandLimits.day, starting: CommandLimits.slowStartTimeout)
        let process = CommandRun(command, limits: limits)
        let (answers, sink) = AsyncStream<Answer>.makeStream()
        let result: Result<Value, PortError> = await withTaskGroup(of: Void.self) { group in
            group.addTask {
                let reader: Mutex<Reader> = Mutex(Reader(sink: sink))
                _ = await withTaskCancellationHandler {
                    await process.run(output: { piece in reader.withLock { $0.read(piece) } })
                } onCancel: {
                    process.stop()
                }
                shutdown(far, Int32(SHUT_RDWR))
                sink.finish()
            }
            defer { shutdown(near, Int32(SHUT_WR)) }
            let session = MySQLSession(at: server.place, socket: near, answers: answers)
            do throws(PortError) {
                let settings: String = "SET wait_timeout = 86400; \(server.flavor.surveySettings)"
                session.id = try await session.rows("\(settings) SELECT '=', CONNECTION_ID();").first?.first ?? ""
                return .success(try await work(session))
            } catch {
                group.cancelAll()
                return .failure(error)
            }
        }
        return try result.get()
    }

    /// - Throws: ``PortError/Code/rejected`` if a statement fails.
    @discardableResult
    func rows(_ script: String) async throws(PortError) -> [[String]] {
        let answer: Answer = try await answer(to: script)
        if let error = answer.error { throw place.refusal(error) }
        return answer.rows
    }

    /// For a statement whose columns cannot be chosen. Empty if it fails.
    func firstRow(_ statement: String) async throws(PortError) -> [String] {
        let answer: Answer = try await answer(to: "\(statement);")
        return answer.error == nil ? answer.other?.fields(separatedBy: "\t") ?? [] : []
    }

    /// - Throws: only if the connection is lost.
    func answer(to script: String) async throws(PortError) -> Answer {
        await send("\(script)\nSELECT '\(Reader.endMark)';")
        guard let answer = await answers.next() else {
            throw PortError(.unavailable, "\(place.name): the connection to the server was lost")
        }
        return answer
    }

    /// Does not wait for the script to run.
    func send(_ script: String) async {
        let (bytes, socket): ([UInt8], Int32) = (Array("\(script)\n".utf8), socket)
        await DedicatedThread.run {
            var rest: ArraySlice<UInt8> = bytes[...]
            while !rest.isEmpty {
                let count: Int = rest.withUnsafeBytes {
                    Glibc.send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
                }
                guard count >= 0 || errno == EINTR else { return }
                rest = rest.dropFirst(max(count, 0))
            }
        }
    }

    /// Divides the client's output into answers.
    private struct Reader {
        static let endMark: String = "holdfast-end"

        let sink: AsyncStream<Answer>.Continuation
        /// A table may have a checksum for each of 4,096 columns.
        var cutter = LineCutter(maxLength: 1 << 17)
        var answer = Answer()

        mutating func read(_ piece: ArraySlice<UInt8>) {
            for line in cutter.cut(piece) {
                if line == Self.endMark {
                    sink.yield(answer)
                    answer = Answer()
                } else if line.hasPrefix("=\t") {
                    answer.rows.append(Array(line.fields(separatedBy: "\t").dropFirst()))
                } else if line.hasPrefix("ERROR") {
                    answer.error = answer.error ?? line.asShown
                    // The errors from 2000 are the client's own: it has no connection.
                    if line.prefixMatch(of: #/ERROR 20\d\d /#) != nil { sink.finish() }
                } else if answer.other == nil {
                    answer.other = line
                }
            }
        }
    }
}
