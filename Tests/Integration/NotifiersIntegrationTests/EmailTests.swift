import Domain
import Foundation
import Logging
import Ports
import TestSupport
import Testing

@testable import Notifiers

/// The channel `email`, at a real mail server.
struct EmailTests {
    private static let login = "holdfast:pass \"word\\"

    /// aiosmtpd, which notes what it gets.
    private final class MailServer {
        let port = freePort()
        let scratch: Scratch
        private let program: ServerProcess

        struct Mail: Decodable {
            var hello: String
            var to: [String]
            var text: String
        }

        init(isSecure: Bool = false) async throws {
            scratch = try Scratch()
            var arguments = [Self.script, "\(port)"]
            if isSecure {
                let (certificate, key) = (scratch.file("mail.crt"), scratch.file("mail.key"))
                let names = ["-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost"]
                _ = try ServerProcess.output(
                    "/usr/bin/openssl",
                    [
                        "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-out", certificate, "-keyout",
                        key,
                    ] + names
                )
                arguments += [certificate, key, EmailTests.login]
            }
            program = try ServerProcess(venvPython, arguments, log: URL(filePath: scratch.file("log")))
            let log = scratch
            guard await eventually({ log.text("log")?.contains("ready") == true }) else {
                throw ServerProcess.Failure(description: scratch.text("log") ?? "no mail server")
            }
        }

        var mails: [Mail] {
            (scratch.text("log") ?? "").split(separator: "\n").compactMap {
                try? JSONDecoder().decode(Mail.self, from: Data($0.utf8))
            }
        }

        func stop() { program.stop() }

        private static let script = URL(filePath: #filePath).deletingLastPathComponent().path + "/smtp.py"
    }

    /// Waits no time.
    private struct NoWaitTime: TimeSource {
        var now: Moment { WallClock().now }
        func sleep(until instant: Instant) async throws { await Task.yield() }
    }

    private func deliver(_ title: String, _ details: [String], _ more: Parameters, isTest: Bool = false) async throws
        -> PortError?
    {
        let factory = ChannelNotifierFactory(time: NoWaitTime(), logger: Logger(label: "test"))
        let own: Parameters = ["from": "holdfast@example.com", "to": .list(["ada@example.com", "bo@example.com"])]
        let channel = Channel(id: "mail", uses: "email", with: own.merging(more) { $1 })
        let notification = Notification(
            deduplicationKey: "printapp/failover",
            severity: .page,
            application: "printapp",
            incident: isTest ? nil : "INC-7",
            title: title,
            details: details,
            at: Timestamp(milliseconds: 1_798_000_000_000),
            drill: isTest
        )
        return await failure { () async throws(PortError) in
            try await factory.notifier(for: channel).deliver(notification)
        }
    }

    @Test func anyTextArrivesAndRepetitionsAreKnown() async throws {
        let server = try await MailServer()
        defer { server.stop() }
        let to: Parameters = ["server": .text("127.0.0.1:\(server.port)")]
        let title = "Größe: 日本 region failed 🚨 and its name is much longer than one encoded word may be"
        for _ in 1...2 { #expect(try await deliver(title, [".", "From me", "a\tb"], to) == nil) }
        let mails = server.mails
        #expect(mails.count == 4 && Set(mails.map(\.text)).count == 1)
        #expect(mails.prefix(2).map(\.to) == [["ada@example.com"], ["bo@example.com"]])
        // A whole name: many servers refuse others.
        #expect(mails.allSatisfy { $0.hello == "example.com" || $0.hello.hasSuffix(".example.com") })
        let parts = try #require(mails.first?.text.split(separator: "\r\n\r\n", maxSplits: 1))
        let body = try #require(Data(base64Encoded: String(parts[1]), options: .ignoreUnknownCharacters))
        #expect(
            String(decoding: body, as: UTF8.self) == "\(title)\n\n.\nFrom me\na\tb\n\nholdfast incidents show INC-7\n"
        )
        // The other side's own reader puts the subject together again.
        let read =
            "import email, email.policy, sys; print(email.message_from_string(sys.argv[1], policy=email.policy.default)['subject'])"
        #expect(try ServerProcess.output("/usr/bin/python3", ["-c", read, String(parts[0])]) == "\(title)\n")
        #expect(parts[0].split(separator: "\r\n").allSatisfy { $0.utf8.count <= 78 })
    }

    @Test func credentialsAreSentOnlyOverASecureConnection() async throws {
        let server = try await MailServer(isSecure: true)
        defer { server.stop() }
        try server.scratch.write("login", "\(Self.login)\n")
        try server.scratch.write("wrong", "holdfast:other\n")
        let place: Parameters = [
            "server": .text("localhost:\(server.port)"), "trust_file": .text(server.scratch.file("mail.crt")),
        ]
        func login(_ file: String) -> Parameters { ["login_file": .text(server.scratch.file(file))] }
        #expect(try await deliver("hello", [], place.merging(login("login")) { $1 }) == nil)
        #expect(server.mails.count == 2)
        let refused = try await deliver("hello", [], place.merging(login("wrong")) { $1 })
        #expect(
            refused?.code == .rejected && refused?.message.contains("other") == false,
            "\(refused?.message ?? "sent")"
        )
        let outsider = try await deliver("hello", [], ["server": place["server"] ?? ""].merging(login("login")) { $1 })
        #expect(outsider?.code == .rejected, "\(outsider?.message ?? "sent")")
        let plain = try await MailServer()
        defer { plain.stop() }
        let open: Parameters = ["server": .text("127.0.0.1:\(plain.port)")]
        let unprotected = try await deliver("hello", [], open.merging(login("login")) { $1 })
        #expect(unprotected?.code == .rejected && plain.mails.isEmpty, "\(unprotected?.message ?? "sent")")
    }

    @Test func aTrustFileCountsWithoutALoginToo() async throws {
        let server = try await MailServer(isSecure: true)
        defer { server.stop() }
        // The certificate is for localhost. Only a client that accepts it is asked to log in.
        for (host, reason) in [("127.0.0.1", "curl: (60)"), ("localhost", ": 530 ")] {
            let place: Parameters = [
                "server": .text("\(host):\(server.port)"), "trust_file": .text(server.scratch.file("mail.crt")),
            ]
            let refusal = try await deliver("hello", [], place)
            #expect(refusal?.message.contains(reason) == true, "\(refusal?.message ?? "sent")")
        }
    }

    /// As greylisting does with strangers.
    @Test func aDeferredRecipientGetsTheMessageLater() async throws {
        let server = try await MailServer()
        defer { server.stop() }
        let to: Parameter = ["soon@example.com", "ada@example.com"]
        #expect(try await deliver("hello", [], ["server": .text("127.0.0.1:\(server.port)"), "to": to]) == nil)
        #expect(await eventually { server.mails.map(\.to) == [["ada@example.com"], ["soon@example.com"]] })
    }

    @Test func aTestFindsAWrongAddressAmongGoodOnes() async throws {
        let server = try await MailServer()
        defer { server.stop() }
        let to: Parameter = ["gone@example.com", "ada@example.com"]
        let parameters: Parameters = ["server": .text("127.0.0.1:\(server.port)"), "to": to]
        let refusal = try await deliver("hello", [], parameters, isTest: true)
        #expect(
            refusal?.message.hasSuffix("e-mail to gone@example.com: 550 no such user") == true,
            "\(refusal?.message ?? "")"
        )
        #expect(server.mails.map(\.to) == [["ada@example.com"]])
    }

    @Test func refusalsSayWhetherToTryAgain() async throws {
        let server = try await MailServer()
        defer { server.stop() }
        let place = Parameter.text("127.0.0.1:\(server.port)")
        for (to, code) in [
            (["gone@example.com"], .rejected), (["later@example.com"], .unavailable),
            (["gone@example.com", "later@example.com"], .unavailable), (["gone@example.com", "ada@example.com"], nil),
            // At the end of the text.
            (["spam@example.com"], .rejected), (["busy@example.com"], .unavailable),
        ] as [([Parameter], PortError.Code?)] {
            let refusal = try await deliver("hello", [], ["server": place, "to": .list(to)])
            #expect(refusal?.code == code, "\(refusal?.message ?? "sent")")
        }
        #expect(server.mails.map(\.to) == [["ada@example.com"]])
        let away = try await deliver("hello", [], ["server": .text("127.0.0.1:\(freePort())")])
        #expect(away?.code == .unavailable, "\(away?.message ?? "sent")")
        for wrong in ["Ada <ada@example.com>", "ada@example.com\nBcc: x@example.com", "ada"] {
            let refusal = try await deliver("hello", [], ["server": place, "to": .list([.text(wrong)])])
            #expect(
                refusal?.message
                    == "channel mail: with.to must be an address such as on-call@example.com, without a name"
            )
        }
    }
}
