import AgentFile
import Client
import Domain

/// Why `holdfast init` takes dumps instead of archiving WAL, and what would change that.
struct ArchivingObstacle: Error, Hashable {
    let reason: String
    var remedy: String?

    init(_ reason: String, remedy: String? = nil) { (self.reason, self.remedy) = (reason, remedy) }

    var text: String { remedy.map { "\(reason) (\($0))" } ?? reason }

    /// For the operator, once the plan has been written.
    func warning(for paths: StandalonePaths) -> String {
        let effect: String = "backups are dumps, without point-in-time recovery, because \(reason)"
        guard let remedy else { return effect }
        return "\(effect). To get it: \(remedy), delete \(paths.plan) and \(paths.commands), and repeat this command"
    }
}

/// The configuration file of one stanza, with its encrypted repositories.
struct PgBackRestConfiguration {
    let stanza: String
    let data: String
    let port: String
    /// The directory of the server's socket.
    let socket: String?
    /// The ``PgBackRestStorage/options`` of each.
    let repositories: [[String: String]]
    let password: String

    /// pgBackRest reads a file here only when it is named, so its other users are not affected.
    static let directory: String = StoredPlan.pgBackRestDirectory

    static func file(of stanza: String) -> String { "\(directory)/\(stanza).conf" }

    var text: String {
        var lines: [String] = ["[\(stanza)]", "pg1-path=\(data)", "pg1-port=\(port)"]
        if let socket { lines.append("pg1-socket-path=\(socket)") }
        lines += ["", "[global]"]
        let common: [String] = [
            "cipher-type=aes-256-cbc", "cipher-pass=\(password)", "bundle=y", "retention-history=30",
        ]
        for (index, options) in repositories.enumerated() {
            let own: [String] = options.map { "\($0.key)=\($0.value)" }.sorted()
            lines += (own + common).map { "repo\(index + 1)-\($0)" }
        }
        lines += ["compress-type=zst", "log-level-file=off"]
        if let socket { lines.append("lock-path=\(socket)/holdfast-pgbackrest") }
        lines += ["", "[global:backup]", "start-fast=y", "archive-timeout=300", ""]
        return lines.joined(separator: "\n")
    }
}

extension PgBackRestConfiguration {
    /// For a standalone server.
    init(stanza: String, server: ArchivingServer, storage: [String: String], password: String) {
        self.init(
            stanza: stanza,
            data: server.data,
            port: server["port"] ?? "",
            socket: server["socket"].flatMap { $0.hasPrefix("/") ? $0 : nil },
            repositories: [storage],
            password: password
        )
    }

    /// - Throws: if the file is of another plan, location, server or password.
    static func exists(at file: String, headed heading: String, data: String, password: String, remedy: String)
        throws(CommandFailure) -> Bool
    {
        guard TextFile.exists(file) else { return false }
        let lines: [String] = try TextFile.read(file).fields(separatedBy: "\n")
        if [heading, "pg1-path=\(data)", "repo1-cipher-pass=\(password)"].allSatisfy(lines.contains) { return true }
        throw CommandFailure(.refused, "\(file) exists with other contents; \(remedy)")
    }

    /// The first line of a standalone server's.
    static func heading(plan: String, location: String) -> String {
        "# For \(FlowYAML.quoted(plan)), in \(FlowYAML.quoted(location))"
    }
}

/// The pgBackRest repository for a restic location. It is a folder in that location, which backups of files may share.
struct PgBackRestStorage: Hashable {
    /// What decides how the storage is reached.
    struct Context {
        /// As in 2.45.
        var minorVersion: Int
        /// The home directory of the server's user.
        var home: String
        /// Those of the operator's shell.
        var variables: [String: String]
        /// The S3 key that an earlier `init` has saved.
        var savedKey: String
        /// The private key of the server's user; `nil` to look in ``home``.
        var sshKey: String?
    }

    /// Without the prefix `repo1-`. Some are secret.
    private(set) var options: [String: String] = [:]
    /// The location, if it is on this host.
    private(set) var directory: String?

    /// The oldest pgBackRest that can use it, as in 2.45.
    private(set) var minimumMinorVersion: Int = 45

    static let folder: String = "pgbackrest"

    init(_ location: String, _ context: Context) throws(ArchivingObstacle) {
        let path: Substring
        if let match = location.wholeMatch(of: #/(?:local:)?(/.*)/#) {
            (path, directory) = (match.1, String(match.1))
        } else if let match = location.wholeMatch(of: #/s3:(?://|(https?)://)?([^/@]+)/([^/]+)(.*)/#) {
            path = match.4
            try useS3(String(match.2), bucket: String(match.3), isPlain: match.1 == "http", context)
        } else if let match = location.wholeMatch(of: #/sftp://(?:([^@/]+)@)?([^:/]+)(?::(\d+))?/(/.*)/#) {
            path = match.4
            try useSFTP(match.2, user: match.1, context)
            options["sftp-host-port"] = match.3.map(String.init)
        } else if let match = location.wholeMatch(of: #/sftp:(?:([^@/]+)@)?([^:/]+):(/.*)/#) {
            path = match.3
            try useSFTP(match.2, user: match.1, context)
        } else {
            throw ArchivingObstacle("pgBackRest cannot use this kind of location", remedy: Self.otherStorage)
        }
        options["path"] = "/" + (path.split(separator: "/") + [Self.folder[...]]).joined(separator: "/")
        guard !options.values.joined().contains(where: \.isNewline) else {
            throw ArchivingObstacle("pgBackRest cannot use a setting with a line break", remedy: Self.otherStorage)
        }
    }

    /// Such options as `NAME=VALUE`, for a run without a configuration file.
    static func variables(for options: [String: String]) -> [String] {
        options.map { "PGBACKREST_REPO1_\($0.key.uppercased().replacing("-", with: "_"))=\($0.value)" }
    }

    /// The same bucket in the region that an error of S3 names; `nil` if it names no other.
    func redirected(by error: String) -> PgBackRestStorage? {
        guard let match = error.firstMatch(of: #/(?:<Region>|x-amz-bucket-region: )([a-z0-9-]+)/#),
            let region = options["s3-region"], region != match.1
        else { return nil }
        var moved: PgBackRestStorage = self
        moved.options["s3-region"] = String(match.1)
        if options["s3-endpoint"] == Self.endpoint(in: region) {
            moved.options["s3-endpoint"] = Self.endpoint(in: String(match.1))
        }
        return moved
    }

    private mutating func useS3(_ host: String, bucket: String, isPlain: Bool, _ context: Context)
        throws(ArchivingObstacle)
    {
        if isPlain { minimumMinorVersion = 58 }
        guard context.minorVersion >= minimumMinorVersion else {
            throw ArchivingObstacle("pgBackRest before 2.58 reaches S3 only by HTTPS", remedy: "use s3:https://")
        }
        let isAWS: Bool = host.hasSuffix(".amazonaws.com")
        let named: Substring? = host.firstMatch(of: #/[.-]([a-z]{2}(?:-[a-z]+)+-\d+)\./#)?.1
        let region: String = named.map(String.init) ?? BackupSettings.awsRegion(in: context.variables) ?? "us-east-1"
        let address: [String] = host.fields(separatedBy: ":", maxSplits: 1)
        let endpoint: String = host == "s3.amazonaws.com" ? Self.endpoint(in: region) : address[0]
        options = [
            "type": "s3", "s3-bucket": bucket, "s3-region": region,
            "s3-endpoint": isPlain ? "http://\(host)" : endpoint,
            // A wildcard certificate does not cover a name with dots.
            "s3-uri-style": isAWS && !bucket.contains(".") ? "host" : "path",
        ]
        if !isPlain { options["storage-port"] = address.dropFirst().first }
        if let (id, secret) = Self.key(in: context.variables, savedIn: context.savedKey) {
            (options["s3-key"], options["s3-key-secret"]) = (id, secret)
        } else if isAWS {
            options["s3-key-type"] = "auto"
        } else {
            throw ArchivingObstacle("there is no S3 key", remedy: "export AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
        }
    }

    /// The key that restic would use; `nil` for an instance role.
    static func key(in variables: [String: String], savedIn file: String) -> (id: String, secret: String)? {
        let own: String? = (try? BackupSettings.credentials(in: variables)) ?? (try? TextFile.read(file))
        let shared: String =
            variables[BackupSettings.credentialsVariable] ?? "\(variables["HOME"] ?? "/root")/.aws/credentials"
        let profile: String = own == nil ? variables["AWS_PROFILE"] ?? "default" : "default"
        return key(in: own ?? (try? TextFile.read(shared)) ?? "", profile: profile)
    }

    /// The key in the text of an AWS credentials file.
    static func key(in text: String, profile: String = "default") -> (id: String, secret: String)? {
        let lines: [String] = text.split(whereSeparator: \.isNewline).map { $0.filter { !$0.isWhitespace } }
        let section: ArraySlice<String> = lines.drop { $0 != "[\(profile)]" }.dropFirst().prefix { !$0.hasPrefix("[") }
        func value(_ name: String) -> String? {
            section.first { $0.hasPrefix("\(name)=") }.map { String($0.dropFirst(name.count + 1)) }
        }
        guard let id = value("aws_access_key_id"), let secret = value("aws_secret_access_key") else { return nil }
        return (id, secret)
    }

    /// The server's user logs in with its own key, because root's may open much more than the backups.
    private mutating func useSFTP(_ host: Substring, user: Substring?, _ context: Context) throws(ArchivingObstacle) {
        minimumMinorVersion = 48
        guard context.minorVersion >= minimumMinorVersion else {
            let remedy: String = "upgrade it, or \(Self.otherStorage)"
            throw ArchivingObstacle("pgBackRest before 2.48 cannot use SFTP with known hosts", remedy: remedy)
        }
        let keys: [String] = ["ed25519", "ecdsa", "rsa"].map { "\(context.home)/.ssh/id_\($0)" }
        guard let key = context.sshKey ?? keys.first(where: TextFile.exists) else {
            let remedy: String = "create \(keys[0]), and log in to \(host) with it once"
            throw ArchivingObstacle("the server's user has no SSH key", remedy: remedy)
        }
        options = [
            "type": "sftp", "sftp-host": String(host), "sftp-host-user": String(user ?? "root"),
            "sftp-private-key-file": key, "sftp-host-key-hash-type": "sha256",
        ]
    }

    private static func endpoint(in region: String) -> String { "s3.\(region).amazonaws.com" }

    private static let otherStorage: String = "name S3 storage or a mounted directory"
}
