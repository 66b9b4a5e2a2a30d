import Client
import Domain
import FoundationEssentials
import Ports

/// The locked journal of a standalone plan, and the script that installs it on the controller's host.
///
/// The script is not part of the bundle. A bundle is run again to replace a lost host, and by then this journal may name
/// the wrong active region.
struct StandaloneHistory {
    let planVersion: PlanVersion
    let activeRegion: RegionID
    let summary: String
    private let store: any LockedStore

    /// `nil` if the plan has never run.
    ///
    /// - Throws: a refusal while a run holds the journal, or has left an execution or a move open.
    init?(in path: String, of plan: String, _ environment: CommandEnvironment) throws(CommandFailure) {
        guard TextFile.exists(path) else { return nil }
        var open: Set<ExecutionID> = []
        var executions: Int = 0
        var version: PlanVersion?
        do throws(PortError) {
            guard let store = try environment.openJournal(path).lock(ownedBy: StandalonePaths.controller) else {
                return nil
            }
            self.store = store
            try store.forEachEvent { event in
                if case .plan(.applied(let applied, _, _, _, _)) = event { version = applied }
                if case .execution(.ended(let id, _, _, _)) = event { open.remove(id) }
                guard case .execution(.started(let header)) = event else { return }
                open.insert(header.id)
                executions += 1
            }
        } catch {
            throw CommandFailure(error.code == .unavailable ? .refused : .failed, error.message)
        }
        guard let version, let application = store.snapshot.applications.values.first else { return nil }
        if let id = open.min() {
            let abort: String = "holdfast executions abort \(id) --plan \(ShellText.word(plan)) --reason WHY"
            throw CommandFailure(.refused, "\(id) is still open: repeat its command to finish it, or run \(abort)")
        }
        if let move = application.openProposal {
            throw CommandFailure(.refused, "a move to \(move.target) was interrupted: repeat its command to finish it")
        }
        planVersion = version
        activeRegion = application.assignment.region
        let count: String = "\(executions) execution\(executions == 1 ? "" : "s")"
        summary = "the history: \(count), and \(application.assignment.region) as the active region"
    }

    /// The controller's database on its host.
    static let database: String = "/var/lib/holdfast/controller/coordination.sqlite"

    func write(for node: ControllerNode, into directory: ClusterDirectory) throws(CommandFailure) {
        let scratch: String = directory.historyFile + ".new"
        defer { try? FileManager.default.removeItem(atPath: scratch) }
        let copy: Data
        do {
            let file: String = try store.copy(to: scratch, for: node.id)
            copy = try Data(contentsOf: URL(fileURLWithPath: file), options: .mappedIfSafe)
        } catch {
            throw CommandFailure(.failed, "cannot copy the journal to \(scratch): \(error.systemReason)")
        }
        try directory.write(Self.script(installing: copy, on: node.host), to: directory.historyFile, .ownerOnly)
    }

    private static func script(installing copy: Data, on host: HostAddress) -> String {
        let encoded: String = copy.base64Lines + "\n"
        let command: String = HostScript.command(["install_history", database], reading: encoded, of: "journal")
        return """
            #!/bin/sh
            # Installs the journal of the standalone runs for the controller. Run it once, before the host's bundle:
            #
            #   ssh root@\(host) sh < history
            \(HostScript.history.running([command]))
            """
    }
}

extension Data {
    /// The input of `base64 -d`.
    var base64Lines: String { base64EncodedString(options: [.lineLength76Characters, .endLineWithLineFeed]) }
}
