import Domain
import Foundation
import Logging
import NIOConcurrencyHelpers
import NIOHTTP1
import Ports
import TestSupport
import Testing

@testable import NetworkFixtures
@testable import Notifiers

/// One thread for each incident, by the documented methods of Slack.
struct SlackThreadTests {
    /// A channel that keeps its messages: the newest first, as Slack returns them.
    private final class Slack: Sendable {
        /// The error with which it refuses message updates, if any.
        let refusal: String?
        private let kept = NIOLockedValueBox<[Parameters]>([])
        var messages: [Parameters] { kept.withLockedValue { $0 } }

        init(refusal: String? = nil) { self.refusal = refusal }

        func addMessagesOfOthers(_ count: Int) {
            kept.withLockedValue { $0 = (0..<count).map { ["ts": .text("\($0).1")] } + $0 }
        }

        private static func history(of messages: [Parameters], _ uri: String) -> String {
            let query = URLComponents(string: uri)?.queryItems ?? []
            func value(_ name: String) -> String? { query.first { $0.name == name }?.value }
            let start = value("cursor").flatMap { Int($0.trimmingPrefix("next=")) } ?? 0
            let roots = messages.filter { $0["thread_ts"] == nil }.dropFirst(start)
            let batch = Array(roots.prefix(min(value("limit").flatMap { Int($0) } ?? 100, 999)))
            let text = (try? JSONEncoder().encode(batch)).map { String(decoding: $0, as: UTF8.self) } ?? "[]"
            let cursor = batch.count < roots.count ? "next=\(start + batch.count)" : ""
            return #"{"ok": true, "messages": \#(text), "response_metadata": {"next_cursor": "\#(cursor)"}}"#
        }

        func answer(_ delivery: WebhookReceiver.Delivery) -> (HTTPResponseStatus, HTTPHeaders, String)? {
            guard delivery.head.headers["authorization"] == ["Bearer xoxb-1"] else {
                return (.ok, [:], #"{"ok": false, "error": "invalid_auth"}"#)
            }
            let body = try? JSONDecoder().decode(Parameter.self, from: Data(delivery.body))
            let question: Parameters = if case .table(let table)? = body { table } else { [:] }
            guard question["channel"] == "C1" || delivery.head.uri.contains("?channel=C1&") else {
                return (.ok, [:], #"{"ok": false, "error": "not_in_channel"}"#)
            }
            return kept.withLockedValue { messages in
                switch delivery.head.uri {
                case "/api/chat.postMessage":
                    messages.insert(question.merging(["ts": .text("\(messages.count).5")]) { $1 }, at: 0)
                case "/api/chat.update":
                    if let refusal { return (.ok, [:], #"{"ok": false, "error": "\#(refusal)"}"#) }
                    guard let index = messages.firstIndex(where: { $0["ts"] == question["ts"] }) else {
                        return (.ok, [:], #"{"ok": false, "error": "message_not_found"}"#)
                    }
                    messages[index].merge(question) { $1 }
                case let uri: return (.ok, [:], Self.history(of: messages, uri))
                }
                return (.ok, [:], #"{"ok": true}"#)
            }
        }
    }

    private static func notification(
        _ title: String,
        _ severity: Domain.Notification.Severity,
        _ incident: IncidentID = "INC-1"
    ) -> Domain.Notification {
        Domain.Notification(
            deduplicationKey: "holdfast/region/east/failed",
            severity: severity,
            application: "shop",
            incident: incident,
            title: title,
            details: [],
            at: Timestamp(milliseconds: 1_795_396_303_250 + Int64(title.count))
        )
    }

    private static func notifier(_ port: Int, _ scratch: Scratch, channel: String = "C1", token: String = "xoxb-1")
        throws -> any Notifier
    {
        try scratch.write("token", token)
        let parameters: Parameters = [
            "token_file": .text(scratch.file("token")), "channel": .text(channel),
            "url": .text("http://127.0.0.1:\(port)"), "timeout": "60s",
        ]
        let factory = ChannelNotifierFactory(time: WallClock(), logger: Logger(label: "test"))
        return try factory.notifier(for: Channel(id: "team", uses: "slack", with: parameters))
    }

    @Test func anIncidentIsOneThreadWhoseFirstMessageShowsThePresentState() async throws {
        let (slack, scratch) = (Slack(), try Scratch())
        let receiver = try await WebhookReceiver { slack.answer($0) }
        let notifier = try Self.notifier(receiver.port, scratch)
        let news = [
            Self.notification("east failed", .page), Self.notification("seen by ann", .acknowledged),
            // Its answer was lost.
            Self.notification("seen by ann", .acknowledged),
            Self.notification("west failed", .page, "INC-2"), Self.notification("east is back", .resolved),
        ]
        for one in news { try await notifier.deliver(one) }
        try await receiver.stop()
        let lines = slack.messages.reversed().map {
            "\($0["thread_ts"]?.scalarText ?? "–") \($0["text"]?.scalarText ?? "")"
        }
        #expect(lines == ["– ✅ east is back", "0.5 👀 seen by ann", "– 🚨 west failed", "0.5 ✅ east is back"])
    }

    @Test func anotherControllerFindsTheThreadInABusyChannel() async throws {
        let (slack, scratch) = (Slack(), try Scratch())
        let receiver = try await WebhookReceiver { slack.answer($0) }
        try await Self.notifier(receiver.port, scratch).deliver(Self.notification("east failed", .page))
        slack.addMessagesOfOthers(1500)
        try await Self.notifier(receiver.port, scratch).deliver(Self.notification("east is back", .resolved))
        try await receiver.stop()
        #expect(slack.messages.last?["text"] == "✅ east is back" && slack.messages.first?["thread_ts"] == "0.5")
    }

    @Test(arguments: [(false, 2), (true, 1)])
    func neitherALongHistoryNorItsRateLimitHoldsAPageUp(isLimited: Bool, reads: Int) async throws {
        let (slack, scratch) = (Slack(), try Scratch())
        slack.addMessagesOfOthers(1500)
        let receiver = try await WebhookReceiver {
            isLimited && $0.head.method == .GET ? (.tooManyRequests, [:], "") : slack.answer($0)
        }
        try await Self.notifier(receiver.port, scratch).deliver(Self.notification("east failed", .page))
        try await receiver.stop()
        #expect(slack.messages.first?["text"] == "🚨 east failed")
        #expect(receiver.deliveries.count { $0.head.method == .GET } == reads)
    }

    /// Only the app that wrote a message may change it, and Slack may ask for a pause.
    @Test(arguments: [("cant_update_message", false), ("ratelimited", true)])
    func anAnswerIsNotRepeatedWhereTheFirstMessageStaysAsItIs(refusal: String, isTriedAgain: Bool) async throws {
        let (slack, scratch) = (Slack(refusal: refusal), try Scratch())
        let receiver = try await WebhookReceiver { slack.answer($0) }
        let notifier = try Self.notifier(receiver.port, scratch)
        try await notifier.deliver(Self.notification("east failed", .page))
        for _ in 1...2 {
            let news = Self.notification("east is back", .resolved)
            let error = await failure { () async throws(PortError) in try await notifier.deliver(news) }
            #expect(
                (error?.code == .unavailable) == isTriedAgain && error?.code != .rejected,
                "\(error?.message ?? "")"
            )
        }
        try await receiver.stop()
        #expect(slack.messages.count == 2)
    }

    @Test(arguments: [("C2", "xoxb-1", "invite the app"), ("C1", "xoxb-2", "make a new one")])
    func aRefusalSaysWhatToDo(channel: String, token: String, message: String) async throws {
        let (slack, scratch) = (Slack(), try Scratch())
        let receiver = try await WebhookReceiver { slack.answer($0) }
        let notifier = try Self.notifier(receiver.port, scratch, channel: channel, token: token)
        let error = await #expect(throws: PortError.self) { try await notifier.deliver(Self.notification("x", .page)) }
        try await receiver.stop()
        #expect(error?.code == .rejected && error?.message.contains(message) == true, "\(error?.message ?? "")")
    }
}
