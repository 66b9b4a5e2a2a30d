import CErrorStream
import Domain
import FoundationEssentials
import Glibc
import Host
import Logging
import Synchronization
import TLS

extension LoggingSystem {
    /// Standard error, one line an event: text on a terminal, JSON otherwise (handbook, 4.4). Logging never waits.
    package static func bootstrapHoldfast() {
        let isTerminal = isatty(STDERR_FILENO) == 1
        let own = LineLogHandler(label: ProcessInfo.processInfo.processName, isText: isTerminal)
        StandardError.divert(
            to: LogQueue(to: STDERR_FILENO) { count in
                own.line(.warning, "log lines were dropped: standard error did not accept them", ["count": "\(count)"])
            }
        )
        bootstrap { label in LineLogHandler(label: label, isText: isTerminal) }
    }
}

/// Writes each event as one line to standard error.
private struct LineLogHandler: LogHandler {
    var label: String
    var isText: Bool
    var logLevel: Logger.Level = .info
    var metadata: Logger.Metadata = [:]

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        let all = metadata.merging(event.metadata ?? [:]) { _, new in new }
        StandardError.write(line(event.level, event.message, all))
    }

    func line(_ level: Logger.Level, _ message: Logger.Message, _ all: Logger.Metadata) -> String {
        let now = Timestamp(milliseconds: Int64(Date().timeIntervalSince1970 * 1000))
        return isText ? text(level, message, all, now) : json(level, message, all, now)
    }

    private func text(_ level: Logger.Level, _ message: Logger.Message, _ all: Logger.Metadata, _ now: Timestamp)
        -> String
    {
        let fields = all.sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value)" }.joined()
        return "\(now) \(level.rawValue) \(message)\(fields)"
    }

    private func json(_ level: Logger.Level, _ message: Logger.Message, _ all: Logger.Metadata, _ now: Timestamp)
        -> String
    {
        var fields = all.mapValues { "\($0)" }
        fields["at"] = now.description
        fields["level"] = level.rawValue
        fields["message"] = "\(message)"
        fields["program"] = label
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let data = try? encoder.encode(fields)
        return data.map { String(decoding: $0, as: UTF8.self) } ?? "\(message)"
    }
}

extension Logger {
    /// Warns of certificates and revocation lists that expire within 30 days.
    package func warn(of tls: ReloadableTLS) {
        for warning in tls.current.warnings(at: SystemTime().wall, ahead: .seconds(30 * 86_400)) {
            self.warning("\(warning)")
        }
    }
}

enum StandardError {
    private static let queue = AtomicLazyReference<LogQueue>()

    /// Writes a line. It blocks only in a command that has no log.
    static func write(_ line: String) {
        let bytes: [UInt8] = Array("\(line)\n".utf8)
        if let queue = queue.load() { queue.add(bytes) } else { _ = bytes[...].write(to: STDERR_FILENO) }
    }

    /// Also diverts the output of libraries: libpq prints some warnings itself, in the middle of a fence's renewal.
    fileprivate static func divert(to queue: LogQueue) {
        _ = Self.queue.storeIfNil(queue)
        atexit { StandardError.queue.load()?.flush(within: StandardError.maxDelayOfExit) }
        holdfast_divert_stderr { bytes, count in
            guard let log = StandardError.queue.load() else { return }
            let isNext: Bool = log.add(Array(UnsafeRawBufferPointer(start: bytes, count: count)))
            if isNext { log.flush(within: StandardError.maxDelayOfLibrary) }
        }
    }

    /// Enough for a full queue on a busy host.
    private static let maxDelayOfExit: Duration = .seconds(2)
    /// The Swift runtime prints the reason for a crash this way, just before the process dies.
    private static let maxDelayOfLibrary: Duration = .milliseconds(20)
}
