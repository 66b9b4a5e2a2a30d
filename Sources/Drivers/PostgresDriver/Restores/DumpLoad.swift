import AgentFile
import CDriverScripts
import Domain
import Host
import Ports

/// Loads a dump into a new cluster. Any error fails the restore.
struct DumpLoad: Sendable {
    let backup: Backup
    let dump: Dump
    let file: String
    let copy: CopyDirectory
    /// Whether a materialized view whose query fails is left unpopulated instead.
    let skipsBrokenViews: Bool
    /// `nil` if it is unknown.
    let monetaryLocale: MonetaryLocale?
    /// A ``RoleScript`` that was taken with the dump.
    var roles: String?

    func run(then verify: CopyDirectory.Verification) async throws(PortError) -> CopyDirectory.Content {
        // The authentication applies once an empty host has this cluster in production.
        try await copy.owner.run([
            copy.program("initdb"), "--no-sync", "--encoding=UTF8", "--locale=C.UTF-8", "--auth-local=peer",
            "--auth-host=scram-sha-256", "--username=\(copy.definition.superuser)", copy.data,
        ])
        let installed: MonetaryLocale? =
            await monetaryLocale?.isInstalled(for: copy.owner) == true ? monetaryLocale : nil
        try await copy.configure([
            "wal_level": "minimal", "max_wal_senders": "0", "max_locks_per_transaction": "1024",
            "lc_monetary": installed?.name ?? "C",
        ])
        let settings = ["full_page_writes": "off", "synchronous_commit": "off", "maintenance_work_mem": "256MB"]
        return try await copy.temporaryServer(settings).run { () async throws(PortError) in
            try await load()
            if let roles { try await copy.session.run(outputOf: ["cat", roles]) }
            let databases = try await copy.session.restoredDatabases()
            guard let first = databases.first else {
                throw PortError(
                    .rejected,
                    "\(backup.name) contains no database: exclude it with backups.\(copy.backups).names"
                )
            }
            if installed == nil { try await reviewMoney() }
            let database = copy.definition.database ?? (databases.count == 1 ? first : copy.definition.queried)
            try await verify(database)
            return CopyDirectory.Content(database: database)
        }
    }

    /// For a dump that was loaded without its monetary locale.
    private func reviewMoney() async throws(PortError) {
        for database in try await copy.session.openDatabases()
        where try await copy.session.using(database).hasMoneyColumns {
            guard monetaryLocale == nil else { throw PortError(.rejected, "\(backup.name): \(moneyRemedy)") }
            let evidence: String = "the money values of \(database) may be wrong"
            copy.report(RecoveryFinding(.valuesAltered, database, evidence, remedy: moneyRemedy))
        }
    }

    private var moneyRemedy: String {
        monetaryLocale.map {
            "its money values are read in the locale \($0.name); install that, and check production's lc_monetary"
        }
            ?? "the dump's lc_monetary is unknown; start the server that backups.\(copy.backups).restore.replaces names"
    }

    private func load() async throws(PortError) {
        let reader: String = dump.layers.pipeline()
        // An SQL file without CREATE DATABASE does not say which database a switch is to replace.
        let isNameNeeded: Bool = copy.definition.replaces != nil
        // A dump applies the settings of its database before it creates the tables.
        let writable: String = " -c default_transaction_read_only=off"
        let variables: [String] = [
            "bin=\(copy.definition.programsPath)", "file=\(file)", "reader=\(reader)", "survey=\(Self.survey)",
            "filter=\(Self.filter)", "trailer=\(dump.trailer)", "superuser=\(copy.definition.superuser)",
            "database=\(copy.definition.database ?? (isNameNeeded ? "" : copy.definition.queried))",
            "key=backups.\(copy.backups).restore.database", "jobs=\(dump.format == .tar ? 1 : CopyDirectory.jobs)",
            "replaces=\(copy.definition.replaces?.rawValue ?? "")",
            "lenient=\(skipsBrokenViews ? "yes" : "")",
            "admin=\(copy.session.connection(to: "template1", adding: writable))",
            "target=\(copy.session.connection(to: copy.definition.queried, adding: writable))",
        ]
        let shell: [String] =
            ["env"] + variables + ["bash", "-euo", "pipefail", "-c", String(cString: script_load_dump), "bash"]
        do throws(PortError) {
            try await copy.enclosed.run(shell + [dump.isSQL ? "prepare_sql" : "prepare_archive"])
            if FileTree(at: "\(copy.path)/foreign") != nil {
                copy.print("the locale of the dump is not installed: text in the copy sorts as in the C locale")
            }
            // Some of them exist, or are reserved. A cluster's dump creates its own.
            if dump.format != .cluster {
                _ = await copy.owner.end(
                    of: copy.session.client + ["-v", "ON_ERROR_STOP=0", "-f", "\(copy.path)/roles"]
                )
            }
            let total = FileTree(at: file)?.bytes ?? backup.bytes
            async let _ = copy.reportProgress("loading the dump", of: UInt64(clamping: total)) { bytesRead }
            try await copy.enclosed.run(shell + [dump.isSQL ? "load_sql" : "load_archive"])
            if dump.format != .cluster { try await copy.session.run(Self.unusedRoles) }
        } catch {
            if error.message.contains("for type money") {
                throw PortError(error.code, "\(backup.name): \(moneyRemedy): \(error.message)")
            }
            let isTruncated: Bool = FileTree(at: "\(copy.path)/truncated") != nil
            let isDamaged: Bool = isTruncated || Self.blamesDump(error.message)
            let isView: Bool = isDamaged && error.message.contains("Command was: REFRESH MATERIALIZED VIEW")
            let remedy: String = isView ? " (a restore that chooses it by name skips the view that fails)" : ""
            throw PortError(isDamaged ? .damaged : error.code, "\(backup.name)\(remedy): \(error.message)")
        }
    }

    /// A check constraint that calls a user-defined function may read another table, which parallel jobs load too late.
    static func needsTableOrder(_ copy: CopyDirectory) -> Bool { FileTree(at: "\(copy.path)/serial") != nil }

    /// Whether the dump contradicts itself. Missing extensions, locales, roles and resources are faults of the host.
    /// pg_restore prints no SQLSTATE, and the server runs in the C locale.
    static func blamesDump(_ message: String) -> Bool {
        guard let error = message.firstMatch(of: #/ERROR: +([^|]*)/#)?.1 else { return false }
        let signs: [String] = [
            "could not create unique index", "could not create exclusion constraint", " violates ", " is violated by ",
            "invalid input ", "invalid byte sequence", "missing data for column", "extra data after", "syntax error",
            "value too long", "division by zero", "multiple primary keys",
        ]
        return signs.contains { error.contains($0) }
            || error.contains(
                #/^(?:relation|column|function|operator|type|schema) .*(?:does not exist|already exists)/#
            )
    }

    /// How much the programs that read the dump have read (proc(5), `rchar`).
    private var bytesRead: UInt64 {
        let (reader, directory) = (
            dump.isSQL ? String(dump.layers.pipeline().prefix { $0 != " " }) : "pg_restore",
            DirectoryIdentity(copy.path)
        )
        return ProcessEntry.all().map { "/proc/\($0.pid)" }
            .filter { TextFile.value("\($0)/comm") == reader && DirectoryIdentity("\($0)/cwd") == directory }
            .compactMap { TextFile.read("\($0)/io")?.firstMatch(of: /rchar: (\d+)/).flatMap { UInt64($0.1) } }
            .reduce(0, +)
    }

    /// Keeps the lines of `COPY` and `INSERT` from all later rules, because a value may contain any statement.
    private static func dataRules(then action: String) -> String {
        #"""
        rows { rows = $0 != "\\."; \#(action) }
        quote || data && /^(INSERT INTO |\t\()/ {
            rest = quote $0; gsub(/'[^']*'|"[^"]*"/, "", rest)
            quote = match(rest, /['"]/) ? substr(rest, RSTART, 1) : ""; \#(action)
        }
        /^-- (Data for )?Name: / { data = /; Type: TABLE DATA;/ }
        data && /^COPY .* FROM stdin;$/ { rows = 1 }
        """#
    }

    /// Reads SQL, and prints a `CREATE ROLE` for each role that it refers to. psql itself accepts a truncated file.
    private static let survey: String = #"""
        function roles(list) {
            while (match(list, /^(("[^"]*")+|[a-z_][a-z0-9_$]*)/)) {
                name = substr(list, 1, RLENGTH); list = substr(list, RLENGTH + 1)
                if (!seen[name]++) print "CREATE ROLE " name ";"
                if (!sub(/^, /, "", list)) return
            }
        }
        function after(word) { if (at = index($0, word)) roles(substr($0, at + length(word))) }
        \#(dataRules(then: "next"))
        /^\\connect / { print >"connects" }
        /^CREATE SCHEMA "?public"?;$/ { public = 1; print "" >"public" }
        public && /^ALTER SCHEMA "?public"? OWNER TO / { print >"public" }
        / CHECK \(.*[a-z0-9_"]\.("[^"]*"|[a-z_][a-z0-9_$]*)\(/ { print "" >"serial" }
        /^CREATE MATERIALIZED VIEW / { print "" >"views" }
        /^CREATE SCHEMA "?holdfast"?;$/ { fence = 1 }
        !fence && /^CREATE TRIGGER "?holdfast_lease"? / { print "" >"orphans" }
        /^SET client_encoding = / && !encoded++ { split($0, part, "'"); print part[2] >"encoding" }
        /^CREATE DATABASE / && match($0, / (LOCALE|LC_COLLATE) = '/) { split(substr($0, RSTART), part, "'"); print part[2] >"locales" }
        /^-- Name: / { database = /; Type: DATABASE;/ }
        database && /^CREATE DATABASE / && match($0, / TABLESPACE = (("[^"]*")+|[a-z_][a-z0-9_$]*);$/) {
            print "ALTER TABLESPACE pg_default RENAME TO " substr($0, RSTART + 14) >"tablespace"
        }
        /^ALTER / { after(" OWNER TO ") }
        /^(GRANT|REVOKE|ALTER DEFAULT PRIVILEGES|CREATE POLICY) / { after(" TO "); after(" FROM "); after(" FOR ROLE ") }
        /^ALTER ROLE / { after("ROLE ") }
        /^CREATE USER MAPPING / { after(" FOR ") }
        /^SET SESSION AUTHORIZATION / { gsub(/'/, "\""); after("AUTHORIZATION ") }
        $0 == ENVIRON["trailer"] { print "" >"complete" }
        """#

    /// Leaves out what cannot succeed in a new cluster: the statements of `--clean`, which precede the first object,
    /// what `initdb` has created, and tablespaces, whose directories belong to production. A partial dump may also
    /// have the triggers of a fence without their functions, and one from a terminal has warnings between databases.
    private static let filter: String = #"""
        \#(dataRules(then: "print; next"))
        /^-- PostgreSQL database (cluster )?dump$/ { preamble = 1; between = 0 }
        /^-- Database .* dump$/ { between = 1 }
        between && /^(pg_dump|WARNING|DETAIL|HINT): / { next }
        /^-- Name: / { schema = /; Type: SCHEMA;/; orphan = ENVIRON["orphans"] && / holdfast_(lease|new_tables|schema|drops); Type: (EVENT )?TRIGGER;/ }
        schema && /^CREATE SCHEMA "?public"?;$/ || orphan && /^(CREATE|ALTER| )/ { next }
        /^-- (Data for )?Name: / { preamble = 0; database = /; Type: DATABASE;/ }
        preamble && /^(DROP |ALTER .* DROP |SELECT pg_catalog.lo_unlink|(CREATE|ALTER|.* ON) TABLESPACE )/ { next }
        preamble && ($0 == "CREATE ROLE " ENVIRON["superuser"] ";" || $0 == "CREATE ROLE \"" ENVIRON["superuser"] "\";") { next }
        database && /^CREATE DATABASE "?(postgres|template1)"? / || /^SET default_tablespace = .*;$/ { next }
        database && /^CREATE DATABASE / { sub(/ TABLESPACE = .*;$/, ";") }
        database && /^CREATE DATABASE / && ENVIRON["foreign"] { sub(/( (LOCALE|LC_COLLATE|LC_CTYPE) = '[^']*')+/, " LOCALE = 'C'") }
        /^-- (Data for )?Name: / { view = ENVIRON["lenient"] && /; Type: MATERIALIZED VIEW DATA;/ }
        view && /^REFRESH MATERIALIZED VIEW .*;$/ {
            $0 = "DO $holdfast$ BEGIN " $0 " EXCEPTION WHEN syntax_error_or_access_rule_violation OR data_exception"
            $0 = $0 " OR integrity_constraint_violation OR object_not_in_prerequisite_state OR connection_exception OR plpgsql_error THEN END $holdfast$;"
        }
        { print }
        """#

    /// The survey also finds names in the bodies of functions.
    private static let unusedRoles: String = #"""
        SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE oid >= 16384
            AND oid NOT IN (SELECT refobjid FROM pg_shdepend UNION SELECT setrole FROM pg_db_role_setting) \gexec
        """#
}
