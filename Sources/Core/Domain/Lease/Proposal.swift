/// The leader's written intent to advance an epoch (safety contract, 3.1 rule 0).
package struct Proposal: Hashable, Codable, Sendable {
    /// The condition under which controllers may vote.
    package enum Proof: String, Hashable, Codable, Sendable, CaseIterable {
        /// By every lease holder's confirmation or, failing that, by waiting until every lease has expired.
        case confirmationOrWait
        /// By confirmation only: the region's agents are reporting, so one that does not confirm may still write.
        case confirmationOnly
    }

    package var number: ProposalNumber
    package var application: ApplicationID
    /// The epoch that it would end.
    package var epoch: Epoch
    package var source: RegionID
    package var target: RegionID
    package var cause: FailoverCause
    package var proof: Proof
    /// When it is abandoned, in wall-clock time because it must mean the same to every controller. Safety does not
    /// depend on it.
    package var deadline: Timestamp
    /// The execution that did steps of the move's runbook before it was proposed; `nil` if there was none.
    package var preparation: ExecutionID?

    package init(
        number: ProposalNumber,
        application: ApplicationID,
        epoch: Epoch,
        source: RegionID,
        target: RegionID,
        cause: FailoverCause,
        proof: Proof,
        deadline: Timestamp,
        preparation: ExecutionID? = nil
    ) {
        self.number = number
        self.application = application
        self.epoch = epoch
        self.source = source
        self.target = target
        self.cause = cause
        self.proof = proof
        self.deadline = deadline
        self.preparation = preparation
    }
}

/// Why an application is moved.
package indirect enum FailoverCause: Hashable, Codable, Sendable {
    /// A scenario of the plan, on a verdict by a majority of controllers.
    case scenario(ScenarioID, verdict: Verdict)
    /// An operator's failover request after a failure.
    case failover(Attribution)
    /// An operator's planned move.
    case switchover(Attribution)
    /// An operator's move back to the home region.
    case failback(Attribution)
    /// An operator's declaration of where an application is active, after a restore. Nothing is moved by it (rule 8).
    case declaration(Attribution)

    /// The operator's request, if there was one.
    package var operatorRequest: Attribution? {
        switch self {
        case .scenario: nil
        case .failover(let request), .switchover(let request), .failback(let request), .declaration(let request):
            request
        }
    }

    /// The drill that the move is part of, if it is part of one.
    package var drill: DrillID? { operatorRequest?.drill }

    /// Why, in a few words.
    package var summary: String {
        switch self {
        case .scenario(let scenario, let verdict): "scenario \(scenario) on verdict \(verdict.rawValue)"
        case .failover(let request): "failover by \(request.by): \(request.reason)"
        case .switchover(let request): "switchover by \(request.by): \(request.reason)"
        case .failback(let request): "failback by \(request.by): \(request.reason)"
        case .declaration(let request): "declared by \(request.by): \(request.reason)"
        }
    }
}

/// The operator who requested it, the reason, and the risks they accept.
package struct Attribution: Hashable, Codable, Sendable {
    package var by: OperatorName
    package var reason: String
    /// The drill that the move is part of; otherwise `nil`. Nobody accepts risks for a drill.
    package var drill: DrillID?
    /// The largest data loss that is accepted.
    package var acceptedLoss: Duration?
    /// The gates and findings that are overridden by name.
    package var overrides: [GateOverride]
    /// The values given for the scenario's inputs; `nil` for none.
    package var inputs: [String: String]?
    /// The execution whose restore or planned move it undoes, if it does.
    package var undoes: ExecutionID?
    /// Set for the moves of standalone runs.
    package var standalone: StandaloneMove?
    /// The region that the operator states is stopped (safety contract, 3.9).
    package var stoppedRegion: RegionID?

    package init(
        by name: OperatorName,
        reason: String,
        drill: DrillID? = nil,
        acceptedLoss: Duration? = nil,
        overrides: [GateOverride] = [],
        inputs: [String: String]? = nil
    ) {
        by = name
        self.reason = reason
        self.drill = drill
        self.acceptedLoss = acceptedLoss
        self.overrides = overrides
        self.inputs = inputs
    }
}

/// What the operator of a standalone run states for a move (safety contract, 3.8).
package struct StandaloneMove: Hashable, Codable, Sendable {
    package var scenario: ScenarioID
    /// The region that the operator confirms is stopped; `nil` in a dry run.
    package var stoppedRegion: RegionID?

    package init(scenario: ScenarioID) { self.scenario = scenario }
}

/// A controller's promise that all its grants for an epoch have expired (safety contract, 3.1 rule 3).
package struct Vote: Hashable, Codable, Sendable {
    package var controller: ControllerID
    package var process: ProcessNumber
    package var sequence: VoteSequence
    package var application: ApplicationID
    package var epoch: Epoch
    package var proposal: ProposalNumber

    package init(
        controller: ControllerID,
        process: ProcessNumber,
        sequence: VoteSequence,
        application: ApplicationID,
        epoch: Epoch,
        proposal: ProposalNumber
    ) {
        self.controller = controller
        self.process = process
        self.sequence = sequence
        self.application = application
        self.epoch = epoch
        self.proposal = proposal
    }
}

/// A gate's denial of a failover, with its figures (safety contract, 3.2).
package struct Denial: Hashable, Codable, Sendable, CustomStringConvertible {
    /// The gates, in display order.
    package enum Gate: String, Hashable, Codable, Sendable, CaseIterable {
        case restored
        case freeze
        case plan
        case mode
        case coolDown
        case otherExecution
        case simultaneousFailovers
        case targetHealth
        case targetHealthier
        case dataLoss
        case readiness
        case fencing

        /// The display name: `target-health`. JSON keeps the raw value.
        package var name: String {
            rawValue.map { $0.isUppercase ? "-\($0.lowercased())" : String($0) }.joined()
        }
    }

    /// The gate that is closed.
    package var gate: Gate
    /// The reason as a stable code; `nil` in journal records that predate this field.
    package var code: ReasonCode?
    /// One sentence with the figures.
    package var reason: String
    /// The override that passes the gate, if there is one: `overrides` in a request, `--override` in a command.
    package var override: GateOverride?
    /// The accepted loss that passes the gate, if any does: `acceptedLoss` in a request, `--accept-loss` in a command.
    package var acceptLoss: Duration?

    package init(
        _ gate: Gate,
        _ reason: String,
        code: ReasonCode? = nil,
        override: GateOverride? = nil,
        acceptLoss: Duration? = nil
    ) {
        self.gate = gate
        self.code = code ?? gate.usualCode
        self.reason = reason
        self.override = override
        self.acceptLoss = acceptLoss
    }

    package var description: String { "\(gate.name): \(reason)" }
}

/// The data loss if a standby took over now (safety contract, 3.2, data-loss gate).
package struct LossEstimate: Hashable, Codable, Sendable {
    /// Where the standby's data come from.
    package enum Origin: String, Hashable, Codable, Sendable, CaseIterable {
        /// No standby replicates from the source: the data must be restored.
        case backup
    }

    /// From the source's last write that the standby surely has, to the end of the source's writes.
    package var loss: Duration
    /// The bytes that the standby lacked at the last sample, if known. Later writes are not in it.
    package var gapBytes: Double?
    /// How old the sample is.
    package var sampleAge: Duration
    /// `nil` where the standby follows the source.
    package var origin: Origin?
    /// The transactions that the source was seen to have and the standby lacks. Later ones are not in it. `nil` where they are not
    /// counted, or most of the loss is from after the last sample.
    package var transactions: Int?
    /// For a rollback: when the application left the old primary, which has nothing from after that.
    package var since: Timestamp?

    /// Only the time is an upper bound; the wording marks the other figures as lower bounds.
    package var summary: String {
        let writes = "\(loss.roundedUp.text) of writes"
        if let since { return "\(writes) (\(loss > .zero ? "all" : "none was possible") since \(since.text))" }
        let restored = origin == .backup ? " after a restore of the newest backup" : ""
        let age = sampleAge.roundedUp.text
        let bytes: UInt64 = gapBytes.flatMap { UInt64(exactly: $0.rounded(.down)) } ?? 0
        let gap: String? = bytes > 0 ? "the standby was at least \(ByteText.atLeast(bytes)) behind" : nil
        let count = transactions.flatMap { $0 > 0 ? "\($0) or more transactions; " : nil } ?? ""
        return "\(writes)\(restored) (\(count)\(gap ?? "measured") \(age) ago)"
    }

    package init(
        loss: Duration,
        gapBytes: Double?,
        sampleAge: Duration,
        origin: Origin? = nil,
        transactions: Int? = nil,
        since: Timestamp? = nil
    ) {
        self.loss = loss
        self.gapBytes = gapBytes
        self.sampleAge = sampleAge
        self.origin = origin
        self.transactions = transactions
        self.since = since
    }
}
