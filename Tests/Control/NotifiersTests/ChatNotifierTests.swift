import Domain
import Foundation
import Logging
import Ports
import TestSupport
import Testing

@testable import NetworkFixtures
@testable import Notifiers

/// Discord, Teams and ntfy, by their documented requests and limits.
struct ChatNotifierTests {
    private let factory = ChannelNotifierFactory(time: WallClock(), logger: Logger(label: "test"))

    private func deliver(_ kind: ChannelKind, to path: String, details: [String]) async throws
        -> (target: String, body: [String: Any], size: Int)
    {
        let (scratch, receiver) = (try Scratch(), try await WebhookReceiver { _ in (.ok, [:], "{}") })
        try scratch.write("url", "http://127.0.0.1:\(receiver.port)\(path)\n")
        var page = Domain.Notification(
            deduplicationKey: "shop/backup",
            severity: .page,
            application: "shop",
            incident: nil,
            title: "backup *main* failed",
            details: details,
            at: Timestamp(milliseconds: 1_795_396_303_250)
        )
        page.link = "https://holdfast.example.com/ack"
        let parameters: Parameters = ["url_file": .text(scratch.file("url")), "timeout": "60s"]
        do {
            try await factory.notifier(for: Channel(id: "team", uses: .init(kind.rawValue), with: parameters)).deliver(
                page
            )
        } catch {
            try await receiver.stop()
            throw error
        }
        try await receiver.stop()
        let sent = try #require(receiver.deliveries.first)
        let body = try #require(try JSONSerialization.jsonObject(with: Data(sent.body)) as? [String: Any])
        return (sent.head.uri, body, sent.body.count)
    }

    @Test func discordGetsNeitherMarkupNorMentions() async throws {
        let sent = try await deliver(.discord, to: "/api/webhooks/1/key?thread_id=2", details: ["``` @everyone"])
        #expect(sent.target == "/api/webhooks/1/key?thread_id=2&wait=true")
        let content = try #require(sent.body["content"] as? String)
        #expect(content.contains(#"backup \*main\* failed"#) && content.ranges(of: "```").count == 2)
        #expect(sent.body["allowed_mentions"] as? [String: [String]] == ["parse": []])
    }

    @Test func teamsGetsACardOfPlainText() async throws {
        let sent = try await deliver(.teams, to: "/workflows/1", details: ["[a](b)"])
        let card = try #require((sent.body["attachments"] as? [[String: Any]])?.first?["content"] as? [String: Any])
        let runs = (card["body"] as? [[String: Any]])?.compactMap { ($0["inlines"] as? [[String: String]])?.first }
        #expect(runs?.map { $0["text"] } == ["🚨 backup *main* failed", "[a](b)"])
        #expect((card["actions"] as? [[String: String]])?.first?["url"] == "https://holdfast.example.com/ack")
    }

    @Test func ntfyGetsItsTopicAtTheRoot() async throws {
        let sent = try await deliver(.ntfy, to: "/shop-alerts?auth=key", details: [])
        #expect(sent.target == "/?auth=key")
        #expect(sent.body["topic"] as? String == "shop-alerts" && sent.body["priority"] as? Int == 5)
        await #expect(throws: PortError.self) { _ = try await deliver(.ntfy, to: "/", details: []) }
    }

    @Test(arguments: ["a", String(repeating: "語", count: 90)]) func longPagesFitTheLimits(line: String) async throws {
        let details = Array(repeating: line, count: 3000) + ["to recover:", "holdfast run shop restore"]
        let content = try #require(try await deliver(.discord, to: "/a", details: details).body["content"] as? String)
        #expect(
            content.utf16.count <= 2000 && content.contains("holdfast run shop restore") && content.hasSuffix("/ack>")
        )
        let message = try #require(try await deliver(.ntfy, to: "/a", details: details).body["message"] as? String)
        #expect(message.utf8.count <= 4096 && message.hasSuffix("holdfast run shop restore"))
        #expect(try await deliver(.teams, to: "/a", details: details).size < 28_000)
    }
}
