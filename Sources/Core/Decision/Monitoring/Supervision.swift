import Domain

/// The fault of a supervised primary in the active region (safety contract, 3.11).
struct SupervisedFault: Hashable, Sendable {
    let kind: ServerFault
    let evidence: LocalEvidence

    /// The worst that the region's reporting agents have found. A server that another agent can write to is at worst blocked.
    init?(of subject: JudgedRegion, faulty: [AgentView], heard: @autoclosure () -> [AgentView]) {
        guard subject.isActive else { return nil }
        func reports(of agent: AgentView) -> [CheckReport] {
            agent.reports(on: subject.plan.application, subject: subject.region)
        }
        var found: [(kind: ServerFault, evidence: LocalEvidence)] = []
        for agent in faulty {
            for report in reports(of: agent) {
                guard let kind = report.latest.serverFault, let check = subject.plan.check(report.check),
                    check.supervisesServer, report.age <= check.maxResultAge, !subject.allowance.covers(check)
                else { continue }
                if kind == .blocked {
                    found.append((kind, .blocked(check.id, by: agent.id, summary: report.latest.summary)))
                    continue
                }
                guard report.status == .down,
                    !heard().flatMap(reports).contains(where: {
                        $0.check == check.id && $0.latest.figures["writable"] == 1
                    })
                else { continue }
                found.append((kind, .down(check.id, by: agent.id, summary: report.latest.summary)))
            }
        }
        guard let worst = found.max(by: { $0.kind.rawValue < $1.kind.rawValue }) else { return nil }
        (kind, evidence) = (isPlanted(.everyServerFaultIsALoss) ? .lost : worst.kind, worst.evidence)
    }
}

/// An application that has failed with its server needs time to reconnect once the server is back. Without that time, its checks would
/// cause a failover just as the outage ends (safety contract, 3.11).
struct ReconnectionGrace: Sendable {
    /// How many agents were missing while the server's fault explained the failing checks; `nil` if it did not.
    private var missingAgents: Int?
    private(set) var endsAt: Instant?

    /// The row that applies in place of the table's.
    mutating func row(for tableRow: VerdictRow, given local: LocalView, at now: Instant) -> VerdictRow {
        // A fault that vanishes with its agent has not ended.
        if local.serverFault == nil, let missingAgents, local.missing.count <= missingAgents, now < endsAt ?? .never {
            endsAt = endsAt ?? now + Self.duration
            return tableRow.considering(.recovering)
        }
        let row: VerdictRow = tableRow.considering(local.serverFault)
        (missingAgents, endsAt) = (row == .serverDown ? local.missing.count : nil, nil)
        return row
    }

    static let duration: Duration = .seconds(30)
}

extension Monitoring {
    /// Whether the verdict on the active region is left over from an earlier outage, while its supervised primary or a local repair
    /// explains the present one, or its agent has not had the time to say so.
    func isOutdatedBySupervision(_ verdict: Verdict, _ state: ApplicationState) -> Bool {
        let pair = JudgedPair(application: state.plan.application, region: state.assignment.region)
        guard verdict == .failed || verdict == .unreachable else { return false }
        if verdicts.repairs[state.plan.application]?.repair != nil { return true }
        guard state.plan.checks.contains(where: \.supervisesServer),
            let judge = verdicts.judges[pair], let assessment = judge.assessment, assessment.serverFault != .lost
        else { return false }
        if assessment.verdict == .degraded, assessment.serverFault != nil { return true }
        guard assessment.isFullyHeard, judge.standing == verdict, let since = assessment.since else { return false }
        return now.instant < since + state.plan.detection.confirm
    }

    /// The self-hosted databases whose failure on a healthy host would wait for an operator, each with the fix.
    func supervisionNotes(of state: ApplicationState, movingTo target: RegionID?) -> [String] {
        let (plan, active): (Plan, RegionID) = (state.plan, state.assignment.region)
        guard cluster.allowsRestarts(for: state), plan.fencing != .none else { return [] }
        let probes: [CheckDefinition] = plan.checks.filter { $0.uses.kind?.probesDatabase == true }
        return probes.compactMap { $0.with["database"]?.scalarText }.unique.flatMap { database -> [String] in
            let checks: [CheckDefinition] = probes.filter {
                $0.with["database"]?.scalarText == database && $0.uses.kind?.readsReplication == false
            }
            if let check = checks.first(where: \.supervisesServer) {
                return [active, target].compactMap(\.self).compactMap { unsupervised(check, in: $0, plan) }
            }
            guard checks.allSatisfy({ $0.with[CheckKind.superviseParameter] == nil }),
                isSelfHosted(database, in: active)
            else { return [] }
            let fix: String =
                checks.first.map { "add to checks.\($0.id).with: supervise: true" }
                ?? "add to checks: \(CheckKind.supervisingCheck(of: database))"
            return ["not covered: database \(database) stays down if it crashes or hangs on a healthy host; \(fix)"]
        }
    }

    /// Whether an agent there can stop and start its server.
    func isSelfHosted(_ database: String, in region: RegionID) -> Bool {
        DatabaseAction.unfence.hooks(for: DatabaseName(database)).contains { agents.has($0, in: region) }
    }

    private func unsupervised(_ check: CheckDefinition, in region: RegionID, _ plan: Plan) -> String? {
        let seen: [Observation] = results(about: region, of: plan) { $0.id == check.id }.map(\.report.latest)
        guard seen.contains(where: { $0.outcome == .passed }), !seen.contains(where: \.isSupervised) else { return nil }
        return """
            not covered: no agent in \(region) can restart \(check.databaseText); its host needs a current agent that runs as root, \
            with `server` and an nftables or postgres fence in agent.yaml
            """
    }
}
