import AgentFile
import Domain
import Driver
import FileDriver
import Ports

/// The containers of a project, and what Compose says about its files. It never parses a Compose file.
struct LiveProject: Sendable {
    let docker: Docker
    let directory: Directory
    /// Including those of `docker compose run`.
    private(set) var containers: [Container]
    private let definition: ComposeDefinition
    /// What the last backup has found.
    private let former: Deployment?

    init(_ definition: ComposeDefinition, _ docker: Docker, former: Deployment? = nil) async throws(PortError) {
        let directory = Directory(resolving: definition.directory.path)
        (self.docker, self.directory, self.definition, self.former) = (docker, directory, definition, former)
        let all: [Container] = try await docker.containers(labelled: Container.directoryLabel).filter {
            $0.project == definition.project ?? $0.project
        }
        containers = all.filter { $0.directory == directory }
        var names: [String] = containers.map(\.project).unique
        guard names.count < 2 else {
            throw PortError(
                .rejected,
                "\(directory) has the projects \(names.joined(separator: " and ")); choose one with compose.project"
            )
        }
        // After a move of the directory, Compose recreates only the containers whose settings have changed.
        let orphans: [Container] = all.filter { $0.directory != directory && !$0.directory.exists }
        if names.isEmpty, !orphans.isEmpty {
            names = [try? await model().text("name"), former?.name].compactMap(\.self)
        }
        let name: String? = names.first { name in (containers + orphans).contains { $0.project == name } }
        containers = all.filter { $0.project == name && ($0.directory == directory || !$0.directory.exists) }
    }

    func containers(of service: String) -> [Container] { containers.filter { $0.service == service && !$0.isOneOff } }

    /// `nil` if only Compose can tell.
    var name: String? {
        containers.first?.project ?? definition.project ?? (former?.directory == directory ? former?.name : nil)
    }

    /// Compose's resolved model of its files as they are now, which may not have been applied.
    func model(_ options: [String] = []) async throws(PortError) -> JSON {
        guard !files.isEmpty else { throw PortError(.rejected, "\(directory) has no Compose file") }
        var arguments: [String] = ["compose", "--project-directory=\(directory)"]
        if let name { arguments.append("--project-name=\(name)") }
        arguments += files.map { "--file=\($0)" } + environmentFiles.map { "--env-file=\($0)" }
        func ask(_ profiles: [String]) async throws(PortError) -> String {
            try await docker.run(
                arguments + profiles + ["config", "--format=json"] + options,
                variables: ["PWD=\(directory)"]
            )
        }
        let text: String
        // A profile that is not in use may lack its env_file.
        do throws(PortError) { text = try await ask(["--profile=*"]) } catch { text = try await ask([]) }
        return try JSON(printed: text.replacing("$$", with: "$"))
    }

    /// The resolved model has only the contents of each `env_file`.
    func serviceEnvironmentFiles() async -> [String] {
        let unresolved: JSON? = try? await model(["--no-interpolate"])
        return (unresolved?.entries("services") ?? [:]).values.flatMap { $0.items("env_file") }.map {
            $0.string ?? $0.text("path")
        }
    }

    /// Compose recreates only what has changed, so the newest container knows the last command line.
    private var newest: Container? {
        containers.filter { !$0.isOneOff }.max { $0.json.text("Created") < $1.json.text("Created") }
    }

    /// As passed to `--file`.
    var files: [String] {
        let used: [String] = newest.map(files) ?? (former?.directory == directory ? former?.files : nil) ?? []
        if !used.isEmpty, used.allSatisfy({ Directory(resolving: $0).isFile }) { return used }
        let implicit: [Directory] = ["", ".override"].compactMap { infix in
            directory.composeFiles(infix).first { Directory(resolving: $0.path).isFile }
        }
        return implicit.isEmpty ? used : implicit.map(\.path)
    }

    var environmentFiles: [String] {
        let own: [String]? = newest.map {
            listed(Deployment.environmentFilesLabel, or: "com.docker.compose.project.environment_file", of: $0)
        }
        return own ?? (former?.directory == directory ? former?.environmentFiles : nil) ?? []
    }

    func files(of container: Container) -> [String] {
        listed(Deployment.filesLabel, or: "com.docker.compose.project.config_files", of: container)
    }

    private func listed(_ own: String, or standard: String, of container: Container) -> [String] {
        container.label(container.label(Deployment.filesLabel).isEmpty ? standard : own).split(separator: ",").map {
            $0.hasPrefix("/") ? present(Directory(path: String($0)), for: container).path : "\(directory)/\($0)"
        }
    }

    /// Where a path that the container was created with is now.
    func present(_ path: Directory, for container: Container) -> Directory {
        container.directory.contains(path) ? path.moving(container.directory, to: directory) : path
    }
}

extension Directory {
    /// The names that Compose looks for by itself, in its order.
    func composeFiles(_ infix: String) -> [Directory] {
        ["compose", "docker-compose"].flatMap { ["\($0)\(infix).yaml", "\($0)\(infix).yml"] }.map(appending)
    }
}
