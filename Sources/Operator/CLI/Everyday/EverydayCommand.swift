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
