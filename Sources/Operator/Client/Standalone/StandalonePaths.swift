import Domain
import FoundationEssentials
import Glibc

/// The files of a plan that runs standalone. All paths are absolute.
package struct StandalonePaths: Hashable, Sendable {
    package let plan: String
    /// `shop.commands.yaml` for `shop.yaml`, or `shop.commands.yml` if only that exists. It may not exist.
    package let commands: String
    /// The error to report if both exist, or if it is a pipe.
    package let commandsConflict: String?
    /// The plan's directory, in which hooks start.
    package let directory: String
    /// The `--state-dir`, if one was given.
    package let customStateDirectory: String?
    /// Holds everything below.
    package let state: String
    /// Holds a directory for each embedded agent.
    package var agents: String
    /// This user's directory for what must outlast the plan's directory, which Git may clean or publish.
    package let permanent: String

    /// The embedded controller, which owns the journal.
    package static let controller: ControllerID = "standalone"
    /// Beside the plan, with a directory for each application.
    package static let defaultStateDirectory: String = ".holdfast"
    /// The file in ``state`` that names the plan.
    package static let planPointer: String = "plan"

    package init(plan: String, application: ApplicationID, stateDirectory: String?) {
        let file = URL(fileURLWithPath: plan)
        self.plan = file.path
        let names: [String] = ["yaml", "yml"].map { "\(file.deletingPathExtension().path).commands.\($0)" }
        let present: [String] = names.filter(TextFile.exists)
        commands = present.first ?? names[0]
        let targets: Set<String> = Set(present.map { URL(fileURLWithPath: $0).resolvingSymlinksInPath().path })
        // Foundation has no file type for a pipe.
        let pipe: String? = targets.first { (path: String) -> Bool in
            let attributes: [FileAttributeKey: Any]? = try? FileManager.default.attributesOfItem(atPath: path)
            return attributes?[.type] as? FileAttributeType == .typeUnknown
        }
        commandsConflict =
            targets.count > 1
            ? "both \(names[0]) and \(names[1]) exist; merge them into one"
            : pipe.map { "\($0) is a pipe, but is read more than once; save it as a file" }
        directory = file.deletingLastPathComponent().path
        let root: String =
            stateDirectory.map { URL(fileURLWithPath: $0).path } ?? "\(directory)/\(Self.defaultStateDirectory)"
        customStateDirectory = stateDirectory == nil ? nil : root
        state = "\(root)/\(application)"
        agents = "\(state)/agents"
        let place: String = file.deletingLastPathComponent().resolvingSymlinksInPath().path
        permanent =
            "\(Self.permanentRoot)/\(application)-\(String("\(place)/\(file.lastPathComponent)".fingerprint, radix: 36))"
    }

    /// For users, as in the XDG Base Directory Specification.
    private static var permanentRoot: String {
        if geteuid() == 0 { return "/var/lib/holdfast-standalone" }
        let variables: [String: String] = ProcessInfo.processInfo.environment
        let named: String? = variables["XDG_STATE_HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil }
        let home: String = variables["HOME"] ?? FileManager.default.homeDirectoryForCurrentUser.path
        return "\(named ?? "\(home)/.local/state")/holdfast"
    }

    /// Whether the plan is in a Git checkout.
    package var isInCheckout: Bool {
        let parts: [Substring] = URL(fileURLWithPath: directory).resolvingSymlinksInPath().path.split(separator: "/")
        return parts.indices.contains { TextFile.exists("/\(parts[...$0].joined(separator: "/"))/.git") }
    }

    /// The plan's file name.
    package var planName: String { String(plan.dropFirst(directory.count).drop { $0 == "/" }) }
    /// A controller's data directory.
    package var journal: String { "\(state)/journal" }
    /// Names the directory of the cluster that has taken over the journal, if one has.
    package var moved: String { "\(state)/moved" }
    /// Names the region to which a run of this plan has last moved the application, whichever journal it has used.
    package var lastMove: String { "\(permanent)/active" }
    /// Names the execution whose result the operator has not seen yet.
    package var pending: String { "\(state)/pending" }
    /// The locks and the record of `holdfast schedule run`.
    package var schedule: String { "\(state)/schedule" }
    /// The arguments that lead another command to this journal.
    package var stateOptions: [String] { customStateDirectory.map { ["--state-dir", $0] } ?? [] }
    package var reports: String { "\(state)/reports" }
    package func agent(of region: RegionID) -> String { "\(agents)/\(region)" }
    package func agentFile(of region: RegionID) -> String { "\(agent(of: region))/agent.json" }
}
