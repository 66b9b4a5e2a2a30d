/// The subject of an incident: no subject ever has two open incidents.
package enum IncidentSubject: Hashable, Codable, Sendable {
    /// A region that is not healthy for an application.
    case region(RegionID, ApplicationID)
    /// A region that is lost for every application that is active there: one incident, however many applications it
    /// concerns (failure F10).
    case verdict(RegionID, Verdict)
    /// DNS that differs from the committed epoch.
    case dns(DNSGroupID, ApplicationID)
    /// Unmanaged records at a group's names, which would not follow the application when it moves.
    case dnsNeighbours(DNSGroupID, ApplicationID)
    /// An execution that failed or waits for an operator.
    case execution(ExecutionID, ApplicationID)
    /// Any number of lease holders that are one lost grant away from fencing.
    case leases
    /// Any number of missing lease holders in an active region that others keep healthy.
    case guardians(RegionID)
    /// A closed fence that did not hold: it was found open, or a database committed writes despite it.
    case fence(AgentID, ApplicationID)
    /// Fences of the active region that close repeatedly, or for long, although no move requires it.
    case fenceClosings(ApplicationID)
    /// A check that some agents cannot run, or that is down and does not lead to a verdict.
    case check(CheckID, ApplicationID)
    /// A drill that failed, or that has not succeeded for too long.
    case drill(DrillID, ApplicationID)
    /// Losing an active region would lose more data than the plan allows.
    case exposure(ApplicationID)
    /// Failovers of any number of applications would not succeed.
    case obstacles
    /// An application that waits for an operator to declare where it is active.
    case restored(ApplicationID)
    /// Too few controllers have enough reports to judge any region.
    case verdicts
    /// A controller that could not do what a failover may need of it.
    case controller(ControllerID)
    /// A coordination store that is not being compacted and is filling up.
    case store
    /// Agents that are missing because no controller accepts their certificates, and certificates that expire soon.
    case certificates
    /// Resource shortages on agents' hosts.
    case shortages
    /// Agents and controllers that run on their last good configuration.
    case configurations
    /// No leader, or no store: nothing can be decided.
    case quorum

    private enum CodingKeys: String, CodingKey {
        case region, verdict, dns, execution, leases, guardians, fence, check, drill, exposure, obstacles, restored,
            verdicts
        case controller, store, certificates, shortages, configurations, quorum, fenceClosings
        /// The key used in existing journals.
        case dnsNeighbours = "dnsKey"
    }

    package var application: ApplicationID? {
        switch self {
        case .region(_, let application), .dns(_, let application), .dnsNeighbours(_, let application),
            .execution(_, let application), .fence(_, let application), .check(_, let application),
            .drill(_, let application), .exposure(let application), .restored(let application),
            .fenceClosings(let application):
            application
        case .verdict, .leases, .guardians, .obstacles, .verdicts, .controller, .store, .certificates, .shortages,
            .configurations,
            .quorum:
            nil
        }
    }

    /// Lets the receiver group all notifications about one problem.
    package var deduplicationKey: String {
        switch self {
        case .region(let region, let application): "holdfast/\(application)/region/\(region)"
        case .verdict(let region, let verdict): "holdfast/region/\(region)/\(verdict.rawValue)"
        case .dns(let group, let application): "holdfast/\(application)/dns/\(group)"
        case .dnsNeighbours(let group, let application): "holdfast/\(application)/dns-key/\(group)"
        case .execution(let execution, let application): "holdfast/\(application)/execution/\(execution)"
        case .leases: "holdfast/leases"
        case .guardians(let region): "holdfast/region/\(region)/guardians"
        case .fence(let agent, let application): "holdfast/\(application)/fence/\(agent)"
        case .fenceClosings(let application): "holdfast/\(application)/fence-closings"
        case .check(let check, let application): "holdfast/\(application)/check/\(check)"
        case .drill(let drill, let application): "holdfast/\(application)/drill/\(drill)"
        case .exposure(let application): "holdfast/\(application)/exposure"
        case .obstacles: "holdfast/obstacles"
        case .restored(let application): "holdfast/\(application)/restored"
        case .verdicts: "holdfast/verdicts"
        case .controller(let controller): "holdfast/controller/\(controller)"
        case .store: "holdfast/store"
        case .certificates: "holdfast/certificates"
        case .shortages: "holdfast/shortages"
        case .configurations: "holdfast/configurations"
        case .quorum: "holdfast/quorum"
        }
    }
}

/// The incident as shown to someone who opens the link in a page.
package struct LinkedIncident: Hashable, Sendable {
    /// One line of its briefing.
    package struct Line: Hashable, Sendable {
        package var text: String
        /// Whether it is a command to copy.
        package var isCommand: Bool

        package init(_ text: String, isCommand: Bool = false) { (self.text, self.isCommand) = (text, isCommand) }
    }

    package var id: IncidentID
    package var title: String
    package var openedAt: Timestamp
    package var resolvedAt: Timestamp?
    /// The incident commander.
    package var commander: OperatorName?
    /// Who got the page; `nil` where several operators read the channel.
    package var reader: OperatorName?
    /// It was acknowledged by a link, and the leader has not received that yet.
    package var isPassedOn: Bool
    package var now: Timestamp

    package init(
        id: IncidentID,
        title: String,
        openedAt: Timestamp,
        resolvedAt: Timestamp?,
        commander: OperatorName?,
        reader: OperatorName?,
        isPassedOn: Bool,
        now: Timestamp
    ) {
        self.id = id
        self.title = title
        self.openedAt = openedAt
        self.resolvedAt = resolvedAt
        self.commander = commander
        self.reader = reader
        self.isPassedOn = isPassedOn
        self.now = now
    }
}

/// Someone has acknowledged a page by its link.
package struct LinkAcknowledgement: Hashable, Codable, Sendable {
    package var incident: IncidentID
    package var channel: ChannelID
    package var by: OperatorName

    package init(of incident: IncidentID, on channel: ChannelID, by operatorName: OperatorName) {
        self.incident = incident
        self.channel = channel
        by = operatorName
    }
}

/// An action item, such as a repair after an incident.
package struct PromisedAction: Hashable, Codable, Sendable {
    package var id: ActionID
    /// What has to be done.
    package var text: String
    /// Who is responsible for it.
    package var owner: String
    /// When it is due.
    package var due: Timestamp
    package var application: ApplicationID?
    package var incident: IncidentID?
    /// Who marked it as done; `nil` while it is open.
    package var doneBy: OperatorName?

    package init(
        id: ActionID,
        text: String,
        owner: String,
        due: Timestamp,
        application: ApplicationID?,
        incident: IncidentID?
    ) {
        self.id = id
        self.text = text
        self.owner = owner
        self.due = due
        self.application = application
        self.incident = incident
    }
}

/// A task that operators are reminded of until it is done.
package enum FollowUp: Hashable, Codable, Sendable {
    /// To complete an action item.
    case action(ActionID)
    /// To review the plan of an application.
    case review(ApplicationID)
}
