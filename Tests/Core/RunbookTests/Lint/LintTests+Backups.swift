import Domain

@testable import Runbook

private let application = "application: shop"
private let check = "checks.backups"

extension LintTests {
    /// A check of backups, and a scenario that tests them.
    private static func backups(_ text: String, owners: [RegionID]? = nil, _ expected: String...) -> LintSample {
        let test = """
              restore-test:
                failover: false
                runbook: [{id: test, uses: backup.test, with: {region: west, backup: main, queries: [SELECT 1]}}]
            drills: {restore: {scenario: restore-test, every: 7d}}
            communications:
            """
        var sample = LintSample(
            "checks:",
            "checks:\n  backups: {uses: backup, \(text)}",
            and: [["communications:", test], [application, "\(application)\nobjectives: {rto: 4h, rpo: 15m}"]],
            facts: owners.map(facts) ?? LintFacts()
        )
        sample.expected = Set(expected)
        return sample
    }

    /// Two agents a region; those of some have the backups.
    private static func facts(owners: [RegionID]) -> LintFacts {
        let fence = FenceDescription(application: "shop", kind: "command", bound: .seconds(2), defect: nil)
        let agents = (["east", "west", "north"] as [RegionID]).flatMap { region in
            (1...2).map { number in
                let own: [HookName] = number == 1 && owners.contains(region) ? ["backup.test.main"] : []
                let id = AgentID("\(region)-\(number)")
                return LintFacts.Agent(id: id, region: region, hooks: ["warm"] + own, fence: fence)
            }
        }
        return LintFacts(agents: agents)
    }

    /// Whether backups outlive their region, are young enough, and are known to work.
    static let backupSamples: [LintSample] = [
        backups("with: {backup: main}"),
        backups(
            "with: {backup: main}, from: [local, vantage]",
            "error own-backups-only \(check).from"
        ),
        backups("with: {backup: main, age_above: 15m}"),
        backups("with: {backup: main, age_above: 16m}", "warning backup-allows-loss \(check).with.age_above"),
        backups("with: {backup: other}", "warning backup-never-tested \(check).with.backup"),
        backups("with: {backup: main}", owners: ["east", "west"]),
        backups(
            "with: {backup: main}",
            owners: ["west"],
            "warning backup-in-one-region \(check).with.backup"
        ),
        backups(
            "with: {backup: main}",
            owners: ["north"],
            "error unknown-backup \(check).with.backup",
            "error unknown-hook scenarios.restore-test.runbook[0].with.backup"
        ),
    ]
}
