import Domain

extension Setting {
    /// The plan of one application. Another draft differs in what does not matter, so that applying it is a real change.
    func plan(of application: ApplicationID, draft: Int = 1, fencing chosen: Fencing? = nil) -> Plan {
        var warm = Plan(
            application: application,
            priority: applications.firstIndex(of: application) ?? 0,
            objectives: Objectives(rto: .seconds(3600), rpo: rpo),
            regions: regions.map { PlannedRegion(id: $0.id, role: $0.role, endpoints: endpoints(of: $0, application)) },
            fencing: chosen ?? fencing,
            detection: detection,
            checks: checks(draft: draft),
            dns: [group(of: application)],
            scenarios: [scenario(of: application)] + rehearsals,
            drills: drills,
            communications: Communications(channels: [Channel(id: "people", uses: "log")])
        )
        if warm.fencing == .confirmed, hasFencingHook {
            (warm.fencingHook, warm.fencingHookTimeout) = (SimulatedHooks.powerOff, .seconds(5))
        }
        if hasInfrastructure { return planWithDatabase(warm) }
        return coldStandby.map { plan(warm, withCold: $0) } ?? warm
    }

    private func endpoints(of region: Region, _ application: ApplicationID) -> [String: String] {
        region.role == .witness ? [:] : ["web": "http://\(region.id).\(application).example.com"]
    }

    private func checks(draft: Int) -> [CheckDefinition] {
        [
            CheckDefinition(
                id: "web",
                uses: "http",
                with: ["url": "{{region.endpoints.web}}/health"],
                every: detection.reportEvery,
                timeout: max(.milliseconds(500), detection.reportEvery - .milliseconds(draft)),
                isCritical: true,
                from: [.local, .vantage]
            ),
            CheckDefinition(
                id: "ready",
                uses: "hook",
                with: ["hook": "ready", "parameters": .table(["address": "{{region.endpoints.web}}"])],
                every: detection.reportEvery * 2,
                timeout: .milliseconds(500),
                measures: .replicationLag
            ),
        ]
    }

    private func group(of application: ApplicationID) -> DNSGroup {
        let key = record(of: application)
        let values = Dictionary(uniqueKeysWithValues: databaseRegions.map { ($0, [address(of: $0)]) })
        return DNSGroup(
            id: "public",
            uses: "rfc2136",
            with: ["server": "192.0.2.250", "zone": "example.com", "key_file": "/etc/holdfast/dns.key"],
            records: [DNSRecordPlan(name: key.name, type: key.type, ttl: NameServers.ttl, values: values)]
        )
    }

    private var drain: [Step] {
        guard needsSource else { return [] }
        let action = Action(uses: "hook", with: ["region": "{{source}}", "hook": "drain", "everywhere": true])
        return [Step(id: "drain", action: action, timeout: .seconds(5))]
    }

    private var drills: [Drill] {
        guard let drillsEvery else { return [] }
        guard drillsMove else { return [Drill(id: "rehearsal", scenario: "rehearsal", every: drillsEvery)] }
        return [
            Drill(
                id: "there-and-back",
                scenario: "region-failure",
                every: drillsEvery,
                window: WeeklyWindow("00:00-00:00"),
                stay: .seconds(10),
                approval: false
            )
        ]
    }

    private var rehearsals: [Scenario] {
        guard drillsEvery != nil, !drillsMove, let standby = databaseRegions.dropFirst().first else { return [] }
        let action = Action(uses: "hook", with: ["region": .text(standby.rawValue), "hook": "rehearse"])
        let step = Step(id: "rehearse", action: action, timeout: .seconds(20))
        return [
            Scenario(id: "rehearsal", when: Trigger(verdicts: []), mode: .approval, movesRegion: false, runbook: [step])
        ]
    }

    private func scenario(of application: ApplicationID) -> Scenario {
        Scenario(
            id: "region-failure",
            when: Trigger(verdicts: [.failed, .unreachable]),
            mode: mode,
            movesRegion: true,
            runbook: drain + [
                Step(
                    id: "deploy",
                    action: Action(uses: "hook", with: ["region": "{{target}}", "hook": "deploy"]),
                    needs: drain.map(\.id),
                    timeout: .seconds(10),
                    retry: RetryPolicy(attempts: 3),
                    prepares: preparesMoves ? true : nil
                ),
                Step(id: "activate", action: Action(uses: "activate"), needs: ["deploy"]),
                Step(
                    id: "dns",
                    action: Action(uses: "dns.failover", with: ["record": "public", "to": "{{target}}"]),
                    needs: ["activate"],
                    timeout: .seconds(10),
                    retry: RetryPolicy(attempts: 5)
                ),
                Step(
                    id: "smoke",
                    action: Action(
                        uses: "http.verify",
                        with: ["url": .text("http://\(application).example.com/health")]
                    ),
                    needs: ["dns"],
                    timeout: .seconds(10),
                    retry: RetryPolicy(attempts: smokeTestAttempts)
                ),
            ]
        )
    }
}
