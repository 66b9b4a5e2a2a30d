import ProviderSettings
import Cryptography
import Domain
import FoundationEssentials
import Logging
import Ports
import Synchronization

/// Sends e-mail to each recipient separately, so that one rejected address does not affect the others.
struct EmailNotifier: Notifier {
    private let server: MailServer
    private let sender: String
    private let receivers: [String]
    private let deferred: DeferredMail

    /// - Throws: ``PortError`` `.rejected` that names the parameter or the file.
    init(_ parameters: Parameters, of place: String, _ deferred: DeferredMail) throws(PortError) {
        let parameters = try ProviderParameters(parameters, of: ChannelKind.email, place)
        guard let server = try parameters.text("server").flatMap({ HostAndPort($0) }) else {
            throw parameters.wrong("server", "must be a mail server such as smtp.example.com")
        }
        sender = try parameters.text("from") ?? ""
        receivers =
            if case .list(let items)? = parameters["to"] { items.compactMap(\.scalarText) } else {
                try parameters.text("to").map { [$0] } ?? []
            }
        for (name, addresses) in [("from", [sender]), ("to", receivers)] {
            guard addresses.isEmpty || !addresses.allSatisfy(EmailAddress.isOne) else {
                continue
            }
            throw parameters.wrong(name, "must be an address such as on-call@example.com, without a name")
        }
        self.server = MailServer(
            address: server,
            name: try parameters.text("server") ?? server.host,
            login: try parameters.line(inFile: "login_file").map { Secret($0) },
            trustFile: try parameters.text("trust_file"),
            timeout: try parameters.timeout(usually: .seconds(30))
        )
        self.deferred = deferred
    }

    func deliver(_ notification: Domain.Notification) async throws(PortError) {
        deferred.forget(whatComesBefore: notification, for: receivers)
        let message = EmailMessage(notification, from: sender, to: receivers).text
        var failures: [(receiver: String, error: PortError)] = []
        for (index, receiver) in receivers.enumerated() {
            do throws(PortError) {
                if let refusal = try await send(message, to: receiver) { failures.append((receiver, refusal)) }
            } catch {
                // If the server does not respond, do not wait for it again for the remaining recipients.
                failures += receivers[index...].map { ($0, error) }
                break
            }
        }
        guard failures.count < receivers.count else {
            // Prefer a retryable failure, so that a retry reaches those recipients.
            guard let failure = failures.first(where: { $0.error.code != .rejected }) ?? failures.first else { return }
            throw failure.error
        }
        for (receiver, error) in failures {
            deferred.keep(notification, for: receiver, after: error) { () throws(PortError) in
                if let refusal = try await send(message, to: receiver) { throw refusal }
            }
        }
        let refused = failures.first { $0.error.code == .rejected }
        // One bad address must not fail a recovery step. Tests and drills exist to find it, but a failed page would be
        // resent to everyone.
        if let refused, notification.drill, notification.incident == nil { throw refused.error }
    }

    /// - Returns: the server's rejection, if any.
    private func send(_ message: String, to receiver: String) async throws(PortError) -> PortError? {
        try await DedicatedThread.run { () throws(PortError) in try server.send(message, from: sender, to: receiver) }
    }
}

/// A notification as an e-mail (RFC 5322). All messages about an incident form one thread.
struct EmailMessage {
    private let notification: Domain.Notification
    private let sender: String
    private let receivers: [String]

    init(_ notification: Domain.Notification, from sender: String, to receivers: [String]) {
        self.notification = notification
        self.sender = sender
        self.receivers = receivers
    }

    /// The same notification gives the same bytes, by which recipients can recognise a duplicate.
    var text: String {
        let thread = id(of: notification.incident.map(\.rawValue) ?? notification.deduplicationKey)
        let name =
            "\(notification.deduplicationKey) \(notification.severity.rawValue) \(notification.at) \(notification.title)"
        var headers = [
            ("From", sender), ("To", receivers.joined(separator: ",\r\n ")),
            ("Subject", Self.encoded(notification.shownTitle)),
            ("Date", notification.at.mailDate), ("Message-ID", id(of: name)), ("References", thread),
            ("In-Reply-To", thread), ("Auto-Submitted", "auto-generated"), ("MIME-Version", "1.0"),
            ("Content-Type", "text/plain; charset=utf-8"), ("Content-Transfer-Encoding", "base64"),
        ]
        if notification.severity == .page { headers.append(("Importance", "high")) }
        if notification.drill { headers.append(("Holdfast-Drill", "yes")) }
        let body = Data(self.body.utf8).base64EncodedString(options: [
            .lineLength76Characters, .endLineWithCarriageReturn,
        ])
        .replacing("\r\n", with: "\n").replacing("\r", with: "\n").replacing("\n", with: "\r\n")
        return headers.map { "\($0.0): \($0.1)\r\n" }.joined() + "\r\n\(body)\r\n"
    }

    private var body: String {
        let incident = notification.incident.map { "holdfast incidents show \($0)" }
        let link = notification.link.map { "Acknowledge: \($0)" }
        let details = notification.shownDetails(atMost: Self.maxDetailsLength)
        let parts = [notification.shownTitle, details, incident ?? "", link ?? ""]
        return parts.filter { !$0.isEmpty }.joined(separator: "\n\n") + "\n"
    }

    private func id(of name: String) -> String {
        let host = sender.fields(separatedBy: "@").last ?? "holdfast"
        return "<\(SHA256(of: name.utf8).hex.prefix(32))@\(host)>"
    }

    /// A header's text as it is or, where it is not plain, as encoded words (RFC 2047).
    private static func encoded(_ text: String) -> String {
        let line = String(text.map { $0.isNewline || $0 == "\t" ? " " : $0 })
        let isPlain = line.utf8.count <= maxLineLength && line.utf8.allSatisfy { (0x20...0x7E).contains($0) }
        guard !isPlain || line.contains("=?") else { return line }
        var words = [""]
        for scalar in line.unicodeScalars {
            if words[words.count - 1].utf8.count + scalar.utf8.count > maxWordLength { words.append("") }
            words[words.count - 1].unicodeScalars.append(scalar)
        }
        return words.map { "=?utf-8?B?\(Data($0.utf8).base64EncodedString())?=" }.joined(separator: "\r\n ")
    }

    private static let maxLineLength = 900
    /// An encoded word has at most 75 characters.
    private static let maxWordLength = 42
    private static let maxDetailsLength = 100_000
}

/// E-mails that a server accepted for some recipients and deferred for others, as with greylisting. Each is resent to
/// that recipient alone until it is accepted or superseded by a newer notification.
final class DeferredMail: Sendable {
    private struct Entry {
        let number: Int
        let notification: Domain.Notification
        let receiver: String
    }

    private let time: any TimeSource
    private let logger: Logger
    private let waiting = Mutex<(entries: [Entry], count: Int)>(([], 0))

    init(time: any TimeSource, logger: Logger) {
        self.time = time
        self.logger = logger
    }

    /// Cancels the deferred e-mails to these recipients that the notification supersedes.
    func forget(whatComesBefore notification: Domain.Notification, for receivers: [String]) {
        waiting.withLock {
            $0.entries.removeAll { receivers.contains($0.receiver) && $0.notification.isReplaced(by: notification) }
        }
    }

    /// Records why an e-mail was not delivered, and retries if the failure is transient. Returns immediately.
    func keep(
        _ notification: Domain.Notification,
        for receiver: String,
        after failure: PortError,
        _ send: @escaping @Sendable () async throws(PortError) -> Void
    ) {
        let about: Logger.Metadata = ["receiver": "\(receiver)", "title": "\(notification.title)"]
        logger.warning("an e-mail was not delivered to all", metadata: about.merging(["reason": "\(failure)"]) { $1 })
        guard failure.code != .rejected else { return }
        let number = waiting.withLock { waiting in
            waiting.count += 1
            waiting.entries.append(Entry(number: waiting.count, notification: notification, receiver: receiver))
            return waiting.count
        }
        // The retry outlives the delivery, which has succeeded for the other recipients.
        Task {
            let outcome = await untilTaken(number, send)
            waiting.withLock { $0.entries.removeAll { $0.number == number } }
            logger.notice("a deferred e-mail", metadata: about.merging(["outcome": "\(outcome)"]) { $1 })
        }
    }

    private func untilTaken(_ number: Int, _ send: @Sendable () async throws(PortError) -> Void) async -> String {
        var reason = ""
        for failures in 1..<Self.retry.attempts {
            try? await time.sleep(until: time.now.instant + Self.retry.wait(afterFailures: failures))
            let isWanted = waiting.withLock { $0.entries.contains { $0.number == number } }
            guard isWanted else { return "a newer notification followed" }
            do throws(PortError) {
                try await send()
                return "delivered"
            } catch {
                reason = error.message
                guard error.code != .rejected else { break }
            }
        }
        return "given up: \(reason)"
    }

    /// For an hour: greylisting lasts five minutes, and seldom half an hour.
    private static let retry = RetryPolicy(attempts: 64, backoff: .seconds(15), longestBackoff: .seconds(60))
}

extension Domain.Notification {
    /// A recipient who has seen the resolution does not need the original alert afterwards.
    fileprivate func isReplaced(by newer: Domain.Notification) -> Bool {
        deduplicationKey == newer.deduplicationKey
            || newer.severity == .resolved && application == newer.application && incident == newer.incident
    }
}
