/// A message from an agent to a controller. The certificate identifies the agent.
package enum AgentMessage: Hashable, Sendable {
    case hello(AgentHello)
    case report(AgentReport)
    case hookOutput(HookOutput)
    case hookStatus(HookStatus)
    case bye(AgentFarewell)
}

/// The first message of a connection.
package struct AgentHello: Hashable, Sendable {
    package var process: ProcessNumber
    /// Version of the agent's software.
    package var version: String
    package var hooks: [HookName]
    package var fences: [FenceDescription]
    /// The ledger in which it records hook runs; `nil` if the agent does not report one.
    package var ledger: HookLedgerID?
    /// Why hooks would fail if run now, according to the agent's preflight checks.
    package var hookDefects: [HookName: String]
    /// What may undo the effect of hooks, such as a GitOps tool.
    package var hookWarnings: [HookName: String]
    /// The databases of its host that its agent.yaml defines.
    package var databases: [DatabaseDescription]
    /// The resource shortages on its host.
    package var shortages: [Shortage]
    /// The problems that it observes now, with their evidence.
    package var symptoms: [Symptom] = []
    /// The file, with the line if known, whose error makes it run on its last good configuration.
    package var configurationDefect: String?
    /// The absolute path of its agent.yaml; `nil` if the agent does not report it.
    package var configurationFile: String?
    /// The `host:port` at which it takes requests for promises; `nil` if it neither gives nor takes any.
    package var guarantorAddress: String?

    package init(
        process: ProcessNumber,
        version: String,
        hooks: [HookName],
        fences: [FenceDescription],
        ledger: HookLedgerID? = nil,
        hookDefects: [HookName: String] = [:],
        hookWarnings: [HookName: String] = [:],
        databases: [DatabaseDescription] = [],
        shortages: [Shortage] = [],
        configurationDefect: String? = nil,
        configurationFile: String? = nil
    ) {
        self.process = process
        self.version = version
        self.hooks = hooks
        self.fences = fences
        self.ledger = ledger
        self.hookDefects = hookDefects
        self.hookWarnings = hookWarnings
        self.databases = databases
        self.shortages = shortages
        self.configurationDefect = configurationDefect
        self.configurationFile = configurationFile
    }

    /// The longest interval between an agent's attempts to reconnect to a controller.
    package static let maxReconnectTime = Duration.seconds(5)
}

/// An agent's description of the fence that it has for an application.
package struct FenceDescription: Hashable, Codable, Sendable {
    package var application: ApplicationID
    /// The kind of fence: `command`, `nftables`, `postgres` or `stateless`.
    package var kind: String
    /// The longest time from lease expiry until writes are impossible, on every path.
    package var bound: Duration
    /// Why the fence cannot keep its bound; such an agent gets no grants. `nil` if it can.
    package var defect: String?
    /// The TCP ports that it closes; `nil` where that is not known.
    package var ports: [UInt16]?
    /// The host's addresses at which it closes them; `nil` where that is not known.
    package var addresses: [String]?
    /// Whether some other hosts may connect to these ports at any time.
    package var hasStandbys: Bool?
    /// How clients can bypass it while it is closed; `nil` if the agent knows of no way.
    package var gap: String?
    /// The last time that a database committed writes despite it, since the agent's process began.
    package var breach: FenceBreach?
    /// The number of databases on its host in which the agent runs a fence in addition to the port fence; `nil` if it
    /// cannot.
    package var tableFences: Int?
    /// What weakens it, or keeps the agent from verifying it, with the fix. Unlike a gap, it holds no failover.
    package var warning: String?

    package init(
        application: ApplicationID,
        kind: String,
        bound: Duration,
        defect: String? = nil,
        ports: [UInt16]? = nil,
        addresses: [String]? = nil,
        hasStandbys: Bool? = nil,
        gap: String? = nil,
        breach: FenceBreach? = nil,
        tableFences: Int? = nil,
        warning: String? = nil
    ) {
        self.application = application
        self.kind = kind
        self.bound = bound
        self.defect = defect
        self.ports = ports
        self.addresses = addresses
        self.hasStandbys = hasStandbys
        self.gap = gap
        self.breach = breach
        self.tableFences = tableFences
        self.warning = warning
    }

    /// Whether it stops nothing, which is safe only for an application without a data store.
    package var isStateless: Bool { kind == "stateless" }
}

/// A full snapshot of what an agent knows (handbook, 4.1).
package struct AgentReport: Hashable, Sendable {
    package var process: ProcessNumber
    package var number: ReportNumber
    package var checks: [CheckReport]
    package var leases: [LeaseReport]
    /// Sorted by application.
    package var guarantees: [GuaranteeReport]
    package var host: HostReport
    /// The version of the agent's check assignment, so the controller can tell when to send a newer one.
    package var assignmentVersion: UInt64

    package init(
        process: ProcessNumber,
        number: ReportNumber,
        checks: [CheckReport] = [],
        leases: [LeaseReport] = [],
        guarantees: [GuaranteeReport] = [],
        host: HostReport = HostReport(),
        assignmentVersion: UInt64 = 0
    ) {
        self.process = process
        self.number = number
        self.checks = checks
        self.leases = leases
        self.guarantees = guarantees
        self.host = host
        self.assignmentVersion = assignmentVersion
    }

    /// The number of checks that one report may carry (handbook, 4.1).
    package static let mostChecks = 4096
}

/// The state of the write lease of one guarded application.
package struct LeaseReport: Hashable, Codable, Sendable {
    /// Why a lease holder with a valid lease is blocking writes, or cannot confirm that it allows them.
    package enum Pending: String, Hashable, Codable, Sendable, CaseIterable {
        /// The fence has not confirmed that it is open.
        case fence
        /// The fence stays closed until the host's database is promoted.
        case promotion
    }

    package var application: ApplicationID
    /// The highest epoch that the lease holder has ever seen.
    package var highestEpoch: Epoch
    /// The number of the first report after its fence had finished closing, while it is fenced; `nil` while writes are
    /// possible.
    package var fencedSince: ReportNumber?
    /// How much of the lease was left when the report was sent; `nil` without a lease.
    package var remaining: Duration?
    /// Live grants beyond a majority. At zero, one more loss fences.
    package var margin: Int
    /// The report that each controller's live grant answers; zero for a grant inherited from the previous process.
    /// Includes controllers outside the set: they grant too, so the set can change without a gap.
    package var held: [ControllerID: ReportNumber]
    package var pending: Pending?
    /// `nil` while there was none.
    package var closings: UnplannedClosings?
    /// `nil` from agents whose fences cannot fail open.
    package var failOpen: FailOpenReport?

    package init(
        application: ApplicationID,
        highestEpoch: Epoch,
        fencedSince: ReportNumber?,
        remaining: Duration?,
        margin: Int,
        held: [ControllerID: ReportNumber] = [:],
        pending: Pending? = nil,
        closings: UnplannedClosings? = nil,
        failOpen: FailOpenReport? = nil
    ) {
        self.application = application
        self.highestEpoch = highestEpoch
        self.fencedSince = fencedSince
        self.remaining = remaining
        self.margin = margin
        self.held = held
        self.pending = pending
        self.closings = closings
        self.failOpen = failOpen
    }

    /// Whether clients are blocked, as far as the lease holder knows, other than for a pending promotion. This is not
    /// proof of fencing: only ``fencedSince`` is.
    package var isClosed: Bool { fencedSince != nil || pending == .fence }

    /// Whether the fence is open, and stays so without a lease.
    package var failsOpen: Bool { failOpen?.isInEffect == true }
}

/// The state of the agent's host, so that a busy host does not look like a dead region.
package struct HostReport: Hashable, Codable, Sendable {
    /// How late the agent's own timers ran, at the worst, since the last report.
    package var loopLag: Duration
    /// How far the wall clock moved against `CLOCK_BOOTTIME` since the last report, in milliseconds.
    package var clockStepMilliseconds: Int64
    /// How often this process found each closed fence opened externally; fences that never were are omitted.
    package var fencesFoundOpen: [ApplicationID: UInt64]

    package init(
        loopLag: Duration = .zero,
        clockStepMilliseconds: Int64 = 0,
        fencesFoundOpen: [ApplicationID: UInt64] = [:]
    ) {
        self.loopLag = loopLag
        self.clockStepMilliseconds = clockStepMilliseconds
        self.fencesFoundOpen = fencesFoundOpen
    }
}

/// Announces a graceful shutdown.
package struct AgentFarewell: Hashable, Sendable {
    package var process: ProcessNumber
    /// The agent does not count as silent for this long.
    package var backWithin: Duration

    package init(process: ProcessNumber, backWithin: Duration) {
        self.process = process
        self.backWithin = backWithin
    }
}

/// A database on an agent's host, as defined in agent.yaml and as last probed.
package struct DatabaseDescription: Hashable, Codable, Sendable {
    package var name: DatabaseName
    /// The application whose data it has; `nil` where agent.yaml does not specify it.
    package var application: ApplicationID?
    /// Whether it accepts writes, as shown by a test write; `nil` if the agent cannot tell.
    package var takesWrites: Bool?
    /// Why it accepts no writes.
    package var reason: String?
    /// The command that starts its server on the agent's host; `nil` unless the server is stopped.
    package var startCommand: String?
    /// What its clients do; `nil` unless it is a primary that the agent has sampled.
    package var clients: ClientActivity?
    /// `nil` unless its server runs on the agent's host.
    package var member: DatabaseMember?

    package init(
        name: DatabaseName,
        application: ApplicationID?,
        takesWrites: Bool? = nil,
        reason: String? = nil,
        startCommand: String? = nil
    ) {
        self.name = name
        self.application = application
        self.takesWrites = takesWrites
        self.reason = reason
        self.startCommand = startCommand
    }
}

/// A resource that is running low: operators should add capacity before it is needed.
package struct Shortage: Hashable, Codable, Sendable {
    /// The resource, as stable text: `the disk of /var/lib/postgresql`.
    package var subject: String
    /// How much is left, in coarse steps that rarely change, and what to do.
    package var text: String

    package init(_ subject: String, _ text: String) {
        self.subject = subject
        self.text = text
    }
}
