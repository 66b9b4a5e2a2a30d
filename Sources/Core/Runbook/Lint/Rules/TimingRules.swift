import Domain

extension FindingCode {
    package static let notPositive: FindingCode = "not-positive"
    package static let leaseTooShort: FindingCode = "lease-too-short"
    package static let deadlineTooShort: FindingCode = "deadline-too-short"
    package static let silenceTooShort: FindingCode = "silence-too-short"
    package static let confirmTooShort: FindingCode = "confirm-too-short"
    package static let recoverTooShort: FindingCode = "recover-too-short"
}

/// Every time in a plan must be more than 0.
struct PositiveTimeRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        (detection(context.plan.detection) + objectives(context) + checks(context) + steps(context)
            + context.plan.drills.flatMap { drill in
                let path = LintContext.drills[drill.id]
                return [(drill.every, path["every"]), (drill.stay ?? Drill.defaultStay, path["stay"])]
            }
            + communications(context.plan.communications)
            + (context.plan.reviews.map { [($0, PlanPath.root["reviews"])] } ?? []))
            .filter { $0.time <= .zero }
            .compactMap { finding(about: $0, context.plan) }
    }

    /// An RPO of 0 states that a site has no data to lose. No measured loss could meet it.
    private func finding(about value: PlacedTime, _ plan: Plan) -> Finding? {
        let isRPO: Bool = value.path.parts.last == .name("rpo")
        if isRPO, value.time == .zero, plan.isSingleSite, plan.gauges(of: .replicationLag).isEmpty { return nil }
        let alternative: String = isRPO ? ", or remove the rpo if there is no data to lose" : ""
        return Finding(
            .error,
            .notPositive,
            at: value.path,
            "must be more than 0; write a time such as 5s\(alternative)"
        )
    }

    private typealias PlacedTime = (time: Duration, path: PlanPath)

    private func detection(_ detection: Detection) -> [PlacedTime] {
        let path = LintContext.detection
        return [
            (detection.reportEvery, path["report_every"]),
            (detection.silenceAfter, path["silence_after"]),
            (detection.confirm, path["confirm"]),
            (detection.recover, path["recover"]),
            (detection.lease.ttl, path["lease"]["ttl"]),
            (detection.lease.fenceTimeout, path["lease"]["fence_timeout"]),
            (detection.leaseHandOver ?? Detection.defaultHandOver, path["lease"]["handover"]),
            (detection.coolDown, path["cool_down"]),
            (detection.proposalDeadline, path["proposal_deadline"]),
        ]
    }

    private func objectives(_ context: LintContext) -> [PlacedTime] {
        objectives(context.plan.objectives, at: PlanPath.root["objectives"])
            + context.runbooks.flatMap { objectives($0.scenario.objectives ?? Objectives(), at: $0.path["objectives"]) }
    }

    private func objectives(_ objectives: Objectives, at path: PlanPath) -> [PlacedTime] {
        let goals = [
            (objectives.rto, path["rto"]), (objectives.rpo, path["rpo"]),
            (objectives.maxTolerableDowntime, path["max_tolerable_downtime"]),
        ]
        return goals.compactMap { time, path in time.map { ($0, path) } }
    }

    private func communications(_ plan: Communications) -> [PlacedTime] {
        let path = PlanPath.root["communications"]
        return (plan.updates.map { [($0, path["updates"])] } ?? [])
            + (plan.postMortem.map { [($0, path["post_mortem"])] } ?? [])
            + (plan.onCall.map { [($0.every, path["on_call"]["every"])] } ?? [])
            + plan.escalation.enumerated().map { ($1.after, path["escalation"][$0]["after"]) }
            + plan.announcements.compactMap { announcement in
                announcement.publishAfter.map { ($0, path["announcements"][announcement.channel]["publish_after"]) }
            }
    }

    private func checks(_ context: LintContext) -> [PlacedTime] {
        context.plan.checks.flatMap { check in
            let path = LintContext.checks[check.id]
            return [(check.every, path["every"]), (check.timeout, path["timeout"])]
        }
    }

    private func steps(_ context: LintContext) -> [PlacedTime] {
        context.runbooks.flatMap(\.steps).flatMap { step, path in
            [(step.timeout, path["timeout"]), (step.retry.backoff, path["retry"]["backoff"])]
        }
    }
}

/// A lease must survive lost reports, and a proposal must stay open until votes that wait for leases to expire can
/// arrive (safety contract, 3.1).
struct LeaseTimingRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.plan.fencing != .none ? ttl(context) + deadline(context) : []
    }

    private func ttl(_ context: LintContext) -> [Finding] {
        let detection = context.plan.detection
        let least = detection.reportEvery * 3 + context.facts.roundTrip
        guard detection.lease.ttl < least else { return [] }
        let message = """
            a lease of \(detection.lease.ttl.text) ends when two reports are lost; write at least \(least.text) \
            (3 × report_every + a round trip of \(context.facts.roundTrip.roundedText)), or report more often
            """
        return [Finding(.error, .leaseTooShort, at: LintContext.detection["lease"]["ttl"], message)]
    }

    private func deadline(_ context: LintContext) -> [Finding] {
        let detection = context.plan.detection
        let least = detection.lease.maxHold + context.facts.roundTrip * 4
        guard detection.proposalDeadline < least else { return [] }
        let message = """
            a proposal expires before the leases end for which the votes wait; write at least \(least.text) \
            ((ttl + fence_timeout) × 1.01 / 0.99 + four round trips)
            """
        return [Finding(.error, .deadlineTooShort, at: LintContext.detection["proposal_deadline"], message)]
    }
}

/// Silence must be more than one lost report, and `confirm` long enough for a passing result to arrive.
struct DetectionTimingRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        silence(context.plan.detection) + confirm(context) + recover(context.plan.detection)
    }

    private func silence(_ detection: Detection) -> [Finding] {
        let path = LintContext.detection["silence_after"]
        if detection.silenceAfter <= detection.reportEvery {
            let message = "every agent would count as silent between two reports; write three times report_every"
            return [Finding(.error, .silenceTooShort, at: path, message)]
        }
        guard detection.silenceAfter < detection.reportEvery * 2 else { return [] }
        let message = "one lost report makes an agent silent; write at least \((detection.reportEvery * 2).text)"
        return [Finding(.warning, .silenceTooShort, at: path, message)]
    }

    /// Within `confirm` a second probe from a vantage region must be able to contradict the first.
    private func confirm(_ context: LintContext) -> [Finding] {
        let detection = context.plan.detection
        guard let slowest = context.vantageChecks.max(by: { $0.every < $1.every }) else { return [] }
        let least = slowest.every * 2 + detection.reportEvery + context.facts.roundTrip
        guard detection.confirm < least else { return [] }
        let message = """
            check \(slowest.id) does not run twice within \(detection.confirm.text); write at least \(least.text) \
            (2 × its every + report_every + a round trip), or run it more often
            """
        return [Finding(.warning, .confirmTooShort, at: LintContext.detection["confirm"], message)]
    }

    private func recover(_ detection: Detection) -> [Finding] {
        guard detection.recover < detection.confirm else { return [] }
        let message =
            "a region recovers faster than it fails, so it will flap; write at least \(detection.confirm.text)"
        return [Finding(.warning, .recoverTooShort, at: LintContext.detection["recover"], message)]
    }
}
