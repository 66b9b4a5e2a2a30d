/// A message from a controller to an agent. The certificate identifies the controller.
package enum ControllerMessage: Hashable, Sendable {
    case ack(ReportAck)
    case assignment(CheckAssignment)
    case hookOrder(HookRequest)
    case hookStop(HookKey)
    case refusal(Refusal)
}

/// The answer to a report.
package struct ReportAck: Hashable, Sendable {
    package var process: ProcessNumber
    package var number: ReportNumber
    /// How often this controller wants reports.
    package var reportEvery: Duration
    package var leases: [LeaseAnswer]
    package var guarantees: [GuaranteeOrder]
    /// Checks of other regions need to run only on every nth interval: the region's other agents probe in between.
    package var outsideTurns: Int
    /// An upper limit, so a controller cannot stop an agent from probing altogether.
    package static let maxOutsideTurns = 10_000

    package init(
        process: ProcessNumber,
        number: ReportNumber,
        reportEvery: Duration,
        leases: [LeaseAnswer],
        guarantees: [GuaranteeOrder] = [],
        outsideTurns: Int = 1
    ) {
        self.process = process
        self.number = number
        self.reportEvery = reportEvery
        self.leases = leases
        self.guarantees = guarantees
        self.outsideTurns = outsideTurns
    }
}

/// A controller's answer to a report, for one application.
package struct LeaseAnswer: Hashable, Sendable {
    package var application: ApplicationID
    /// The assignment as this controller knows it. Its epoch fences every lease holder of a lower one.
    package var assignment: Assignment
    /// The open proposal to end this epoch, which asks its lease holders to fence.
    package var openProposal: ProposalNumber?
    package var grant: Grant?
    /// The hooks of promotions that the move to this epoch's region has yet to run there.
    package var awaitedPromotions: [HookName]
    package var permit: PermitOrder?
    /// There is no grant although this agent should hold the lease. It affects only the agent's readiness.
    package var isGrantDenied: Bool

    package init(
        application: ApplicationID,
        assignment: Assignment,
        openProposal: ProposalNumber? = nil,
        grant: Grant? = nil,
        awaitedPromotions: [HookName] = [],
        permit: PermitOrder? = nil,
        isGrantDenied: Bool = false
    ) {
        self.application = application
        self.assignment = assignment
        self.openProposal = openProposal
        self.grant = grant
        self.awaitedPromotions = awaitedPromotions
        self.permit = permit
        self.isGrantDenied = isGrantDenied
    }
}

/// Why a controller or an agent rejects a message.
package struct Refusal: Hashable, Codable, Sendable, Error {
    package enum Code: String, Hashable, Codable, Sendable, CaseIterable {
        case lineTooLong
        case malformed
        case unknownFrame
        case outOfOrder
        case wrongIdentity
        case replaced
        case tooSlow
        case staleTerm
        case staleEpoch
        case unavailable
    }

    package var code: Code
    /// A one-line message: the problem and its fix.
    package var message: String

    package init(_ code: Code, _ message: String) {
        self.code = code
        self.message = message
    }
}

/// The checks that one agent has to run, parameters filled in. It replaces the one before.
package struct CheckAssignment: Hashable, Sendable {
    /// Incremented whenever this agent's assignment changes.
    package var version: UInt64
    package var reportEvery: Duration
    package var checks: [AssignedCheck]

    package init(version: UInt64, reportEvery: Duration, checks: [AssignedCheck]) {
        self.version = version
        self.reportEvery = reportEvery
        self.checks = checks
    }
}

/// One check for one agent to run.
package struct AssignedCheck: Hashable, Sendable {
    package var application: ApplicationID
    package var check: CheckID
    /// The region that the check probes.
    package var subject: RegionID
    /// The version of the plan it comes from: with another one, `hasBeenUp` starts again.
    package var planVersion: PlanVersion
    package var uses: Use<CheckKind>
    package var with: Parameters
    package var every: Duration
    package var timeout: Duration
    package var downAfter: Int
    package var upAfter: Int

    package init(
        application: ApplicationID,
        check: CheckID,
        subject: RegionID,
        planVersion: PlanVersion,
        uses: Use<CheckKind>,
        with parameters: Parameters,
        every: Duration,
        timeout: Duration,
        downAfter: Int,
        upAfter: Int
    ) {
        self.application = application
        self.check = check
        self.subject = subject
        self.planVersion = planVersion
        self.uses = uses
        with = parameters
        self.every = every
        self.timeout = timeout
        self.downAfter = downAfter
        self.upAfter = upAfter
    }
}
