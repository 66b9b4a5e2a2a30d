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

/// What customers read, by the documented requests of the services.
struct PublicChannelTests {
    private let scratch: Scratch
    private let factory = ChannelNotifierFactory(time: WallClock(), logger: Logger(label: "test"))

    init() throws {
        scratch = try Scratch()
        try scratch.write("key", "s3cret\n")
    }

    private func message(_ text: String, _ severity: Domain.Notification.Severity = .note, isDrill: Bool = false)
        -> Domain.Notification
    {
        Domain.Notification(
            deduplicationKey: "holdfast/shop/step/shop-7/\(text.count)",
            severity: severity,
            application: "shop",
            incident: nil,
            title: text,
            details: [],
            at: Timestamp(milliseconds: 1_795_396_303_250),
            drill: isDrill
        )
    }

    private func requests(_ receiver: WebhookReceiver) -> [String] {
        receiver.deliveries.map { "\($0.head.method) \($0.head.uri)" }
    }

    /// Answers with the incident that was posted and updated last, as long as it is open.
    private static func page() async throws -> WebhookReceiver {
        let open = NIOLockedValueBox<Parameters?>(nil)
        return try await WebhookReceiver { delivery in
            guard delivery.head.headers["authorization"] == ["OAuth s3cret"] else { return (.unauthorized, [:], "") }
            let sent = try? JSONDecoder().decode([String: Parameters].self, from: Data(delivery.body))["incident"]
            return open.withLockedValue { open in
                if let sent {
                    open = (open ?? [:]).merging(sent) { $1 }
                    if sent["status"] == "resolved" { open = nil }
                    return (.created, [:], "{}")
                }
                guard let open, let body = open["body"]?.scalarText else { return (.ok, [:], "[]") }
                let own = #""metadata": {"holdfast": {"topic": "holdfast/shop"}}"#
                return (.ok, [:], #"[{"id": "p31zjtct2jer", \#(own), "incident_updates": [{"body": "\#(body)"}]}]"#)
            }
        }
    }

    @Test func aStatusPageHasOneIncidentUntilItsEnd() async throws {
        let receiver = try await Self.page()
        let parameters: Parameters = [
            "page": "kctbh9vrtdwd", "key_file": .text(scratch.file("key")), "components": .list(["8kbf7d35c070"]),
            "url": .text("http://127.0.0.1:\(receiver.port)"), "timeout": "60s",
        ]
        let notifier = try factory.notifier(for: Channel(id: "page", uses: "statuspage", with: parameters))
        // The second is a repetition, after an answer that was lost.
        for text in ["no orders", "no orders", "soon again"] { try await notifier.deliver(message(text)) }
        try await notifier.deliver(message("not for customers", isDrill: true))
        try await notifier.deliver(message("orders again", .resolved))
        try await notifier.deliver(message("said already", .resolved))
        try await receiver.stop()

        let place = "/v1/pages/kctbh9vrtdwd/incidents"
        let changes = requests(receiver).filter { !$0.hasPrefix("GET") }
        #expect(changes == ["POST \(place)", "PATCH \(place)/p31zjtct2jer", "PATCH \(place)/p31zjtct2jer"])
        let first = try #require(receiver.deliveries.first { $0.head.method == .POST })
        let incident = try JSONDecoder().decode([String: Parameters].self, from: Data(first.body))["incident"]
        #expect(incident?["status"] == "investigating" && incident?["name"] == "no orders")
        #expect(incident?["component_ids"] == .list(["8kbf7d35c070"]))
        // By which the page shows how they are.
        let states = receiver.deliveries.compactMap { delivery in
            try? JSONDecoder().decode([String: Parameters].self, from: Data(delivery.body))["incident"]?["components"]
        }
        #expect(states == [.table(["8kbf7d35c070": "major_outage"]), .table(["8kbf7d35c070": "operational"])])
    }

    @Test func aMessageIsPostedOnceAndADrillNever() async throws {
        // A token that may only write may not ask whose it is.
        let receiver = try await WebhookReceiver { ($0.head.method == .GET ? .forbidden : .ok, [:], "{}") }
        let url = "http://127.0.0.1:\(receiver.port)"
        let parameters: Parameters = ["url": .text(url), "token_file": .text(scratch.file("key")), "timeout": "60s"]
        let notifier = try factory.notifier(for: Channel(id: "news", uses: "mastodon", with: parameters))
        let long = String(repeating: "é", count: 2000)
        for one in [message("no orders"), message(long), message("x", isDrill: true)] {
            try await notifier.deliver(one)
        }
        try await receiver.stop()

        let posted = "POST /api/v1/statuses"
        #expect(requests(receiver) == [posted, posted, "GET /api/v1/accounts/verify_credentials"])
        let (first, second) = (receiver.deliveries[0], receiver.deliveries[1])
        #expect(first.head.headers["authorization"] == ["Bearer s3cret"])
        #expect(first.head.headers["idempotency-key"] == ["holdfast/shop/step/shop-7/9"])
        #expect(String(decoding: first.body, as: UTF8.self) == #"{"status":"no orders"}"#)
        #expect(try JSONDecoder().decode([String: String].self, from: Data(second.body))["status"]?.count == 500)
    }
}
