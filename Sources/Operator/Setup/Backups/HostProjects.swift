import AgentFile
import Client
import Domain
import FoundationEssentials
import Ports
import YAML

/// The Compose projects of this host, and the plans that back them up. Those with one repository share its password.
struct HostProjects {
    private struct Protection {
        let commands: String
        let directory: String
        let project: String?
        let repository: String
        let passwordFile: String
    }

    let all: [ComposeDefinition]
    private let protections: [Protection]

    /// Plans are looked for in the projects' directories, and in `--dir`.
    init(for command: InitCommand, on host: any StandaloneHost) async throws(CommandFailure) {
        do throws(PortError) { all = try await host.composeProjects() } catch {
            throw CommandFailure(.failed, error.message)
        }
        let folders: [String] = all.map(\.directory.path) + [(command.dir ?? ".").asAbsolutePath]
        protections = folders.unique.flatMap(Self.protections)
    }

    private static func protections(in folder: String) -> [Protection] {
        func absolute(_ path: String) -> String { (path.hasPrefix("/") ? path : "\(folder)/\(path)").asAbsolutePath }
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        return names.filter { $0.hasSuffix(".commands.yaml") }.sorted().flatMap { (name: String) -> [Protection] in
            let tree: Tree? = try? Tree(yaml: TextFile.read(absolute(name)), rules: .configuration)
            return (tree?["backups"]?.entries ?? []).compactMap { (set: Tree.Entry) -> Protection? in
                guard let directory = set.value["compose"]?["directory"]?.text,
                    let repository = set.value.restic?["repository"]?.text,
                    let password = set.value.restic?["password_file"]?.text
                else { return nil }
                return Protection(
                    commands: absolute(name),
                    directory: absolute(directory),
                    project: set.value["compose"]?["project"]?.text,
                    repository: repository,
                    passwordFile: absolute(password)
                )
            }
        }
    }

    private func isOwn(_ protection: Protection, _ project: ComposeDefinition) -> Bool {
        protection.directory == project.directory.path && protection.project == project.project ?? protection.project
    }

    /// The commands file that already backs it up, and its repository.
    func plan(of project: ComposeDefinition) -> (commands: String, repository: String)? {
        protections.first { isOwn($0, project) }.map { ($0.commands, $0.repository) }
    }

    /// That with which another project uses the repository.
    func password(of repository: String, besides project: ComposeDefinition) -> String? {
        protections.filter { $0.repository == repository && !isOwn($0, project) }.firstNonNil {
            try? TextFile.read($0.passwordFile).trimming(while: \.isWhitespace)
        }
    }
}

/// `holdfast init --all`: gives each Compose project a plan of its own, so that each can be restored alone.
struct AllProjectsInit {
    let command: InitCommand
    let repository: String
    let environment: CommandEnvironment

    func run() async throws(CommandFailure) {
        let single: KeyValuePairs<String, Bool> = [
            "compose": command.docker.compose != nil, "project": command.docker.project != nil,
            "exclude": !command.docker.exclude.isEmpty, "contains": command.docker.contains != nil,
            "web": command.answers.settings.web != nil, "application": command.answers.application != nil,
            "heartbeat": command.backups.heartbeat != nil, "output": command.output.output != .text,
        ]
        if let option = single.first(where: \.value) {
            throw CommandFailure(
                .usage,
                "--\(option.key) is for one project; run init without --all for that project first, with the same --repository"
            )
        }
        let projects = try await HostProjects(for: command, on: try environment.requireHost())
        guard !projects.all.isEmpty else {
            throw CommandFailure(.failed, "this host has no container of a Compose project")
        }
        var failures: [String] = []
        for project in projects.all {
            let directory: String = project.directory.path
            environment.print(StyledText("\(project.project.map { "\($0) in " } ?? "")\(directory)", .strong))
            if let (commands, used) = projects.plan(of: project) {
                guard used != repository else {
                    environment.print(StyledText("\(commands) already backs it up"))
                    continue
                }
                failures.append("\(directory): \(commands) backs it up to another repository")
                continue
            }
            var own: InitCommand = command
            (own.docker.compose, own.docker.project, own.dir) = (directory, project.project, command.dir ?? directory)
            do throws(CommandFailure) {
                try await BackupInit(command: own, repository: repository, environment: environment).run()
            } catch {
                if Task.isCancelled { throw error }
                failures.append("\(directory): \(error.message)")
            }
        }
        guard failures.isEmpty else {
            throw CommandFailure(
                .failed,
                "these projects are not in the repository:\n\(failures.joined(separator: "\n"))"
            )
        }
    }
}
