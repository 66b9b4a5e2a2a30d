import AgentFile
import BackupStorage
import Domain
import Driver
import FoundationEssentials
import Host
import Ports
import PostgreSQL
import Synchronization

/// A stanza of pgBackRest. Only the program reads the repository, so any storage and encryption works.
struct PgBackRestRepository: BackupSource {
    let definition: PgBackRestDefinition
    let user: String
    /// As in `repo1-path`.
    let number: Int

    var description: String { "pgBackRest stanza \(definition.stanza)" }
    var archivingDelay: Duration { .seconds(1) }

    /// The repositories in `pgbackrest.copies`.
    var copies: [PgBackRestRepository] {
        (definition.copies ?? []).map { PgBackRestRepository(definition: definition, user: user, number: $0) }
    }

    func scan(within limit: Duration) async throws(BackupFault) -> BackupInventory {
        do throws(BackupFault) { return try await inventory(until: SystemTime().instant + limit) } catch {
            throw BackupFault(message: "\(description): \(error.message)", isOurs: error.isOurs)
        }
    }

    func unpack(_ backup: Backup, wal _: [StoredFile], into copy: CopyDirectory) async throws(PortError) -> String {
        // Every path of production that the configuration file may name is overridden.
        let paths: [String] = ["--pg1-path=\(copy.data)", "--reset-pg1-host", "--lock-path=\(copy.path)/lock"]
        let restore: [String] = [
            "restore", "--set=\(backup.name)", "--reset-recovery-option", "--reset-db-include", "--reset-db-exclude",
            "--no-link-all",
            "--reset-link-map", "--reset-tablespace-map", "--tablespace-map-all=\(copy.tablespaces)",
            "--spool-path=\(copy.path)/spool", "--process-max=\(CopyDirectory.jobs)",
        ]
        try await copy.write(backup.bytes, by: program + paths + restore + Self.recovery, hasNetwork: true)
        try await copy.owner.run([
            "sed", "-i", "-E", "/^(# Recovery settings generated|restore_command |recovery_target_timeline )/d",
            "\(copy.data)/postgresql.auto.conf",
        ])
        let fetch: [String] = program + paths + ["--no-archive-async", "archive-get"]
        return ShellText.line(fetch) + #" "$1" "$2""#
    }

    /// Its backups in the order of their labels, which is how pgBackRest counts them.
    func backups(within limit: Duration = .seconds(600)) async throws(PortError) -> [PgBackRestBackup] {
        do throws(BackupFault) {
            let (stanzas, _): ([Stanza], String?) = try await decoded(["info"], until: SystemTime().instant + limit)
            guard let stanza = stanzas.first else { return [] }
            if let fault = stanza.fault { throw fault }
            let current: Int? = stanza.db?.map(\.id).max()
            var backups: [PgBackRestBackup] = []
            for set in stanza.backup.sorted(by: { $0.label < $1.label }) {
                let prior: PgBackRestBackup? = backups.last { $0.label == set.prior }
                let backup = PgBackRestBackup(
                    label: set.label,
                    start: Timestamp(seconds: set.timestamp.start ?? 0),
                    firstSegment: set.archive.start ?? "",
                    chain: (prior?.chain ?? []) + [set.label],
                    annotations: set.database.id == current ? set.annotation ?? [:] : [:]
                )
                backups.append(backup)
            }
            return backups
        } catch {
            let remedy: String = error.isOurs ? "" : "; if it is new, take a backup with --init"
            throw PortError(.unavailable, "repo\(number) of \(description): \(error.message)\(remedy)")
        }
    }

    /// That of the newest archived segment; 0 if there is none. It is much cheaper than a scan.
    func newestTimeline(within limit: Duration) async throws(BackupFault) -> Int {
        let (stanzas, _): ([Stanza], String?) = try await decoded(["info"], until: SystemTime().instant + limit)
        if let fault = stanzas.first?.fault { throw fault }
        let current: Stanza.Archive? = stanzas.first?.archive.max { $0.database.id < $1.database.id }
        return current?.max.flatMap { WALFileName($0)?.timeline } ?? 0
    }

    /// The millisecond after the last commit in these segments, which are ordered newest first. `nil` if there is none,
    /// or if they cannot be read, as on a host without the server's data.
    func lastCommit(in segments: [String], by programs: String, within limit: Duration) async -> Timestamp? {
        let script: String = #"""
            own=$(mktemp -d) || exit; trap 'rm -r "$own"' EXIT
            for segment; do
                \#(ShellText.line(program)) --no-archive-async archive-get "$segment" "$own/$segment" || exit
                "$0" --rmgr=Transaction "$own/$segment" 2>/dev/null | grep 'desc: COMMIT' | tail -n 1 | cut -c 1-300 | grep . && exit
                rm "$own/$segment"
            done
            """#
        let words: [String] = ["sh", "-c", script, "\(programs)/pg_waldump"] + segments
        let (_, line): (CommandEnd, String) = await OwnerPrograms(user: user, limit: limit).end(of: words)
        guard let match = line.firstMatch(of: #/desc: COMMIT.*? ([\d-]{10}) ([\d:]{8}\.\d{3})/#) else { return nil }
        return Timestamp(written: "\(match.1)T\(match.2)Z").map { $0 + .milliseconds(1) }
    }

    /// Runs a command that writes.
    ///
    /// - Throws: ``PortError/Code/rejected`` only if another pgBackRest holds the stanza's lock.
    func run(_ command: String, _ options: [String], environment: [String: String] = [:]) async throws(PortError) {
        // That command always works on all repositories.
        let words: [String] = (command == "stanza-create" ? stanzaProgram : program) + [command] + options
        let process: Command = OwnerPrograms(user: user).command(words, environment: environment)
        _ = try await BackupTool(process, named: "pgbackrest \(command)", errorCodes: [50: .rejected]).output(atMost: 0)
    }

    /// Stores a file that only this process may read as an encrypted object.
    func put(_ file: String, as object: String) async throws(PortError) {
        let owner: Command = try OwnerPrograms(user: user).place(named: description).command(
            program + ["repo-put", object]
        )
        let words: [String] = ["sh", "-c", #"exec "$@" <"$0""#, file] + owner.arguments
        _ = try await BackupTool(Command(words, environment: owner.environment), named: "pgbackrest repo-put").output(
            atMost: 0
        )
    }

    /// Reads all files of a backup. Old versions, such as 2.45, ignore `--set` and read the whole stanza.
    ///
    /// - Throws: if it could not find out.
    func isDamaged(_ label: String) async throws(PortError) -> Bool {
        let words: [String] = program + ["verify", "--set=\(label)", "--output=text", "--verbose"]
        let tool = BackupTool(OwnerPrograms(user: user).command(words), named: "pgbackrest verify")
        // Its exit code is 0 either way. A line with the numbers of errors follows that of the backup.
        let lines: [String] = try await tool.reduce(into: [String]()) { lines, line in
            if lines.count == 1 || lines.isEmpty && line.contains("backup: \(label), ") { lines.append(line.trimmed) }
            return false
        }
        let status: String = lines.first ?? "it is not in the report"
        if status.contains("status: valid") { return false }
        if status.contains("status: manifest missing") { return true }
        if lines.last?.contains(#/(missing|invalid): [1-9]/#) == true { return true }
        throw PortError(.unavailable, "pgbackrest verify cannot read \(label) (\(status)); check repo\(number)")
    }

    private func inventory(until deadline: Instant) async throws(BackupFault) -> BackupInventory {
        let (stanzas, warning): ([Stanza], String?) = try await decoded(["info"], until: deadline)
        guard let stanza = stanzas.first else { return BackupInventory(backups: []) }
        if let fault = stanza.fault { throw fault }
        // Each major upgrade begins a new archive.
        guard let current = stanza.archive.max(by: { $0.database.id < $1.database.id }) else {
            return BackupInventory(backups: [])
        }
        let sets = stanza.backup.filter { $0.database.id == current.database.id }
        let segmentBytes = sets.last?.segmentBytes ?? Stanza.BackupSet.usualSegmentBytes
        let directory = "archive/\(definition.stanza)/\(current.id)"
        // pgBackRest lists a deleted backup until it takes the next.
        async let listed: Result<[String: Entry], BackupFault> = storedBackups(until: deadline)
        let times = try await archivedFiles(in: directory, until: deadline)
        var wal = ArchivedWAL(segmentBytes: segmentBytes)
        var histories: [Int: StoredFile] = [:]
        for (name, time) in times {
            let file = StoredFile(key: "\(directory)/\(name)", name: name, bytes: 0, modified: time)
            wal.newestTimeline = max(wal.newestTimeline, WALFileName(name)?.timeline ?? 0)
            wal.noteIfPartial(name)
            if let segment = WALArchive.Segment(name, segmentBytes: segmentBytes) { wal.segments[segment] = file }
            if let timeline = WALArchive.timeline(ofHistory: name) { histories[timeline] = file }
        }
        let texts: [Int: Result<[UInt8], BackupFault>] = await contents(of: histories, until: deadline)
        for (timeline, file) in histories {
            // The parser skips the lines of warnings.
            let text = String(decoding: try texts[timeline]?.get() ?? [], as: UTF8.self)
            wal.histories[timeline] = (file, TimelineHistory(text))
        }
        var inventory = BackupInventory(backups: [], wal: wal, notes: warning.map { ["pgBackRest warns: \($0)"] } ?? [])
        if let earlier = stanza.backup.last(where: { $0.database.id != current.database.id }) {
            inventory.notes.append(
                "\(description): \(earlier.label) and older backups precede a stanza-upgrade, so only pgBackRest itself can restore or expire them"
            )
        }
        let damaged: [String] = sets.filter { $0.annotation?[PgBackRestBackup.Annotation.damaged.rawValue] != nil }.map(
            \.label
        )
        let stored: [String: Entry] = try await listed.get()
        for set in sets {
            guard var backup = set.backup(segmentBytes: segmentBytes) else { continue }
            // Unlike pg_basebackup, pgBackRest keeps the WAL that makes a backup consistent only in the archive.
            let missing = [set.archive.start, set.archive.stop].compactMap { $0 }.first { times[$0] == nil }
            backup.condition = missing.map { .damaged("the WAL archive lacks \($0)") } ?? .intact
            if let lost = ((set.reference ?? []) + [set.label]).first(where: { stored[$0] == nil }) {
                backup.condition = .damaged("the files of \(lost) are no longer in the repository")
            }
            if PgBackRestBackup.isUnconfirmed(set.annotation ?? [:]) {
                backup.condition = .unfinished("Holdfast has not finished taking or deleting it", settles: nil)
            }
            backup.version = Int(current.id.prefix(while: \.isNumber))
            backup.system = stanza.db?.first { $0.id == current.database.id }?.system
            backup.dependencies = set.reference ?? []
            backup.author = PgBackRestBackup.author(in: set.annotation ?? [:])
            backup.lacksVerifiedMark = set.annotation?[PgBackRestBackup.Annotation.verified.rawValue] == nil
            if set.error == true { backup.doubt = "it has page checksum errors: see pgbackrest info --set" }
            // A label begins with that of its full backup.
            if let full = damaged.first(where: { set.label.hasPrefix($0) }) {
                backup.doubt = "pgbackrest verify has found damage in \(full)"
            }
            inventory.backups.append(backup)
        }
        return inventory
    }

    /// Every restore and failover adds a history file, and each needs a start of pgBackRest.
    private func contents(of files: [Int: StoredFile], until deadline: Instant) async
        -> [Int: Result<[UInt8], BackupFault>]
    {
        await withTaskGroup(of: (Int, Result<[UInt8], BackupFault>).self) { group in
            var results: [Int: Result<[UInt8], BackupFault>] = [:]
            for (index, (timeline, file)) in files.enumerated() {
                if index >= Self.maxDownloads, let (done, result) = await group.next() { results[done] = result }
                group.addTask {
                    do throws(BackupFault) {
                        return (timeline, .success(try await output(["repo-get", file.key], until: deadline)))
                    } catch { return (timeline, .failure(error)) }
                }
            }
            for await (done, result) in group { results[done] = result }
            return results
        }
    }

    private static let maxDownloads: Int = 8

    private func storedBackups(until deadline: Instant) async -> Result<[String: Entry], BackupFault> {
        do throws(BackupFault) {
            return .success(try await decoded(["repo-ls", "backup/\(definition.stanza)"], until: deadline).0)
        } catch { return .failure(error) }
    }

    /// When each file was archived, by its name in PostgreSQL. The repository has `DIRECTORY/NAME-CHECKSUM.gz`.
    private func archivedFiles(in directory: String, until deadline: Instant) async throws(BackupFault) -> [String:
        Timestamp]
    {
        let (entries, _): ([String: Entry], String?) = try await decoded(
            ["repo-ls", "--recurse", directory],
            until: deadline
        )
        return entries.reduce(into: [:]) { times, entry in
            guard let time = entry.value.time, let file = entry.key.split(separator: "/").last, !file.hasSuffix(".tmp")
            else { return }
            times[String(file.prefix { $0 != "-" })] = Timestamp(seconds: time)
        }
    }

    // MARK: The program

    private var program: [String] { stanzaProgram + ["--repo=\(number)"] }

    private var stanzaProgram: [String] {
        let config: [String] = definition.config.map { ["--config=\($0)"] } ?? []
        return [
            "pgbackrest", "--stanza=\(definition.stanza)", "--log-level-console=off",
            "--log-level-stderr=error", "--log-level-file=off",
        ] + config
    }

    /// pgBackRest prints warnings about its configuration before it applies the log options.
    private func decoded<Value: Decodable>(_ arguments: [String], until deadline: Instant) async throws(BackupFault)
        -> (Value, warning: String?)
    {
        let lines: [ArraySlice<UInt8>] = try await output(arguments + ["--output=json"], until: deadline).split(
            separator: 10
        )
        let start: Int = lines.firstIndex { $0.starts(with: "[".utf8) || $0.starts(with: "{".utf8) } ?? lines.count
        guard let json = lines[start...].first, let value = try? JSONDecoder().decode(Value.self, from: Data(json))
        else {
            throw BackupFault(message: "the output of pgbackrest \(arguments[0]) has an unknown format", isOurs: true)
        }
        let warning: String? = lines[..<start].first.map { String(decoding: $0.prefix(500), as: UTF8.self) }
        return (value, warning?.split(separator: "WARN: ").last?.trimmed)
    }

    private func output(_ arguments: [String], until deadline: Instant) async throws(BackupFault) -> [UInt8] {
        let (end, text) = await OwnerPrograms(user: user).command(program + arguments).output(
            atMost: Self.maxOutput,
            until: deadline
        )
        guard end == .exited(0) else {
            let reason = String(decoding: text.prefix(500), as: UTF8.self).split(separator: "\n").map(\.trimmed)
            throw BackupFault(message: end.summary(with: reason.joined(separator: " ")), isOurs: true)
        }
        guard text.count < Self.maxOutput else {
            throw BackupFault(
                message: "its archive has too many WAL segments to list: expire old backups",
                isOurs: true
            )
        }
        return text
    }

    /// Since 2.55 it refuses a backup that does not lead to the latest timeline, unless it is given another.
    static let recovery: [String] = ["--type=default", "--target-timeline=current"]
    /// The list of about 500,000 segments.
    private static let maxOutput: Int = 64 << 20
}

/// An entry of `pgbackrest repo-ls`; a directory has no time.
private struct Entry: Decodable {
    var time: UInt32?
}

/// An entry of `pgbackrest info`.
private struct Stanza: Decodable {
    struct Database: Decodable {
        private enum CodingKeys: String, CodingKey {
            case id
            case system = "system-id"
        }

        var id: Int
        var system: UInt64?
    }

    struct Repository: Decodable { var status: Status }

    struct Status: Decodable {
        var code: Int
        var message: String
    }

    struct Archive: Decodable {
        /// Such as `15-1`.
        var id: String
        var database: Database
        /// The name of its last segment.
        var max: String?
    }

    struct Interval<Bound: Decodable>: Decodable {
        var start: Bound?
        var stop: Bound?
    }

    struct BackupSet: Decodable {
        struct Sizes: Decodable { var size: Int64 }

        var label: String
        var database: Database
        var archive: Interval<String>
        var lsn: Interval<String>?
        var timestamp: Interval<UInt32>
        var info: Sizes
        var error: Bool?
        var reference: [String]?
        var prior: String?
        var annotation: [String: String]?

        static let usualSegmentBytes: UInt64 = 16 << 20

        /// The size with which its first position is in its first segment.
        var segmentBytes: UInt64? {
            guard let start = lsn?.start.flatMap({ LogPosition($0) }), let name = archive.start else { return nil }
            let sizes: [UInt64] = [Self.usualSegmentBytes] + WALArchive.segmentSizes.sorted().map { UInt64($0) }
            return sizes.first { WALArchive.Segment(name, segmentBytes: $0)?.number == start.bytes / $0 }
        }

        /// `nil` for an offline backup. An incremental one counts as full: pgBackRest resolves its chain.
        func backup(segmentBytes: UInt64) -> Backup? {
            guard let first = archive.start.flatMap({ WALArchive.Segment($0, segmentBytes: segmentBytes) }),
                let begin = timestamp.start, let end = timestamp.stop
            else { return nil }
            let start = LogPosition(bytes: first.number * segmentBytes)
            return Backup(
                name: label,
                begin: Timestamp(seconds: begin),
                end: Timestamp(seconds: end) + .seconds(1),
                bytes: info.size,
                log: Backup.Log(timeline: first.timeline, start: start, end: lsn?.stop.flatMap { LogPosition($0) })
            )
        }
    }

    var archive: [Archive]
    var backup: [BackupSet]
    var db: [Database]?
    var repo: [Repository]?
    var status: Status

    /// Codes 1 and 3 mean that the stanza's files are missing, and 99 that they could not be read.
    var fault: BackupFault? {
        let status = repo?.first?.status ?? status
        guard [1, 3, 99].contains(status.code) else { return nil }
        return BackupFault(message: String(status.message.prefix { !$0.isNewline }), isOurs: status.code == 99)
    }
}

extension Timestamp {
    fileprivate init(seconds: UInt32) { self.init(milliseconds: Int64(seconds) * 1000) }
}
