import Domain

/// The inputs of the gates (safety contract, 3.2) for one move of one application to one target.
package struct GateInputs: Sendable {
    /// The reason why nothing is moved since a restore; `nil` when an operator has declared where the application is
    /// active.
    package var hold: String?
    package var freeze: Freeze?
    /// The defect of the applied plan; `nil` if it is valid.
    package var planDefect: Denial?
    package var mode: Scenario.Mode
    package var isApproved: Bool
    package var attempts: AutomaticAttempts
    package var detection: Detection
    /// The reason why another open execution of the application prevents the move; `nil` if none does.
    package var otherExecution: Denial?
    package var simultaneousFailovers: Int
    /// Applications of higher priority that are about to be moved too.
    package var reservedSlots: [ApplicationID]
    package var mostSimultaneousFailovers: Int
    package var application: ApplicationID
    package var source: RegionID
    package var sourceVerdict: Verdict?
    /// Databases of the source that a planned move should fence but cannot: they seem to take no writes, so that another server may take
    /// them and would continue; or the region is lost and its agents are silent.
    package var unfenceableDatabases: [String]
    /// The command that finishes the move to the source, where that ended before it activated the source.
    package var finishingMove: String?
    package var target: TargetState
    package var loss: LossEstimate?
    /// The checks that measure, by the plan, how far a standby is behind.
    package var gauges: [CheckID]
    package var recoveryPoint: Duration?
    package var cause: FailoverCause
    package var now: Timestamp
    /// A standby that has, or may have, synchronously confirmed writes which the target lacks.
    var otherStandby: OtherStandby?
    /// The rollback to the target, where the source's database takes no writes and the target's is an old primary.
    var rollback: Rollback?
    /// Whether a move to the source cannot be finished, and no server there can be followed.
    var isSourceLost = false
    /// How clients of the source could go on writing after the move.
    var fenceGap: FenceGap?
    /// Whether the source was built without a lease holder, and the move does not fence its server.
    var isSourceUnfenced: Bool = false
    /// A standalone run has no verdicts, nor has a controller in the only surviving region: the target's checks alone decide.
    var lacksVerdicts: Bool = false
    /// Why nothing would prove that a source with fail-open fences has stopped.
    var missingProof: Denial?
    /// Whether the last automatic attempt is kept for the end of the controllers' overload.
    var reservesLastAttempt: Bool = false
    /// Whether reasons say how to override their gate.
    var offersOverrides: Bool = true
    /// The backups whose newest in the target may be of the data that the application left there.
    var deposedBackups: BackupName?
}

/// How ready a target is.
package struct TargetState: Hashable, Sendable {
    package var region: RegionID
    package var verdict: Verdict?
    /// How the vantage regions other than the source see it; empty when none is left.
    package var votes: [VantageVote]
    /// Checks of the target that fail, critical or not.
    package var failingChecks: [CheckID]
    /// The last run of each of them passed: a few more, and they count as up.
    package var isRecovering: Bool
    /// Databases that the runbook would promote, but that are not standbys.
    package var databasesWithoutSource: [String]
    /// It has an agent that can hold the lease, where the plan fences by leases.
    package var hasLeaseHolder: Bool
    /// HTTP checks that have never been up behind its closed fence.
    package var pagesNeverUp: [CheckID] = []
    /// What a check that measures its lag warns of.
    package var lagWarning: String?
    /// The agents on the hosts of ``databasesWithoutSource`` report.
    package var areDatabaseHostsUp = true
    /// Why its standby's lag does not count.
    var lineageDoubt: String?
    /// It is cold and has no agents, so there is nothing to judge yet.
    var isEmpty: Bool = false
    /// Why a cold target could not be built.
    var buildDefects: [String] = []
}

/// The gates before a failover, in the order in which they are listed to operators.
package enum Gates {
    /// All present reasons against the move; empty when it may begin.
    package static func denials(_ inputs: GateInputs) -> [Denial] {
        Denial.Gate.allCases.compactMap { denial(by: $0, inputs) }
    }

    private static func denial(by gate: Denial.Gate, _ inputs: GateInputs) -> Denial? {
        func denial(_ reason: String?) -> Denial? { reason.map { Denial(gate, $0) } }
        return switch gate {
        case .restored: denial(inputs.hold)
        case .freeze: denial(inputs.freeze?.summary)
        case .plan: inputs.planDefect
        case .mode: denial(inputs.modeDenial)
        case .coolDown: denial(inputs.coolDownDenial)
        case .otherExecution: inputs.otherExecution
        case .simultaneousFailovers: denial(inputs.capDenial)
        case .targetHealth: inputs.targetHealthDenial
        case .targetHealthier: denial(inputs.targetHealthierDenial)
        case .dataLoss: inputs.confirmedLossDenial ?? inputs.lossDenial
        case .readiness: inputs.readinessDenial
        case .fencing: inputs.missingProof
        }
    }
}

extension GateInputs {
    private func overrides(_ gate: GateOverride) -> Bool { cause.operatorRequest?.overrides.contains(gate) ?? false }

    private func offer(_ text: String) -> String { offersOverrides ? text : "" }

    private func offer(of gate: GateOverride) -> String { offer(" (accept it with --override \(gate.rawValue))") }

    /// Checks fail while the target's database is fenced, so they say nothing against a rollback.
    private var isRollback: Bool { rollback != nil && cause.permitsRollback }

    /// Whether an operator chose the time of the move. Drills schedule themselves, and obey the same limits as
    /// failovers.
    private var isOperatorInitiated: Bool { cause.operatorRequest != nil && cause.drill == nil }

    /// An operator's command needs no approval and no cool-down. A drill's approval is configured in the drill itself.
    fileprivate var modeDenial: String? {
        guard cause.operatorRequest == nil, mode == .approval, !isApproved else { return nil }
        return "the plan asks for approval; operators are asked when nothing else holds the move"
    }

    fileprivate var coolDownDenial: String? {
        guard !isOperatorInitiated, !isPlanted(.coolDownIsIgnored), let last = attempts.last else { return nil }
        let advice: String = "to fail over sooner: holdfast failover \(application) --reason …"
        if reservesLastAttempt {
            return """
                \(attempts.givenUp) attempts in a row were abandoned, and the last one waits while the controllers are \
                overloaded: add CPU; \(advice)
                """
        }
        guard let next = attempts.nextMayBegin(detection), now < next else { return nil }
        let abandonedNote = attempts.givenUp > 0 ? ", \(attempts.givenUp) in a row were abandoned" : ""
        return
            "the last failover by a scenario began at \(last)\(abandonedNote); the next may begin at \(next); \(advice)"
    }

    fileprivate var capDenial: String? {
        guard !isOperatorInitiated, simultaneousFailovers + reservedSlots.count >= mostSimultaneousFailovers else {
            return nil
        }
        let kept = reservedSlots.map(\.rawValue).joined(separator: ", ")
        let places = kept.isEmpty ? "" : ", slots are reserved for \(kept)"
        let most = mostSimultaneousFailovers
        return "\(simultaneousFailovers) applications are being moved\(places); at most \(most) may be at once"
    }

    fileprivate var targetHealthDenial: Denial? {
        guard !overrides(.targetHealth) else { return nil }
        if isRollback {
            return target.areDatabaseHostsUp
                ? leaseHolderDenial
                : Denial(
                    .targetHealth,
                    "the host of the old primary in \(target.region) does not report: bring it back first",
                    code: .targetHostDown
                )
        }
        if target.verdict != .healthy, !target.isEmpty, !lacksVerdicts {
            return Denial(.targetHealth, "\(target.region) \(target.verdict?.predicate ?? "is not judged yet")")
        }
        if target.votes.contains(.down) {
            return Denial(.targetHealth, "\(target.region) is seen down from another region", code: .targetSeenDown)
        }
        if !target.votes.isEmpty, !target.votes.contains(.up) {
            return Denial(.targetHealth, "no other region sees \(target.region) up", code: .targetUnseen)
        }
        return leaseHolderDenial
    }

    private var leaseHolderDenial: Denial? {
        target.hasLeaseHolder
            ? nil
            : Denial(.targetHealth, "\(target.region) has no agent that can hold the write lease", code: .noLeaseHolder)
    }

    /// A planned move is made between two healthy regions.
    fileprivate var targetHealthierDenial: String? {
        switch cause {
        case .scenario:
            guard sourceVerdict == .healthy, !isPlanted(.sourceHealthIsIgnored) else { return nil }
            return "\(source) is healthy, so \(target.region) is not healthier"
        case .failover, .switchover, .failback, .declaration: return nil
        }
    }

    /// Synchronous replication promises that no confirmed write is lost, whatever the objective allows.
    fileprivate var confirmedLossDenial: Denial? {
        guard let otherStandby, !cause.accepts(loss) else { return nil }
        let cost = loss.map { "would lose \($0.summary)" } ?? "the loss is unknown"
        let option =
            loss.map { $0.loss.acceptLossOption } ?? "--override \(GateOverride.unknownLoss.rawValue)"
        let reason = "\(otherStandby.summary(beside: target.region)); \(cost)" + offer(" (to accept it: \(option))")
        return Denial(
            .dataLoss,
            reason,
            code: .otherStandbyAhead,
            override: loss == nil ? .unknownLoss : nil,
            acceptLoss: loss?.loss.withMargin
        )
    }

    fileprivate var lossDenial: Denial? {
        guard let objective = recoveryPoint else { return nil }
        guard let loss else { return unknownLossDenial }
        let accepted = max(objective, cause.operatorRequest?.acceptedLoss ?? .zero)
        guard loss.loss > accepted, !isPlanted(.lossIsIgnored) else { return nil }
        let deposition: String? = deposedBackups.map {
            "; the newest backup of \($0) in \(target.region) may be of its old data: take one in \(source), and copy it there"
        }
        let reason =
            "would lose \(loss.summary); the objective is \(objective.text)\(deposition ?? "")"
            + offer(" (to accept it: \(loss.loss.acceptLossOption))")
        return Denial(.dataLoss, reason, acceptLoss: loss.loss.withMargin)
    }

    /// Without a gauge the loss is never known, and lint warns of that. A silent gauge does not mean that nothing is lost.
    private var unknownLossDenial: Denial? {
        guard !gauges.isEmpty, !overrides(.unknownLoss) else { return nil }
        let names = gauges.map(\.rawValue).joined(separator: ", ")
        let override: GateOverride? = target.databasesWithoutSource.isEmpty || isRollback ? .unknownLoss : nil
        let remedy = override.map { offer(of: $0) } ?? " (first do what readiness asks for)"
        let reason =
            target.lineageDoubt.map { "the loss is unknown, because \($0)" }
            ?? target.lagWarning.map { "the loss is unknown, and \(target.region) warns: \($0)" }
            ?? "the loss is unknown: check \(names) has not reported how far \(target.region) is behind; just after a start, try again in a moment"
        return Denial(.dataLoss, reason + remedy, code: .lossUnknown, override: override)
    }

    private var oldPrimaryReason: String {
        let subject = "database \(target.databasesWithoutSource.joined(separator: ", ")) of \(target.region)"
        if let rollback, isSourceLost {
            return "\(subject) follows no other server, and \(source) is lost" + offer("; \(rollback.offer)")
        }
        let otherwise = rollback.map { offer("; if the database of \(source) is lost, \($0.offer)") } ?? ""
        if let finishingMove {
            return
                "\(subject) follows no other server, and the move to \(source) is not finished: \(finishingMove)\(otherwise)"
        }
        let commands = target.databasesWithoutSource.map { "holdfast-agent database rejoin \($0)" }
        let place = target.areDatabaseHostsUp ? "on its host, run" : "first bring back its host, then run there"
        return """
            \(subject) follows no other server and lacks what \(source) wrote: its promotion would fail once \(source) takes no \
            writes; \(place) \(commands.joined(separator: ", and "))\(otherwise)
            """
    }

    fileprivate var readinessDenial: Denial? {
        guard target.databasesWithoutSource.isEmpty || overrides(.oldPrimary) else {
            return Denial(
                .readiness,
                oldPrimaryReason,
                code: .targetNotStandby,
                override: rollback == nil ? nil : .oldPrimary
            )
        }
        guard !overrides(.readiness) else { return nil }
        // Reported first, because the same override would also bypass the denials below.
        if let fenceGap {
            let reason =
                "the fence of \(source) has a gap, so both regions could take writes (\(fenceGap.summary))"
                + offer(
                    "; once its database or those clients are stopped: --override \(GateOverride.readiness.rawValue)"
                )
            return Denial(.readiness, reason, code: .fenceGap, override: .readiness)
        }
        if isSourceUnfenced {
            let reason: String =
                "no agent is known to fence \(source), so both regions could take writes"
                + offer("; once the application there is stopped: --override \(GateOverride.readiness.rawValue)")
            return Denial(.readiness, reason, code: .sourceUnfenced, override: .readiness)
        }
        guard !isRollback else { return nil }
        guard target.buildDefects.isEmpty else {
            let defects: String = target.buildDefects.joined(separator: "; ")
            return Denial(.readiness, defects + offer(of: .readiness), code: .coldBuildWouldFail, override: .readiness)
        }
        let failing = target.failingChecks.map(\.rawValue).joined(separator: ", ")
        guard failing.isEmpty else {
            let recoveryHint = target.isRecovering ? ", but pass again: try again in a moment" : ""
            // Most health endpoints query the database, which Holdfast itself keeps fenced.
            let cause = target.pagesNeverUp.first.map {
                "; the database is fenced in a standby: if the page of \($0) asks it, give the check one that does not, or only_active: true"
            }
            let reason = "checks of \(target.region) are down: \(failing)\(recoveryHint)\(cause ?? "")"
            return Denial(.readiness, reason + offer(of: .readiness), code: .targetChecksDown, override: .readiness)
        }
        return unfenceableDenial
    }

    private var unfenceableDenial: Denial? {
        guard !unfenceableDatabases.isEmpty else { return nil }
        if let sourceVerdict, [.failed, .unreachable].contains(sourceVerdict) {
            let reason: String = """
                \(source) \(sourceVerdict.predicate), so a planned move cannot fence its database; \
                run holdfast failover \(application) --reason …
                """
            return Denial(.readiness, reason, code: .sourceUnhealthy)
        }
        let reason: String = """
            database \(unfenceableDatabases.joined(separator: ", ")) of \(source) does not seem to take writes, and the move would \
            fence no other database; if another server took its place, swap their names in the agents' files first
            """
        return Denial(.readiness, reason, code: .sourceNotPrimary)
    }
}

extension FailoverCause {
    /// Whether an operator has explicitly accepted this loss; `nil` means an unknown loss.
    func accepts(_ loss: LossEstimate?) -> Bool {
        guard let operatorRequest else { return false }
        guard let loss else { return operatorRequest.overrides.contains(.unknownLoss) }
        return operatorRequest.acceptedLoss.map { $0 >= loss.loss } ?? false
    }
}

extension OtherStandby {
    /// One clause for operators.
    func summary(beside target: RegionID) -> String {
        let confirmed = isSynchronous ? ", possibly with synchronously confirmed writes" : ""
        switch lead {
        case .ahead(let bytes):
            let amount = bytes.map { "\(ByteText.atLeast($0)) of WAL" } ?? "a later timeline"
            return "the database in \(region) has \(amount) that \(target) lacks\(confirmed)"
        case .unknown, .pending:
            return """
                the standby in \(region) does not report, and may have WAL that \(target) lacks\(confirmed): bring it back, or \
                drain its agents if it is gone for good
                """
        }
    }
}

extension Duration {
    /// In whole minutes, with a margin for the time it takes to run the command: the loss grows while a region is
    /// silent.
    var withMargin: Duration { .seconds((wholeMilliseconds / 30_000 + 1) * 60) }

    /// The option that accepts this loss.
    var acceptLossOption: String { "--accept-loss \(withMargin.components.seconds / 60)m" }
}
