import Domain
import FoundationEssentials
import Glibc
import Host
import Logging
import TLS

extension LoggingSystem {
    /// Standard error, one line an event: text on a terminal, JSON otherwise (handbook, 4.4).
    package static func bootstrapHoldfast() {
        let isTerminal = isatty(STDERR_FILENO) == 1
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
        let now = Timestamp(milliseconds: Int64(Date().timeIntervalSince1970 * 1000))
        let line = isText ? text(event, all, now) : json(event, all, now)
        StandardError.write(line)
    }

    private func text(_ event: LogEvent, _ all: Logger.Metadata, _ now: Timestamp) -> String {
        let fields = all.sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value)" }.joined()
        return "\(now) \(event.level.rawValue) \(event.message)\(fields)"
    }

    private func json(_ event: LogEvent, _ all: Logger.Metadata, _ now: Timestamp) -> String {
        var fields = all.mapValues { "\($0)" }
        fields["at"] = now.description
        fields["level"] = event.level.rawValue
        fields["message"] = "\(event.message)"
        fields["program"] = label
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let data = try? encoder.encode(fields)
        return data.map { String(decoding: $0, as: UTF8.self) } ?? "\(event.message)"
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
    /// Writes a line whole, or as much of it as the other end takes before it closes.
    static func write(_ line: String) {
        var rest = Array("\(line)\n".utf8)[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(STDERR_FILENO, $0.baseAddress, $0.count) }
            guard count > 0 || errno == EINTR else { return }
            rest = rest.dropFirst(max(count, 0))
        }
    }
}
