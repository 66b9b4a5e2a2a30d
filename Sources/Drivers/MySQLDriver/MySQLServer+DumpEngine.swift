import BackupStorage
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

extension MySQLServer: FingerprintingEngine {
    package static let name: String = "mysql"
    package static let title: String = "MySQL or MariaDB"
    package static let serverPrograms: [String] = ["mariadbd", "mysqld"]

    package static func linkedFiles(of server: ServerProcess) -> [String] {
        server.openFiles.filter {
            $0.contains(#/(?:\.(?:ibd|MYD|MAD)|/(?:ibdata|ib_logfile|#ib_redo|undo_?)\d+)$/#) && !$0.contains("#sql")
        }
    }

    package static func replaces(_ entry: Directory) -> Bool {
        ![".cnf", ".pem", ".crt", ".key", ".sql", ".gz", "upgrade_info"].contains(where: entry.path.hasSuffix)
    }

    /// Option files could make a dump incomplete, so the socket is looked up. With the host's network, the list includes
    /// sockets that are not in this container.
    package init(in container: Place) async throws(PortError) {
        let finding: String = #"""
            unset MYSQL_HOST
            secret=${MARIADB_ROOT_PASSWORD_FILE:-$MYSQL_ROOT_PASSWORD_FILE}
            export MYSQL_PWD="${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}"
            [ -z "$secret" ] || MYSQL_PWD=$(cat "$secret")
            for socket in $(grep -Eo '/[^ ]*/(mysqld?|mariadb)\.sock$' /proc/net/unix); do
                [ ! -S "$socket" ] || export MYSQL_UNIX_PORT="$socket"
            done
            """#
        let flavor = Flavor(isMariaDB: try await container.missing(["mariadbd"]).isEmpty)
        self.init(place: container.preparing(finding), flavor: flavor, login: ["--no-defaults", "--user=root"])
    }

    package func probe(data _: String) async throws(PortError) -> DumpProbe {
        if let program = try await place.missing([flavor.dumper]).first {
            return .obstacle("the image has no \(program)")
        }
        if let obstacle = try await values(DumpLosses.obstacles(flavor)).first { return .obstacle(obstacle) }
        let variables: [String: String] = try await variables()
        let sending: String = "SELECT 1 FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'"
        guard variables["wsrep_on"] != "ON", try await !isReplica(), try await rows(sending).isEmpty else {
            return .obstacle("it uses replication")
        }
        if let loss = try await DumpLosses.findings(on: self, where: SQL.isOwn()).first {
            return .obstacle(loss.evidence)
        }
        return .exact(settings: MySQLCopy.options(inheriting: variables))
    }

    package func count() async throws(PortError) -> [String: UInt64] {
        try await tables(atMost: 5000).reduce(into: [:]) { $0["\($1.database).\($1.name)"] = $1.count }
    }

    package static func loadAndCompare(
        _ dump: BackupStream,
        into data: String,
        settings: [String],
        in container: Place,
        ignoring isIgnored: (String) -> Bool
    ) async throws(PortError) -> (counts: [String: UInt64], findings: [RecoveryFinding]) {
        try await load(dump, into: data, settings: settings, in: container, ignoring: isIgnored, replay: nil)
    }

    /// `replay` may roll the stopped server forward.
    static func load(
        _ dump: BackupStream,
        into data: String,
        settings: [String],
        in container: Place,
        ignoring isIgnored: (String) -> Bool,
        replay: ((MySQLCopy) async throws(PortError) -> Void)?
    ) async throws(PortError) -> (counts: [String: UInt64], findings: [RecoveryFinding]) {
        let flavor = Flavor(isMariaDB: try await container.missing(["mariadbd"]).isEmpty)
        let copy = MySQLCopy(
            at: container,
            flavor,
            data: data,
            work: "\(container.scratch)/holdfast",
            administrator: "root"
        )
        try await copy.create(options: settings, owner: nil)
        if let replay {
            try await copy.loadServer(dump) { () async throws(PortError) in try await replay(copy) }
        } else {
            try await copy.loadServer(dump)
        }
        let counts: [String: UInt64] = try await copy.client.count()
        let findings: [RecoveryFinding]
        do throws(PortError) { findings = try await copy.comparison(ignoring: isIgnored).findings } catch {
            let evidence: String = "the copy was not compared with its fingerprints: \(error.message)"
            findings = [RecoveryFinding(.notChecked, container.name, evidence, remedy: "take a new backup")]
        }
        try await copy.process.stop()
        return (counts, findings)
    }

    // MARK: Dumps

    package func dump(_ save: DumpSaver) async throws(PortError) -> DumpRecord {
        try await patient.dump(save, adding: flavor.isMariaDB ? ["--flush-privileges"] : [], remedy: "")
    }

    /// `remedy` says where another login goes. The other parameters are those of ``ServerDump``.
    func dump(
        _ save: DumpSaver,
        adding extra: [String] = [],
        spool: Directory? = nil,
        needsPosition: Bool = false,
        at cut: Cut? = nil,
        remedy: String
    ) async throws(PortError) -> DumpRecord {
        // Without these, a dump silently omits what the login cannot see.
        try await require(privileges: ["SELECT", "TRIGGER", "EVENT", "SHOW VIEW"], remedy: remedy)
        let catalog: Catalog = try await Catalog(of: self)
        try catalog.requireWholeTables(at: place)
        let dump = ServerDump(
            server: self,
            catalog: catalog,
            program: try await dumper(for: catalog),
            options: extra + (flavor.isMariaDB ? ["--ignore-database=#mysql50#lost+found"] : []),
            spool: spool,
            needsPosition: needsPosition,
            cut: cut
        )
        let snapshot: Timestamp? = try await DumpOutput.save(by: save, environment: place.environment) {
            output async throws(PortError) in try await dump.print(to: output)
        }
        var facts: [String: String] = [Self.name: catalog.version]
        facts[ServerSite.snapshotKey] = snapshot?.description
        return DumpRecord(facts: facts)
    }

    /// The dump program, with the options that every dump needs.
    func dumper(for catalog: Catalog) async throws(PortError) -> [String] {
        var options: [String] = ["--hex-blob", "--quick", "--skip-lock-tables", "--skip-add-locks", "--skip-force"]
        if catalog.hasHistory,
            try await place.run([flavor.dumper, "--no-defaults", "--help"]).contains("--dump-history")
        {
            options.append("--dump-history")
        }
        return program(flavor.dumper, options + (flavor.isMariaDB ? [] : ["--set-gtid-purged=OFF"]))
    }
}

/// The tables of a server at one moment. A snapshot covers neither their list nor an instant `ALTER TABLE`.
struct Catalog {
    /// Such as `10.11`.
    private(set) var version: String = ""
    private(set) var hasOnlyInnoDB: Bool = true
    private(set) var hasHistory: Bool = false
    /// The server's estimate of the data.
    private(set) var bytes: Int64 = 0
    private var rowLimit: String?
    /// By table. `ALTER TABLE` changes it.
    private var creationTimes: [String: String] = [:]
    /// By ID, which a table keeps when it is renamed.
    private var names: [String: String] = [:]

    /// Only with `ids` does the login need the privilege `PROCESS`.
    init(of server: MySQLServer, ids: Bool = true) async throws(PortError) {
        // Names with "#sql" belong to an ALTER TABLE in progress.
        let identities: String =
            "SELECT 'id', table_id, name FROM \(server.flavor.dictionary) WHERE name NOT LIKE '%#sql%';"
        let query: String = """
            SELECT 'server', SUBSTRING_INDEX(@@version, '.', 2), NULLIF(@@GLOBAL.sql_select_limit, ~0);
            SELECT 'table', CONCAT(table_schema, '.', table_name), IF(engine = 'InnoDB', create_time, NULL), engine, table_type, data_length
            FROM information_schema.tables WHERE \(SQL.isOwn()); \(ids ? identities : "")
            """
        for row in try await server.rows(query) where row.count >= 3 {
            if row[0] == "server" { (version, rowLimit) = (row[1], row[2] == "NULL" ? nil : row[2]) }
            if row[0] == "id" { names[row[1]] = row[2] }
            guard row.count == 6 else { continue }
            bytes &+= Int64(row[5]) ?? 0
            creationTimes[row[1]] = row[2]
            if !["InnoDB", "NULL"].contains(row[3]) { hasOnlyInnoDB = false }
            if row[4] == "SYSTEM VERSIONED" { hasHistory = true }
        }
    }

    /// The command line cannot cancel the server's row limit.
    func requireWholeTables(at place: Place) throws(PortError) {
        guard let rowLimit else { return }
        let remedy: String = "remove it from the server's options, and run SET GLOBAL sql_select_limit = DEFAULT"
        throw place.refusal("sql_select_limit would cut each dumped table off after \(rowLimit) rows; \(remedy)")
    }

    /// What has happened by then that may spoil a dump. Only creating or only dropping tables is harmless.
    func change(in later: Catalog) -> String? {
        // A table that moves between databases may be dumped in neither. If two swap names, one may be dumped twice.
        let isAnyGone: Bool = creationTimes.keys.contains { later.creationTimes[$0] == nil }
        let new: [String] = isAnyGone ? later.creationTimes.keys.filter { creationTimes[$0] == nil } : []
        if let table = new.max() ?? later.names.filter({ names[$0.key] ?? $0.value != $0.value }).values.max() {
            return "\(table) may have been renamed during the dump, which may be incomplete"
        }
        let altered: String? = later.creationTimes.filter { creationTimes[$0.key] ?? $0.value != $0.value }.keys.max()
        return altered.map { "\($0) was altered during the dump, which may lack its data" }
    }
}
