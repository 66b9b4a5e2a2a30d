import AgentFile
import Domain
import Host
import Ports
import PostgreSQL

/// Loads a dump into a new cluster. Any error fails the restore.
struct DumpLoad: Sendable {
    let backup: Backup
    let dump: Dump
    let file: String
    let copy: CopyDirectory

    func run(then verify: CopyDirectory.Verification) async throws(PortError) -> CopyDirectory.Content {
        // The authentication applies once an empty host has this cluster in production.
        try await copy.owner.run([
            copy.program("initdb"), "--no-sync", "--encoding=UTF8", "--locale=C.UTF-8", "--auth-local=peer",
            "--auth-host=scram-sha-256", "--username=\(copy.definition.superuser)", copy.data,
        ])
        try await copy.configure(["wal_level": "minimal", "max_wal_senders": "0", "max_locks_per_transaction": "1024"])
        let settings = ["full_page_writes": "off", "synchronous_commit": "off", "maintenance_work_mem": "256MB"]
        return try await copy.temporaryServer(settings).run { () async throws(PortError) in
            try await load()
            let databases = try await copy.session.restoredDatabases()
            guard let first = databases.first else {
                throw PortError(
                    .rejected,
                    "\(backup.name) contains no database: exclude it with backups.\(copy.backups).names"
                )
            }
            let database = copy.definition.database ?? (databases.count == 1 ? first : copy.definition.queried)
            try await verify(database)
            return CopyDirectory.Content(database: database)
        }
    }

    private func load() async throws(PortError) {
        let reader = dump.compression.map { "\($0.rawValue) -dc" } ?? "cat"
        // An SQL file without CREATE DATABASE does not say which database a switch is to replace.
        let isNameNeeded = !copy.isTest && copy.definition.replaces != nil
        let variables: [String] = [
            "bin=\(copy.definition.programsPath)", "file=\(file)", "reader=\(reader)", "survey=\(Self.survey)",
            "filter=\(Self.filter)", "trailer=\(dump.trailer)", "superuser=\(copy.definition.superuser)",
            "database=\(copy.definition.database ?? (isNameNeeded ? "" : copy.definition.queried))",
            "key=backups.\(copy.backups).restore.database", "jobs=\(dump.format == .tar ? 1 : CopyDirectory.jobs)",
            "replaces=\(copy.definition.replaces?.rawValue ?? "")",
            "admin=\(copy.session.connection(to: "template1"))",
            "target=\(copy.session.connection(to: copy.definition.queried))",
        ]
        let shell: [String] = ["env"] + variables + ["bash", "-euo", "pipefail", "-c"]
        do throws(PortError) {
            try await copy.enclosed.run(shell + [dump.isSQL ? Self.sqlPreparation : Self.archivePreparation])
            if FileTree(at: "\(copy.path)/foreign") != nil {
                copy.print("the locale of the dump is not installed: text in the copy sorts as in the C locale")
            }
            // Some of them exist, or are reserved. A cluster's dump creates its own.
            if dump.format != .cluster {
                _ = await copy.owner.end(
                    of: copy.session.client + ["-v", "ON_ERROR_STOP=0", "-f", "\(copy.path)/roles"]
                )
            }
            let total = FileTree(at: "\(copy.path)/expanded")?.bytes ?? backup.bytes
            async let _ = copy.reportProgress("loading the dump", of: UInt64(clamping: total)) { bytesRead }
            try await copy.enclosed.run(shell + [dump.isSQL ? Self.sqlLoad : Self.archiveLoad])
            if dump.format != .cluster { try await copy.session.run(Self.unusedRoles) }
        } catch {
            throw PortError(error.code, "\(backup.name): \(error.message)")
        }
    }

    /// How much the programs that read the dump have read (proc(5), `rchar`).
    private var bytesRead: UInt64 {
        let (reader, directory) = (
            dump.isSQL ? dump.compression?.rawValue ?? "cat" : "pg_restore", DirectoryIdentity(copy.path)
        )
        return ProcessEntry.all().map { "/proc/\($0.pid)" }
            .filter { TextFile.value("\($0)/comm") == reader && DirectoryIdentity("\($0)/cwd") == directory }
            .compactMap { TextFile.read("\($0)/io")?.firstMatch(of: /rchar: (\d+)/).flatMap { UInt64($0.1) } }
            .reduce(0, +)
    }

    /// Parallel jobs need a file in which they can seek.
    private static let archivePreparation: String = #"""
        if [ "$reader" != cat ]; then $reader <"$file" >expanded; file=expanded; fi
        "$bin/pg_restore" --create --schema-only --file=- "$file" | awk "$survey" >roles
        \#(localeCheck)
        [ -e foreign ] || exit 0
        \#(databaseCreation)
        """#

    /// A laptop often lacks the server's locale. That matters only for a copy that may go into production.
    private static let localeCheck: String = #"""
        [ -n "$replaces" ] || [ ! -e locales ] || while read -r name; do
            [ -z "$(env LC_ALL="$name" locale 2>&1 >/dev/null)" ] || : >foreign
        done <locales
        """#

    private static let archiveLoad: String = #"""
        [ "$reader" = cat ] || file=expanded
        if [ -e foreign ]; then set -- --dbname="$target"; else set -- --create --dbname="$admin"; fi
        exec "$bin/pg_restore" "$@" --clean --if-exists --no-tablespaces --exit-on-error --jobs="$jobs" "$file"
        """#

    private static let sqlPreparation: String = #"""
        $reader <"$file" | awk "$survey" >roles
        \#(localeCheck)
        [ ! -e connects ] || exit 0
        \#(databaseCreation)
        """#

    private static let databaseCreation: String = #"""
        [ -n "$database" ] || { echo "it does not name its database: set $key"; exit 1; }
        [ "$database" != postgres ] || exit 0
        encoding=$(cat encoding) locale=C
        [ "$encoding" != UTF8 ] || locale=C.UTF-8
        "$bin/createdb" --maintenance-db="$admin" --template=template0 --encoding="$encoding" --locale=$locale -- "$database"
        """#

    private static let sqlLoad: String = #"""
        [ ! -e connects ] || target=$admin
        export foreign=; [ ! -e foreign ] || foreign=yes
        $reader <"$file" | awk "$filter" 2>/dev/null | "$bin/psql" -Xq -o /dev/null -v ON_ERROR_STOP=1 -v VERBOSITY=terse --dbname="$target"
        """#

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
        rows { rows = $0 != "\\."; next }
        /^COPY .* FROM stdin;$/ { rows = 1 }
        /^\\connect / { print "" >"connects" }
        /^SET client_encoding = / && !encoded++ { split($0, part, "'"); print part[2] >"encoding" }
        /^CREATE DATABASE / && match($0, / (LOCALE|LC_COLLATE) = '/) { split(substr($0, RSTART), part, "'"); print part[2] >"locales" }
        /^ALTER / { after(" OWNER TO ") }
        /^(GRANT|REVOKE|ALTER DEFAULT PRIVILEGES|CREATE POLICY) / { after(" TO "); after(" FROM "); after(" FOR ROLE ") }
        /^ALTER ROLE / { after("ROLE ") }
        /^CREATE USER MAPPING / { after(" FOR ") }
        /^SET SESSION AUTHORIZATION / { gsub(/'/, "\""); after("AUTHORIZATION ") }
        $0 == ENVIRON["trailer"] { complete = 1 }
        END { if (!complete) { print "the dump is truncated" | "cat >&2"; exit 1 } }
        """#

    /// Leaves out what cannot succeed in a new cluster: the statements of `--clean`, which precede the first object,
    /// what `initdb` has created, and tablespaces, whose directories belong to production.
    private static let filter: String = #"""
        rows { print; rows = $0 != "\\."; next }
        /^COPY .* FROM stdin;$/ { rows = 1 }
        /^-- PostgreSQL database (cluster )?dump$/ { preamble = 1 }
        /^-- (Data for )?Name: / { preamble = 0; database = /; Type: DATABASE;/ }
        preamble && /^(DROP |ALTER .* DROP |SELECT pg_catalog.lo_unlink|(CREATE|ALTER|.* ON) TABLESPACE )/ { next }
        preamble && ($0 == "CREATE ROLE " ENVIRON["superuser"] ";" || $0 == "CREATE ROLE \"" ENVIRON["superuser"] "\";") { next }
        database && /^CREATE DATABASE "?(postgres|template1)"? / || /^SET default_tablespace = .*;$/ { next }
        database && /^CREATE DATABASE / { sub(/ TABLESPACE = .*;$/, ";") }
        database && /^CREATE DATABASE / && ENVIRON["foreign"] { sub(/( (LOCALE|LC_COLLATE|LC_CTYPE) = '[^']*')+/, " LOCALE = 'C'") }
        { print }
        """#

    /// The survey also finds names in the bodies of functions.
    private static let unusedRoles: String = #"""
        SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE oid >= 16384
            AND oid NOT IN (SELECT refobjid FROM pg_shdepend UNION SELECT setrole FROM pg_db_role_setting) \gexec
        """#
}
