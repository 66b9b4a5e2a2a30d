import Decision
import Domain
import OperatorAPI

/// Queries of the simulated environment, and operator requests to the controller.
extension Cluster {
    /// Regions with a host on which a write may get through now.
    var writableRegions: Set<RegionID> { Set(agents.values.filter { $0.mayWrite && $0.isUp }.map(\.region)) }
    var activeRegion: RegionID? { controller.cluster.applications["app"]?.assignment.region }
    var epoch: Epoch { controller.cluster.applications["app"]?.assignment.epoch ?? 0 }
    func verdict(_ region: RegionID) -> Verdict? { controller.cluster.applications["app"]?.verdicts[region] }
    func happened(_ matches: (JournalEvent) -> Bool) -> Bool { journal.contains { matches($0.event) } }

    func ask(_ command: OperatorCommand, key: IdempotencyKey? = nil) -> OperatorAnswer? {
        let before = answers.count
        handle(.asked(RequestNumber(UInt64(before + 1)), by: "ada", command, key: key))
        return answers.count > before ? answers[before] : nil
    }

    func adoptDNS(_ group: DNSGroupID) {
        _ = ask(.adoptDNS(application: "app", group: group, override: nil, reason: "ours"))
        run(for: .milliseconds(50))
    }

    func apply(_ plan: Plan, overriding overrides: [PlanOverride] = []) {
        var offer = PlanOffer(plan: plan, findings: [], source: "", reason: "test", dryRun: false)
        offer.overrides = overrides
        handle(.planOffered(RequestNumber(UInt64(answers.count + 1)), by: "ada", offer))
    }
}
