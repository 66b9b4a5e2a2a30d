import Domain

/// Whether a failover of an application's active region would succeed now.
package struct ReadinessView: Hashable, Codable, Sendable {
    /// One thing that would stop or spoil it.
    package struct Obstacle: Hashable, Codable, Sendable {
        package var reason: String
        /// The command to run, or the change to make; `nil` where the reason says it.
        package var remedy: String?

        package init(_ reason: String, remedy: String? = nil) {
            self.reason = reason
            self.remedy = remedy
        }

        /// Both in one line.
        package var summary: String { remedy.map { "\(reason): \($0)" } ?? reason }
    }

    package var application: ApplicationID
    package var active: RegionID
    /// Where it would go; `nil` if there is no such region.
    package var target: RegionID?
    package var isReady: Bool
    package var obstacles: [Obstacle]
    /// Why it cannot be told yet; `nil` if it can.
    package var doubt: String?
    /// What does not stop a failover but is worth knowing: why none begins by itself, and what would stop a planned move; `nil` from
    /// controllers before this key.
    package var notes: [String]?

    package init(
        application: ApplicationID,
        active: RegionID,
        target: RegionID?,
        obstacles: [Obstacle],
        doubt: String? = nil,
        notes: [String] = []
    ) {
        self.application = application
        self.active = active
        self.target = target
        self.obstacles = obstacles
        self.doubt = doubt
        self.notes = notes
        isReady = obstacles.isEmpty && doubt == nil
    }
}
