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
    /// In `.holdfast` or the `--state-dir`. If ``state`` is elsewhere, this is a link to it.
    package let usualState: String
    /// Where ``state`` belongs if the plan is in a Git checkout; otherwise `nil`.
    package let externalState: String?
    /// Holds a directory for each embedded agent.
    package var agents: String
    /// This user's directory for what must outlast the plan's directory, which Git may clean or publish.
    package let permanent: String

    /// The embedded controller, which owns the journal.
    package static let controller: ControllerID = "standalone"
    /// Beside the plan, with a directory for each application.
    package static let defaultStateDirectory: String = ".holdfast"
    /// The file in an ``externalState`` that has the path of its plan.
    package static let originFile: String = "origin"
    package static let sheetName: String = "recovery-sheet.yaml"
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
        usualState = "\(root)/\(application)"
        let place: String = file.deletingLastPathComponent().resolvingSymlinksInPath().path
        permanent =
            "\(Self.permanentRoot)/\(application)-\(String("\(place)/\(file.lastPathComponent)".fingerprint, radix: 36))"
        externalState = stateDirectory == nil && Self.isInCheckout(directory) ? "\(permanent)/\(application)" : nil
        state = Self.locate(usualState, or: externalState, of: "\(place)/\(file.lastPathComponent)")
        agents = "\(state)/agents"
    }

    /// A journal stays where it is until it has been moved. Without a writable home, a new one is in the checkout too.
    private static func locate(_ usual: String, or external: String?, of plan: String) -> String {
        guard let external else { return usual }
        if TextFile.exists("\(external)/journal") { return external }
        if let target = try? FileManager.default.destinationOfSymbolicLink(atPath: usual) {
            // A copy of the checkout has the link too. A checkout that was moved keeps its journal.
            let origin: String? = try? TextFile.read("\(usual)/\(originFile)")
            let isCopy: Bool =
                origin.map {
                    TextFile.exists($0)
                        && URL(filePath: $0).deletingLastPathComponent()
                            != URL(filePath: plan).deletingLastPathComponent()
                } ?? false
            // That of another user may be out of reach, which must not start a second journal.
            if !isCopy, access(usual, F_OK) == 0 || errno != ENOENT { return target.hasPrefix("/") ? target : usual }
        } else if access("\(usual)/journal", F_OK) == 0 || errno != ENOENT {
            return usual
        } else if TextFile.exists(usual), !TextFile.exists(external) {
            return usual
        }
        var existing = URL(filePath: external)
        while !TextFile.exists(existing.path), existing.path != "/" { existing.deleteLastPathComponent() }
        return TextFile.exists(external) || access(existing.path, W_OK) == 0 ? external : usual
    }

    /// For users, as in the XDG Base Directory Specification.
    package static var permanentRoot: String {
        if geteuid() == 0 { return "/var/lib/holdfast-standalone" }
        let variables: [String: String] = ProcessInfo.processInfo.environment
        let named: String? = variables["XDG_STATE_HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil }
        let home: String = variables["HOME"] ?? FileManager.default.homeDirectoryForCurrentUser.path
        return "\(named ?? "\(home)/.local/state")/holdfast"
    }

    /// Whether the plan is in a Git checkout.
    package var isInCheckout: Bool { Self.isInCheckout(directory) }

    private static func isInCheckout(_ directory: String) -> Bool {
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
    /// Exists once an operator has confirmed that the plan's active region serves.
    package var activeConfirmation: String { "\(state)/active-confirmed" }
    /// The recovery sheet, of which the operator keeps a copy elsewhere.
    package var sheet: String { "\(state)/\(Self.sheetName)" }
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
