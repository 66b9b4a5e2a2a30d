import Domain
import FileDriver

/// What a backup leaves out of a service or cannot verify, although no setting asks for that.
struct CoverageGap: Hashable, Sendable {
    enum Kind: String, Sendable {
        /// The place is a variable that names a database or a bucket outside the project.
        case external
        /// The place is a path in the container, outside its mounts.
        case unmounted
        /// The place is the data of a Redis that is meant to save it, but cannot be made to.
        case memory
        /// The place is a table that is saved without its rows.
        case volatile
        /// The place is the name of an image that could not be saved.
        case image
        /// The place is the target of a mount of an unknown type.
        case mount
        /// The place is a key of the service that isolation does not know.
        case setting
        /// Compose cannot read the project's files. The service is the project.
        case files
        /// The place is the URL of a check that production has failed.
        case page
    }

    let kind: Kind
    let service: String
    let place: String

    func finding(in set: String) -> RecoveryFinding {
        let (data, remedy): (String, String) =
            switch kind {
            case .external: ("the data that \(place) of \(service) names", "back it up separately")
            case .unmounted: ("\(place) of \(service), which is not on a volume", "move it to a volume")
            case .memory: ("what \(service) holds in memory", "start it with all its settings, including any password")
            case .volatile: ("the rows of the unlogged table \(place) in \(service)", "run ALTER TABLE … SET LOGGED")
            case .image:
                (
                    "the image \(place), so a recovery needs its registry",
                    "build or pull it again, and recreate \(service)"
                )
            case .mount: ("\(place) of \(service), a mount of an unknown type", "back it up separately")
            case .setting: ("the setting \(place) of \(service), without which drills run it", "test it yourself")
            case .files:
                (
                    "the inline configs, hooks and limits of new containers",
                    "repair the Compose files, and put their variables in .env"
                )
            case .page:
                (
                    "the page \(place), whose check production fails",
                    "repair \(service), or correct backups.\(set).compose.checks"
                )
            }
        let subject: String = "\(set)/\(service)/\(place.trimmingPrefix("/"))"
        guard kind != .page, kind != .setting else {
            return RecoveryFinding(.notChecked, subject, "not verified: \(data)", remedy: remedy)
        }
        return RecoveryFinding(.dataNotBackedUp, subject, "not covered: \(data)", remedy: remedy)
    }

    /// For the tags of a backup, from which the check reads them without downloading anything.
    static func fact(for gaps: [CoverageGap]) -> String? {
        let entries: [String] = gaps.prefix(maxRecorded).map {
            "\($0.kind.rawValue):\($0.service):\($0.place.replacing(separator, with: escapedSeparator))"
        }
        return entries.isEmpty ? nil : entries.joined(separator: separator)
    }

    static func all(in fact: String?) -> [CoverageGap] {
        (fact ?? "").split(separator: separator).compactMap { (entry: Substring) -> CoverageGap? in
            let fields: [String] = entry.split(separator: ":", maxSplits: 2).map { String($0) }
            guard fields.count == 3, let kind = Kind(rawValue: fields[0]) else { return nil }
            return CoverageGap(
                kind: kind,
                service: fields[1],
                place: fields[2].replacing(escapedSeparator, with: separator)
            )
        }
    }

    static let key: String = "gaps"
    /// No normalised path contains it.
    private static let separator: String = "//"
    private static let escapedSeparator: String = "/./"
    /// Every listing of the repository reads the tags of all backups.
    private static let maxRecorded: Int = 32
}

extension Deployment {
    /// The variables that seem to name a database or a bucket outside the project.
    var externalData: [CoverageGap] {
        let own: [String] = services.flatMap(\.hostNames) + ["localhost", "127.0.0.1"]
        return services.flatMap { service in
            service.model.entries("environment").filter { key, json in
                let value: String = json.string ?? ""
                if key.uppercased().contains("BUCKET") { return !value.isEmpty }
                var host: Substring? = value.firstMatch(
                    of: #/(?:postgres|mysql|mariadb|mongodb)[\w+]*://(?:.*@)?([\w.-]+)/#
                )?.1
                if key.uppercased().contains(
                    #/(DB|DATABASE|POSTGRES(QL)?|PG|MYSQL|MONGO)_*(CONNECTION_*)?HOST(NAME)?$/#
                ) {
                    host = value.prefixMatch(of: #/[\w.-]+/#)?.0
                }
                return host.map { !own.contains(String($0)) } ?? false
            }.keys.sorted().map { CoverageGap(kind: .external, service: service.name, place: $0) }
        }
    }
}

extension Deployment.Service {
    /// The names by which other services may reach it.
    var hostNames: [String] {
        let aliases: [String] = model.entries("networks").values.flatMap { $0.strings("aliases") }
        return Set([name, model.text("container_name"), model.text("hostname")] + aliases).subtracting([""]).sorted()
    }

    /// The addresses of its published ports that only this host has.
    var hostAddresses: [String] { model.items("ports").map { $0.text("host_ip") }.filter(\.isHostAddress).unique }

    /// Its keys and mounts that Holdfast does not know. A restore keeps them.
    var unknownSettings: [CoverageGap] {
        let keys: [String] = model.members.keys.filter { !$0.hasPrefix("x-") && !IsolatedModel.knows($0) }.sorted()
        let mounts: [JSON] = model.items("volumes").filter {
            !["bind", "volume", "tmpfs", "image"].contains($0.text("type"))
        }
        return keys.map { CoverageGap(kind: .setting, service: name, place: $0) }
            + mounts.map { CoverageGap(kind: .mount, service: name, place: $0.text("target")) }
    }

    /// The paths in the output of `docker diff` that look like data. Most are caches, logs and generated configuration.
    func unsavedData(among changes: [String]) -> [CoverageGap] {
        let places: [String] = changes.compactMap { (change: String) -> String? in
            let path = String(change.dropFirst(2))
            let folders: ArraySlice<Substring> = path.pathSegments.dropLast()
            guard
                !folders.contains(where: {
                    ["tmp", "run", "etc", "static", "logs"].contains($0) || $0.contains("cache")
                }),
                !mounts.contains(where: { Directory(path: path).contains(Directory(path: $0.target)) })
            else { return nil }
            // A directory keeps its name while files come and go, so an operator can accept it.
            if let top = folders.firstIndex(where: { ["uploads", "media", "attachments"].contains($0) }) {
                return "/" + folders[...top].joined(separator: "/")
            }
            return SQLiteFiles.suffixes.contains(where: path.hasSuffix) ? path : nil
        }
        return Set(places).sorted().map { CoverageGap(kind: .unmounted, service: name, place: $0) }
    }
}

extension Container {
    /// RabbitMQ and MongoDB replica sets find their data by host name, which by default is the container's ID
    /// (docker-library/rabbitmq issue 106).
    func hostNameWarning(in model: JSON?) -> String? {
        guard !isOneOff, model?[["services", service, "hostname"]] == nil,
            hostName.wholeMatch(of: #/[0-9a-f]{12}/#) != nil,
            variables["RABBITMQ_DATA_DIR"] != nil || json.strings("Args").contains(where: { $0.hasPrefix("--replSet") })
        else { return nil }
        return "\(service) may not find its data once docker compose up recreates it; give it hostname: \"\(hostName)\""
    }
}

extension String {
    /// Whether a port that is published there depends on this host.
    var isHostAddress: Bool { !["", "0.0.0.0", "::", "::1"].contains(self) && !hasPrefix("127.") }
}
