import Decision
import Domain
import OperatorAPI
import Testing

extension Plan {
    /// The example with a database `main` and the guide's runbooks for a failover and a planned move.
    static func postgres(standbys: [RegionID] = ["b"], mode: Scenario.Mode = .automatic) -> Plan {
        var plan = example(mode: mode).adding("lag", "hook", with: ["database": "main"], measures: .replicationLag)
        plan.objectives.rpo = .seconds(60)
        plan.regions += standbys.dropFirst().map {
            PlannedRegion(id: $0, role: .standby, endpoints: ["web": "http://\($0)"])
        }
        func step(_ action: DatabaseAction, in region: Parameter, needs: [StepID] = []) -> Step {
            let action = (
                id: action.rawValue,
                value: Action(
                    uses: Use(DatabaseEngine.postgres.name(of: action)),
                    with: ["region": region, "database": "main"]
                )
            )
            return Step(id: StepID(action.id), action: action.value, needs: needs, timeout: .seconds(300))
        }
        var serving = plan.scenarios[0].runbook
        serving[0].needs = ["promote"]
        plan.scenarios[0].runbook = [step(.promote, in: "{{target}}")] + serving
        var (fence, promote) = (step(.fence, in: "{{source}}"), step(.promote, in: "{{target}}", needs: ["fence"]))
        fence.outputs = ["lsn"]
        promote.action.with["at_least"] = "{{steps.fence.outputs.lsn}}"
        var rejoin = step(.rejoin, in: "{{source}}", needs: ["smoke"])
        rejoin.onFailure = .continue
        let runbook = [fence, promote] + serving + [rejoin]
        plan.scenarios.append(
            Scenario(
                id: "switchover",
                when: Trigger(verdicts: []),
                mode: .approval,
                movesRegion: true,
                runbook: runbook
            )
        )
        return plan
    }
}

extension Cluster {
    /// The first agent of each region that serves has the database; `a` is the primary, and all standbys have its WAL.
    static func withPostgres(_ plan: Plan = .postgres(), isSynchronous: Bool = false) -> Cluster {
        let cluster = Cluster()
        for region in plan.regions {
            let own = region.role == .witness ? [] : DatabaseAction.allCases.flatMap { $0.hooks(for: "main") }
            cluster.addAgent(AgentID("\(region.id)1"), in: region.id, hooks: own)
            cluster.addAgent(AgentID("\(region.id)2"), in: region.id)
            if region.role != .witness { cluster.serving.insert(region.id) }
            if region.role == .standby { cluster.logs[region.id] = [.received: 5000, .timeline: 1] }
        }
        cluster.logs["a"] = [.end: 5000, .timeline: 1, .synchronous: isSynchronous ? 1 : 0]
        for agent in cluster.agents.values { agent.hookEnding = .succeeded(outputs: ["lsn": "0/1388"]) }
        cluster.apply(plan)
        cluster.run(for: .seconds(15))
        return cluster
    }

    /// A further agent in each of these regions reports the check `audit`, of another database, while its region serves.
    func measureAudit(in regions: [RegionID], _ figures: @escaping (RegionID) -> [ReplicationFigure: Double]) {
        func report(_ region: RegionID, _ number: ReportNumber) {
            guard serving.contains(region) else { return }
            let named = Dictionary(uniqueKeysWithValues: figures(region).map { ($0.key.rawValue, $0.value) })
            let check = CheckReport(
                application: "app",
                check: "audit",
                subject: region,
                status: .up,
                latest: Observation(outcome: .passed, summary: "", took: .zero, figures: named),
                age: .zero,
                badFor: nil,
                hasBeenUp: true
            )
            let whole = AgentReport(process: 1, number: number, checks: [check], assignmentVersion: .max)
            handle(.agentMessageReceived(AgentID("\(region)3"), region, .report(whole)))
            after(.milliseconds(500)) { report(region, number.next) }
        }
        for region in regions {
            handle(.agentConnected(AgentID("\(region)3"), region))
            report(region, 1)
        }
    }

    /// Types a command that begins with `holdfast failover app`.
    func failOver(_ command: String = "holdfast failover app") throws -> OperatorAnswer {
        let words = command.split(separator: " ").map(String.init)
        try #require(words.starts(with: ["holdfast", "failover", "app"]), "\(command)")
        func value(of option: String) -> String? { words.firstIndex(of: option).map { words[$0 + 1] } }
        let request = MoveRequest(
            kind: .failover,
            application: "app",
            target: value(of: "--to").map { RegionID($0) },
            reason: "test",
            acceptedLoss: value(of: "--accept-loss").flatMap { Duration(text: $0) },
            overrides: (value(of: "--override") ?? "").split(separator: ",").compactMap {
                GateOverride(rawValue: String($0))
            },
            dryRun: words.contains("--dry-run")
        )
        return try #require(ask(.move(request)))
    }
}
