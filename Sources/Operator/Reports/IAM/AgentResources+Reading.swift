import AgentFile
import Client
import Domain
import Ports
import YAML

extension AgentResources {
    /// The resource names of one kind. Hooks and directories are omitted, because they need no permissions.
    func names(of noun: AgentNoun) -> [String] {
        switch noun {
        case .hook, .directory: []
        case .database: databases.byName().map(\.name)
        case .backup: backups.byName().map(\.name)
        case .parameter: parameters.byName().map(\.name)
        case .service: services.byName().map(\.name)
        }
    }

    /// - Throws: what is wrong with the file; `holdfast-agent --check` says more.
    package static func read(_ path: String) throws(CommandFailure) -> AgentResources {
        let text = try TextFile.read(path)
        let file: Tree?
        do { file = try Tree(yaml: text) } catch {
            throw CommandFailure(.failed, "\(path):\(error.place): \(error.message)")
        }
        guard let file, !file.isNothing else { return AgentResources() }
        for entry in file.entries ?? [] {
            guard let problem = complaint(about: entry.key) else { continue }
            throw CommandFailure(.failed, "\(path):\(entry.keyPlace.line): \(problem)")
        }
        if let resources = try? AgentResources(from: TreeDecoder(file)) { return resources }
        throw CommandFailure(
            .failed,
            "\(path) is no agent.yaml: holdfast-agent --check --config \(ShellText.word(path)) says why"
        )
    }

    /// Reads an agent.yaml, or one region of a commands file, and validates its databases and services.
    package static func readValidated(_ path: String, region: String?) throws(CommandFailure) -> AgentResources {
        var resources: AgentResources = try read(path)
        let regions: Tree? = (try? Tree(yaml: try TextFile.read(path)))?.entries?.first { $0.key == "regions" }?.value
        guard regions == nil || region != nil else {
            throw CommandFailure(.usage, "\(path) differs by region: name the cluster's with --region")
        }
        if let own = regions?.entries?.first(where: { $0.key == region }) {
            guard let overrides = try? AgentResources(from: TreeDecoder(own.value)) else {
                throw CommandFailure(
                    .failed,
                    "\(path):\(own.keyPlace.line): regions.\(own.key) is invalid: holdfast ready says why"
                )
            }
            resources = resources.overridden(by: overrides)
        }
        do throws(PortError) {
            for (name, database) in resources.databases.byName() { try database.validate(at: "databases.\(name)") }
            for (name, service) in resources.services.byName() { try service.validate(at: "services.\(name)") }
        } catch {
            throw CommandFailure(.failed, "\(path): \(error.message)")
        }
        return resources
    }

    /// Explains why the entries under this key would unexpectedly get no permissions.
    private static func complaint(about key: String) -> String? {
        if key == "application" { return "this is a plan; write the agent.yaml of an agent after --agent" }
        guard !sections.contains(key) else { return nil }
        return key.suggestion(among: sections).map { "unknown key \"\(key)\"; \($0)" }
    }
}

extension Optional {
    /// What a section of agent.yaml defines, in the order of the names.
    func byName<Name: Identifier, Definition>() -> [(name: String, definition: Definition)]
    where Wrapped == [Name: Definition] {
        (self ?? [:]).sorted { $0.key < $1.key }.map { ($0.key.rawValue, $0.value) }
    }
}
