import Domain
import Driver
import Ports

/// Reports the settings in which production differs from a restored dump, and which ``DatabaseLoad`` would keep. It runs
/// before the application is stopped, and changes nothing.
struct KeptSettings {
    let copy: CopyDirectory
    let production: SuperuserSession

    func compare() async {
        do throws(PortError) {
            // The roles of a hosted server are its operator's to create.
            if !production.isHosted { try await compareRoles() }
            let present: [String] = try await production.databases()
            for database in try await copy.session.restoredDatabases() {
                try await compare(database, isPresent: present.contains(database))
            }
        } catch {
            let evidence: String = "the settings cannot be compared with production's: \(error.message)"
            copy.report(RecoveryFinding(.notChecked, "\(copy.backups).settings", evidence, remedy: "correct that"))
        }
    }

    /// On a new server, provisioning may have created a role without its `search_path`.
    private func compareRoles() async throws(PortError) {
        let query: String = "SELECT rolname || '=' || split_part(s, '=', 1) FROM pg_roles, unnest(rolconfig) s"
        let roles: [String] = try await production.texts("SELECT rolname FROM pg_roles")
        let live: [String] = try await production.texts(query)
        for setting in try await copy.session.texts(query) where !live.contains(setting) {
            guard let (_, role, name) = setting.wholeMatch(of: #/(.*)=(.*)/#)?.output, roles.contains(String(role))
            else { continue }
            let evidence: String = "the role \(role) keeps production's settings, which lack the backup's \(name)"
            copy.report(RecoveryFinding(.settingDiffers, "\(role).\(name)", evidence, remedy: "set it with ALTER ROLE"))
        }
    }

    private func compare(_ database: String, isPresent: Bool) async throws(PortError) {
        let live: SuperuserSession = isPresent ? production.using(database) : production
        // It may be too damaged to answer.
        let hasTables: Bool? = try? await live.hasTables
        let isEmpty: Bool = isPresent && hasTables == false
        let keepsSettings: Bool = isPresent && !isEmpty
        let dumped: [String] = try await settingNames(of: database, in: copy.session)
        if keepsSettings || !dumped.contains("lc_monetary") { try await compareMoney(in: database, with: live) }
        if isEmpty { try await compareLocales(of: database) }
        guard keepsSettings else { return }
        let kept: [String] = try await settingNames(of: database, in: production)
        for name in dumped where !kept.contains(name) {
            let evidence: String = "\(database) keeps production's settings, which lack the dump's \(name)"
            let remedy: String = "set it with ALTER DATABASE"
            copy.report(RecoveryFinding(.settingDiffers, "\(database).\(name)", evidence, remedy: remedy))
        }
        for name in kept where copy.isTest && !dumped.contains(name) {
            let evidence: String = "the dump lacks the setting \(name), which would be lost with \(database)"
            let remedy: String = "use pg_dump --create"
            copy.report(RecoveryFinding(.settingDiffers, "\(database).\(name)", evidence, remedy: remedy))
        }
    }

    /// Without the marker of the fence, which ``RestoredFence`` adapts.
    private func settingNames(of database: String, in session: SuperuserSession) async throws(PortError) -> [String] {
        let settings: String = "\(DatabaseLoad.settings(of: database)) AND NOT starts_with(setting, 'holdfast.')"
        return try await session.texts("SELECT DISTINCT split_part(setting, '=', 1) FROM \(settings)")
    }

    /// PostgreSQL stores `money` in the locale's smallest unit, so 1,000 yen would become 10.00 dollars.
    private func compareMoney(in database: String, with live: SuperuserSession) async throws(PortError) {
        let source: SuperuserSession = copy.session.using(database)
        guard try await source.hasMoneyColumns else { return }
        let locale: MonetaryLocale = try await MonetaryLocale(of: source)
        guard let own = try? await MonetaryLocale(of: live), own != locale else { return }
        let statement: String = "ALTER DATABASE \(database.sqlIdentifier) SET lc_monetary = \(locale.name.sqlLiteral)"
        let evidence: String = "production reads money values in \(own.name), unlike the backup"
        copy.report(RecoveryFinding(.valuesAltered, database, evidence, remedy: "after a switch, run \(statement)"))
    }

    /// The copy's locale may be a substitute, so it cannot simply take precedence. It has the C locale if the dump names
    /// none, which says nothing against production's.
    private func compareLocales(of database: String) async throws(PortError) {
        let query: String = """
            SELECT concat_ws('/', pg_encoding_to_char(encoding), split_part(datcollate, '.', 1), split_part(datctype, '.', 1))
            FROM pg_database WHERE datname = \(database.sqlLiteral)
            """
        guard let dumped = try await copy.session.texts(query).first,
            let live = try await production.texts(query).first, dumped != live
        else { return }
        let evidence: String =
            "\(database) keeps the encoding and locale \(live) of production's empty database, but the restored copy has \(dumped)"
        if dumped == "UTF8/C/C", live.hasPrefix("UTF8/") { return copy.print(evidence) }
        let remedy: String = "to get those, restore into a server without \(database)"
        copy.report(RecoveryFinding(.settingDiffers, "\(database).encoding", evidence, remedy: remedy))
    }
}
