import Decision
import Domain
import Ports

// A store that is full refuses the registration, but still serves the plans, and with them whom to page (safety
// contract, 3.5).
extension Controller {
    /// Longer than an election in the store, or the restart of a member.
    private static var startPageDelay: Duration { .seconds(15) }
    private static var startPageRetry: Duration { .seconds(5) }
    private static var startPageTitle: String { "no decisions possible: the store refuses the controllers' writes" }

    /// Registers, and pages if that takes long. The page is resolved afterwards.
    func registerOrPage() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.pageUntilRegistered() }
            try await register()
            group.cancelAll()
        }
        for channel in start.pagedChannels {
            let title: String = "resolved: \(Self.startPageTitle)"
            let resolution: PendingNotification = startMessage(.resolved, title, [], on: channel)
            begin {
                $0.handle(.notifiedWithoutQuorum(resolution, failure: await $0.deliver(resolution, asLeader: false)))
            }
        }
    }

    private func pageUntilRegistered() async throws {
        try await ports.time.sleep(until: ports.time.now.instant + Self.startPageDelay)
        var delivered: Set<Channel> = []
        var channels: [Channel]?
        while true {
            if channels == nil, start.obstacle != nil { channels = try? await foldJournal().allPagers }
            for channel in channels ?? [] where !delivered.contains(channel) {
                try Task.checkCancellation()
                guard let obstacle = start.obstacle else { continue }
                let details: [String] = [
                    "\(settings.id) cannot start, since \(obstacle.since): \(obstacle.reason)",
                    "until this is fixed, nothing moves, automatically or manually",
                ]
                // An attempt that fails may have arrived all the same.
                start.pagedChannels.insert(channel)
                let page: PendingNotification = startMessage(.page, Self.startPageTitle, details, on: channel)
                if await deliver(page, asLeader: false) == nil { delivered.insert(channel) }
            }
            try await ports.time.sleep(until: ports.time.now.instant + Self.startPageRetry)
        }
    }

    /// It has the key of a lost quorum, so that the pages of all controllers, running or starting, are deduplicated.
    private func startMessage(
        _ severity: Notification.Severity,
        _ title: String,
        _ details: [String],
        on channel: Channel
    ) -> PendingNotification {
        let notification = Notification(
            deduplicationKey: IncidentSubject.quorum.deduplicationKey,
            severity: severity,
            application: nil,
            incident: nil,
            title: title,
            details: details,
            at: ports.time.now.wall
        )
        return PendingNotification(notification: notification, channel: channel)
    }
}
