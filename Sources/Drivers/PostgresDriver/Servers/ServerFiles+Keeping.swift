import CDriverScripts
import ConfigurationFile
import Domain
import Driver
import Glibc
import Host
import Ports

// The complete old data: operators can start it beside the server that has replaced it, and read the diverged rows.
extension ServerFiles {
    /// Old data beside the present ones.
    struct Kept: Hashable {
        /// The data directory, such as `main.rejoin/before-1`.
        let place: String

        /// The rows that only these data have, as SQL.
        var rows: String { "\(place).sql" }
        /// It says what is still to be written into ``rows``, and goes when that is done.
        var note: String { "\(place).note" }
    }

    /// The old data whose rows are still to be written, because they have just been kept or an earlier run was interrupted.
    func unfinished() throws(PortError) -> [Kept] {
        guard try exists(aside) else { return [] }
        var found: [Kept] = []
        for name in try names(in: aside) where name.hasSuffix(".note") {
            let kept = Kept(place: "\(aside)/\(name.dropLast(".note".count))")
            if try exists(kept.place) { found.append(kept) }
        }
        return found
    }

    /// Chooses a place for old data, and notes what only they have. The note comes first: data without one count as done.
    func placeForOldData(with diverged: DivergedTransactions) async throws(PortError) -> Kept {
        let kept = Kept(place: try freePlace("before"))
        if let note = diverged.note { try await replace(kept.note, with: note) }
        return kept
    }

    /// Whether an earlier run has kept the same data already.
    func isKept(_ diverged: DivergedTransactions) throws(PortError) -> Bool {
        guard case .known = diverged else { return false }
        return try unfinished().contains { TextFile.read($0.note) == diverged.note }
    }

    /// Removes copies that were never completed.
    func removeRemains() async throws(PortError) {
        let remains = try names(in: aside).filter { $0 == "copy" || $0.hasPrefix("before-") && $0.hasSuffix(".new") }
        if !remains.isEmpty { try await programs.run(["rm", "-rf"] + remains.map { "\(aside)/\($0)" }) }
    }

    /// Copies the data of the stopped server, with its WAL and its tablespaces from wherever they lie.
    func keepWhole(_ diverged: DivergedTransactions) async throws(PortError) {
        guard try !isKept(diverged) else { return }
        let kept = try await placeForOldData(with: diverged)
        report("copying the old data to \(kept.place)")
        let names = try names(in: data).filter { Self.isData($0) && !Self.leftOut.contains($0) }
        try await programs.run(
            ["sh", "-euc", String(cString: script_copy_old_data), "sh", data, "\(kept.place).new"] + names
        )
        try await programs.run(["sync", "--file-system", "\(kept.place).new"])
        try await programs.run(["mv", "-T", "\(kept.place).new", kept.place])
    }

    /// Without a configuration the copy cannot be started by mistake before it has its own.
    private static let leftOut = ["postgresql.auto.conf", "postmaster.pid", "standby.signal", "recovery.signal"]

    // MARK: Reading them

    /// Writes the rows that only the old data have, where that is still to be done, and says how to read them.
    func exportKeptRows() async throws(PortError) {
        for kept in try unfinished() {
            context.output("kept", kept.place)
            let omissions: [String]
            do throws(PortError) { omissions = try await KeptRows(kept: kept, files: self).write() } catch {
                throw PortError(
                    error.code,
                    "it follows the source, and the old data are intact in \(kept.place), but their rows could not be written: "
                        + "\(error.message); to try again, run this again"
                )
            }
            for line in omissions + reading(of: kept) { context.print(line) }
        }
    }

    /// Gives old data a configuration with which they can be read and nothing else: they cannot accept writes, be reached
    /// from elsewhere, replicate or archive.
    func makeReadable(_ kept: Kept) async throws(PortError) {
        let least = try await files(of: kept).control().minSettings.map { "\($0) = \($1)" }.sorted()
        let settings = ([Self.readingSettings] + least).joined(separator: "\n")
        try await programs.shell(String(cString: script_make_readable), kept.place, settings)
    }

    /// Instructions for reading them, line by line.
    func reading(of kept: Kept) -> [String] {
        func line(_ words: [String]) -> String {
            let user = geteuid() == 0 ? ["runuser", "-u", definition.owner, "--"] : []
            return "    " + (user + words).map(ShellText.word).joined(separator: " ")
        }
        let (start, stop) = (["-l", "\(kept.place).log", "start"], ["stop"])
        let control = [program("pg_ctl"), "-D", kept.place]
        return [
            (try? exists(kept.rows)) == true ? "the rows that only the old data have are in \(kept.rows), as SQL" : nil,
            "the old data are intact in \(kept.place). To start them beside this server, only for reading:",
            line(control + start),
            "then read them, and stop them again:",
            line([program("psql"), "-h", aside]),
            line(control + stop),
        ].compactMap { $0 }
    }

    /// The same server with other data.
    func files(of kept: Kept) -> ServerFiles {
        var definition = definition
        definition.data = ConfiguredPath(kept.place)
        return ServerFiles(definition, context: context)
    }

    /// A standby without a source is read-only for everybody. Only the owner may use the socket.
    private static let readingSettings = """
        cluster_name = 'old data, only for reading'
        listen_addresses = ''
        unix_socket_directories = '..'
        unix_socket_permissions = 0700
        hot_standby = on
        archive_mode = off
        recovery_target_timeline = 'current'
        max_logical_replication_workers = 0
        shared_buffers = 64MB
        dynamic_shared_memory_type = mmap
        # Copied as directories, they lead nowhere else.
        allow_in_place_tablespaces = on
        log_line_prefix = ''
        lc_messages = 'C'
        """
}

extension DivergedTransactions {
    /// What has to be known to find their rows later; `nil` if there are none.
    fileprivate var note: String? {
        guard answer != nil else { return nil }
        guard let (commits, fork) = counted else { return "unknown" }
        return commits.position.map { "\(fork) \($0)" }
    }
}
