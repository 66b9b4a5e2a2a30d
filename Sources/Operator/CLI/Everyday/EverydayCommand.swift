import Client
import Domain
import OperatorAPI

/// A command that finds in the application's plan what to run. If there is only one application, it needs no name.
protocol EverydayCommand: StandaloneCommand {}

extension EverydayCommand {
    func plan(on cluster: Cluster) async throws(CommandFailure) -> Plan {
        if let subject { return try await cluster.ask(.plan(of: subject)).plan }
        let names: [ApplicationID] = try await cluster.ask(.status).applications.map(\.application)
        guard let only = names.first else {
            throw CommandFailure(.failed, "the cluster has no plan yet: holdfast check says what comes next")
        }
        guard names.count == 1 else {
            throw CommandFailure(.usage, "name the application: \(names.map(\.rawValue).joined(separator: ", "))")
        }
        return try await cluster.ask(.plan(of: only)).plan
    }
}

extension EverydayCommand {
    /// Has the cluster do it, and shows its progress.
    ///
    /// - Throws: also if one of its steps has failed.
    func perform(_ upkeep: BackupUpkeep, on cluster: Cluster, in environment: CommandEnvironment)
        async throws(CommandFailure) -> ExecutionView
    {
        let application: ApplicationID = try await plan(on: cluster).application
        let command: OperatorCommand = .upkeep(upkeep, application: application, reason: "holdfast \(upkeep.name)")
        guard case .execution(let begun, _, _) = try await cluster.send(command).body else { throw .otherVersion }
        var follower = ExecutionFollower(cluster, isSilent: output.output == .json, isVerbose: false, in: environment)
        follower.showsVerdict = false
        let ended: ExecutionView = try await follower.follow(begun.id)
        if let failure = ended.failure(isSilent: true, in: environment) { throw failure }
        let failures: [String] = ended.steps.filter { $0.state != .succeeded }.map {
            "\(upkeep.name) has failed for \($0.id): \($0.reason ?? "see holdfast executions show \(ended.id)")"
        }
        guard failures.isEmpty else { throw CommandFailure(.failed, failures.joined(separator: "\n")) }
        return ended
    }
}
