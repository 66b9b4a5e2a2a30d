import Domain

/// The external dead-man's switch: it waits for the leader's heartbeats, and raises an alarm when they stop (safety
/// contract, 3.5).
final class OutsideWatch {
    static let url = "https://life.example.com/holdfast"
    private unowned let world: World
    private let every: Duration
    private var lastHeartbeat: Instant?
    private var isAlarmed = false

    init(every: Duration, world: World) {
        self.every = every
        self.world = world
    }

    func hear(from controller: ControllerID, since begin: Instant) {
        world.happen(.signOfLife(by: controller, since: begin))
        if lastHeartbeat == nil { watch() }
        lastHeartbeat = world.scheduler.now
        if isAlarmed { world.happen(.alarmOver) }
        isAlarmed = false
    }

    /// Runs from the first heartbeat on.
    private func watch() {
        world.scheduler.after(every) {
            let silence = self.world.scheduler.now - (self.lastHeartbeat ?? .boot)
            if silence > self.every * Self.allowedMisses, !self.isAlarmed {
                self.isAlarmed = true
                self.world.happen(.alarmRaised(silence: silence))
            }
            self.watch()
        }
    }

    /// The number of heartbeats that may be missed.
    private static var allowedMisses: Int { 3 }
}
