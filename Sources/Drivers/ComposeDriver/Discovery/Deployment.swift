import Domain
import FileDriver

/// A Compose project as it runs, which is enough to create its containers again. Backups store it: only add optional fields.
struct Deployment: Codable, Sendable {
    struct Service: Codable, Sendable {
        let name: String
        /// Compose's model of it, with the variables that its container really has.
        var model: JSON
        /// The ID of its image.
        var image: String
        var mounts: [Mount]
        /// A job that has finished, or a service that an operator has stopped. It is created, but not started.
        var isIdle: Bool = false
        var isDatabase: Bool = false
        /// It is ready when it listens on these again.
        var listeningPorts: [Int] = []

        var dependencies: [String] { model.entries("depends_on").keys.sorted() }
    }

    struct Mount: Codable, Sendable {
        /// On the host, without symbolic links.
        let source: Directory
        let target: String
        var isReadOnly: Bool = false
        var volume: String?
        /// The path in the Compose file, if that is a symbolic link.
        var link: Directory?
    }

    struct Volume: Codable, Sendable {
        let path: Directory
        let driver: String
        let options: [String: String]
        let labels: [String: String]

        var isBind: Bool { options["o"]?.fields(separatedBy: ",").contains { $0 == "bind" || $0 == "rbind" } ?? false }
    }

    let name: String
    let directory: Directory
    /// As passed to `--file` and `--env-file`.
    var files: [String] = []
    var environmentFiles: [String] = []
    /// Compose's model, without the services.
    var model: JSON
    var services: [Service]
    var volumes: [String: Volume] = [:]
    /// The options that create each, by name.
    var externalNetworks: [String: [String]]?

    /// The services in the order in which they start: databases first, and each after its dependencies.
    var tiers: [[Service]] {
        var (tiers, rest): ([[Service]], [Service]) = ([], services)
        while !rest.isEmpty {
            let waiting: Set<String> = Set(rest.map(\.name))
            let ready: [Service] = rest.filter { waiting.isDisjoint(with: $0.dependencies) }
            let tier: [Service] = [ready.filter(\.isDatabase), ready].first { !$0.isEmpty } ?? rest
            tiers.append(tier)
            rest.removeAll { service in tier.contains { $0.name == service.name } }
        }
        return tiers
    }

    /// What a plain `docker compose up` also reads, if it exists. One that is newer than a backup would undo its restore.
    var implicitFiles: [Directory] {
        func paths(_ infix: String) -> [Directory] {
            ["compose", "docker-compose"].flatMap { ["\($0)\(infix).yaml", "\($0)\(infix).yml"] }.map(
                directory.appending
            )
        }
        guard files.contains(where: { paths("").contains(Directory(resolving: $0)) }) else { return [] }
        return paths(".override") + [directory.appending(".env")]
    }

    /// The volume's name in the Compose file.
    func key(ofVolume name: String) -> String? { model.entries("volumes").first { $0.value.text("name") == name }?.key }

    /// How messages and `exclude` name a mount.
    func label(of mount: Mount, in service: Service) -> String {
        if let volume = mount.volume { return key(ofVolume: volume) ?? "\(service.name):\(mount.target)" }
        return label(of: mount.source)
    }

    func label(of path: Directory) -> String {
        directory.contains(path) ? ".\(path.moving(directory, to: Directory(path: "/")))" : path.path
    }

    /// Containers that Holdfast creates come from a generated file. These labels name the user's own files.
    static let filesLabel: String = "holdfast.compose-files"
    static let environmentFilesLabel: String = "holdfast.environment-files"
}
