import Client
import Domain

/// What the backups of one server and those of a cluster have in common: their schedule and their storage.
struct BackupSettings: Hashable, Sendable {
    let rpo: Duration
    private let allowsLocal: Bool
    private let isNightly: Bool

    static let credentialsVariable: String = "AWS_SHARED_CREDENTIALS_FILE"
    private static let nightlyRPO: Duration = .seconds(25 * 3600)
    static let keepNotice: String = "Without the password, no backup can be read."
    static let noJobWarning: String = "no --job names the application's unit, so stop it yourself before a real restore"

    init(_ options: BackupInitOptions, for project: FoundProject? = nil) throws(CommandFailure) {
        let objective: Duration =
            options.rpo?.duration ?? (project?.isSlowToCut == true ? Self.nightlyRPO : .seconds(900))
        guard objective >= .seconds(300), objective <= .seconds(604_800) else {
            throw CommandFailure(.usage, "--rpo: write a duration from 5m to 7d")
        }
        (rpo, allowsLocal) = (objective, options.allowLocal)
        isNightly = project != nil && objective >= Self.nightlyRPO
    }

    /// Leaves a third of the RPO for taking the backup, and for a retry.
    var every: Duration { .seconds(rpo.components.seconds / 90 * 60) }

    /// How long WAL may wait for its segment to fill. The server would lose so much with its disk.
    var archivingInterval: Duration { min(rpo / 3, .seconds(300)) }

    var schedule: String { isNightly ? "every day at 03:00 UTC" : "every \(every.text)" }

    /// The entries of `take`.
    var take: [String] {
        let nightly: [String] = [
            "every: 1d", #"window: "03:00-04:00""#, "retention: {within: 7d, weekly: 4, monthly: 6}",
        ]
        let kept: String = every < .seconds(3600) ? "within: 1d, hourly: 168, weekly: 4, monthly: 6" : "within: 7d"
        let frequent: [String] = ["every: \(every.text)", "retention: {\(kept)}"]
        return (isNightly ? nightly : frequent) + locality
    }

    /// The same where an archived log meets the RPO, so that backups only shorten a restore.
    var takeBesideLog: [String] { ["every: 1d", "retention: {within: 7d}"] + locality }

    private var locality: [String] { allowsLocal ? ["allow_local: true"] : [] }

    func validate(repository: String) throws(CommandFailure) {
        guard repository.wholeMatch(of: #/(?:/|local:/|(?:s3|sftp|rest|b2|azure|gs|swift|rclone):).+/#) != nil else {
            throw CommandFailure(.usage, "--repository: write a location such as s3:s3.amazonaws.com/BUCKET/PATH")
        }
        // restic's own error would show the password.
        if repository.hasPrefix("rest:"),
            repository.prefixMatch(of: #/rest:[a-z+]+://([^/?#]*@)?(\[[^\]]+\]|[^/?#@:]*)(:\d+)?(/|$)/#) == nil
        {
            throw CommandFailure(
                .usage,
                "--repository: write rest:https://USER:PASSWORD@HOST/PATH, with %2F for a slash in the login, and likewise # and ?"
            )
        }
        // restic decodes these, and pgBackRest does not.
        if repository.hasPrefix("s3:http"), repository.contains(where: "%?#".contains) {
            throw CommandFailure(.usage, "--repository: choose a path without %, ? and #")
        }
        guard repository.hasPrefix("/") || repository.hasPrefix("local:"), !allowsLocal else { return }
        let remedy: String = "name remote storage, or add --allow-local"
        throw CommandFailure(.usage, "--repository: a directory may be lost with its host; \(remedy)")
    }

    /// An AWS credentials file with the key in the operator's shell; `nil` if there is none.
    static func credentials(in variables: [String: String]) throws(CommandFailure) -> String? {
        let id: String = variables["AWS_ACCESS_KEY_ID"] ?? ""
        let secret: String = variables["AWS_SECRET_ACCESS_KEY"] ?? ""
        if id.isEmpty, secret.isEmpty { return nil }
        guard !id.isEmpty, !secret.isEmpty, variables["AWS_SESSION_TOKEN", default: ""].isEmpty else {
            let remedy: String = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, without AWS_SESSION_TOKEN"
            throw CommandFailure(.usage, "scheduled backups need a key that does not expire: \(remedy)")
        }
        return "[default]\naws_access_key_id = \(id)\naws_secret_access_key = \(secret)\n"
    }

    static func awsRegion(in variables: [String: String]) -> String? {
        variables["AWS_DEFAULT_REGION"] ?? variables["AWS_REGION"]
    }
}

/// How a standalone plan reaches its repository without the variables of the operator's shell.
struct StorageAccess {
    private(set) var files: [BackupOutline.File] = []
    /// For restic.
    private(set) var environment: [String: String] = [:]

    init(to repository: String, keptIn path: String, variables: [String: String]) throws(CommandFailure) {
        guard repository.hasPrefix("s3:") else { return }
        environment["AWS_DEFAULT_REGION"] = BackupSettings.awsRegion(in: variables)
        if let text = try BackupSettings.credentials(in: variables) {
            files = [BackupOutline.File(path: path, text: text)]
        }
        let isOwn: Bool = !files.isEmpty || TextFile.exists(path)
        let key: String = BackupSettings.credentialsVariable
        environment[key] = isOwn ? path : variables[key]?.asAbsolutePath
        environment["AWS_PROFILE"] = isOwn ? "default" : variables["AWS_PROFILE"]
    }
}
