import AgentFile
import CDriverScripts
import Domain
import Driver
import FileDriver
import Glibc
import Host
import Ports

/// Where dumps are stored.
///
/// The details of an inspected dump: `database` unless it is of the whole server, `creates` if it creates that
/// database, the server's `version`, and the optional kinds of objects that it `covers`.
protocol MySQLDumps: Sendable {
    func defect(in environment: [String: String]) -> String?
    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing
    func inspect(_ backup: BackupFacts) async throws(PortError) -> BackupFacts
    /// A shell command that prints its SQL, and the variables that it needs.
    func reader(of backup: BackupFacts) async throws(PortError) -> (String, [String: String])
}

/// Dumps of the whole server, which Holdfast takes into restic.
struct TakenMySQLDumps: MySQLDumps, ResticSource {
    let name: BackupName
    let mysql: MySQLDefinition
    let restic: Restic

    var origin: String { "\(mysql.dataPath) at \(mysql.socketPath)" }

    func defect(in environment: [String: String]) -> String? { restic.defect(in: environment) }

    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        var listing: BackupListing = BackupListing([])
        for backup in try await restic.backups(of: name, within: request.limit) {
            guard var facts = backup.facts(for: self, condition: .intact), let version = backup["mysql"] else {
                continue
            }
            facts.estimateSpace(forSQL: facts.point.bytes ?? 0)
            facts.details = ["version": version, "covers": MySQLServers.optionalKinds.joined(separator: " ")]
            listing.backups.append(facts)
        }
        return listing
    }

    /// The manifest proves that it is complete, and the taker checks the repository.
    func inspect(_ backup: BackupFacts) async throws(PortError) -> BackupFacts { backup }

    func reader(of backup: BackupFacts) async throws(PortError) -> (String, [String: String]) {
        let all: [ResticBackup] = try await restic.backups(of: name, within: CommandLimits.day)
        guard let found = all.first(where: { $0.name == backup.name }) else {
            throw PortError(.rejected, "\(backup.name) is no longer in \(restic); choose another backup")
        }
        return try restic.reader(of: Self.file, in: found)
    }

    func isStandby() async throws(PortError) -> Bool { try await MySQLServers(mysql, of: name).isReplica() }

    func content() async throws(PortError) -> ResticContent {
        let servers: MySQLServers = MySQLServers(mysql, of: name)
        try await servers.requireProduction()
        let version: String? = try await servers.ask("version").first?.first
        let part: ResticContent.Part = .output(of: servers.command(["take"]), named: Self.file)
        return ResticContent([part], facts: ["mysql": version ?? ""])
    }

    private static let file: String = "server.sql"
}

/// A directory with the dumps of the user's own job, which may be compressed and encrypted.
struct MySQLDumpFiles: MySQLDumps {
    let name: BackupName
    let mysql: MySQLDefinition
    let directory: String
    let names: String?
    let decrypt: [String]?

    func defect(in environment: [String: String]) -> String? {
        decrypt.flatMap { Command($0).defect(in: environment) }
    }

    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        let files: [StoredFile] = try await StoredFile.list(in: directory, within: request.limit) { isCandidate($0) }
        var listing: BackupListing = BackupListing(
            files.map { BackupFacts(file: $0.path, created: $0.created, modified: $0.modified, bytes: $0.bytes) }
        )
        listing.subject = mysql.database
        listing.filterSetting = "backups.\(name).names"
        listing.absence += ": no dump in \(directory) matches \(pattern) (backups.\(name).names)"
        if request.isForCheck {
            listing.location = await DedicatedThread.run { () -> BackupListing.Location? in
                BackupListing.Location(of: directory, seenFrom: mysql.dataPath)
            }
        }
        return listing
    }

    /// A young file counts as soon as its content proves that it is complete.
    func inspect(_ backup: BackupFacts) async throws(PortError) -> BackupFacts {
        let settles: Timestamp = (backup.file?.written.upperBound ?? backup.point.time) + BackupFacts.settling
        let isYoung: Bool = SystemTime().wall < settles
        do throws(PortError) { return try await examine(backup) } catch {
            guard isYoung, error.code == .damaged else { throw error }
            var facts: BackupFacts = backup
            facts.condition = .unfinished("it may still be growing (\(error.message))", settles: settles)
            return facts
        }
    }

    /// Removes one layer after another.
    func reader(of backup: BackupFacts) async throws(PortError) -> (String, [String: String]) {
        var pipeline: String = "cat " + ShellText.word("\(directory)/\(backup.name)")
        var isHostAtFault: Bool = true
        for _ in 0..<Self.maxLayers {
            // The decoders fail when od stops reading, so their status counts only if they print nothing.
            let script: String = """
                head=$(\(pipeline) | od -An -v -tu1 -N\(BackupEncoding.headSize)) || [ -n "$head" ] || exit
                printf '\\n=\\t%s\\n' $head
                """
            let command: Command = Command(["bash", "-o", "pipefail", "-c", script])
            let codes: [Int32: PortError.Code] = isHostAtFault ? [:] : [1: .damaged, 2: .damaged]
            let rows: [[String]] = try await BackupTool(command, named: backup.name, errorCodes: codes).rows()
            let head: [UInt8] = rows.compactMap { UInt8($0[0]) }
            guard let encoding = BackupEncoding(head: head) else { break }
            let decoder: [String] = try encoding.decoder(decrypt: decrypt, of: name)
            pipeline += " | " + decoder.map(ShellText.word).joined(separator: " ")
            // A wrong key says nothing about the backup.
            isHostAtFault = encoding.isEncryption
        }
        return (pipeline, [:])
    }

    private func examine(_ backup: BackupFacts) async throws(PortError) -> BackupFacts {
        let pipeline: String = try await reader(of: backup).0
        let command: Command = Command(["bash", "-c", String(cString: script_read_mysql_dump), "bash", pipeline])
        let rows: [[String]] = try await BackupTool(command, named: "reading it", errorCodes: [65: .damaged]).rows()
        var found: [String: [String]] = [:]
        for row in rows { found[row[0], default: []].append(contentsOf: row.dropFirst()) }
        guard found["dump"] != nil else { throw PortError(.damaged, "it is not a dump of MariaDB or MySQL") }
        guard found["complete"] != nil else {
            throw PortError(.damaged, "it is truncated, or was written with --compact, which leaves no end marker")
        }
        var facts: BackupFacts = backup
        facts.condition = .intact
        facts.estimateSpace(forSQL: UInt64(found["bytes"]?.first ?? "") ?? 0)
        for key in ["version", "covers", "creates"] { facts.details[key] = found[key]?.joined(separator: " ") }
        if let text = found["ended"]?.first, let seconds = UInt32(text) {
            let ended: Timestamp = Timestamp(milliseconds: Int64(seconds) * 1000)
            // The file is a later copy of the dump.
            if ended + BackupFacts.settling < backup.point.time { facts.file?.header = ended }
        }
        let databases: [String] = found["uses"] ?? found["header"] ?? []
        // Only with --all-databases does the header name no database.
        if found["header"] == nil, databases.contains("mysql"), databases.count > 1 { return facts }
        let own: [String] = databases.filter { !MySQLDefinition.systemDatabases.contains($0) }
        let chosen: String? = mysql.database ?? (own.count == 1 ? own.first : nil)
        guard let database = chosen else {
            throw PortError(.rejected, "\(backup.name) is not of the whole server; set backups.\(name).mysql.database")
        }
        facts.details["database"] = database
        if !databases.isEmpty, mysql.database != nil {
            let reason: String = "it is a dump of \(databases.excerpt(separator: ", ")), not of \(database)"
            facts.origin = databases.contains(database) ? .production : .other(reason)
        }
        return facts
    }

    private var pattern: String { names ?? "*.sql*" }

    private func isCandidate(_ path: String) -> Bool {
        let segments: [String] = path.fields(separatedBy: "/")
        for suffix in BackupDefinition.unfinishedSuffixes where segments.contains(where: { $0.hasSuffix(suffix) }) {
            return false
        }
        if path.contains(#/\.((md5|sha)\w*|sum|sig|log|err|txt|json|lock|done|ok)$/#) { return false }
        return fnmatch(pattern, path, 0) == 0 || fnmatch(pattern, segments.last ?? path, 0) == 0
    }

    /// Compressed, encrypted, and compressed again for a transfer.
    private static let maxLayers: Int = 3
}

extension BackupFacts {
    /// Indexes double the size, and an empty server takes 150 MB.
    fileprivate mutating func estimateSpace(forSQL bytes: UInt64) {
        let limit: UInt64 = 1 << 60
        space = min(bytes, limit) * 2 + 150_000_000
    }
}
