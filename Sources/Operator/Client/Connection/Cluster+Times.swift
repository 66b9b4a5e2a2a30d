import Domain
import OperatorAPI
import Runbook
import TimeZones

// Controllers, agents and hooks get times in RFC 3339. Clients translate every other spelling.
extension Cluster {
    /// The command with the times among its inputs in RFC 3339. Relative times count from `now`, or are refused.
    package func resolvingTimes(in command: OperatorCommand, now: Timestamp? = nil) async throws(CommandFailure)
        -> OperatorCommand
    {
        if var run = RunRequest(command), run.inputs.values.contains(where: Self.needsResolving) {
            let plan: Plan = try await ask(.plan(of: run.application)).plan
            guard let scenario = plan.scenario(run.scenario) else { return command }
            run.inputs = try await resolvingTimes(in: run.inputs, of: scenario, run.application, now: now)
            return run.command
        }
        guard case .move(var move) = command, let inputs = move.inputs,
            inputs.values.contains(where: Self.needsResolving),
            let scenario = try await ask(.plan(of: move.application)).plan.movingScenario(for: move.cause(by: ""))
        else { return command }
        move.inputs = try await resolvingTimes(in: inputs, of: scenario, move.application, now: now)
        return .move(move)
    }

    /// Changes only inputs of the type `time`, and restore targets that do not name a backup.
    package func resolvingTimes(
        in given: [String: String],
        of scenario: Scenario,
        _ application: ApplicationID,
        now: Timestamp? = nil
    ) async throws(CommandFailure) -> [String: String] {
        var values: [String: String] = given
        for input in scenario.inputs ?? [] where input.choices == nil {
            guard let text = given[input.id.rawValue], Timestamp(written: text) == nil,
                let reading = TypedTime.read(text, now: now)
            else { continue }
            if input.type != .time {
                let restored: [BackupName] = scenario.backups(restoredTo: input.id)
                guard input.type == .text, !restored.isEmpty else { continue }
                let sets: [BackupSetView] = try await ask(.recoveryPoints(application))
                if sets.filter({ restored.contains($0.name) }).mayHaveBackup(named: text) { continue }
            }
            switch reading {
            case .success(let time): values[input.id.rawValue] = time.description
            case .failure(let problem):
                throw CommandFailure(.usage, "the input \(input.id): \"\(text)\" \(problem.message)")
            }
        }
        return values
    }

    private static func needsResolving(_ text: String) -> Bool {
        Timestamp(written: text) == nil && TypedTime.read(text, now: nil) != nil
    }
}

extension Scenario {
    package func backups(restoredTo input: InputID) -> [BackupName] {
        runbook.map(\.action).filter { action in
            action.with[BackupAction.target]?.scalarText.flatMap { try? Template($0) }?.onlyPath
                == .input(input.rawValue)
        }.compactMap(\.backup)
    }
}

extension [BackupSetView] {
    /// If so, the text goes to the agent as it is. The agent sees every backup, and reads any other text as a time.
    fileprivate func mayHaveBackup(named text: String) -> Bool {
        if contains(where: { $0.lists(text) || $0.mayOmit(text) }) { return true }
        return allSatisfy(\.points.isEmpty) && text.wholeMatch(of: /(?!now|today|yesterday)\w[\w.\/-]*/) != nil
    }
}

extension BackupSetView {
    fileprivate func lists(_ name: String) -> Bool {
        points.contains { $0.backup == name } || skipped?.contains { $0.backup == name } == true
    }

    /// Whether the name is like the listed ones, and could belong between the oldest two.
    fileprivate func mayOmit(_ name: String) -> Bool {
        func shape(_ text: String) -> [Character] { text.map { $0.isNumber ? "0" : $0 } }
        let names: [String] = points.map(\.backup)
        guard omitted > 0, names.count > 1, names.contains(where: { shape($0) == shape(name) }) else { return false }
        return names != names.sorted() || names[0] < name && name < names[1]
    }
}
