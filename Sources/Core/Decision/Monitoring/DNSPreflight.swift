import Domain

/// Everything that is checked about a DNS group before a move, in a cluster and standalone (safety contract, 3.4).
package struct DNSPreflight: Sendable {
    package var clock: DNSClockReading
    /// `nil` if the provider did not report them.
    package var neighbours: [DNSNeighbour]?

    package init(clock: DNSClockReading, neighbours: [DNSNeighbour]?) {
        (self.clock, self.neighbours) = (clock, neighbours)
    }

    /// The lines of `holdfast ready` for a standalone run, which cannot wait to see whether a fault lasts.
    package func report(on group: DNSGroup, _ state: ApplicationState) -> DNSFindings {
        let obstacles: [String] = [clock.problem].compactMap(\.self) + (clock.findings?.obstacles ?? [])
        let staying: [DNSNeighbour] = state.plan.unmoved(of: neighbours ?? [])
        return DNSFindings(
            obstacles: obstacles.map(group.line),
            warnings: (clock.findings?.warnings ?? []).map(group.line)
                + (staying.isEmpty ? [] : [group.advice(on: staying, state)])
        )
    }
}

/// What a preflight has found at a group's provider and name servers, one line each.
package struct DNSFindings: Hashable, Sendable {
    /// What would make `dns.failover` fail.
    package var obstacles: [String]
    /// What it could not verify, or what may come to make it fail.
    package var warnings: [String]

    package init(obstacles: [String] = [], warnings: [String] = []) {
        (self.obstacles, self.warnings) = (obstacles, warnings)
    }
}

extension Monitoring {
    /// What this controller's preflights have found, except for its shortfalls.
    func dnsWarnings(of state: ApplicationState) -> [String] {
        state.plan.dns.flatMap { needs.warnings(of: $0.id, state.plan.application).map($0.line) }
            + recordsThatStay(of: state)
    }
}

extension DNSGroup {
    /// A finding, with the name of the group.
    package func line(_ finding: String) -> String { "DNS \(id): \(finding)" }
}
