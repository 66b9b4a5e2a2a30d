import Domain
import OperatorAPI
import Runbook

/// Which kinds of failure a plan recovers from (safety contract, 3.13). It is advice: no gate or obstacle reads it.
struct Coverage {
    typealias Failure = CoverageView.Failure

    let state: ApplicationState
    let monitoring: Monitoring
    let isStandalone: Bool
    private let agents: [AgentView]

    init(of state: ApplicationState, by recovery: Recovery) {
        (self.state, monitoring, isStandalone) = (state, recovery.monitoring, recovery.settings.isStandalone)
        agents = recovery.monitoring.agents.all(in: state.plan.regions.map(\.id))
    }

    var plan: Plan { state.plan }

    var rows: [CoverageView] { Failure.allCases.map(row) }

    private func row(_ failure: Failure) -> CoverageView {
        guard !plan.isWatchOnly else { return CoverageView(failure, uncoveredBecause: "the plan is watch-only") }
        let candidates: [Scenario] = scenarios(for: failure)
        if let scenario = candidates.first(where: { defect(of: $0, against: failure) == nil }) {
            return CoverageView(failure, coveredBy: description(of: scenario), rehearsal: rehearsal(of: scenario))
        }
        let reason: String? = candidates.firstNonNil { defect(of: $0, against: failure) }
        return CoverageView(failure, uncoveredBecause: reason ?? absence(failure))
    }

    // MARK: Which scenarios are meant for a failure

    /// Built-in steps show what a scenario is for. Of hooks and manual steps, only its name does.
    func scenarios(for failure: Failure) -> [Scenario] {
        let recoveries: [Scenario] = plan.scenarios.filter { !isOnlyExercise($0) }
        let named: [Scenario] = recoveries.filter { !$0.movesRegion && Self.failure(namedBy: $0.id) == failure }
        return recoveries.filter { hasSteps($0, for: failure) }
            + named.filter { $0.runbook.allSatisfy { $0.action.backupAction == nil } }
    }

    private func isOnlyExercise(_ scenario: Scenario) -> Bool {
        guard !scenario.movesRegion, !plan.replacesProductionData(in: scenario) else { return false }
        return !plan.regions(rehearsedBy: scenario.id).isEmpty
            || scenario.id.rawValue.hasWord(of: ["test", "drill", "rehearsal", "verify", "check"])
            || scenario.runbook.contains { $0.action.backupAction == .discard }
    }

    private func hasSteps(_ scenario: Scenario, for failure: Failure) -> Bool {
        let steps: [AgentStep] = scenario.runbook.compactMap(\.action.agentStep)
        // A planned move needs its source.
        let failsOver: Bool =
            scenario.movesRegion && !plan.isSingleSite && !scenario.waitsForLastWrite && scenario.id != "failback"
        let replaces: Bool = plan.replacesProductionData(in: scenario)
        switch failure {
        case .region: return failsOver
        case .host: return failsOver || replaces
        case .database:
            if failsOver || !scenario.movesRegion, !scenario.promotedDatabases.isEmpty { return true }
            if failsOver, plan.gauges(of: .replicationLag).contains(where: { $0.uses.kind != .filesReplication }) {
                return true
            }
            return (failsOver || replaces) && scenario.usedBackups.contains(where: holdsDatabase)
        case .damagedData:
            return replaces
                || !scenario.movesRegion && steps.contains { [.backup(.restore), .service(.restore)].contains($0) }
        case .compromisedHost: return hasSteps(scenario, for: .damagedData) && !scenario.usedBackups.isEmpty
        case .badRelease: return !scenario.movesRegion && steps.contains(.service(.rollback))
        }
    }

    private static func failure(namedBy scenario: ScenarioID) -> Failure? {
        let words: [(failure: Failure, words: Set<Substring>)] = [
            (.badRelease, ["release", "deployment", "rollback"]),
            (.damagedData, ["data", "corruption", "deletion"]),
            (.database, ["database", "db"]),
            (.host, ["host", "server", "machine"]),
        ]
        return words.first { scenario.rawValue.hasWord(of: $0.words) }?.failure
    }

    func holdsDatabase(_ backup: BackupName) -> Bool { monitoring.figure(.files, of: backup, state) != 1 }

    private func absence(_ failure: Failure) -> String {
        switch failure {
        case .region: plan.isSingleSite ? "there is no standby region" : "no scenario fails over"
        case .host: "no scenario fails over or rebuilds it"
        case .database: "no scenario promotes or replaces one"
        case .damagedData, .compromisedHost:
            plan.usedBackups.isEmpty ? "the plan has no backups" : "no scenario restores the backups"
        case .badRelease: "no scenario rolls back"
        }
    }

    // MARK: Whether they would work

    private func defect(of scenario: Scenario, against failure: Failure) -> String? {
        guard isAutomated(scenario) else {
            let extent: String = scenario.work.isEmpty ? "has no automated recovery step" : "is mostly manual"
            return "\(scenario.id) \(extent)"
        }
        let missing: Step? = scenario.work.first { step in
            step.onFailure != .continue && step.action.agentStep?.hook(step.action.with).map(canRun) == false
        }
        if let missing { return "no agent can run the step \(missing.id) of \(scenario.id)" }
        let restores: Bool = !scenario.movesRegion || scenario.work.contains { $0.action.backupAction == .restore }
        if restores, let empty = scenario.usedBackups.first(where: isEmpty) { return "\(empty) has no usable backup" }
        if failure == .compromisedHost { return scenario.usedBackups.firstNonNil(exposure) }
        if scenario.movesRegion {
            return failure == .database ? unsupervisedDatabase.map { "database \($0) is not supervised" } : nil
        }
        guard failure == .host else { return nil }
        let backups: [BackupName] = scenario.usedBackups
        return (backups.isEmpty ? plan.usedBackups : backups).firstNonNil { name -> String? in
            guard let isOffHost = monitoring.figure(.offHost, of: name, state) else {
                return backups.isEmpty ? nil : "the backups \(name) are not known to be off the host"
            }
            return isOffHost == 1 ? nil : "the backups \(name) would be lost with it"
        }
    }

    private func exposure(of backup: BackupName) -> String? {
        guard let isImmutable = monitoring.figure(.immutable, of: backup, state) else {
            return "no test shows that its host cannot delete the backups \(backup)"
        }
        return isImmutable == 1 ? nil : "its host can delete the backups \(backup)"
    }

    func isAutomated(_ scenario: Scenario) -> Bool {
        // Activation alone moves an application whose fences or steered records follow it.
        guard !scenario.work.isEmpty else {
            return scenario.movesRegion && scenario.manualSteps == 0 && (plan.fencing != .none || !plan.dns.isEmpty)
        }
        return scenario.work.count >= scenario.manualSteps
            || scenario.work.contains { $0.action.backupAction == .restore || $0.action.databaseAction == .promote }
    }

    func canRun(_ hook: HookName) -> Bool {
        agents.contains {
            !$0.isDrained && $0.hello?.hooks.contains(hook) == true && $0.hello?.hookDefects[hook] == nil
        }
    }

    private func isEmpty(_ backup: BackupName) -> Bool {
        guard let latest = monitoring.result(of: backup, in: state.assignment.region, plan)?.report.latest else {
            return false
        }
        return latest.outcome == .failed && latest.recoveryPoints?.points.isEmpty != false
    }

    /// A self-hosted primary whose crash would start no failover, unless the plan opts out of that.
    var unsupervisedDatabase: String? {
        guard plan.fencing != .none else { return nil }
        let decided: [String?] = plan.checks.filter { $0.with[CheckKind.superviseParameter] != nil }
            .map { $0.with["database"]?.scalarText }
        return plan.scenarios.filter(\.movesRegion).flatMap(\.promotedDatabases).first {
            !decided.contains($0) && monitoring.isSelfHosted($0, in: state.assignment.region)
        }
    }

    private func description(of scenario: Scenario) -> String {
        let manual: Int = scenario.manualSteps
        let isCopy: Bool = !scenario.usedBackups.isEmpty && scenario.work.allSatisfy(\.action.sparesProduction)
        let remarks: [String] =
            (isCopy ? ["restores a copy"] : []) + (manual > 0 ? ["\(manual) manual step\(manual > 1 ? "s" : "")"] : [])
        return scenario.id.rawValue + (remarks.isEmpty ? "" : " (\(remarks.joined(separator: ", ")))")
    }

    // MARK: Whether they were tried

    /// Any move rehearses a failover, and a restore is rehearsed once each of its sets was restored.
    private func rehearsal(of scenario: Scenario) -> Claim {
        func latest(where isAlike: (Scenario) -> Bool) -> Claim {
            let proofs: [(at: Timestamp, claim: Claim)] = plan.scenarios.filter(isAlike).compactMap { other in
                let proof: Claim = state.proof(of: other.id)
                return proof.at.map { ($0, proof) }
            }
            return proofs.max { $0.at < $1.at }?.claim ?? state.proof(of: scenario.id)
        }
        if scenario.movesRegion {
            return latest { ($0.movesRegion || !plan.regions(rehearsedBy: $0.id).isEmpty) && isAutomated($0) }
        }
        let sets: [Claim] = scenario.usedBackups.map { name in
            latest { $0.usedBackups.contains(name) && ($0.restores == nil || isAutomated($0)) }
        }
        return Claim.all(of: sets) ?? state.proof(of: scenario.id)
    }
}

extension Scenario {
    /// The steps by which Holdfast itself changes something.
    fileprivate var work: [Step] {
        let tests: [AgentStep] = [.backup(.test), .service(.manifest), .service(.compare)]
        return runbook.filter { step in
            guard let kind = step.action.agentStep else { return step.action.controllerStep == .dnsFailover }
            return !tests.contains(kind)
        }
    }

    fileprivate var manualSteps: Int { runbook.count { $0.action.uses.kind == .manual } }
}
