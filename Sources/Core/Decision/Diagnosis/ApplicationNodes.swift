import Domain
import OperatorAPI
import Runbook

// The application's own parts: its databases and services, and the links between its regions.
extension GraphBuilder {
    mutating func addDatabases(in region: RegionID) {
        let defined: [DefinedDatabase] = agents(in: region).heard.flatMap { agent in
            monitoring.watchedDatabases(of: state.plan, on: agent).map { (agent.id, $0) }
        }
        let refusing: DatabaseName? =
            region == active ? monitoring.refusingDatabase(of: application, in: region)?.database.name : nil
        let names: [DatabaseName?] = state.plan.checks.map(\.database) + [refusing]
        for name in (names.compactMap(\.self) + defined.map(\.database.name)).unique {
            addDatabase(name, in: region, owners: defined.filter { $0.database.name == name })
        }
    }

    private typealias DefinedDatabase = (agent: AgentID, database: DatabaseDescription)

    private mutating func addDatabase(_ name: DatabaseName, in region: RegionID, owners: [DefinedDatabase]) {
        let title: String = "the database \(name) in \(region)"
        let seen: [Result] = results(in: region) { $0.database == name }
        // A gauge that fails with figures has reached the server: that is a fault of replication.
        let down: [Result] = seen.filter { $0.isDown && !$0.isAboutLag }
        let members: [MemberView] = monitoring.memberViews(in: region, state.plan).filter { $0.database == name }
        let ignored: Set<AgentID> = monitoring.bystanders(of: name, in: region, state.plan)
        let observed: [ObservedSymptom] = symptoms(in: region).filter {
            $0.database == name && ($0.symptom.impact != .outage || !ignored.contains($0.agent))
        }
        let isExpected: Bool = !observed.isEmpty && monitoring.expectsSymptoms(of: state, in: region)
        let alerts: [ObservedSymptom] = isExpected ? [] : observed.filter { $0.alert(of: state) != nil }
        let outage: ObservedSymptom? = alerts.first { $0.symptom.impact == .outage }
        // Neither customers nor the plan's checks miss it.
        let isSpare: Bool =
            !state.plan.checks.contains { $0.database == name } && !observed.contains { $0.symptom.impact == .outage }
        let idle: [Result] = seen.isEmpty ? unrunnableChecks(by: owners.map(\.agent)) { $0.database == name } : []
        let hosts: [NodeID] = owners.map { .of(.host, $0.agent) }
        let lostOwners: [NodeID] = agents(in: region).silent.filter {
            seen.isEmpty && owners.isEmpty || $0.hello?.hooks.contains(.rejoin, for: name.rawValue) == true
        }.map { .of(.agent, $0.id) }
        let fences: [NodeID] = region == active ? graph.ids(of: .fence, in: [region]) : []
        var node = Node(
            .database,
            region,
            name,
            in: region,
            on: [.of(.region, region)] + hosts + lostOwners + fences
        )
        node.label = role(seenIn: seen) ?? (owners.contains { $0.database.takesWrites == true } ? "primary" : nil)
        let remedy: Remedy = .manual("repair \(title); for details", check: "holdfast explain \(region)")
        var impact: DependencyGraph.Impact = impact(in: region)
        let supervised: Result? = down.first { [.recovering, .lost].contains($0.report.latest.serverFault) }
        if outage == nil, isInTransition(region) || isFencedByMove(region, seen) {
            node.leaveUnchecked(because: "a move is under way")
            if down.isEmpty { confirm(&node, by: seen) }
        } else if isSpare, owners.contains(where: { $0.database.startCommand != nil }) {
            (node.label, node.dependsOn, impact) = ("down", hosts, max(impact, .failover))
            node.leaveUnchecked(because: "it is stopped")
            if !alerts.isEmpty { node.mark(.degraded, "\(title) is stopped", remedy: .startOrRejoin) }
        } else if let supervised, region == active {
            (node.label, node.dependsOn) = ("down", hosts)
            node.mark(
                .failed,
                "\(title) \(supervised.report.latest.serverFault == .lost ? "cannot be restarted" : "is restarting")",
                evidence: [supervised.text],
                remedy: .manual(
                    "find the cause in the server's log on the host of \(supervised.agent); for details",
                    check: "holdfast explain \(region)"
                )
            )
        } else if let owner = owners.first(where: { $0.database.startCommand != nil }),
            let command = owner.database.startCommand, !owners.contains(where: { $0.database.takesWrites == true })
        {
            (node.label, node.dependsOn) = ("down", hosts)
            node.mark(
                .failed,
                "\(title) is stopped",
                evidence: down.prefix(1).map(\.text),
                remedy: mayStart(name, in: region)
                    ? .run(
                        command,
                        onHostOf: owner.agent,
                        effect: graph[.of(.host, owner.agent)]?.state == .degraded ? "after adding capacity there" : nil
                    )
                    : divergence(of: name, in: region)?.remedy
                        ?? .startOrRejoin
            )
        } else if let divergence = divergence(of: name, in: region) {
            node.label = divergence.isPromoted ? "promoted" : "old primary"
            node.dependsOn = lostOwners
            if impact == .known, !divergence.isPromoted { impact = .aftermath }
            let what: String = divergence.isPromoted ? "was promoted, and" : "is the old primary, and"
            node.mark(
                .failed,
                "\(title) \(what) is not a standby",
                evidence: [divergence.summary],
                remedy: divergence.remedy
            )
        } else if let outage, !outage.isFromTestWrite {
            node.dependsOn = hosts
            node.mark(.failed, outage.headline, evidence: down.map(\.text), remedy: remedy)
        } else if !down.isEmpty {
            node.label = node.label ?? "down"
            node.mark(.failed, "\(title) \(down.failure)", evidence: down.map(\.text), remedy: remedy)
            noteRecovery(of: &node, from: down)
        } else if region == active, move == nil,
            let refusing = monitoring.refusingDatabase(of: application, in: region), refusing.database.name == name
        {
            let reason: String = refusing.database.reason.map { ": \($0)" } ?? ""
            node.mark(
                .failed,
                "\(title) takes no writes\(reason)",
                evidence: ["agent \(refusing.agent): its test write failed"],
                remedy: remedy
            )
        } else if let outage {
            node.mark(.failed, outage.headline, evidence: outage.details, remedy: remedy)
        } else if seen.isEmpty, lostOwners.isEmpty, !idle.isEmpty {
            node.mark(
                .unknown,
                "\(title) cannot be checked",
                evidence: idle.map(\.text),
                remedy: .manual("repair the agents' access to it; for their reports", check: "holdfast agents")
            )
        } else if let lost = members.first(where: { $0.state == .down || $0.state == .stalled }) {
            (node.dependsOn, impact) = (hosts, max(impact, .failover))
            node.mark(
                .degraded,
                "\(title) lacks its member \(lost.summary)",
                remedy: .manual(
                    "repair the server on the host of \(lost.agent); for details",
                    check: "holdfast explain \(region)"
                )
            )
        } else if let risk = alerts.first {
            (node.dependsOn, impact) = (hosts, max(impact, .failover))
            node.mark(.degraded, risk.headline, remedy: remedy)
        } else if observed.contains(where: { $0.alert(of: state)?.isOutage == true }) {
            node.leaveUnchecked(because: "a move, a restore or a fence has interrupted its clients")
        } else {
            if let writer = owners.first(where: { $0.database.takesWrites == true }),
                let agent = monitoring.agents[writer.agent]
            {
                node.confirm(by: "a test write", at: time(of: agent.heardAt))
            }
            confirm(&node, by: seen)
            node.evidence = seen.prefix(2).map(\.text)
        }
        if !members.isEmpty {
            node.label = node.label.map { "\($0) \(members.count(where: \.isWorking))/\(members.count)" }
            node.evidence.append("members: \(members.map(\.summary).joined(separator: ", "))")
        }
        // A risk is not why a server has failed.
        let leading: [ObservedSymptom] = alerts.filter { ($0.symptom.impact == .risk) == (node.state == .degraded) }
        let context: [ObservedSymptom] = databaseContext(in: region).filter { $0.database == name }
        add(node, impact, failing: (down + idle).map(\.check.id), symptoms: leading + context)
    }

    /// A node whose failed checks all pass again needs no repair.
    private mutating func noteRecovery(of node: inout Node, from down: [Result]) {
        guard down.allSatisfy(\.isRecovering) else { return }
        node.remedy = .manual("wait until its checks count as up; to see whether they do", check: "holdfast status")
        graph.noteRecovering(node.id)
    }

    /// Whether the server there answers, and is fenced only because of the planned move under way, or until its rollback is done.
    private func isFencedByMove(_ region: RegionID, _ seen: [Result]) -> Bool {
        let isSource: Bool =
            region == active ? state.movedBy?.operatorRequest?.undoes != nil : state.movedBy?.isPlanned == true
        return move != nil && isSource && seen.contains { $0.report.latest.figure(.fenced) == 1 }
    }

    /// Whether starting a stopped server can neither add a second writer nor disturb a runbook.
    private func mayStart(_ name: DatabaseName, in region: RegionID) -> Bool {
        guard !state.isHeld, move == nil, cluster.openRecovery(of: application) == nil else { return false }
        let gauges: [ReplicationView.Gauge] = state.plan.checks.filter { $0.database == name }.map {
            ReplicationView.Gauge(application: application, check: $0.id)
        }
        func wasPrimary(in region: RegionID) -> Bool {
            agents(in: region).heard.contains { agent in
                gauges.contains { agent.replication.primaries[$0]?.isFenced == false }
            }
        }
        let isFenced: Bool =
            state.plan.fencing != .none && !state.plan.isWatchOnly
            && !graph.ids(of: .fence).contains { graph[$0]?.state == .degraded }
        guard region != active else { return isFenced || !state.plan.targets(from: active).contains(where: wasPrimary) }
        let wasStandby: Bool = agents(in: region).heard.contains { agent in
            gauges.contains { agent.replication.received[$0] != nil }
        }
        return !wasPrimary(in: region) && (wasStandby || state.movedBy == nil)
    }

    private func role(seenIn results: [Result]) -> String? {
        func has(_ figure: ReplicationFigure) -> Bool { results.contains { $0.report.latest.figure(figure) != nil } }
        return has(.fenced) ? "fenced" : has(.end) ? "primary" : has(.received) || has(.lag) ? "standby" : nil
    }

    /// The checks that these agents cannot run, as with a password that has changed.
    func unrunnableChecks(by owners: [AgentID], where fits: (CheckDefinition) -> Bool) -> [Result] {
        owners.prefix(DependencyGraph.maxSimilar).compactMap { monitoring.agents[$0] }.flatMap { agent in
            agent.reports(on: application, subject: agent.region).compactMap { report -> Result? in
                guard report.latest.outcome == .notRun, report.latest.figures.isEmpty,
                    let check = state.plan.check(report.check), fits(check)
                else { return nil }
                return Result(agent: agent.id, check: check, report: report)
            }
        }
    }

    /// A rejoin needs a working primary, and ends the chance of a rollback.
    private func divergence(of name: DatabaseName, in region: RegionID) -> DivergenceView? {
        let primary: SystemMap.State? = graph[.of(.database, active, name)]?.state
        guard move == nil, !state.isHeld, primary == .healthy || primary == .degraded else { return nil }
        return monitoring.divergences(of: state, at: now.instant).first {
            $0.region == region && $0.database == name.rawValue
        }
    }

    mutating func addService(in region: RegionID) {
        let seen: [Result] = results(in: region) { $0.database == nil && $0.measures == nil && !$0.isAboutBackups }
        let down: [Result] = seen.filter(\.isDown)
        // A standby's application runs behind closed fences, and beside a database that is not a standby.
        let databases: [NodeID] = graph.ids(of: .database, in: [region]).filter { id in
            region == active || graph[id]?.state == .unknown
                || state.plan.checks.contains { graph.ids(failing: $0.id).contains(id) }
        }
        let fences: [NodeID] = region == active ? graph.ids(of: .fence, in: [region]) : []
        var node = Node(.service, region, in: region, on: [.of(.region, region)] + databases + fences)
        node.name = application.rawValue
        let remedy: Remedy = .manual(
            "repair \(application) in \(region); for details",
            check: "holdfast explain \(region)"
        )
        let votes: [Assessment.VantageRegion] = votes(on: region)
        let against: [String] = votes.filter { $0.vote == .down }.map(\.text)
        let isSeenUp: Bool = votes.contains { $0.vote == .up }
        if isInTransition(region) {
            node.leaveUnchecked(because: "a move is under way")
            if down.isEmpty { confirm(&node, by: seen.filter(\.check.observesApplication)) }
        } else if !down.isEmpty {
            let hints: [String] = monitoring.assessment(of: region, for: application)?.hints(by: state.plan) ?? []
            let hasFailed: Bool = down.contains(where: \.check.isCritical)
            node.mark(
                hasFailed ? .failed : .degraded,
                "\(application) in \(region) \(down.failure)",
                evidence: hints + down.map(\.text),
                remedy: remedy
            )
            noteRecovery(of: &node, from: down)
        } else if against.count > votes.count / 2, !isSeenUp {
            node.mark(
                .failed,
                "no other region reaches \(application) in \(region)",
                evidence: against,
                remedy: .manual(
                    "check the load balancer and the network of \(region); for details",
                    check: "holdfast explain \(region)"
                )
            )
        } else {
            if isSeenUp { node.confirm(by: "the checks from other regions", at: now.wall) }
            confirm(&node, by: seen.filter(\.check.observesApplication))
        }
        add(
            node,
            node.state == .degraded ? max(.failover, impact(in: region)) : impact(in: region),
            failing: down.map(\.check.id),
            symptoms: down.isEmpty ? [] : databaseContext(in: region)
        )
    }

    mutating func addPaths(to region: RegionID) {
        guard state.plan.checks.contains(where: \.isVantageCritical) else { return }
        for vote in votes(on: region) where graph[.of(.networkPath, vote.region, region)] == nil {
            let observers: [NodeID] = vote.vote == .abstains ? graph.ids(of: .region, .agent, in: [vote.region]) : []
            // A link that is cut in both directions is one fault.
            let reverse: [NodeID] = [NodeID.of(.networkPath, region, vote.region)].filter {
                graph.hasFailed($0) && graph[$0]?.causedBy == nil
            }
            var node = Node(
                .networkPath,
                vote.region,
                region,
                in: region,
                on: observers + [.of(.service, region)] + reverse
            )
            (node.from, node.evidence) = (vote.region, [vote.text])
            if vote.vote == .up { node.confirm(by: "the checks from \(vote.region)", at: now.wall) }
            if vote.vote == .down, !isInTransition(region) {
                let isMutual: Bool =
                    !graph.hasFailed(.of(.service, vote.region))
                    && votes(on: vote.region).contains { $0.region == region && $0.vote == .down }
                node.mark(
                    .failed,
                    isMutual
                        ? "\(region) and \(vote.region) cannot reach each other"
                        : "\(vote.region) cannot reach \(region)",
                    remedy: .network(from: vote.region, to: region)
                )
            }
            add(node, .failover)
        }
    }

    mutating func addReplication(to region: RegionID) {
        guard state.plan.gauges(of: .replicationLag).contains(where: { !$0.isAboutBackups }) else { return }
        let seen: [Result] = results(in: region) { $0.measures != nil && !$0.isAboutBackups }
        let down: [Result] = seen.filter(\.isDown)
        let stops: [StoppedStandby] = monitoring.stoppedStandbys(of: state, at: now.instant).filter {
            $0.region == region
        }
        // Paths are probed through the service, so they say nothing of the network while that is down.
        let paths: [NodeID] = [NodeID.of(.networkPath, region, active), .of(.networkPath, active, region)].filter {
            graph[$0]?.causedBy == nil
        }
        let gauges: [NodeID] = seen.isEmpty && stops.isEmpty ? graph.ids(of: .agent, in: [region]) : []
        let hooks: [NodeID] =
            down.contains { $0.check.database == nil && !$0.isAboutLag } ? [.of(.service, region)] : []
        let ends: [NodeID] = graph.ids(of: .region, .database, in: [active, region])
        var node = Node(
            .replication,
            region,
            in: region,
            on: ends + paths + gauges + hooks
        )
        let loss: LossEstimate? = monitoring.loss(in: region, of: state, mayWriteFor: .zero, at: now.instant)
        (node.from, node.lag) = (active, loss?.loss)
        let exposure: [String] = loss.map { ["a failover would lose \($0.summary)"] } ?? []
        let remedy: Remedy = .manual(
            "repair the replication to \(region); to see its lag",
            check: "holdfast objectives \(application)"
        )
        if move != nil {
            node.lag = nil
            node.leaveUnchecked(because: "a move is under way")
        } else if !stops.isEmpty || graph.ids(of: .region, .database, in: [region]).contains(where: graph.hasFailed) {
            node.mark(
                .failed,
                "\(region) is not replicating from \(active)",
                evidence: stops.prefix(2).map(\.cause) + warningsOfSource + exposure,
                remedy: remedy
            )
        } else if !down.isEmpty {
            node.mark(
                .failed,
                "the replication to \(region) \(down.failure)",
                evidence: down.map(\.text),
                remedy: remedy
            )
        } else if let loss, loss.origin == nil, let limit = state.plan.failoverObjectives.rpo, loss.loss > limit {
            node.mark(
                .degraded,
                "\(region) may be more than \(limit.text) behind \(active)",
                evidence: exposure + seen.map(\.text),
                remedy: remedy
            )
        } else if loss != nil, !graph.hasFailed(.of(.region, active)) {
            confirm(&node, by: seen)
        }
        let hasFailedEnd: Bool = ends.contains(where: graph.hasFailed)
        add(
            node,
            impact(in: region),
            failing: stops.map(\.check) + down.map(\.check.id),
            symptoms: hasFailedEnd ? [] : databaseContext(in: region) + databaseContext(in: active),
            slowedBy: stops.isEmpty ? seen.compactMap(\.check.database).map { .of(.database, region, $0) } : []
        )
    }

    /// Only the source knows that a slot has lost its WAL.
    private var warningsOfSource: [String] {
        results(in: active) { $0.measures != nil }.compactMap { result in
            result.report.latest.warningText.map { "agent \(result.agent): \($0)" }
        }.atMost(2)
    }
}

extension Remedy {
    fileprivate static let startOrRejoin: Remedy = .manual(
        "start it only if no other server has taken over, and otherwise rejoin it; to see the others",
        check: "holdfast agents"
    )
}

extension GraphBuilder.Result {
    fileprivate var isAboutLag: Bool { check.measures != nil && !report.latest.figures.isEmpty }
}

extension [GraphBuilder.Result] {
    /// What the subject of these failing checks does.
    fileprivate var failure: String {
        let names: [String] = map(\.check.id.rawValue).unique
        let checks: String = "the check\(names.count == 1 ? "" : "s") \(names.joined(separator: ", "))"
        return allSatisfy(\.isRecovering) ? "failed \(checks), and is recovering" : "fails \(checks)"
    }
}
