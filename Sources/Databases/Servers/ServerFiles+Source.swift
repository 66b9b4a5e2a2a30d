import Domain
import Host
import Ports
import PostgreSQL
import Synchronization

// What the server needs to follow its source, and its messages where it does not.
extension ServerFiles {
    /// Logs in to the source as the server's owner, who may not be able to read the files that the connection string
    /// names.
    ///
    /// - Returns: why it is refused; `nil` where it is not.
    func refusal(by source: ConnectionString) async -> String? {
        let arguments = [
            program("psql"), "--no-psqlrc", "--no-password", "--output=/dev/null", "--command=IDENTIFY_SYSTEM",
            "--dbname=\(source.withoutPassword) connect_timeout=10 replication=true",
        ]
        let said = Mutex<[String]>([])
        let (end, _) = await programs.end(of: arguments, environment: source.environment) { line in
            said.withLock { $0.append(line) }
        }
        // The connection failed (PostgreSQL 15, psql, "Exit Status").
        return end == .exited(2) ? said.withLock { $0.joined(separator: " ") } : nil
    }

    /// Hands on to the server's owner what only the agent can read, as `pg_basebackup --write-recovery-conf` does with a password:
    /// that goes into the connection string, and files are copied into the data directory.
    ///
    /// - Returns: the connection string for the server.
    func handOn(_ source: ReplicationSource) async throws(PortError) -> ConnectionString {
        var place = source.place
        place.password = place.password ?? source.password
        guard try exists(data) else { return place }
        for (name, path) in place.files.sorted(by: { $0.key < $1.key }) {
            guard await programs.end(of: ["test", "-r", path]).0 == .exited(1), let text = TextFile.read(path) else {
                continue
            }
            place.files[name] = "\(data)/source.\(name)"
            try await replace("\(data)/source.\(name)", with: text)
            tell("\(definition.owner) cannot read \(path): copied it to \(data)/source.\(name)")
        }
        return place
    }

    /// Creates the replication slot that the server's settings name, if the source lacks it: slots stay behind at every
    /// old source, and a copy of a server has none. Where that fails, the server uses no slot.
    ///
    /// - Parameters:
    ///   - source: the server that takes writes.
    ///   - isWaiting: whether this server has been without a connection for so long that a connection through its slot
    ///     must be another's.
    /// - Throws: ``PortError/Code/rejected`` where the server's settings cannot be changed.
    func provideSlot(at source: ConnectionString, isWaiting: Bool) async throws(PortError) {
        guard let name = await setting("primary_slot_name"), !name.isEmpty,
            case .primary(let primary)? = try? ReplicationState(of: source.text, within: ServerOrder.patience)
        else { return }
        let old = primary.slots.first { $0.name == name }
        if let old, !old.isLost, !old.isActive || !isWaiting { return }
        let slot = [
            program("pg_receivewal"), "--no-password", "--dbname=\(source.withoutPassword)", "--slot=\(name)",
        ]
        do throws(PortError) {
            if old?.isActive == true { throw PortError(.rejected, "another standby uses it") }
            // A slot whose log was removed keeps nothing any more, and no standby can use it.
            if old != nil { try await programs.run(slot + ["--drop-slot"], environment: source.environment) }
            try await programs.run(slot + ["--create-slot", "--if-not-exists"], environment: source.environment)
            tell("the source had no replication slot \(name), which this server's primary_slot_name names: created it")
        } catch {
            tell(
                "the source has no replication slot \(name) for this server, which goes on without one: \(error.message)"
            )
            try await leaveSlot()
        }
    }

    /// The value in the server's files and in the arguments of its last start; `nil` where that is unknown.
    ///
    /// - Parameters:
    ///   - name: the setting.
    ///   - other: one with its value that counts more than files, and less than those arguments.
    /// - Returns: the value.
    func setting(_ name: String, besides other: String? = nil) async -> String? {
        let program = ["sh", "-c", Self.question, "sh", data, program("postgres"), name, other ?? "\(Self.nothing)="]
        let (end, value) = await programs.end(of: program)
        return end == .exited(0) ? value : nil
    }

    /// The file contains the program and each of its arguments in quotes. `pg_ctl restart` leaves out where the data are.
    private static let question = """
        export PGDATA=$1; cd "$1" && program=$2 name=$3 other=$4 && eval "set -- $(cat postmaster.opts)" && shift &&
            exec "$program" -c "$other" "$@" -C "$name" 2>/dev/null
        """
    /// Names with a dot are free for others (PostgreSQL 15, 20.16).
    private static let nothing = "holdfast.nothing"

    /// Whether a server that was rewound or copied finds its first log, here or at its source.
    func hasFirstLog(with leader: ReplicationSource) async throws(PortError) -> Bool {
        // `START WAL LOCATION: 0/2000028 (file 000000010000000000000002)`
        let label = TextFile.read("\(data)/backup_label")?.split(separator: "\n") ?? []
        let words = label.first { $0.hasPrefix("START WAL LOCATION: ") }?.split(separator: " ") ?? []
        guard words.count == 6, let start = LogPosition(String(words[3])) else { return true }
        // The first segment may have come by any timeline. The one in which the source has left that must be of a later one.
        var needed = [(place: start, leastTimeline: 0)]
        if let timeline = Int(words[5].prefix(8), radix: 16),
            let fork = try? leader.history(within: ServerOrder.patience).end(of: timeline)
        {
            needed.append((fork, timeline + 1))
        }
        let size = try await control().segmentBytes
        let own = try logNames().compactMap { LogArchive.Segment($0, segmentBytes: size) }
        needed.removeAll { need in
            own.contains { $0.number == need.place.bytes / size && $0.timeline >= need.leastTimeline }
        }
        // An archive may have the log.
        guard !needed.isEmpty, await setting("restore_command") == "" else { return true }
        return needed.allSatisfy { (try? leader.hasLog(from: $0.place, within: ServerOrder.patience)) != false }
    }

    /// The reason that the server last gave for the end of one of its processes, such as the one that receives the log.
    var complaint: String? {
        get async {
            guard let first = ServerProcesses(data: data).first else { return nil }
            let (end, line) = await programs.end(of: ["sh", "-c", Self.lastComplaint, "sh", data, "\(first)"])
            return end == .exited(0) && !line.isEmpty ? String(line.prefix(300)) : nil
        }
    }

    /// Its standard error is a file, or one of its processes writes one. Connections that come too early cause such a
    /// line too.
    private static let lastComplaint = """
        exec 2>/dev/null; cd "$1" && log=/proc/$2/fd/2
        [ -f "$log" ] || log=$(sed -n 's/^stderr //p' current_logfiles)
        [ -f "$log" ] && tail -c 65536 "$log" | grep -a 'FATAL: ' | grep -v 'FATAL:  the database system is ' | tail -n 1
        """
}
