import Decision
import Domain
import OperatorAPI
import Ports

// Tests of channels by operators.
extension Controller {
    /// Any controller can do it: each may have to tell people one day.
    func test(_ id: ChannelID, of application: ApplicationID?, by name: OperatorName, for number: RequestNumber) {
        let plans = (machine?.cluster.applications.values.map(\.plan) ?? []).filter {
            application == nil || $0.application == application
        }
        let all = plans.flatMap(\.communications.channels)
        let channels = Set(all.filter { $0.id == id })
        guard let channel = channels.first else {
            let remedy = id.rawValue.remedy(among: Set(all.map(\.id.rawValue)).sorted())
            return reply(OperatorAnswer(.usage, "no applied plan has the channel \"\(id)\"; \(remedy)"), to: number)
        }
        guard channels.count == 1 else {
            let message = "\(id) is another channel in each plan; say which with --application"
            return reply(OperatorAnswer(.usage, message), to: number)
        }
        // An own service for customers is only asked whether it would take a message.
        let isMail = channel.uses.kind?.isPublic != true
        guard !isMail || !plans.contains(where: { $0.communications.isForCustomers(channel) }) else {
            return reply(OperatorAnswer(.refused, "customers read \(id), so no test is sent there"), to: number)
        }
        begin { await $0.test(channel, by: name, for: number) }
    }

    /// Sends a page, and its end after a while: time enough for a telephone to ring.
    private func test(_ channel: Channel, by name: OperatorName, for number: RequestNumber) async {
        let began = ports.time.now
        var notification = Notification(
            deduplicationKey: "holdfast/test/\(channel.id)/\(began.wall)",
            severity: .page,
            application: nil,
            incident: nil,
            title: "Test by \(name): nothing is wrong",
            details: ["It ends by itself in \(Self.length.text)."],
            at: began.wall,
            drill: true
        )
        if let failure = await send(notification, over: channel) {
            return reply(OperatorAnswer(.failed, "\(channel.id) does not work: \(failure)"), to: number)
        }
        let message = "\(channel.id) has taken the test, which ends by itself in \(Self.length.text)"
        switch await acknowledgements(of: notification.deduplicationKey, on: channel) {
        case .success: reply(OperatorAnswer(.done, message), to: number)
        case .failure(let error):
            let trouble = "\(message), but does not tell who acknowledges a page: \(error)"
            reply(OperatorAnswer(.failed, trouble), to: number)
        }
        try? await ports.time.sleep(until: began.instant + Self.length)
        notification.title = "resolved: \(notification.title)"
        (notification.severity, notification.details, notification.at) = (.resolved, [], ports.time.now.wall)
        if let failure = await send(notification, over: channel) {
            logger.warning("the end of a channel's test was not told", metadata: ["reason": "\(failure)"])
        }
    }

    /// - Returns: why it was not sent.
    private nonisolated func send(_ notification: Notification, over channel: Channel) async -> String? {
        do throws(PortError) {
            try await ports.notifiers.notifier(for: channel).deliver(notification)
            return nil
        } catch {
            return error.message
        }
    }

    private static let length = Duration.seconds(60)
}
