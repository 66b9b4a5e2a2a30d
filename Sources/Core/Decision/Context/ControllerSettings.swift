import Domain

/// The settings of a controller, from its configuration file.
package struct ControllerSettings: Hashable, Sendable {
    package var id: ControllerID
    /// The controller's region. Agents of that region alone prove nothing about other regions.
    package var region: RegionID
    /// The address to which other controllers redirect operators; `nil` if unknown.
    package var address: String?
    /// Its ``Publication/instance``.
    package var instance: String?
    /// How many applications may be moved at once (failure F10).
    package var mostSimultaneousFailovers: Int
    /// How long after the store last confirmed its leadership a controller may still make external calls that nothing
    /// would reject if they arrived late (rule S3).
    package var effectWindow: Duration

    /// The dead-man's switch that the leader calls; `nil` if there is none.
    package var deadMan: DeadMan?
    /// The file, with the line if known, whose error makes it run on its last good configuration.
    package var configurationDefect: String?
    /// Whether it is embedded in one run of `holdfast`: it then judges no region, pages no one, and starts nothing by
    /// itself (safety contract, 3.8).
    package var isStandalone: Bool = false

    /// Longer than a webhook takes, shorter than operators need to react to a message.
    package static let defaultEffectWindow = Duration.seconds(10)

    package init(
        id: ControllerID,
        region: RegionID,
        address: String? = nil,
        instance: String? = nil,
        mostSimultaneousFailovers: Int = 5,
        effectWindow: Duration = Self.defaultEffectWindow,
        deadMan: DeadMan? = nil,
        configurationDefect: String? = nil
    ) {
        self.id = id
        self.region = region
        self.address = address
        self.instance = instance
        self.mostSimultaneousFailovers = mostSimultaneousFailovers
        self.effectWindow = effectWindow
        self.deadMan = deadMan
        self.configurationDefect = configurationDefect
    }

    package var place: ControllerPlace { ControllerPlace(region: region, address: address) }
}

/// Identifies one operator request; assigned by the `Controller` actor.
package struct RequestNumber: Counter {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
}

/// The dead-man's switch (safety contract, 3.5): an outside service is called at intervals while all is well, and
/// raises the alarm when the calls stop.
package struct DeadMan: Hashable, Sendable {
    package var url: String
    package var every: Duration

    package init(url: String, every: Duration) {
        self.url = url
        self.every = every
    }
}
