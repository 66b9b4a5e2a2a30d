import Domain

/// 3.5: when no decisions are possible, operators are paged by a path that needs no store.
struct NeverSilent: Checker {
    let rule = "3.5"
    private var downSince: Instant?
    private var isPaged = false

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .faultBegan(.storeDown): (downSince, isPaged) = (world.scheduler.now, false)
        // Other faults may prevent the page.
        case .faultBegan, .faultEnded, .stormEnded, .controllerEnded, .controllerStarted: downSince = nil
        case .notified(let notification, _, _):
            isPaged = isPaged || notification.deduplicationKey == IncidentSubject.quorum.deduplicationKey
        default: break
        }
        guard let downSince, !isPaged, world.scheduler.now - downSince > Self.maxSilence else { return nil }
        self.downSince = nil
        return "the store has been down for \(Self.maxSilence.text), and no page was sent"
    }

    /// Controllers wait for half a minute, and messages may be lost and are sent again.
    private static var maxSilence: Duration { .seconds(50) }
}

/// 3.5: only a controller that leads, or led a moment ago, sends heartbeats; otherwise the dead-man's switch would be
/// useless.
struct Heartbeats: Checker {
    let rule = "3.5"
    private var log = LeadershipLog()

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        log.note(world)
        guard case .signOfLife(let controller, let since) = event,
            let overrun = log.overrun(of: controller, since: since, in: world)
        else { return nil }
        return "\(controller) shows signs of life, but could not be sure of its leadership for \(overrun.text)"
    }
}
