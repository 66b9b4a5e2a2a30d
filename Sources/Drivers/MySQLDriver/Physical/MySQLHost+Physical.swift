import BackupStorage
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// Physical backups: `mariadb-backup` for MariaDB, and the clone plugin for MySQL.
extension MySQLHost: PhysicalServer {
    /// In a backup: the options that a server needs on its files, one a line.
    private static let optionsFile: String = "holdfast-options"
    /// Beside a copy, unless it is a clone: the file and offset in the binary log at which the backup ends.
    static let positionFile: String = "position"

    func openLogFile() async throws(PortError) -> String? { try await BinaryLog(of: production).openFile() }
    func rotateLog() async throws(PortError) -> [LogFile] { try await BinaryLog(of: production).rotate() }

    // MARK: Taking

    /// Why its files cannot be copied, with the remedy; `nil` if no reason is known.
    func physicalObstacle() async throws(PortError) -> String? {
        if flavor.isMariaDB, try await !site.place.missing(["mariadb-backup"]).isEmpty {
            return "mariadb-backup is missing; install the package mariadb-backup"
        }
        let variables: [String: String] = try await production.variables()
        if variables["innodb_data_file_path"]?.contains("/") == true {
            return "innodb_data_file_path names files outside the data directory"
        }
        if !flavor.isMariaDB {
            guard Directory(path: variables["plugin_dir"] ?? "").appending("mysql_clone.so").exists else {
                return "the server has no clone plugin"
            }
            let query: String = """
                SELECT CONCAT(table_schema, '.', table_name, ' is no InnoDB table, and would be cloned without its rows; convert it')
                FROM information_schema.tables WHERE engine NOT IN ('InnoDB', 'MEMORY', 'BLACKHOLE') AND \(SQL.isOwn()) LIMIT 1;
                SELECT CONCAT(file_name, ' is outside the data directory, and cannot be cloned; move it')
                FROM information_schema.files WHERE file_name LIKE '/%' AND file_type = 'TABLESPACE' LIMIT 1
                """
            if let obstacle = try await production.values(query).first { return obstacle }
        }
        let size: Int64 = try await dataSize()
        return PortError.reason { try data.siblingSpace.require(size) }.map {
            "a physical backup needs space for a copy of the data, but \($0)"
        }
    }

    /// - Returns: whether it was missing.
    func installClonePlugin() async throws(PortError) -> Bool {
        let query: String = "SELECT 1 FROM information_schema.plugins WHERE plugin_name = 'clone'"
        guard !flavor.isMariaDB, try await production.rows(query).isEmpty else { return false }
        try await production.rows("INSTALL PLUGIN clone SONAME 'mysql_clone.so'")
        return true
    }

    func copyData(to directory: Directory) async throws(PortError) -> [String: String] {
        if let obstacle = try await physicalObstacle() {
            throw site.place.refusal("\(obstacle), or set \(site.setting).method to dump")
        }
        let variables: [String: String] = try await production.variables()
        let options: [String] = try await physicalOptions(variables)
        let place: Place = production.place.patient
        try await place.script(#"umask 077; mkdir "$1""#, directory.parent.path)
        let cut: Timestamp = flavor.isMariaDB ? try await backUp(to: directory) : try await clone(to: directory)
        let file: String = directory.appending(Self.optionsFile).path
        try await place.script(#"set -C; cat >"$1""#, file, input: options.joined(separator: "\n"))
        let version: String = (variables["version"] ?? "").fields(separatedBy: ".").prefix(2).joined(separator: ".")
        return [MySQLServer.name: version, ServerSite.cutKey: cut.description]
    }

    /// - Returns: a time at which the server's last lock had ended.
    private func clone(to directory: Directory) async throws(PortError) -> Timestamp {
        let place: Place = production.place.patient
        _ = try await installClonePlugin()
        try await place.run(["chown", "-h", "\(site.control.owner):", directory.parent.path])
        let path: String = directory.path.escaping(["\\": "\\\\", "'": "''"])
        try await production.patient.rows("CLONE LOCAL DATA DIRECTORY = '\(path)'")
        // From here on, the server's user cannot redirect what root reads and writes.
        try await place.run(["chown", "-hR", "--reference=/", directory.parent.path])
        try await place.script(
            #"chmod 700 "${1%/*}"; [ ! -L "$1" ] || { echo "$1 is a link" >&2; exit 1; }"#,
            directory.path
        )
        return SystemTime().wall
    }

    /// `mariadb-backup` 10.11 crashes on rare occasions, so it gets a second attempt.
    ///
    /// - Returns: a time at which the server's last lock had ended.
    private func backUp(to directory: Directory) async throws(PortError) -> Timestamp {
        let (place, target): (Place, String) = (production.place.patient, "--target-dir=\(directory)")
        for _ in 1...2 {
            try await directory.remove()
            guard try await runBackupProgram(production.login + ["--backup", "--parallel=4", target]) else { continue }
            let cut: Timestamp = SystemTime().wall
            // These point to production's own files, whose copies are beside them.
            try await place.run(["find", directory.path, "-name", "*.isl", "-delete"])
            // A backup that cannot be prepared fails now, and a restore need not wait for it.
            let own: String = "--defaults-file=\(directory)/backup-my.cnf"
            if try await runBackupProgram([own, "--prepare", "--use-memory=256M", target]) { return cut }
        }
        throw place.refusal("mariadb-backup has crashed twice; upgrade it, or set \(site.setting).method to dump")
    }

    /// It logs each file, so only its errors explain a failure.
    ///
    /// - Returns: `false` if it has ended with `SIGBUS` or `SIGSEGV`.
    private func runBackupProgram(_ options: [String]) async throws(PortError) -> Bool {
        let script: String = """
            mariadb-backup "$@" 2>&1 | { grep -iE 'error|fail|corrupt|denied' || :; } | tail -n 3 >&2
            code=$?; case $code in 135 | 139) echo \(Self.crashMark) ;; *) exit $code ;; esac
            """
        let output: String = try await production.place.patient.run(
            ["bash", "-o", "pipefail", "-c", script, "bash"] + options
        )
        return !output.contains(Self.crashMark)
    }

    private static let crashMark: String = "holdfast-crashed"

    /// The settings and plugins without which a server cannot read the files, or would write them differently.
    private func physicalOptions(_ variables: [String: String]) async throws(PortError) -> [String] {
        let needed: Regex<Substring> =
            #/
            innodb_(?:undo_tablespaces|encrypt_(?:tables|log)|compression_algorithm) | aria_encrypt_tables
            | file_key_management_(?:filename|encryption_algorithm) | gtid_mode | enforce_gtid_consistency
            | default_storage_engine
            /#
        // Otherwise it is the secret itself.
        let kept: [String: String] = variables.filter { name, value in
            name == "file_key_management_filekey" ? value.hasPrefix("FILE:") : name.wholeMatch(of: needed) != nil
        }
        // Without its grant tables, a server loads no installed plugin.
        let libraries: [String] = try await production.values(
            """
            SELECT DISTINCT plugin_library FROM information_schema.plugins WHERE plugin_library IS NOT NULL
                AND plugin_library NOT RLIKE '^ha_(federated|spider|connect|s3)' AND (plugin_name LIKE 'provider%'
                    OR plugin_type IN ('STORAGE ENGINE', 'DATA TYPE', 'FUNCTION', 'FTPARSER', 'ENCRYPTION'))
            """
        )
        return libraries.map { "--plugin-load-add=\($0)" } + MySQLCopy.options(inheriting: variables)
            + kept.map { "--loose-\($0)=\($1)" }.sorted()
    }

    // MARK: Restoring

    func open(replaying log: [String], until end: Timestamp?, _ context: StepContext) async throws(PortError) {
        let script: String = """
            set -e; cd "$1"; cat \(Self.optionsFile); rm \(Self.optionsFile)
            for file in xtrabackup_binlog_info mariadb_backup_binlog_info; do
                [ ! -e $file ] || mv $file "$2/\(Self.positionFile)"
            done
            rm -f backup-my.cnf xtrabackup_* mariadb_backup_*
            chown -hR "$3:" .
            """
        try await BackupTool.run("mkdir", "-p", "-m", "711", "--", site.work.path)
        let owner: String = site.control.owner
        let recorded: [String] = try await copy.place.script(script, copy.data, site.work.path, owner)
            .split(separator: "\n").map { String($0) }
        let options: [String] = recorded + (try await privateKeyring()) + site.control.options
        try await copy.create(options: options + ["--user=\(owner)", "--tmpdir=\(copy.runDirectory)"], owner: owner)
        if !log.isEmpty { try await LogReplay(copy: restored, owner: owner, context: context).run(log, until: end) }
        try await restored.startWithoutGrants(upgradingFrom: site.details["version"])
        try await adoptServerFiles()
    }

    func load(_ dump: BackupStream, replaying log: [String], until end: Timestamp?, _ context: StepContext)
        async throws(PortError) -> [String: String]
    {
        // A loaded server has no GTID mode of its own. This one accepts transactions with and without an ID.
        let options: [String] = flavor.isMariaDB ? [] : ["--gtid-mode=OFF_PERMISSIVE"]
        return try await load(dump) { () async throws(PortError) in
            try await LogReplay(copy: restored, owner: site.control.owner, context: context)
                .run(log, until: end, adding: options)
        }
    }

    func damagedTables() async throws(PortError) -> [RecoveryFinding] {
        let tables: [[String]] = try await restored.client.rows(
            """
            SELECT table_schema, table_name FROM information_schema.tables WHERE table_type <> 'VIEW'
                AND table_schema NOT IN ('information_schema', 'performance_schema') AND NOT engine <=> 'MEMORY'
            """
        ).filter { $0.count == 2 }
        let statements: [String] = tables.map { "CHECK TABLE \(SQL.name($0[0])).\(SQL.name($0[1]));" }
        // Each message has a table, an operation, a type and a text.
        let messages: [[String]] = try await restored.client.rows(statements.joined(separator: "\n"))
        return messages.filter { $0.count == 4 && $0[2].lowercased() == "error" }.map {
            let remedy: String = "run CHECK TABLE in production too; if it fails there, restore an earlier backup"
            return RecoveryFinding(.valuesAltered, $0[0], "CHECK TABLE fails for \($0[0]): \($0[3])", remedy: remedy)
        }
    }
}
