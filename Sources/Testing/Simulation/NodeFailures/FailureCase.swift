import Domain

/// One node failure, or two at once, in a cluster of three regions with a controller and an etcd member each.
package struct FailureCase: Hashable, Sendable, CustomStringConvertible {
    let faults: [NodeFault]

    package var description: String { faults.map(\.name).joined(separator: "+") }

    /// Every failure of every node on the healthy cluster's map; empty if that cluster does not become ready.
    package static let singles: [FailureCase] = {
        guard let map = FailureRun.healthyMap() else { return [] }
        return map.nodes.flatMap { NodeFault.all(of: $0, active: map.active) }.map { FailureCase(faults: [$0]) }
    }()

    package static var pairs: [FailureCase] {
        singles.enumerated().flatMap { index, first in
            singles[(index + 1)...].map { FailureCase(faults: first.faults + $0.faults) }
        }
    }

    /// The faults of a pair may be in either order.
    package static func named(_ name: String) -> FailureCase? {
        let names: Set<String> = Set(name.split(separator: "+").map(String.init))
        return (singles + pairs).first { Set($0.faults.map(\.name)) == names }
    }

    /// - Parameters:
    ///   - awaitingLatePages: whether a single failure stays unrepaired until the slowest pages are due.
    ///   - onEvent: receives every event.
    /// - Returns: what the operator saw and did, and what was wrong with it.
    package func run(awaitingLatePages: Bool, onEvent: ((Duration, WorldEvent) -> Void)? = nil) -> FailureReport {
        // A channel that has nothing to deliver is probed only every five minutes.
        let isSlow: Bool = faults.allSatisfy {
            if case .secretMissing = $0 { true } else { awaitingLatePages && faults.count == 1 }
        }
        return FailureRun(faults, onEvent: onEvent).run(repairingAfter: .seconds(isSlow ? 400 : 40))
    }
}

/// The result of one ``FailureCase``.
package struct FailureReport: Sendable {
    /// The pages, each status that the operator read, and the repairs.
    package var transcript: [String] = []
    /// Empty if the case has passed.
    package var findings: [String] = []
}

extension Setting {
    /// The smallest cluster that fails over automatically and survives the loss of any region.
    static var ofNodeFailures: Setting {
        var setting = Setting(
            seed: 1,
            regions: [
                Region(id: "a", role: .active), Region(id: "b", role: .standby), Region(id: "c", role: .witness),
            ],
            controllerRegions: ["a", "b", "c"],
            agentsPerRegion: 2,
            applicationCount: 1,
            detection: Detection(
                reportEvery: .seconds(2),
                silenceAfter: .seconds(6),
                confirm: .seconds(6),
                recover: .seconds(10),
                lease: LeaseTerms(ttl: .seconds(10), fenceTimeout: .seconds(4))
            )
        )
        (setting.hasInfrastructure, setting.hookTakes) = (true, .milliseconds(300))
        (setting.shortestControllerSleep, setting.store.leaderSilence) = (.milliseconds(900), .seconds(3))
        return setting
    }

    /// The name of the backups, and of their check.
    static let backup: String = "nightly"

    /// The plan with the checks and the promotion of a PostgreSQL database in place of hooks.
    func planWithDatabase(_ base: Plan) -> Plan {
        var plan: Plan = base
        var database: Parameters = ["database": .text(PostgresServers.name.rawValue)]
        let every: Duration = detection.reportEvery
        plan.checks.removeAll { $0.measures != nil }
        plan.checks += [
            CheckDefinition(id: "db", uses: "postgres", with: database, every: every, isCritical: true),
            CheckDefinition(
                id: "lag",
                uses: "postgres.replication",
                with: database,
                every: every,
                measures: .replicationLag
            ),
            CheckDefinition(
                id: CheckID(Self.backup),
                uses: "backup",
                with: ["backup": .text(Self.backup)],
                every: every * 2
            ),
        ]
        for index in plan.checks.indices { plan.checks[index].upAfter = 2 }
        database["region"] = "{{target}}"
        plan.scenarios[0].runbook[0] = Step(id: "promote", action: Action(uses: "postgres.promote", with: database))
        plan.scenarios[0].runbook[1].needs = ["promote"]
        return supervisesDatabase ? supervising(plan) : plan
    }
}
