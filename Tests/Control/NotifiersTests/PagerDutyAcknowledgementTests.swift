import Domain
import Foundation
import Logging
import NIOHTTP1
import Ports
import TestSupport
import Testing

@testable import NetworkFixtures
@testable import Notifiers

/// By the documented schema of PagerDuty's REST API v2, `GET /incidents`.
struct PagerDutyAcknowledgementTests {
    private static let page = "holdfast/shop/region/us-east-1"

    private static func incident(_ acknowledgements: String...) -> String {
        """
        {"id": "PT4KHLK", "type": "incident", "summary": "[#1234] us-east-1 failed", "incident_number": 1234,
         "created_at": "2026-12-21T03:00:10Z", "status": "acknowledged", "incident_key": null, "resolved_at": null,
         "service": {"id": "PIJ90N7", "type": "service_reference", "summary": "shop", "self": null, "html_url": null},
         "acknowledgements": [\(acknowledgements.joined(separator: ", "))]}
        """
    }

    private static func entry(_ time: String, _ type: String, _ name: String) -> String {
        #"{"at": "\#(time)", "acknowledger": {"id": "PXPGF42", "type": "\#(type)", "summary": \#(name)}}"#
    }

    /// Answers as the service does to those who have the key.
    private static func receiver(_ incidents: String...) async throws -> WebhookReceiver {
        let body = #"{"incidents": [\#(incidents.joined(separator: ", "))], "limit": 25, "offset": 0, "more": false}"#
        return try await WebhookReceiver { delivery in
            let headers = delivery.head.headers
            guard headers["authorization"] == ["Token token=y_NbAkKc66ryYTWUXYEu"] else {
                return (.unauthorized, [:], #"{"error": {"message": "Unauthorized"}}"#)
            }
            let isAsked =
                delivery.head.method == .GET && headers["accept"] == ["application/vnd.pagerduty+json;version=2"]
                && delivery.head.uri
                    == "/incidents?incident_key=holdfast%2Fshop%2Fregion%2Fus-east-1&statuses%5B%5D=acknowledged&time_zone=UTC"
            return isAsked ? (.ok, [:], body) : (.badRequest, [:], delivery.head.uri)
        }
    }

    private static func ask(
        _ port: Int,
        token: String = "y_NbAkKc66ryYTWUXYEu",
        timeout: String = "60s"
    ) async throws -> [Acknowledgement] {
        let scratch = try Scratch()
        try scratch.write("token", token + "\n")
        let parameters: Parameters = [
            "key_file": "/nowhere", "token_file": .text(scratch.file("token")),
            "url": .text("http://127.0.0.1:\(port)"), "timeout": .text(timeout),
        ]
        let factory = ChannelNotifierFactory(time: WallClock(), logger: Logger(label: "test"))
        let channel = Channel(id: "pager", uses: "pagerduty", with: parameters)
        let reader = try #require(try factory.acknowledgementReader(for: channel))
        return try await reader.acknowledgements(of: page)
    }

    @Test func operatorsCountAndWhatHoldfastHasSentDoesNot() async throws {
        let receiver = try await Self.receiver(
            Self.incident(
                Self.entry("2026-12-21T03:04:00Z", "user_reference", #""Earline\u001b[2J Greenholt""#),
                Self.entry("2026-12-21T03:01:00Z", "service_reference", #""shop""#)
            ),
            Self.incident(Self.entry("2026-12-21T03:02:00Z", "user_reference", "null"))
        )
        let found = try await Self.ask(receiver.port)
        try await receiver.stop()
        #expect(found.map(\.by) == ["PXPGF42", "Earline[2J Greenholt"])
        #expect(found.map { "\($0.at)" } == ["2026-12-21T03:02:00.000Z", "2026-12-21T03:04:00.000Z"])
    }

    @Test func noOneHasAcknowledgedYet() async throws {
        let receiver = try await Self.receiver()
        #expect(try await Self.ask(receiver.port).isEmpty)
        try await receiver.stop()
    }

    @Test func aRefusedKeyIsReportedWithoutShowingIt() async throws {
        let receiver = try await Self.receiver()
        let error = await #expect(throws: PortError.self) { try await Self.ask(receiver.port, token: "s3cret") }
        try await receiver.stop()
        let message = error?.message ?? ""
        #expect(error?.code == .rejected && message.contains("401 to the query for acknowledgements"), "\(message)")
        #expect(!message.contains("s3cret"))
    }

    private static let troubles: [(String, (HTTPResponseStatus, HTTPHeaders, String)?, PortError.Code, Duration?)] = [
        ("limit", (.tooManyRequests, ["ratelimit-reset": "30"], ""), .unavailable, .seconds(30)),
        ("pause", (.serviceUnavailable, ["retry-after": "7"], ""), .unavailable, .seconds(7)),
        ("silence", nil, .outcomeUnknown, nil),
        ("another service", (.ok, [:], "<html>"), .rejected, nil),
        ("flood", (.ok, [:], String(repeating: "x", count: 2 << 20)), .rejected, nil),
    ]

    @Test(arguments: troubles.map(\.0))
    func failedQueryDoesNotCountAsAnAcknowledgement(_ name: String) async throws {
        let (_, answer, code, pause) = try #require(Self.troubles.first { $0.0 == name })
        let receiver = try await WebhookReceiver { _ in answer.map { (status: $0.0, headers: $0.1, body: $0.2) } }
        let error = await #expect(throws: PortError.self) {
            try await Self.ask(receiver.port, timeout: answer == nil ? "3s" : "60s")
        }
        try await receiver.stop()
        // On a busy machine the time may be over before the connection is made.
        let codes = answer == nil ? [code, .unavailable] : [code]
        #expect(error.map { codes.contains($0.code) } == true && error?.retryAfter == pause, "\(error?.message ?? "")")
    }

    /// Delivering the page matters more than reading its acknowledgement.
    @Test func aLostKeyDoesNotStopPages() throws {
        let scratch = try Scratch()
        try scratch.write("key", "0123456789abcdef0123456789abcdef\n")
        let parameters: Parameters = ["key_file": .text(scratch.file("key")), "token_file": "/nowhere"]
        let channel = Channel(id: "pager", uses: "pagerduty", with: parameters)
        let factory = ChannelNotifierFactory(time: WallClock(), logger: Logger(label: "test"))
        _ = try factory.notifier(for: channel)
        let error = #expect(throws: PortError.self) { try factory.acknowledgementReader(for: channel) }
        #expect(error?.message.contains("/nowhere") == true)
    }
}
