import Domain

extension Plan {
    /// Regions a (active), b (standby) and c (witness); a hook, then DNS, then a verification.
    static func example(mode: Scenario.Mode = .automatic) -> Plan {
        Plan(
            application: "app",
            objectives: Objectives(rto: .seconds(3600)),
            regions: [
                PlannedRegion(id: "a", role: .active, endpoints: ["web": "http://a"]),
                PlannedRegion(id: "b", role: .standby, endpoints: ["web": "http://b"]),
                PlannedRegion(id: "c", role: .witness),
            ],
            detection: Detection(
                reportEvery: .milliseconds(500),
                silenceAfter: .seconds(2),
                confirm: .seconds(3),
                recover: .seconds(5),
                lease: LeaseTerms(ttl: .seconds(3), fenceTimeout: .seconds(1)),
                proposalDeadline: .seconds(20)
            ),
            checks: [
                CheckDefinition(
                    id: "web",
                    uses: "http",
                    with: ["url": "{{region.endpoints.web}}"],
                    every: .milliseconds(500),
                    timeout: .milliseconds(500),
                    isCritical: true,
                    from: [.local, .vantage]
                ),
                CheckDefinition(id: "ready", uses: "hook", every: .milliseconds(500), timeout: .milliseconds(500)),
            ],
            scenarios: [
                Scenario(
                    id: "region-failure",
                    when: Trigger(verdicts: [.failed, .unreachable]),
                    mode: mode,
                    movesRegion: true,
                    runbook: [
                        Step(
                            id: "deploy",
                            action: Action(uses: "hook", with: ["region": "{{target}}", "hook": "deploy"])
                        ),
                        Step(id: "activate", action: Action(uses: "activate"), needs: ["deploy"]),
                        Step(
                            id: "dns",
                            action: Action(uses: "dns.failover", with: ["record": "public", "to": "{{target}}"]),
                            needs: ["activate"]
                        ),
                        Step(
                            id: "smoke",
                            action: Action(uses: "http.verify", with: ["url": "http://app"]),
                            needs: ["dns"]
                        ),
                    ]
                )
            ],
            communications: Communications(channels: [Channel(id: "ops", uses: "log")])
        )
    }
}

extension Plan {
    /// The example with a check that reports the standby's lag.
    static func measured(mode: Scenario.Mode = .automatic) -> Plan {
        example(mode: mode).adding("lag", "hook", measures: .replicationLag)
    }

    /// The example with a database, which only agents with its hooks can probe.
    static func withDatabase() -> Plan { example().adding("db", "postgres", with: ["database": "main"]) }

    /// With one more check, which runs as often as the others. A check on data comes with an RPO of 15 minutes.
    func adding(
        _ id: CheckID,
        _ kind: Use<CheckKind>,
        with parameters: Parameters = [:],
        measures: CheckDefinition.Measure? = nil
    ) -> Plan {
        var plan = self
        var check = CheckDefinition(id: id, uses: kind, every: .milliseconds(500), timeout: .milliseconds(500))
        (check.with, check.measures) = (parameters, measures)
        plan.checks.append(check)
        if measures != nil || kind == "backup" { plan.objectives.rpo = objectives.rpo ?? .seconds(900) }
        return plan
    }

    /// With a planned move of one step.
    func switchingOver(by step: Use<StepKind>) -> Plan {
        var plan = self
        let action = Action(uses: step, with: ["region": "{{source}}", "database": "main"])
        plan.scenarios.append(
            Scenario(
                id: "switchover",
                when: Trigger(verdicts: []),
                mode: .approval,
                movesRegion: true,
                runbook: [Step(id: "step", action: action)]
            )
        )
        return plan
    }
}

extension Cluster {
    /// Two agents a region, some with more hooks than the plan needs, everything healthy, the plan applied.
    static func healthy(_ plan: Plan = .example(), more: [AgentID: [HookName]] = [:]) -> Cluster {
        let cluster = Cluster()
        cluster.serving = ["a", "b"]
        for region in ["a", "b", "c"] as [RegionID] {
            for id in (1...2).map({ AgentID("\(region)\($0)") }) {
                cluster.addAgent(id, in: region, hooks: ["deploy"] + more[id, default: []])
            }
        }
        cluster.apply(plan)
        cluster.run(for: .seconds(15))
        return cluster
    }
}
