import Cryptography
import DNS
import Domain
import FoundationEssentials
import Glibc
import Host
import Ports

/// An SMTP server, reached through `curl`, which handles TLS and authentication.
struct MailServer: Sendable {
    let address: HostAndPort
    /// As the plan writes it.
    let name: String
    /// `USER:PASSWORD`.
    let login: Secret?
    let trustFile: String?
    let timeout: Duration

    /// Submits an e-mail for one recipient. Blocking.
    ///
    /// - Returns: the server's rejection; `nil` if it accepted the message.
    /// - Throws: ``PortError`` if the session failed before that.
    func send(_ message: String, from sender: String, to receiver: String) throws(PortError) -> PortError? {
        let file = FileManager.default.temporaryDirectory.appending(path: "holdfast-mail-\(UUID())").path
        let isWritten = FileManager.default.createFile(
            atPath: file,
            contents: Data(message.utf8),
            attributes: [.posixPermissions: 0o600]
        )
        guard isWritten else { throw PortError(.unavailable, "\(file) cannot be written: the disk may be full") }
        defer { try? FileManager.default.removeItem(atPath: file) }
        let limit = "\(timeout.components.seconds + 5)"
        let curl: [String] = ["curl", "--disable", "--silent", "--show-error", "--config", "-"]
        let result: (status: Int32, output: String)
        do throws(PortError) {
            // Other users of the host see the arguments of a program, but not its input.
            let settings = settings(from: sender, to: receiver, file)
            result = try Spawn.run(["/usr/bin/timeout", "--signal=KILL", limit] + curl, input: settings)
        } catch {
            throw PortError(.unavailable, "curl cannot run: \(error.message)")
        }
        return try refusal(result.status, Conversation(result.output), "the e-mail to \(receiver)")
    }

    private func settings(from sender: String, to receiver: String, _ file: String) -> String {
        let port = address.port ?? (login == nil ? 25 : 587)
        let host = address.host.contains(":") ? "[\(address.host)]" : address.host
        let place = "\(port == 465 ? "smtps" : "smtp")://\(host):\(port)/\(Self.greeting(for: sender))"
        var settings = [
            ("url", place), ("mail-from", sender), ("mail-rcpt", receiver), ("upload-file", file),
            ("max-time", "\(max(timeout.components.seconds, 1))"),
        ]
        if let login { settings.append(("user", login.text)) }
        if let trustFile { settings.append(("cacert", trustFile)) }
        // curl has no cached address to fall back on during a name server outage.
        if InternetAddress(address.host) == nil,
            let addresses = try? HostResolver.shared.addresses(of: address.host, within: timeout / 2)
        {
            settings.append(("resolve", "\(host):\(port):\(addresses.joined(separator: ","))"))
        }
        // Servers without authentication often have a self-signed certificate; unverified TLS is still better than
        // none, unless the plan says whom to trust.
        let opportunistic: [String] = trustFile == nil ? ["ssl", "insecure"] : ["ssl"]
        let flags = login == nil && port != 465 ? opportunistic : ["ssl-reqd"]
        return (flags + ["verbose"]).map { "\($0)\n" }.joined()
            + settings.map { "\($0.0) = \"\(Self.escape($0.1))\"\n" }.joined()
    }

    private static func escape(_ text: String) -> String {
        text.backslashing("\\\"").escaping(["\n": "\\n", "\r": "\\r"])
    }

    /// The EHLO name. Many servers require a fully qualified name, and some know only the sender's domain. Cloud host
    /// names do not resolve externally.
    private static func greeting(for sender: String) -> String {
        let domain = sender.fields(separatedBy: "@").last.map { $0.lowercased() } ?? ""
        var name = utsname()
        uname(&name)
        let host = withUnsafeBytes(of: name.nodename) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
        return host.lowercased().hasSuffix(".\(domain)") ? host : domain
    }

    /// What curl's exit status means (curl(1), "EXIT CODES"), and the server's last reply.
    private func refusal(_ status: Int32, _ conversation: Conversation, _ matter: String) throws(PortError)
        -> PortError?
    {
        let detail = conversation.refusal?.text ?? conversation.curlError ?? "curl ends with status \(status)"
        let message = "\(name) does not take \(matter): \(detail)"
        switch (status, conversation.refusal?.code) {
        case (0, _): return nil
        case (126, _), (127, _):
            throw PortError(.rejected, "there is no program curl on this controller's host: install the package curl")
        // The protocol or its options are not built in.
        case (1, nil), (4, nil), (48, nil):
            let fix = "on Amazon Linux, run dnf install --allowerasing curl-full libcurl-full"
            throw PortError(.rejected, "curl on this controller's host has no SMTP support: \(fix)")
        // A certificate error, a failed login, or no TLS although a login is configured.
        case (35, _), (51, _), (58, _), (60, _), (64, _), (77, _), (67, nil), (67, (500...)?):
            throw PortError(.rejected, message)
        case (_, (500...)?): return PortError(.rejected, message)
        case (_, .some): return PortError(.unavailable, message)
        // The server can have received the message only after it asked for the data.
        case (_, nil): throw PortError(conversation.isUnanswered ? .outcomeUnknown : .unavailable, message)
        }
    }
}

/// A mail server's replies, as curl prints them (`< 250 OK`).
private struct Conversation {
    /// The last reply, if it is a transient (4xx) or permanent (5xx) failure.
    let refusal: (code: Int, text: String)?
    /// Whether the server asked for the message data and did not reply after that.
    let isUnanswered: Bool
    /// curl's own final error message.
    let curlError: String?

    init(_ output: String) {
        let lines = output.split(whereSeparator: \.isNewline)
        let answers = lines.filter { $0.hasPrefix("< ") }.compactMap { line in
            Int(line.dropFirst(2).prefix(3)).map { (code: $0, text: String(line.dropFirst(2).prefix(200))) }
        }
        // 221 is the reply to QUIT.
        let last = answers.last { $0.code != 221 }
        refusal = last.flatMap { $0.code >= 400 ? $0 : nil }
        isUnanswered = last?.code == 354
        curlError = lines.last { $0.hasPrefix("curl: ") }.map { String($0.prefix(200)) }
    }
}
