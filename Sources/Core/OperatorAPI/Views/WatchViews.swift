import Domain

/// Why a region is judged as it is, for every application that it serves.
package struct ExplanationView: Hashable, Codable, Sendable {
    /// The verdict on the region for one application.
    package struct Judgement: Hashable, Codable, Sendable {
        package var application: ApplicationID
        package var state: RegionView
        /// Whether the application is active there.
        package var isActive: Bool
        package var evidence: [String]
        /// The evidence that is missing for the next verdict.
        package var missing: [String]

        package init(
            application: ApplicationID,
            state: RegionView,
            isActive: Bool,
            evidence: [String],
            missing: [String]
        ) {
            self.application = application
            self.state = state
            self.isActive = isActive
            self.evidence = evidence
            self.missing = missing
        }
    }

    package var region: RegionID
    /// One for each application that has the region in its plan.
    package var judgements: [Judgement]

    package init(region: RegionID, judgements: [Judgement]) {
        self.region = region
        self.judgements = judgements
    }
}

/// One agent.
package struct AgentStateView: Hashable, Codable, Sendable {
    package var agent: AgentID
    package var region: RegionID
    /// Whether it is connected to the answering controller.
    package var isConnected: Bool
    /// Whether an operator has taken it out of service.
    package var isDrained: Bool
    /// Its release of Holdfast.
    package var version: String?
    /// How long ago its last report came; `nil` if none came to this controller.
    package var heardAgo: Duration?
    /// How late its event loop runs.
    package var loopLag: Duration?
    /// Its fence for each application that it guards.
    package var fences: [FenceDescription]
    /// Its write lease for each application that it guards.
    package var leases: [LeaseReport]
    /// The hooks that it can run.
    package var hooks: [HookName]
    /// The latest state of each of its checks.
    package var checks: [CheckReport]
    /// As the census counts it; `nil` before a controller has started.
    package var state: AgentFilter.State?

    package init(
        agent: AgentID,
        region: RegionID,
        isConnected: Bool,
        isDrained: Bool,
        version: String?,
        heardAgo: Duration?,
        loopLag: Duration?,
        fences: [FenceDescription],
        leases: [LeaseReport],
        hooks: [HookName],
        checks: [CheckReport]
    ) {
        self.agent = agent
        self.region = region
        self.isConnected = isConnected
        self.isDrained = isDrained
        self.version = version
        self.heardAgo = heardAgo
        self.loopLag = loopLag
        self.fences = fences
        self.leases = leases
        self.hooks = hooks
        self.checks = checks
    }
}

/// The controllers: the leader, the members, and the progress of a change.
package struct ControllersView: Hashable, Codable, Sendable {
    /// The role of a controller in the set.
    package enum Role: String, Hashable, Codable, Sendable, CaseIterable {
        case member
        /// In the new set of a change only.
        case joining
        /// In the old set of a change only.
        case leaving
        /// It runs and grants, but has no vote.
        case outside
    }

    /// One controller of the set.
    package struct Entry: Hashable, Codable, Sendable {
        package var id: ControllerID
        package var role: Role
        /// It publishes what it sees, so it runs and reaches the store.
        package var isThere: Bool
        /// The applications for whose open proposals its vote is valid.
        package var votes: [ApplicationID]
        /// Whether it has recorded that all its grants under the old set alone have expired; `nil` if it need not.
        package var hasEndedOldGrants: Bool?

        package init(id: ControllerID, role: Role, isThere: Bool, votes: [ApplicationID], hasEndedOldGrants: Bool?) {
            self.id = id
            self.role = role
            self.isThere = isThere
            self.votes = votes
            self.hasEndedOldGrants = hasEndedOldGrants
        }
    }

    /// A voting member of etcd, as the controllers see it together.
    package struct StoreMemberEntry: Hashable, Codable, Sendable {
        package var id: String
        /// Its name in etcd.
        package var name: String
        /// The URL at which it is probed.
        package var url: String
        /// `nil` if it cannot be determined.
        package var region: RegionID?
        /// Its health.
        package var state: StoreMember.State
        /// The online controllers that cannot use it although it works.
        package var unreachedBy: [ControllerID]
        /// The names of working members to which it has no connection.
        package var disconnectedFrom: [String]
        /// What is wrong with it, and the fix.
        package var problem: String?

        package init(
            _ member: StoreMember,
            region: RegionID?,
            unreachedBy: [ControllerID],
            disconnectedFrom: [String],
            problem: String?
        ) {
            (id, name, url, state) = (member.id, member.name, member.url, member.state)
            self.region = region
            self.unreachedBy = unreachedBy
            self.disconnectedFrom = disconnectedFrom
            self.problem = problem
        }
    }

    /// The controller that answered.
    package var asked: ControllerID
    package var process: ProcessNumber
    /// The leader; `nil` if there is none.
    package var leader: ControllerID?
    /// When the leader was elected.
    package var leaderSince: Timestamp?
    package var term: Term
    /// The last record of the journal.
    package var position: JournalPosition
    package var setVersion: ControllerSetVersion
    /// The members of the set, including those that join or leave.
    package var controllers: [Entry]
    /// The members of etcd; `nil` without etcd.
    package var storeMembers: [StoreMemberEntry]?

    package init(
        asked: ControllerID,
        process: ProcessNumber,
        leader: ControllerID?,
        leaderSince: Timestamp?,
        term: Term,
        position: JournalPosition,
        setVersion: ControllerSetVersion,
        controllers: [Entry],
        storeMembers: [StoreMemberEntry]? = nil
    ) {
        self.asked = asked
        self.process = process
        self.leader = leader
        self.leaderSince = leaderSince
        self.term = term
        self.position = position
        self.setVersion = setVersion
        self.controllers = controllers
        self.storeMembers = storeMembers
    }
}
