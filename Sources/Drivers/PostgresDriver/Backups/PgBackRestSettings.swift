import AWS
import AgentFile
import ConfigurationFile
import Domain
import Driver
import Host
import Ports

/// Where a stanza's server and repositories are. Before 2.54, `pgbackrest help` shows only the first of each.
struct PgBackRestSettings: Sendable {
    private let values: [String: String]

    /// Reads the files that pgBackRest would, but of their secrets only the keys of S3, and only `withStorage`.
    static func read(for repository: PgBackRestRepository, withStorage: Bool = false) async throws(PortError)
        -> PgBackRestSettings
    {
        let storage: String = withStorage ? "|(s3|storage)-[a-z-]+" : ""
        let script: String = #"""
            if [ -z "$1" ]; then
                set -- /etc/pgbackrest/pgbackrest.conf
                [ -e "$1" ] || set -- /etc/pgbackrest.conf
                set -- "$1" /etc/pgbackrest/conf.d/*.conf
            fi
            grep -hsE '^\s*(\[|exclude\s*=\s*(base|global|pg_tblspc)(/|\s*$)|(pg1|repo[0-9]+)-(host|path|type\#(storage))\s*=)' "$@" || :
            """#
        let owner = OwnerPrograms(user: repository.user, limit: .seconds(15))
        let file: String = repository.definition.config?.path ?? ""
        var sections: [String: [String: String]] = [:]
        var section: String = ""
        for line in try await owner.lines(of: ["sh", "-c", script, "sh", file]) {
            let parts: [String] = line.split(separator: "=", maxSplits: 1).map(\.trimmed)
            if line.trimmed.hasPrefix("[") { section = line.trimmed }
            if parts.count == 2 { sections[section, default: [:]][parts[0]] = parts[1] }
        }
        let stanza: String = repository.definition.stanza
        var values: [String: String] = [:]
        for name in ["[global]", "[global:backup]", "[\(stanza)]", "[\(stanza):backup]"] {
            values.merge(sections[name] ?? [:]) { $1 }
        }
        return PgBackRestSettings(values: values)
    }

    /// A value of `exclude` that leaves out the files of tables. Other values are not read.
    var excludedData: String? { values["exclude"] }

    /// `nil` unless the server is on this host.
    var dataDirectory: String? { values["pg1-host"] == nil ? values["pg1-path"] : nil }

    func storage(of repository: Int, stanza: String) -> RepositoryStorage {
        func value(_ key: String) -> String? { values["repo\(repository)-\(key)"] }
        let (type, path): (String, String) = (value("type") ?? "posix", value("path") ?? "/var/lib/pgbackrest")
        guard type == "s3", value("host") == nil, let bucket = value("s3-bucket"), let endpoint = value("s3-endpoint")
        else {
            let isFiles: Bool = value("host") == nil && ["posix", "cifs", "sftp"].contains(type)
            return RepositoryStorage("repo\(repository) (\(path))", isFiles ? .files : .other)
        }
        var credentials: AWSCredentialSource = .environment
        if let id = value("s3-key"), let secret = value("s3-key-secret") {
            credentials = .keys(id: id, secret: secret, token: value("s3-token"))
        } else if value("s3-key-type") ?? "shared" == "shared" {
            return RepositoryStorage("s3:\(bucket)\(path)", .other)
        }
        let host: String = (value("storage-host") ?? endpoint) + (value("storage-port").map { ":\($0)" } ?? "")
        let objects = RepositoryBucket(
            bucket,
            at: host.contains("://") ? host : "https://\(host)",
            in: value("s3-region"),
            path: path,
            parts: ["archive/\(stanza)/", "backup/\(stanza)/", StoredJournal.object(of: stanza)],
            isContinuous: true,
            credentials: credentials,
            trustFile: value("storage-ca-file")
        )
        return RepositoryStorage("s3:\(endpoint)/\(bucket)\(path)", .bucket(objects))
    }

    /// `nil` if that is unknown. It may block on a disk.
    func location(of repository: Int) -> BackupListing.Location? {
        let type: String = values["repo\(repository)-type"] ?? "posix"
        guard type == "posix", values["repo\(repository)-host"] == nil else { return .remote }
        return BackupListing.Location(of: values["repo\(repository)-path"] ?? "/var/lib/pgbackrest", seenFrom: "/")
    }
}
