import AgentFile
import Domain
import Driver
import DumpDriver
import FileDriver
import FoundationEssentials
import Glibc
import Host
import Ports

/// The `docker` program, for the engine on this host.
struct Docker: Sendable {
    struct Engine: Sendable {
        let root: Directory
        let architecture: String
        /// `nil` if the engine cannot limit containers.
        let memory: Int?
    }

    /// Compose interpolates all variables, so it gets only those that find the engine. A timer then sees the same
    /// model as an operator's shell.
    let prefix: [String]

    init(environment: [String: String]) {
        let kept: [String: String] = environment.filter {
            (["PATH", "HOME"] + ComposeDefinition.dockerVariables).contains($0.key)
        }
        prefix = ["env", "-i"] + kept.map { "\($0)=\($1)" }.sorted()
    }

    func command(_ arguments: [String]) -> Command { Command(prefix + ["docker"] + arguments) }

    func place(_ container: String, named service: String) -> Place {
        Place(named: service, launcher: command(["exec", "--interactive", container]).arguments)
    }

    /// Returns its standard output.
    @discardableResult
    func run(_ arguments: [String], variables: [String] = [], within limit: Duration = Docker.patience)
        async throws(PortError) -> String
    {
        try await Command(prefix + variables + ["docker"] + arguments).standardOutput(
            named: "docker \(arguments[0])",
            within: limit
        )
    }

    func lines(_ arguments: [String]) async throws(PortError) -> [String] {
        try await run(arguments).split(separator: "\n").map { String($0) }
    }

    /// `kind` is container, image, network or volume.
    func inspect(_ kind: String, _ names: [String]) async throws(PortError) -> [JSON] {
        names.isEmpty ? [] : try JSON(printed: await run([kind, "inspect", "--"] + names)).elements
    }

    /// Running or not, ordered by name.
    func containers(labelled label: String? = nil) async throws(PortError) -> [Container] {
        func list() async throws(PortError) -> [JSON] {
            try await inspect(
                "container",
                lines(["ps", "--all", "--quiet"] + (label.map { ["--filter=label=\($0)"] } ?? []))
            )
        }
        let found: [JSON]
        // One may have been removed between the two calls.
        do throws(PortError) { found = try await list() } catch { found = try await list() }
        return found.map(Container.init).sorted { $0.name < $1.name }
    }

    /// Docker kills after ten seconds by default, which would cost a store such as Redis its unsaved writes.
    func stop(_ containers: [Container]) async throws(PortError) {
        let stores: [String] = containers.filter(\.needsTimeToStop).map(\.id)
        let others: [String] = containers.map(\.id).filter { !stores.contains($0) }
        if !others.isEmpty { try await run(["stop"] + others) }
        if !stores.isEmpty { try await run(["stop", "-t", "300"] + stores) }
    }

    /// `nil` if the engine does not have it.
    func imageID(_ name: String) async -> String? {
        try? await run(["image", "inspect", "--format={{.Id}}", "--", name])
    }

    /// - Throws: ``PortError/Code/rejected`` for an engine that is not supported.
    func engine() async throws(PortError) -> Engine {
        guard geteuid() == 0 else {
            throw PortError(.rejected, "only root can read Docker's volumes; run Holdfast as root")
        }
        return try Engine(JSON(printed: await run(["info", "--format={{json .}}"], within: .seconds(30))))
    }

    static let patience: Duration = .seconds(600)
}

extension Command {
    /// Runs it. Its standard output may have secrets, so no error quotes that.
    func standardOutput(named name: String, within limit: Duration) async throws(PortError) -> String {
        var separated: Command = self
        separated.arguments = ["sh", "-c", #"output=$("$@") && printf '\0%s' "$output""#, "sh"] + arguments
        let all: [UInt8] = try await BackupTool(separated, named: name, within: limit).output(atMost: Self.maxOutput)
        return String(decoding: all.drop { $0 != 0 }.dropFirst(), as: UTF8.self)
    }

    /// Enough to inspect thousands of containers.
    private static let maxOutput: Int = 64 << 20
}

extension Docker.Engine {
    init(_ info: JSON) throws(PortError) {
        if let error = info.strings("ServerErrors").first { throw PortError(.unavailable, error) }
        guard !info.strings("SecurityOptions").contains(where: { ["name=rootless", "name=userns"].contains($0) }) else {
            throw PortError(
                .rejected,
                "rootless Docker and userns-remap are not supported, because they change the owners of files"
            )
        }
        guard info.text("Swarm", "LocalNodeState") != "active" else {
            throw PortError(.rejected, "Swarm is not supported, because it restarts and moves containers by itself")
        }
        root = Directory(resolving: info.text("DockerRootDir"))
        guard root.appending("containers").exists else {
            throw PortError(.rejected, "the Docker engine keeps its data on another machine; run Holdfast there")
        }
        architecture = info.text("Architecture")
        memory = info["MemoryLimit"] == true ? info["MemTotal"]?.int : nil
    }
}

extension JSON {
    init(printed text: String) throws(PortError) {
        guard let value = try? JSONDecoder().decode(JSON.self, from: Data(text.utf8)) else {
            throw PortError(.rejected, "docker has not printed JSON; install Docker 20.10 and Compose 2.40, or later")
        }
        self = value
    }

    /// These return an empty value if there is none.
    func text(_ path: String...) -> String { self[path]?.string ?? "" }
    func items(_ path: String...) -> [JSON] { self[path]?.elements ?? [] }
    func strings(_ path: String...) -> [String] { self[path]?.elements.compactMap(\.string) ?? [] }
    func entries(_ path: String...) -> [String: JSON] { self[path]?.members ?? [:] }

    /// `nil` removes the key.
    mutating func set(_ key: String, _ value: JSON?) {
        var fields: [String: JSON] = members
        fields[key] = value
        self = .object(fields)
    }

    mutating func set(_ key: String, _ inner: String, _ value: JSON?) {
        var child: JSON = self[key] ?? [:]
        child.set(inner, value)
        set(key, child)
    }
}
