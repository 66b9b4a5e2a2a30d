import Domain
import OperatorAPI
import Runbook

// The one edit that would cover another failure. Its scenarios have no trigger, so pasting them starts nothing.
extension Coverage {
    /// Data comes first, and lines to paste before advice.
    func nextEdit(after rows: [CoverageView]) -> SuggestedEdit? {
        guard !plan.isWatchOnly else { return nil }
        let order: [Failure] = [.damagedData, .database, .host, .compromisedHost, .badRelease, .region]
        let edits: [SuggestedEdit] = order.filter { failure in rows.contains { $0.failure == failure && !$0.isCovered }
        }
        .compactMap(edit)
        return edits.first { !$0.additions.isEmpty } ?? edits.first
    }

    private func edit(for failure: Failure) -> SuggestedEdit? {
        // A second scenario would not repair the first.
        let isWritten: Bool = scenarios(for: failure).contains(where: isAutomated)
        switch failure {
        case .damagedData: return isWritten ? nil : restore(of: plan.usedBackups.first, covering: "damaged data")
        case .database:
            if isWritten { return unsupervisedDatabase.map(supervision) }
            guard let backup = plan.usedBackups.first(where: holdsDatabase), plan.isSingleSite else { return nil }
            return canSwitch(to: backup)
                ? restore(of: backup, covering: "a lost database")
                : SuggestedEdit("to cover a lost database, set restore.replaces for the backups \(backup)")
        case .host:
            guard plan.isSingleSite, isWritten,
                let backup = plan.usedBackups.first(where: { monitoring.figure(.offHost, of: $0, state) != 1 })
            else { return nil }
            return SuggestedEdit("to cover a lost host, keep the backups \(backup) in a bucket or on a network mount")
        case .compromisedHost:
            guard isWritten else { return nil }
            return SuggestedEdit(
                "to cover a compromised host, keep the backups in a bucket with Object Lock, or on an append-only server"
            )
        case .badRelease: return isWritten ? nil : rollback
        case .region:
            let standby: String = plan.isSingleSite ? "a standby region and " : ""
            return isWritten
                ? nil : SuggestedEdit("to cover a lost region, add \(standby)an automated scenario with failover: true")
        }
    }

    private var agentFile: SuggestedEdit.Addition.File { isStandalone ? .commands : .agent }

    private func scenarioName(_ name: String) -> String {
        SuggestedEdit.name(name, besides: plan.scenarios.map(\.id.rawValue))
    }

    /// With a standby, a switch needs further steps to rebuild it.
    private func canSwitch(to backup: BackupName) -> Bool {
        plan.isSingleSite && plan.gauges(of: .replicationLag).allSatisfy(\.isAboutBackups)
            && canRun(BackupAction.switchOver.hook(for: backup))
    }

    private func restore(of known: BackupName?, covering failure: String) -> SuggestedEdit {
        let backup: BackupName = known ?? "main"
        let name: String = "backup: \"\(backup)\""
        var lines: [String] = [
            "\(scenarioName("restore")):",
            "  inputs: {to: {description: \"a time, a backup or latest\"}}",
            "  runbook:",
            "    - {id: restore, uses: backup.restore, with: {\(name), to: \"{{inputs.to}}\"}}",
        ]
        if canSwitch(to: backup) {
            lines += [
                "    - {id: stop, uses: manual, with: {instructions: Stop the application.}, needs: restore}",
                "    - {id: switch, uses: backup.switch, with: {\(name)}, needs: stop}",
                "    - {id: start, uses: manual, with: {instructions: Start the application.}, needs: switch}",
            ]
        }
        var edit = SuggestedEdit("to cover \(failure), add a restore", [.init(to: .plan, under: "scenarios", lines)])
        if !plan.checkedBackups.contains(backup) {
            let id: String = SuggestedEdit.name("backups", besides: plan.checks.map(\.id.rawValue))
            // The RPO of a failover is that of its replication.
            let age: String = plan.isSingleSite && plan.objectives.rpo ?? .zero > .zero ? "" : ", age_above: 25h"
            edit.additions.append(.init(to: .plan, under: "checks", ["\(id): {uses: backup, with: {\(name)\(age)}}"]))
        }
        if known == nil {
            let line: String =
                "\(backup): {directory: /var/backups/db, restore: {scratch: /var/tmp}}  # use your own paths"
            edit.additions.append(.init(to: agentFile, under: "backups", [line]))
        } else if !canRun(BackupAction.restore.hook(for: backup)) {
            edit.summary += " (the backups \(backup) also need working `restore` settings)"
        }
        return edit
    }

    private func supervision(of database: String) -> SuggestedEdit {
        let check: CheckDefinition? = plan.checks.first {
            $0.uses.kind?.probesDatabase == true && $0.uses.kind?.readsReplication == false
                && $0.with["database"]?.scalarText == database
        }
        let purpose: String = "to cover a crashed database"
        if let check { return SuggestedEdit("\(purpose), add `supervise: true` to checks.\(check.id).with") }
        let line: String = CheckKind.supervisingCheck(of: database)
        return SuggestedEdit("\(purpose), supervise it", [.init(to: .plan, under: "checks", [line])])
    }

    private var rollback: SuggestedEdit {
        let hook: String = "roll-back-\(plan.application.rawValue.prefix(40))"
        let scenario: [String] = [
            "\(scenarioName("bad-release")):",
            "  restores: []",
            "  runbook: [{id: roll-back, uses: hook, with: {hook: \(hook)}, timeout: 10m}]",
        ]
        let command: String = "\(hook): {command: [/path/to/roll-back], timeout: 10m}  # use your own command"
        return SuggestedEdit(
            "to cover a bad release, add a rollback",
            [.init(to: .plan, under: "scenarios", scenario), .init(to: agentFile, under: "hooks", [command])]
        )
    }
}
