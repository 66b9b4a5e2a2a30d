import Client
import Domain
import FoundationEssentials
import OperatorAPI

/// Remembers a run in a cluster whose command ended before the result, as it does after a hang-up.
///
/// Whoever repeats that command wants the result, not a second run. Only the client knows that none was delivered.
struct UnseenRun {
    /// For how long after the end of a run the same command is a retry, and not the response to another outage.
    static let retryWindow: Duration = .seconds(3600)

    private let application: ApplicationID
    private let directory: String
    private var path: String { "\(directory)/\(application).unseen" }

    /// `nil` if the user has no directory for it.
    init?(of application: ApplicationID, in environment: CommandEnvironment) {
        let variables: [String: String] = environment.variables
        let homes: [String?] = [variables["XDG_STATE_HOME"], variables["HOME"].map { "\($0)/.local/state" }]
        guard application.isWellFormed, let home = homes.compactMap(\.self).first(where: { $0.hasPrefix("/") }) else {
            return nil
        }
        (self.application, directory) = (application, "\(home)/holdfast")
    }

    /// - Parameters:
    ///   - execution: the run.
    ///   - command: as it was typed, without secret inputs.
    func remember(_ execution: ExecutionView, startedBy command: OperatorCommand) {
        try? FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        try? TextFile.replace(path, with: Self.heading(of: execution) + JSONText.line(of: command), .ownerOnly)
    }

    func forget(_ execution: ExecutionView) {
        guard (try? TextFile.read(path))?.hasPrefix(Self.heading(of: execution)) == true else { return }
        try? FileManager.default.removeItem(atPath: path)
    }

    /// The run that the command would repeat: the application's latest, which is open or has just succeeded.
    func execution(repeatedBy command: OperatorCommand, on cluster: Cluster, at now: Timestamp)
        async throws(CommandFailure) -> ExecutionView?
    {
        let line: String = try JSONText.line(of: command)
        guard let text = try? TextFile.read(path), text.hasSuffix(line) else { return nil }
        let executions: [ExecutionView] = try await cluster.ask(.executions)
        guard let last = executions.last(where: { $0.application == application && $0.kind != .drill }),
            text == Self.heading(of: last) + line
        else { return nil }
        guard let end = last.endedAt else { return last }
        return last.isSuccessful && now - end < Self.retryWindow ? last : nil
    }

    /// Another cluster may have an execution of the same name.
    private static func heading(of execution: ExecutionView) -> String {
        "\(execution.id) \(execution.startedAt?.description ?? "")\n"
    }
}
