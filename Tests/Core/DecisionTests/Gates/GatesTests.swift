import Domain
import TestSupport
import Testing

@testable import Decision

/// The gates one by one (safety contract, 3.2): what closes each, and what a manual move overrides.
@Suite struct GatesTests {
    /// Something that closes one gate and no other.
    struct GateBlocker: CustomTestStringConvertible, Sendable {
        let gate: Denial.Gate
        let when: String
        let put: @Sendable (inout GateInputs) -> Void

        init(_ gate: Denial.Gate, _ when: String, _ put: @escaping @Sendable (inout GateInputs) -> Void) {
            self.gate = gate
            self.when = when
            self.put = put
        }

        var testDescription: String { "\(gate.name): \(when)" }
    }

    private static let now = Timestamp(milliseconds: 10_000_000)

    /// The active region has failed, and nothing speaks against the move.
    private static func open(_ cause: FailoverCause = .scenario("region-failure", verdict: .failed)) -> GateInputs {
        GateInputs(
            mode: .automatic,
            isApproved: false,
            attempts: AutomaticAttempts(),
            detection: Detection(),
            simultaneousFailovers: 0,
            reservedSlots: [],
            mostSimultaneousFailovers: 3,
            application: "shop",
            source: "a",
            sourceVerdict: .failed,
            unfenceableDatabases: [],
            target: TargetState(
                region: "b",
                verdict: .healthy,
                votes: [.up],
                failingChecks: [],
                isRecovering: false,
                databasesWithoutSource: [],
                hasLeaseHolder: true
            ),
            loss: loss(of: .seconds(60)),
            gauges: ["lag"],
            recoveryPoint: .seconds(60),
            cause: cause,
            now: now
        )
    }

    private static func makeRequest(accepting loss: Duration? = nil, _ overrides: [GateOverride] = []) -> FailoverCause
    {
        .failover(Attribution(by: "ada", reason: "storm", acceptedLoss: loss, overrides: overrides))
    }

    @Test func anUnknownLossNamesWhatTheStandbyWarnsOf() {
        var inputs = Self.open()
        (inputs.loss, inputs.target.lagWarning) = (nil, "its source does not answer")
        #expect(Gates.denials(inputs).map { $0.reason.contains("b warns: its source does not answer") } == [true])
    }

    /// A drill is not an emergency, and it runs unattended.
    @Test func aDrillKeepsItsDistanceFromFailovers() {
        var inputs = Self.open(.switchover(Attribution(by: "holdfast", reason: "", drill: "yearly")))
        (inputs.mode, inputs.sourceVerdict) = (.approval, .healthy)
        #expect(Gates.denials(inputs).isEmpty)
        inputs.attempts = AutomaticAttempts(last: Self.now)
        inputs.simultaneousFailovers = 3
        #expect(Gates.denials(inputs).map(\.gate) == [.coolDown, .simultaneousFailovers])
    }

    private static func loss(of duration: Duration) -> LossEstimate? {
        var agent = AgentView(id: "b1", region: "b", waitingSince: .boot)
        let figures = [ReplicationFigure.lag.rawValue: Double(duration.components.seconds)]
        let check = CheckReport(
            application: "app",
            check: "lag",
            subject: "b",
            status: .up,
            latest: Observation(outcome: .passed, summary: "", took: .zero, figures: figures),
            age: .zero,
            badFor: nil,
            hasBeenUp: true
        )
        let report = AgentReport(process: 1, number: 1, checks: [check], leases: [], host: HostReport())
        agent.take(report, as: "c1", at: .boot) { _ in true }
        return LossEstimate(
            of: "app",
            by: ["lag"],
            from: "a",
            in: "b",
            agents: [agent],
            silence: .seconds(60),
            mayWriteFor: .zero,
            writesEnded: nil,
            at: .boot
        )
    }

    private static let hindrances: [GateBlocker] = [
        GateBlocker(.restored, "no operator has declared the active region since a restore") { $0.hold = "say where" },
        GateBlocker(.freeze, "the application, or everything, is frozen or paused") {
            $0.freeze = Freeze(by: "ada", reason: "audit", since: Timestamp(milliseconds: 0), until: nil)
        },
        GateBlocker(.plan, "the plan has no runbook for the move, or the target is invalid") {
            $0.planDefect = Denial(.plan, "no runbook")
        },
        GateBlocker(.mode, "the scenario asks for approval, and there is none") { $0.mode = .approval },
        GateBlocker(.coolDown, "the last automatic attempt has just begun (S5)") {
            $0.attempts = AutomaticAttempts(last: now)
        },
        GateBlocker(.coolDown, "its `cool_down` is not quite over") {
            $0.attempts = AutomaticAttempts(last: now + .milliseconds(1) + (.zero - $0.detection.coolDown))
        },
        GateBlocker(.coolDown, "one attempt is left, and the controllers are overloaded (3.15)") {
            ($0.attempts, $0.reservesLastAttempt) = (AutomaticAttempts(last: Timestamp(milliseconds: 0)), true)
        },
        GateBlocker(.otherExecution, "another recovery of the application is open") {
            $0.otherExecution = Denial(.otherExecution, "app-1 is open")
        },
        GateBlocker(.simultaneousFailovers, "`most_simultaneous_failovers` applications are being moved") {
            $0.simultaneousFailovers = 3
        },
        GateBlocker(.simultaneousFailovers, "the places that are left are kept for applications with a higher priority")
        {
            $0.simultaneousFailovers = 2
            $0.reservedSlots = ["shop"]
        },
        GateBlocker(.targetHealth, "the target is not `healthy`") { $0.target.verdict = .degraded },
        GateBlocker(.targetHealth, "the target is not judged yet") { $0.target.verdict = nil },
        GateBlocker(.targetHealth, "a third region sees the target down") { $0.target.votes = [.up, .down] },
        GateBlocker(.targetHealth, "no third region sees the target up") { $0.target.votes = [.abstains] },
        GateBlocker(.targetHealth, "no agent of the target can hold the lease") { $0.target.hasLeaseHolder = false },
        GateBlocker(.targetHealthier, "the source is healthy too") { $0.sourceVerdict = .healthy },
        GateBlocker(.dataLoss, "the loss would be above the RPO") { $0.recoveryPoint = .seconds(59) },
        GateBlocker(.dataLoss, "the loss is not known, though a check measures it") { $0.loss = nil },
        GateBlocker(.readiness, "a check of the target is failing") { $0.target.failingChecks = ["ready"] },
        GateBlocker(.readiness, "clients can bypass a fence of the source, and the move does not fence its server") {
            $0.fenceGap = FenceGap(agent: "a1", region: "a", text: "role shop bypasses the fence")
        },
        GateBlocker(.readiness, "the source was built without a guardian, and the move does not fence its server") {
            $0.isSourceUnfenced = true
        },
        GateBlocker(.readiness, "a cold target lacks a working hook, or its last rehearsal failed") {
            $0.target.buildDefects = ["no hook"]
        },
        GateBlocker(.readiness, "the target's database is no standby") { $0.target.databasesWithoutSource = ["main"] },
        GateBlocker(.readiness, "the database that a planned move would fence takes no writes") {
            $0.unfenceableDatabases = ["main"]
        },
        GateBlocker(.fencing, "nothing can prove that a source with fail-open fences is stopped (3.9)") {
            $0.missingProof = Denial(.fencing, "a1 is silent")
        },
    ]

    @Test func nothingDeniesAMoveAwayFromAFailedRegionToOneThatIsReady() {
        #expect(Gates.denials(Self.open()).isEmpty)
    }

    @Test(arguments: hindrances) func eachGateIsClosedByItsOwnHindrance(blocker: GateBlocker) {
        var inputs = Self.open()
        blocker.put(&inputs)
        #expect(Gates.denials(inputs).map(\.gate) == [blocker.gate])
    }

    /// Just after an old primary has rejoined, a moment's wait is better than an override.
    @Test func checksThatPassAgainAreReported() {
        var inputs = Self.open()
        inputs.target.failingChecks = ["db"]
        #expect(Gates.denials(inputs).first?.reason.contains("try again") == false)
        inputs.target.isRecovering = true
        #expect(Gates.denials(inputs).first?.reason.contains("db, but pass again: try again in a moment") == true)
    }

    @Test func everyGateIsTriedAndAllDenialsAreReportedInTheirOrder() {
        var inputs = Self.open()
        for blocker in Self.hindrances { blocker.put(&inputs) }
        #expect(Gates.denials(inputs).map(\.gate) == Denial.Gate.allCases)
    }

    /// Mode, cool-down, the cap and the comparison with the source are about what happens by itself.
    @Test(arguments: hindrances) func anOperatorsRequestPassesWhatIsAboutAutomaticMovesOnly(blocker: GateBlocker) {
        var inputs = Self.open(Self.makeRequest())
        blocker.put(&inputs)
        let passed: Set<Denial.Gate> = [.mode, .coolDown, .simultaneousFailovers, .targetHealthier]
        #expect(Gates.denials(inputs).map(\.gate) == (passed.contains(blocker.gate) ? [] : [blocker.gate]))
    }

    /// Freeze, plan and open executions are never overridden; every other gate only by its own option.
    @Test(arguments: hindrances, GateOverride.gates)
    func anOverridePassesWhatItNames(blocker: GateBlocker, override: GateOverride) {
        var inputs = Self.open(Self.makeRequest([override]))
        blocker.put(&inputs)
        let passed: Set<Denial.Gate> = [.mode, .coolDown, .simultaneousFailovers, .targetHealthier]
        let isNamed =
            switch override {
            case .targetHealth: blocker.gate == .targetHealth
            case .readiness: blocker.gate == .readiness && inputs.target.databasesWithoutSource.isEmpty
            case .oldPrimary: !inputs.target.databasesWithoutSource.isEmpty
            case .unknownLoss: blocker.gate == .dataLoss && inputs.loss == nil
            case .suspectBackup, .skew, .finding: false
            }
        #expect(Gates.denials(inputs).isEmpty == (isNamed || passed.contains(blocker.gate)))
    }

    @Test func eachHindranceKeepsItsPublishedCode() {
        let codes = Self.hindrances.map { blocker in
            var inputs = Self.open()
            blocker.put(&inputs)
            return Gates.denials(inputs).first?.code?.rawValue
        }
        let published = """
            restored frozen no-scenario approval-required cool-down cool-down cool-down execution-open
            too-many-failovers too-many-failovers
            target-unhealthy target-unhealthy target-seen-down target-unseen no-lease-holder
            source-healthy loss-exceeds-rpo loss-unknown target-checks-down fence-gap source-unfenced
            cold-build-would-fail target-not-standby source-unhealthy fence-unconfirmed
            """
        #expect(codes == published.split(whereSeparator: \.isWhitespace).map { String($0) })
    }

    @Test(arguments: hindrances, [false, true])
    func reasonForAnObstacleOffersNoOverride(blocker: GateBlocker, isSourceLost: Bool) throws {
        var inputs = Self.open()
        blocker.put(&inputs)
        inputs.rollback = Rollback(application: "shop", source: "a", target: "b", loss: nil, hasFenceGap: false)
        (inputs.offersOverrides, inputs.isSourceLost) = (false, isSourceLost)
        let reason = try #require(Gates.denials(inputs).first).reason
        #expect(!reason.contains("--override") && !reason.contains("--accept-loss"), "\(reason)")
    }

    /// The console offers the option as a link.
    @Test(arguments: hindrances) func denialCarriesTheOptionThatItsReasonOffers(blocker: GateBlocker) throws {
        var inputs = Self.open()
        blocker.put(&inputs)
        let denial = try #require(Gates.denials(inputs).first)
        #expect(denial.reason.contains("--override") == (denial.override != nil))
        #expect(denial.reason.contains("--accept-loss") == (denial.acceptLoss != nil))
        guard
            let cause = denial.override.map({ Self.makeRequest([$0]) })
                ?? denial.acceptLoss.map({ Self.makeRequest(accepting: $0) })
        else { return }
        var accepted = Self.open(cause)
        blocker.put(&accepted)
        #expect(Gates.denials(accepted).isEmpty)
    }

    @Test func theHandbookHasTheTableOfGates() throws {
        let drill = FailoverCause.switchover(Attribution(by: "holdfast", reason: "", drill: "yearly"))
        let requests =
            [("not checked", Self.makeRequest()), ("`--accept-loss`", Self.makeRequest(accepting: .seconds(3600)))]
            + GateOverride.gates.map { ("`--override \($0.rawValue)`", Self.makeRequest([$0])) }
        let rows = Self.hindrances.map { blocker in
            func passes(_ cause: FailoverCause) -> Bool {
                var inputs = Self.open(cause)
                blocker.put(&inputs)
                return Gates.denials(inputs).isEmpty
            }
            let request = requests.first { passes($0.1) }?.0 ?? "checked"
            return ["`\(blocker.gate.name)`", blocker.when, passes(drill) ? "not checked" : "checked", request]
        }
        try Golden(in: "deploy/handbook")
            .check(table: ["Gate", "Closed while", "A drill", "An operator's command"], rows, in: "safety-contract.md")
    }

    @Test func anAcceptedLossIsTheMostThatMayBeLost() {
        for (accepted, isHeld) in [(59, true), (60, false), (3600, false)] {
            var inputs = Self.open(Self.makeRequest(accepting: .seconds(accepted)))
            inputs.recoveryPoint = .seconds(15)
            #expect(Gates.denials(inputs).isEmpty != isHeld, "\(accepted) s")
        }
    }

    @Test func withoutAnObjectiveOrAGaugeNothingIsHeldForData() {
        var inputs = Self.open()
        (inputs.loss, inputs.gauges) = (nil, [])
        #expect(Gates.denials(inputs).isEmpty)
        (inputs.gauges, inputs.recoveryPoint) = (["lag"], nil)
        #expect(Gates.denials(inputs).isEmpty)
    }

    @Test func approvedMoveNeedsNoFurtherConfirmation() {
        var inputs = Self.open()
        (inputs.mode, inputs.isApproved) = (.approval, true)
        #expect(Gates.denials(inputs).isEmpty)
    }
}
