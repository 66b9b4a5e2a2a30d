/// A controller's self-assessment of its ability to take part in a failover. It is published with the verdicts, because
/// the controller that answers `holdfast ready` may be the one that fails.
package struct ControllerHealth: Hashable, Codable, Sendable {
    /// The members of the coordination store, as seen from this controller; empty before the first probe, and where there are none.
    package var storeMembers: [StoreMember]
    /// The regions in which it does not receive reports from every agent; `nil` until agents have had time to connect.
    package var unheard: [UnheardAgents]?
    /// The handover grants that it would have to wait out before it votes; at most one for each application.
    package var awaitedGrants: [AwaitedGrant]
    package var defects: [ControllerDefect]
    /// The file, with the line if known, whose error makes it run on its last good configuration.
    package var configurationDefect: String?
    /// Its certificates that operators have to renew; `nil` if there are none.
    package var expiring: [ExpiringCertificate]?
    /// Set while its load is above ``ControllerLoad/normal``.
    package var isBusy: Bool?

    package init(
        storeMembers: [StoreMember] = [],
        unheard: [UnheardAgents]? = [],
        awaitedGrants: [AwaitedGrant] = [],
        defects: [ControllerDefect] = [],
        configurationDefect: String? = nil,
        expiring: [ExpiringCertificate]? = nil,
        isBusy: Bool? = nil
    ) {
        self.storeMembers = storeMembers
        self.unheard = unheard
        self.awaitedGrants = awaitedGrants
        self.defects = defects
        self.configurationDefect = configurationDefect
        self.expiring = expiring
        self.isBusy = isBusy
    }

    /// Whether it receives the agent's reports; `nil` if unknown.
    package func hears(_ agent: AgentID, in region: RegionID) -> Bool? {
        guard let unheard else { return nil }
        guard let listed = unheard.first(where: { $0.region == region })?.agents else { return true }
        if listed.contains(agent) { return false }
        let isBeyondList = listed.count == UnheardAgents.maxListed && listed.allSatisfy { $0 < agent }
        return isBeyondList ? nil : true
    }

    /// Whether it is known to receive reports from too few of the region's agents for that region's evidence to count.
    package func lacksMajority(in region: RegionID) -> Bool {
        unheard?.contains { $0.region == region && !$0.hearsMajority } ?? false
    }
}

/// How much of its capacity a controller has used recently.
package enum ControllerLoad: String, Hashable, Sendable {
    case normal
    /// It keeps up, but may not when a region fails.
    case high
    /// It does not keep up.
    case overloaded
}

/// A certificate on a controller's host that expires soon, or has expired.
package struct ExpiringCertificate: Hashable, Codable, Sendable {
    package var file: String
    /// When it or its CA expires, whichever is first.
    package var end: Timestamp

    package init(file: String, end: Timestamp) {
        self.file = file
        self.end = end
    }
}

/// The agents of one region that a controller receives no reports from.
package struct UnheardAgents: Hashable, Codable, Sendable {
    package var region: RegionID
    /// The first ``maxListed`` by name.
    package var agents: [AgentID]
    /// Whether it still receives reports from a majority of the region's expected agents.
    package var hearsMajority: Bool

    /// Keeps the publication small when a region with thousands of agents is lost.
    package static let maxListed = 100

    package init(region: RegionID, agents: [AgentID], hearsMajority: Bool) {
        self.region = region
        self.agents = agents
        self.hearsMajority = hearsMajority
    }
}

/// A handover grant that a lease holder may still hold for its full length (safety contract, 3.1 rule 6).
package struct AwaitedGrant: Hashable, Codable, Sendable {
    package var application: ApplicationID
    package var agent: AgentID
    package var ttl: Duration

    package init(application: ApplicationID, agent: AgentID, ttl: Duration) {
        self.application = application
        self.agent = agent
        self.ttl = ttl
    }
}

/// A reason why a controller could not lead, or not vote, for any application.
package struct ControllerDefect: Hashable, Codable, Sendable {
    /// The affected component; the text is stable.
    package var part: String
    /// What is wrong, and the fix.
    package var reason: String

    package init(part: String, reason: String) {
        self.part = part
        self.reason = reason
    }
}

/// A voting member of etcd, as one controller has last probed it.
package struct StoreMember: Hashable, Codable, Sendable {
    /// In order of precedence: where controllers disagree, the earliest case wins.
    package enum State: String, Hashable, Codable, Sendable, CaseIterable {
        /// It has raised an alarm, so no member accepts writes.
        case alarm
        /// Its database is close to the quota, at which it raises an alarm.
        case almostFull
        /// It serves linearisable reads, which takes a quorum.
        case healthy
        /// It responds but has no leader.
        case partitioned
        /// It responds but rejects the controller.
        case refusing
        case unreachable
        /// The controller has no endpoint for it, and so cannot probe it.
        case unlisted

        /// Whether it is part of a quorum now.
        package var isInQuorum: Bool {
            switch self {
            case .alarm, .almostFull, .healthy: true
            case .partitioned, .refusing, .unreachable, .unlisted: false
            }
        }
    }

    /// In hexadecimal digits, as `etcdctl member list` shows it.
    package var id: String
    package var name: String
    /// Where clients reach it.
    package var url: String
    package var state: State
    /// The error, the alarm or the size behind the state.
    package var detail: String?
    /// The IDs of the members to which it has no connection.
    package var disconnectedPeers: [String]
    /// It is the controller's first endpoint, which by convention is in that controller's region.
    package var isPreferred: Bool

    package init(
        id: String,
        name: String,
        url: String,
        state: State,
        detail: String? = nil,
        disconnectedPeers: [String] = [],
        isPreferred: Bool = false
    ) {
        self.id = id
        self.name = name
        self.url = url
        self.state = state
        self.detail = detail
        self.disconnectedPeers = disconnectedPeers
        self.isPreferred = isPreferred
    }
}

/// The result of one round of probes of a coordination store that has members.
package struct StoreProbe: Hashable, Sendable {
    package var members: [StoreMember]
    /// How far this host's clock is ahead of that of each member that answered, to the second.
    package var clockOffsets: [Duration]
    /// The directory of this controller's copy of the journal, if its disk is full.
    package var fullDirectory: String?
    /// Why the store is unusable although it responds, and the fix.
    package var damage: String?

    package init(
        members: [StoreMember],
        clockOffsets: [Duration] = [],
        fullDirectory: String? = nil,
        damage: String? = nil
    ) {
        self.members = members
        self.clockOffsets = clockOffsets
        self.fullDirectory = fullDirectory
        self.damage = damage
    }
}
