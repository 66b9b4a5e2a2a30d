import CDriverScripts
import CLinux
import Domain
import Driver
import FoundationEssentials
import Glibc
import Host
import Ports
import PostgreSQL

// Rebuilding a server's data from another one's, without losing this host's own files.
extension ServerFiles {
    /// - Throws: ``PortError/Code/rejected`` when a copy could not replace the data.
    func requireMovable() async throws(PortError) {
        guard try exists(data) else {
            guard (try? FileManager.default.destinationOfSymbolicLink(atPath: data)) == nil else {
                throw PortError(.rejected, "\(data) is a link to nothing: mount its disk")
            }
            return
        }
        let (end, _) = await programs.end(of: ["mountpoint", "-q", data])
        guard end != .exited(0) else {
            throw PortError(
                .rejected,
                "\(data) is a mount point, which no copy can replace: put the data into a directory below it"
            )
        }
        let parent = String(data[..<(data.lastIndex(of: "/") ?? data.endIndex)])
        guard RootDirectory(above: data) == nil, await programs.end(of: ["test", "-w", parent]).0 == .exited(1) else {
            return
        }
        let message = "\(definition.owner) may not write to \(parent), where a copy is to replace \(data)"
        throw PortError(.rejected, "\(message): give it to \(definition.owner), or to root alone")
    }

    // MARK: This host's own files

    /// Saves a copy of everything that is not data: configuration, certificates, logs. Rebuilding the data would remove
    /// these files, or bring the other server's.
    func saveOwnFiles() async throws(PortError) {
        try await programs.run(["rm", "-rf", "\(ownFiles).new"])
        try await programs.run(["mkdir", "\(ownFiles).new"])
        let unreadable = try freePlace("unreadable")
        for name in try names(in: data) where !Self.isData(name) {
            let arguments = [data, "./\(name)", "\(ownFiles).new", unreadable]
            try await programs.run(["sh", "-c", String(cString: script_save_own_file), "sh"] + arguments)
        }
        // After an interrupted rejoin, one that is there already is the server's own.
        let earlier = "\(ownFiles).new/\(Self.earlierSettings)"
        if try exists(settingsFile), try !exists(earlier) {
            try await programs.run(["cp", "-p", settingsFile, earlier])
        }
        if try exists(unreadable) {
            report("\(definition.owner) cannot read some files in the data directory: they were moved to \(unreadable)")
        }
        try await programs.run(["sync", "--file-system", "\(ownFiles).new"])
        try await programs.run(["rm", "-rf", ownFiles])
        try await programs.run(["mv", "-T", "\(ownFiles).new", ownFiles])
    }

    /// Copies them into another data directory, without the settings of `ALTER SYSTEM`.
    func copyOwnFiles(to place: String) async throws(PortError) {
        try await saveOwnFiles()
        try await restoreOwnFiles(to: place)
        try await programs.run(["rm", "-f", "\(place)/\(Self.earlierSettings)"])
        try await forgetOwnFiles()
    }

    private func restoreOwnFiles(to place: String) async throws(PortError) {
        guard try exists(ownFiles) else { return }
        for name in try names(in: ownFiles) {
            try await programs.run(["rm", "-rf", "\(place)/\(name)"])
            try await programs.run(["cp", "-a", "\(ownFiles)/\(name)", "\(place)/"])
        }
        try await programs.run(["sync", "--file-system", place])
    }

    /// In one step: a part of them would be mistaken for all.
    private func forgetOwnFiles() async throws(PortError) {
        guard try exists(ownFiles) else { return }
        try await programs.run(["mv", "-T", ownFiles, "\(ownFiles).new"])
        try await programs.run(["rm", "-rf", "\(ownFiles).new"])
    }

    func names(in place: String) throws(PortError) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: place).sorted() } catch {
            throw PortError(.rejected, "\(place) cannot be listed: \(error.systemReason)")
        }
    }

    /// Whether an entry of the data directory is PostgreSQL's own (PostgreSQL 15, 73.1), or an extension's. Operators'
    /// own files may have similar names: `pg_hba.conf.bak`, `backup_nightly.sh`.
    static func isData(_ name: String) -> Bool {
        dataNames.contains(name) || name.hasPrefix("pg_") && !name.contains(".") && name != "pg_log"
    }

    private static let dataNames: Set = [
        "PG_VERSION", "base", "global", "backup_label", "backup_label.old", "backup_manifest", "tablespace_map",
        "tablespace_map.old", "current_logfiles", "current_logfiles.tmp", "postgresql.auto.conf",
        "postgresql.auto.conf.tmp",
        "postmaster.pid", "standby.signal", "recovery.signal",
    ]

    // MARK: Rewinding

    /// - Throws: the program's message where the data cannot be rewound. Nothing is changed.
    func requireRewindable(to source: ConnectionString) async throws(PortError) {
        try await programs.run(rewinding(to: source) + ["--dry-run"], environment: source.environment)
    }

    private func rewinding(to source: ConnectionString) -> [String] {
        [
            program("pg_rewind"), "--target-pgdata=\(data)", "--source-server=\(source.asAgent.withoutPassword)",
            "--write-recovery-conf", "--no-ensure-shutdown",
        ]
    }

    /// Removes what the source does not have, and copies what has changed there (`pg_rewind`).
    ///
    /// - Parameters:
    ///   - source: the server that accepts writes.
    ///   - confirm: throws where it was the wrong server.
    /// - Throws: the program's message where it fails. The files are then unusable, and marked as such.
    func rewind(to source: ConnectionString, confirm: () throws(PortError) -> Void) async throws(PortError) {
        try await programs.run(["touch", mark])
        try await programs.run(["sync", mark, aside])
        // A server refuses to start from a data directory that others than its owner may enter. So it cannot be started
        // from half the data, however this ends.
        try await programs.run(["chmod", "o+x", data])
        try await stop()
        try await programs.run(rewinding(to: source) + ["--progress"], environment: source.environment, report: report)
        try confirm()
        // `pg_rewind` has written its own `application_name`, by which `synchronous_standby_names` would not know this server.
        try await change { $0.follow(source) }
        try await restoreOwnFiles(to: data)
        try await programs.run(["chmod", "o-x", data])
        try await programs.run(["rm", mark])
        try await forgetOwnFiles()
    }

    // MARK: Copying

    /// Copies all of the source's data (`pg_basebackup`), and keeps the old data in another place.
    ///
    /// - Parameters:
    ///   - source: the server that accepts writes.
    ///   - tablespaces: where its tablespaces are.
    ///   - diverged: what only the old data has.
    ///   - confirm: throws where it was the wrong server, or the old data may no longer be replaced.
    /// - Throws: the program's message where it fails; the old data are then unchanged.
    func copy(
        from source: ConnectionString,
        tablespaces: [String],
        replacing diverged: DivergedTransactions,
        confirm: () async throws(PortError) -> Void
    ) async throws(PortError) {
        let copy: String = try await stageCopy(from: source, tablespaces: tablespaces)
        // The server may have been started meanwhile.
        try await stop()
        try await confirm()
        try await context.mutate { () async throws(PortError) in
            if try exists(data) {
                let place = try await placeForOldData(with: diverged).place
                try await move(data, to: place)
                try await ServerProcesses(data: place).end()
                let advice = diverged.answer == nil ? ": remove them when they are no longer needed" : ""
                report("the old data are now in \(([place] + links(in: place)).joined(separator: ", "))\(advice)")
            }
            try await move(copy, to: data)
            try await programs.run(["rm", "-f", mark])
            try await forgetOwnFiles()
        }
    }

    /// - Returns: the copy, beside the data and with this host's own files.
    func stageCopy(from source: ConnectionString, tablespaces: [String]) async throws(PortError) -> String {
        let copy: String = "\(aside)/copy"
        try await programs.run(["rm", "-rf", copy])
        let arguments: [String] = [
            program("pg_basebackup"), "--pgdata=\(copy)", "--dbname=\(source.withoutPassword)", "--write-recovery-conf",
            "--wal-method=stream", "--checkpoint=fast", "--progress", "--no-password",
        ]
        let places: [String] = try await free(tablespaces) + ownWAL()
        try await programs.run(arguments + places, environment: source.environment, report: report)
        try await restoreOwnFiles(to: copy)
        return copy
    }

    /// Puts a copy in the place of a server that another program may start at any time, and kills that server.
    ///
    /// - Returns: where the old data are.
    func exchangeData(with copy: String) async throws(PortError) -> String {
        let old: String = try freePlace("before")
        try await context.mutate { () async throws(PortError) in
            try await programs.run(["mv", "-T", copy, old])
            // A server writes its control file by its absolute path, so it must not run again.
            let suspended: [ProcessEntry] = ServerProcesses(data: data).living
            for process in suspended { kill(process.pid, SIGSTOP) }
            guard renameat2(AT_FDCWD, old, AT_FDCWD, data, holdfast_rename_exchange) == 0 else {
                let reason: String = errorText(errno)
                for process in suspended { kill(process.pid, SIGCONT) }
                throw PortError(.rejected, "\(data) cannot be exchanged with its copy \(old): \(reason)")
            }
            try await ServerProcesses(data: old).kill(ServerProcesses(data: old).living)
            try await forgetOwnFiles()
        }
        return old
    }

    /// Tablespaces get the same paths as at the source, unless something is there: that belongs to the old data.
    private func free(_ tablespaces: [String]) async throws(PortError) -> [String] {
        var arguments: [String] = []
        for place in tablespaces {
            let free = try await freeDirectory(place)
            let pair = [place, free].map { $0.backslashing("=") }
            if free != place { arguments.append("--tablespace-mapping=\(pair.joined(separator: "="))") }
        }
        return arguments
    }

    /// WAL that has its own disk stays on it.
    private func ownWAL() async throws(PortError) -> [String] {
        let link = "\(data)/pg_wal"
        guard (try? FileManager.default.destinationOfSymbolicLink(atPath: link)) != nil else { return [] }
        let old = Self.resolved(link)
        // Beside a mount point is another disk.
        let isMounted = await programs.end(of: ["mountpoint", "-q", old]).0 == .exited(0)
        let place = try await freeDirectory(isMounted ? "\(old)/\(Self.innerWAL)" : old)
        report("the WAL goes to \(place)")
        return ["--waldir=\(place)"]
    }

    /// That directory, or one beside it if something is there.
    private func freeDirectory(_ place: String) async throws(PortError) -> String {
        var (free, number) = (place, 1)
        while try exists(free), try !names(in: free).isEmpty {
            free = "\(place)-\(number)"
            number += 1
        }
        if free != place, try !exists(free) { try await makeDirectory(free) }
        return free
    }

    private static let innerWAL = "log"

    /// Where the old data's WAL and tablespaces are, if they have their own locations. The new WAL may be inside the
    /// old WAL's directory.
    func links(in data: String) -> [String] {
        let spaces = ((try? names(in: "\(data)/pg_tblspc")) ?? []).map { "\(data)/pg_tblspc/\($0)" }
        return (["\(data)/pg_wal"] + spaces).compactMap {
            guard let place = try? FileManager.default.destinationOfSymbolicLink(atPath: $0) else { return nil }
            return (try? exists("\(place)/\(Self.innerWAL)")) == true ? "\(place)/0*" : place
        }
    }

    private var ownFiles: String { "\(aside)/own" }
}

extension ConnectionString {
    /// For programs that get everything except the password.
    var environment: [String: String] { password.map { ["PGPASSWORD": $0] } ?? [:] }
}

// Checks that there is disk space for what a rejoin writes, before it changes anything.
extension ServerFiles {
    /// - Parameters:
    ///   - source: the server whose data come here.
    ///   - diverged: what only the present data has.
    /// - Throws: ``PortError/Code/rejected``, with how much is missing and where.
    func requireDiskSpace(forDataOf source: ReplicationSource, replacing diverged: DivergedTransactions)
        async throws(PortError)
    {
        guard case .whole(let control) = try await condition, diverged != .none else { return }
        guard control.canBeRewound, case .known = diverged else { return try await requireDiskSpace(toCopy: source) }
        // A source that does not report its size, or only slowly, is not known to be too large.
        guard let sizes = try? source.sizes(within: Self.fileCountTimeout) else { return }
        let own = try await size { $0 != "pg_wal" && $0 != "pg_tblspc" }
        var needs = [(max(0, sizes.data - own), data), (sizes.log, Self.resolved("\(data)/pg_wal"))]
        // With everything that their links lead to.
        if diverged.answer != nil, try !isKept(diverged) { needs.append((try await size { _ in true }, data)) }
        try requireDiskSpace(for: needs)
    }

    /// The present data stay until all of the others are there.
    func requireDiskSpace(toCopy source: ReplicationSource) async throws(PortError) {
        guard let sizes = try? source.sizes(within: Self.fileCountTimeout) else { return }
        let spaces = sizes.tablespaces.sorted { $0.key < $1.key }.map { ($0.value, $0.key) }
        try requireDiskSpace(for: [(sizes.data, data)] + spaces)
    }

    /// For a copy of this server beside it.
    func requireDiskSpaceForCopy() async throws(PortError) {
        try requireDiskSpace(for: [(try await size { _ in true }, data)])
    }

    private func requireDiskSpace(for needs: [(Int64, String)]) throws(PortError) {
        var disks: [UInt64: (free: Int64, needed: Int64, place: String)] = [:]
        for (bytes, place) in needs {
            // A tablespace's directory may not be there yet.
            guard let disk = DiskSpace(at: existingAncestor(of: place)) else { continue }
            disks[disk.device, default: (Int64(clamping: disk.free), 0, place)].needed += bytes
        }
        let short = disks.values.filter { $0.free < $0.needed }.sorted { $0.place < $1.place }.map { disk in
            "\((disk.needed - disk.free).asSize) more for \(disk.place) (\(disk.needed.asSize) are needed, \(disk.free.asSize) free)"
        }
        guard !short.isEmpty else { return }
        throw PortError(
            .rejected,
            "there is not enough space to replace the data: it takes \(short.joined(separator: "; "))"
        )
    }

    /// The size of PostgreSQL's own files in these parts of the data, wherever their links lead.
    private func size(of isCounted: (String) -> Bool) async throws(PortError) -> Int64 {
        let names = try names(in: data).filter { Self.isData($0) && isCounted($0) }
        // A file may go while it is counted.
        let program = ["sh", "-c", #"cd "$1" && shift && exec du -cbsL "$@""#, "sh", data] + names
        return Int64(await programs.end(of: program).1.prefix(while: \.isNumber)) ?? 0
    }

    /// A server with many files needs a while to count them.
    private static let fileCountTimeout = Duration.seconds(120)
}
