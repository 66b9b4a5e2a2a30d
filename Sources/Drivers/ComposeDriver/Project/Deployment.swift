import Domain
import FileDriver

/// A Compose project as it runs, which is enough to create its containers again. Backups store it: only add optional fields.
struct Deployment: Codable, Sendable {
    struct Service: Codable, Sendable {
        let name: String
        /// Compose's model of it, with the settings that its container really has.
        var model: JSON
        /// The ID of its image.
        var image: String
        var mounts: [Mount]
        /// A job that has finished, or a service that an operator has stopped. It is created, but not started.
        var isIdle: Bool = false
        var isDatabase: Bool = false
        /// Set for Redis and its kin.
        var isMemoryStore: Bool?
        /// It is ready when it listens on these again.
        var listeningPorts: [Int] = []
        /// Set if it had crashed, or kept restarting. Drills start it all the same, and restores do not depend on it.
        var hadFailed: Bool?
        /// The ID of the container that this describes.
        var container: String?
        /// Set if the name of its image had been given to another version, or removed.
        var hasLostTag: Bool?

        var dependencies: [String] { model.entries("depends_on").keys.sorted() }

        /// The names of those that it mounts, or that its hooks run.
        var auxiliaryImages: [String] {
            model.items("volumes").filter { $0["type"] == "image" }.map { $0.text("source") }
                + model.items("pre_start").compactMap { $0["image"]?.string }
        }

        /// The entry of `volumes` for a mount.
        func declaration(of mount: Mount) -> JSON? {
            model.items("volumes").first { Directory(path: $0.text("target")) == Directory(path: mount.target) }
        }

        /// Where this host has a path of its container; `nil` if that is on no mount.
        func source(of inner: Directory) -> Directory? {
            mounts.last { Directory(path: $0.target).contains(inner) }.map { mount in
                let top: Directory = mount.source.appending(declaration(of: mount)?.text("volume", "subpath") ?? "")
                return inner.moving(Directory(path: mount.target), to: top)
            }
        }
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
        var options: [String: String]
        var labels: [String: String]

        var isBind: Bool { options["o"]?.fields(separatedBy: ",").contains { $0 == "bind" || $0 == "rbind" } ?? false }
    }

    var name: String
    var directory: Directory
    /// As passed to `--file` and `--env-file`.
    var files: [String] = []
    var environmentFiles: [String] = []
    /// Compose's model, without the services.
    var model: JSON
    var services: [Service]
    var volumes: [String: Volume] = [:]
    /// The options that create each, by name.
    var externalNetworks: [String: [String]]?
    /// The project's volumes and the bind mounts in its files, whether or not a container has them.
    var unusedMounts: [Mount]?
    /// The IDs of ``Service/auxiliaryImages``, and of those of optional services, by name.
    var otherImages: [String: String]?

    func name(ofImage id: String) -> String {
        services.first { $0.image == id }.map(imageName) ?? otherImages?.first { $0.value == id }?.key ?? id
    }

    /// Whether it depends on a database server of the project, or names one in a variable.
    func usesDatabase(_ service: Service) -> Bool {
        let words: [String] = service.model.entries("environment").values.flatMap { value in
            (value.string ?? "").split { !$0.isLetter && !$0.isNumber && !"-_.".contains($0) }.map(String.init)
        }
        return services.contains { other in
            other.isDatabase && other.name != service.name
                && (service.dependencies + words).contains(where: other.hostNames.contains)
        }
    }

    func imageName(of service: Service) -> String { service.model["image"]?.string ?? "\(name)-\(service.name)" }

    func service(named name: String) -> Service? { services.first { $0.name == name } }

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
        guard files.contains(where: { directory.composeFiles("").contains(Directory(resolving: $0)) }) else {
            return []
        }
        return directory.composeFiles(".override") + [directory.appending(".env")]
    }

    /// The volume's name in the Compose file.
    func key(ofVolume name: String) -> String? { model.entries("volumes").first { $0.value.text("name") == name }?.key }

    /// Each with the service that has it, if there is one.
    var allMounts: [(mount: Mount, service: Service?)] {
        services.flatMap { service in service.mounts.map { ($0, service) } } + (unusedMounts ?? []).map { ($0, nil) }
    }

    /// How messages and `exclude` name a mount.
    func label(of mount: Mount, in service: Service?) -> String {
        if let volume = mount.volume { return key(ofVolume: volume) ?? "\(service?.name ?? ""):\(mount.target)" }
        return label(of: mount.source)
    }

    func label(of path: Directory) -> String {
        directory.contains(path) ? ".\(path.moving(directory, to: Directory(path: "/")))" : path.path
    }

    /// Containers that Holdfast creates come from a generated file. These labels name the user's own files.
    static let filesLabel: String = "holdfast.compose-files"
    static let environmentFilesLabel: String = "holdfast.environment-files"
    /// These have the key in the Compose file.
    static let volumeLabel: String = "com.docker.compose.volume"
    static let networkLabel: String = "com.docker.compose.network"
}

extension Deployment.Volume {
    init(_ json: JSON) {
        func make(at path: String) -> Self {
            let (options, labels): ([String: JSON], [String: JSON]) = (json.entries("Options"), json.entries("Labels"))
            return Self(
                path: Directory(resolving: path),
                driver: json.text("Driver"),
                options: options.compactMapValues(\.string),
                labels: labels.compactMapValues(\.string)
            )
        }
        let plain: Self = make(at: json.text("Mountpoint"))
        self = plain.isBind ? make(at: json.text("Options", "device")) : plain
    }
}
