import AgentFile
import BackupStorage
import Domain
import Driver
import DumpDriver
import FileDriver
import FoundationEssentials
import Glibc
import Host
import Ports

/// MariaDB or MySQL on this host.
///
/// The details of a dump are `database` unless it is of the whole server, `creates` if it creates that database, the
/// server's `version`, and the optional kinds of objects that it `covers`.
struct MySQLHost: DumpedServer {
    let definition: MySQLDefinition
    let site: ServerSite
    let production: MySQLServer
    let restored: MySQLCopy
    private let administrator: String

    static let advice = ServerAdvice(
        address: "socket",
        login: "defaults_file",
        replica: "restore on the primary, or run RESET REPLICA ALL"
    )

    init(_ definition: MySQLDefinition, at site: ServerSite) {
        let path: String = "\(ProcessInfo.processInfo.environment["PATH"] ?? ""):/usr/sbin:/usr/libexec"
        let flavor = MySQLServer.Flavor(isMariaDB: Command(["mariadbd"]).defect(in: ["PATH": path]) == nil)
        // MariaDB admits the user of the process by name.
        administrator = (flavor.isMariaDB ? Account(id: geteuid())?.name : nil) ?? "root"
        let login: [String] =
            definition.defaultsFile.map { ["--defaults-file=\($0)"] } ?? ["--no-defaults", "--user=\(administrator)"]
        let place: Place = site.place.preparing("unset MYSQL_PWD")
        production = MySQLServer(place: place, flavor: flavor, login: login + .socket(definition.address))
        restored = MySQLCopy(
            at: place,
            flavor,
            data: site.places.restored.path,
            work: site.work.path,
            administrator: administrator
        )
        (self.definition, self.site) = (definition, site)
    }

    var address: String { definition.address }
    var copy: PrivateServer { restored.process }
    var flavor: MySQLServer.Flavor { production.flavor }
    var data: Directory { site.places.production }
    /// Where queries run. A copy stays with its database, even if agent.yaml changes.
    var database: String? { site.details["database"] ?? definition.database }
    var otherLogin: String { ", or change \(site.setting).defaults_file" }

    /// A condition for the tables that a switch replaces.
    private var switchedTables: String {
        site.details["database"].map { "table_schema = \(SQL.exactly($0))" } ?? SQL.isOwn()
    }

    // MARK: Production

    func missingProgram() async throws(PortError) -> String? {
        try await site.place.missing([flavor.server, flavor.client, flavor.dumper, "my_print_defaults"]).first
    }

    func state() async throws(PortError) -> ServerState {
        var (state, directory): (ServerState, String?) = (.up, nil)
        do throws(PortError) { directory = try await production.values("SELECT @@datadir").last } catch {
            guard error.code == .rejected else { throw error }
            if error.message.contains(#/ERROR 20(02|13)/#) { return .down }
            state = .refusesLogin(String(error.message.trimmingPrefix("\(site.setting): ")))
        }
        if let directory, Directory(resolving: directory).identity != data.identity {
            let remedy: String = "correct \(site.setting).socket or \(site.setting).data"
            throw PortError(
                .rejected,
                "the server at \(address) has its data in \(directory), not in \(data); \(remedy)"
            )
        }
        // A server in a container may report the same path for another directory.
        guard site.isInUse(data) != false else { throw mismatch }
        return state
    }

    func accessDefect() async -> String? {
        access(address, F_OK) == 0
            ? nil : "the server on \(data) has no socket at \(address); set \(site.setting).socket"
    }

    func isReplica() async throws(PortError) -> Bool {
        try await requireProduction()
        return try await production.isReplica()
    }

    func dump(_ save: DumpSaver) async throws(PortError) -> DumpRecord { try await dump(save, needsPosition: false) }

    func dump(_ save: DumpSaver, needsPosition: Bool) async throws(PortError) -> DumpRecord {
        try await requirePlainLogin()
        let result: Result<DumpRecord, PortError>
        do throws(PortError) {
            result = .success(
                try await production.patient.dump(
                    save,
                    spool: site.spool,
                    needsPosition: needsPosition,
                    remedy: otherLogin
                )
            )
        } catch {
            result = .failure(error)
        }
        try await StepContext.cleanUp { () async throws(PortError) in try await site.spool.remove() }
        return try result.get()
    }

    /// The server's estimate of its tables and indexes, in bytes.
    func dataSize() async throws(PortError) -> Int64 {
        let query: String = "SELECT SUM(data_length + index_length) FROM information_schema.tables WHERE \(SQL.isOwn())"
        return min(try await production.patient.values(query).first.flatMap { Int64($0) } ?? 0, 1 << 60)
    }

    // MARK: The copy

    func load(_ dump: BackupStream) async throws(PortError) -> [String: String] { try await load(dump, replay: nil) }

    /// `replay` is that of ``MySQLCopy/loadServer(_:version:replay:)``.
    func load(_ dump: BackupStream, replay: (() async throws(PortError) -> Void)?) async throws(PortError)
        -> [String: String]
    {
        // A load encrypts with a new key, which production needs after a switch.
        let keyring: [String] = site.isTest ? try await privateKeyring() : []
        let options: [String] = MySQLCopy.options(inheriting: try await variables()) + keyring + site.control.options
        try await restored.create(options: options, owner: site.control.owner)
        if let database = site.details["database"] {
            try await restored.loadDatabase(database, from: dump, isCreatedByDump: site.details["creates"] != nil)
            try await DatabaseExchange(host: self, database: database).recordNeeds()
        } else {
            try await restored.loadServer(dump, version: site.details["version"], replay: replay)
            try await adoptServerFiles()
        }
        do throws(PortError) { try await verify("SELECT 1") } catch {
            throw error.code == .rejected ? .worthless("the copy cannot be queried: \(error.message)") : error
        }
        return [:]
    }

    /// Debian's package upgrades read the version of the data from its flags. MySQL keeps its certificates and
    /// `SET PERSIST` in the data directory, but if it is down, these files may be the cause.
    func adoptServerFiles() async throws(PortError) {
        guard data.isDirectory else { return }
        let keepsFiles: Bool = flavor.isMariaDB ? false : await isUp()
        for name in (try? data.entries()) ?? [] {
            if name.hasPrefix("debian-"), name.hasSuffix(".flag") {
                try await BackupTool.run("install", "-T", "-m", "644", "/dev/null", "\(copy.data)/\(name)")
            } else if keepsFiles, name.hasSuffix(".pem") || name == "mysqld-auto.cnf" {
                try await BackupTool.run("cp", "-aT", "--remove-destination", "\(data)/\(name)", "\(copy.data)/\(name)")
            }
        }
    }

    /// The query is sent as data, and only a single SELECT is valid in parentheses.
    func verify(_ query: String) async throws(PortError) {
        let text: String = SQL.text("(\(query.hasSuffix(";") ? String(query.dropLast()) : query)\n)")
        let value: String? = try await restored.client.rows(
            "SET SESSION TRANSACTION READ ONLY; SET sql_select_limit = 1; SET @query = \(text); PREPARE query FROM @query; EXECUTE query",
            options: ["--database=\(database ?? "mysql")"]
        ).first?.first
        guard let value, !value.isEmpty else { throw site.place.refusal("it returns nothing") }
        if value.wholeMatch(of: #/NULL|0(\.0*)?/#) != nil { throw site.place.refusal("it returns \(value)") }
    }

    func findings(_ request: RestoreRequest, _ context: StepContext) async throws(PortError) -> [RecoveryFinding] {
        var (findings, confirmed): ([RecoveryFinding], Set<String>) = ([], [])
        if site.details["database"] == nil, !site.isPhysical {
            let comparison = try await restored.comparison(ignoring: request.ignores)
            (findings, confirmed) = (try await missingSettings() + comparison.findings, comparison.confirmed)
            context.print(
                comparison.coversRows
                    ? "compared the copy with the fingerprints of its dump"
                    : "the dump has no fingerprints of rows, so their values were not compared"
            )
        }
        if site.work.appending("no-time-zones").exists {
            let evidence: String = "generated columns that use CONVERT_TZ may be NULL"
            findings.append(
                RecoveryFinding(.valuesAltered, "CONVERT_TZ", evidence, remedy: "install tzdata, and restore again")
            )
        }
        findings += try await DumpLosses.findings(
            on: restored.client,
            where: switchedTables,
            ofTablesOnly: site.isPhysical || site.work.appending(MySQLCopy.exactFile).exists,
            confirmed: confirmed
        ).bounded
        guard await isUp() else { return findings }
        // The copy substitutes InnoDB for an engine whose plugin it lacks.
        let supported: [String] = try await restored.client.values(
            "SELECT engine FROM information_schema.engines WHERE support <> 'NO'"
        )
        let query: String =
            "SELECT DISTINCT engine FROM information_schema.tables WHERE \(switchedTables) AND engine IS NOT NULL"
        let lacking: [String] = try await production.values(query).filter { !supported.contains($0) }
        guard !lacking.isEmpty else { return findings }
        let scope: String = "\(switchedTables) AND engine IN (\(lacking.map(SQL.exactly).joined(separator: ", ")))"
        let remedy: String = "add --plugin-load-add for that engine to \(site.setting).server_options"
        return findings + (try await DumpLosses.findings(on: production, where: scope, ofTablesOnly: true))
            + lacking.map {
                RecoveryFinding(.settingDiffers, $0, "\($0) tables are restored as InnoDB", remedy: remedy)
            }
    }

    func lostValues() async throws(PortError) -> [String] {
        try await restored.truncatedColumns(where: switchedTables).map {
            "\($0) has lost its values with emoji; change production's column to VARCHAR, and take a new backup"
        }
    }

    var connection: [String] {
        [flavor.client, "--no-defaults", "--user", administrator, "--socket", restored.socket]
            + [database].compactMap(\.self)
    }

    // MARK: Both

    func isUp() async -> Bool { (try? await state()) == .up }

    /// Makes sure that it is running.
    func reach(_ side: ServerSide) async throws(PortError) -> MySQLServer {
        if side == .copy { try await restored.start() } else { try await requireProduction() }
        return side == .copy ? restored.client : production
    }

    func profile(of side: ServerSide) async throws(PortError) -> DataProfile {
        var profile = DataProfile(at: SystemTime().wall, counting: "rows", [:])
        let server: MySQLServer = try await reach(side)
        // The kinds of objects that each database has, or that its dump would have if there were any.
        let covered: Set<String> = Set(site.details["covers"]?.fields(separatedBy: " ") ?? [])
        var kinds: [String: Set<String>] = [:]
        for table in try await server.tables() {
            var item = DataProfile.Item(count: table.count)
            item.existed = table.created.map { Timestamp(milliseconds: Int64($0) * 1000 + 1000) }
            (profile.items["\(table.database).\(table.name)"], kinds[table.database]) = (item, covered)
        }
        let query: String = """
            SELECT 'view', table_schema, table_name FROM information_schema.views WHERE \(SQL.isOwn());
            SELECT 'routine', routine_schema, routine_name FROM information_schema.routines WHERE \(SQL.isOwn("routine_schema"));
            SELECT 'trigger', trigger_schema, trigger_name FROM information_schema.triggers WHERE \(SQL.isOwn("trigger_schema"));
            SELECT 'event', event_schema, event_name FROM \(flavor.events) WHERE \(SQL.isOwn("event_schema"))
            """
        for row in try await server.rows(query) where row.count == 3 {
            profile.items["\(row[1]).\(row[2]) (\(row[0]))"] = DataProfile.Item(count: nil)
            kinds[row[1], default: covered].insert("\(row[0])s")
        }
        for (database, present) in kinds {
            profile.items["\(database).*"] = DataProfile.Item(
                count: nil,
                properties: Self.optionalKinds.filter(present.contains)
            )
        }
        if side == .copy, let database = site.details["database"] {
            profile.scope = ["\(database)."]
            profile.items = profile.items.filter { $0.key.hasPrefix("\(database).") }
        }
        return profile
    }

    func databases(of side: ServerSide) async throws(PortError) -> [String] {
        try await reach(side).values("SELECT DISTINCT table_schema FROM information_schema.tables WHERE \(SQL.isOwn())")
    }

    func accounts(of side: ServerSide) async throws(PortError) -> [String: String] {
        let query: String =
            "SELECT CONCAT(user, '@', host), SHA2(CONCAT(HEX(plugin), HEX(authentication_string)), 256) FROM mysql.user"
        return try await reach(side).rows(query).reduce(into: [:]) { $0[$1[0]] = $1.last }
    }

    var partialSwitch: (any ServerSwitch)? {
        site.details["database"].map { DatabaseExchange(host: self, database: $0) }
    }

    /// What the dump program omits by default.
    static let optionalKinds: [String] = ["events", "routines"]
}
