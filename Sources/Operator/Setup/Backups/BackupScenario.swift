/// The scenario that `holdfast backup` runs in a cluster.
package enum BackupScenario {
    /// As it stands under `scenarios`.
    package static func lines(taking backups: [String]) -> [String] {
        ["  backup:", "    runbook:"]
            + backups.map {
                FlowYAML.step(
                    "take-\($0)",
                    "backup.take",
                    with: #"region: "{{source}}", backup: \#($0)"#,
                    more: ["outputs: [backup]"]
                )
            }
    }
}
