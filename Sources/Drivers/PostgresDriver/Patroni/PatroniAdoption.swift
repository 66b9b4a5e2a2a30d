import AgentFile
import ConfigurationFile
import Domain
import Driver
import FoundationEssentials
import Glibc
import HTTP
import Host
import Ports
import PostgreSQL

/// What `holdfast init --patroni` and its bundles do on a member's host. Nothing here restarts Patroni or its server.
package struct PatroniAdoption {
    private let member: PatroniMember

    package init(_ definition: PatroniDefinition) throws(PortError) {
        member = try PatroniMember(definition, over: WebClient())
    }

    // MARK: Finding out

    /// The Patroni that runs on this host; of several, the one whose server has that port. It changes nothing.
    package static func survey(preferring port: UInt16) async throws(PortError) -> PatroniSurvey? {
        let all: [PatroniAdoption] = try ProcessEntry.all().compactMap(definition).unique.map(PatroniAdoption.init)
        guard all.count > 1 else { return try await all.first?.survey() }
        guard let chosen = all.first(where: { $0.member.settings.port == port }) else {
            throw PortError(
                .rejected,
                "several Patroni clusters run here, and none on port \(port): list the port first with --writes"
            )
        }
        return try await chosen.survey()
    }

    /// Such as `python3 /usr/bin/patroni /etc/patroni/config.yml`.
    private static func definition(of process: ProcessEntry) -> PatroniDefinition? {
        let words: [String] =
            TextFile.read("/proc/\(process.pid)/cmdline")?.split(separator: "\0").map(String.init) ?? []
        var status = stat()
        guard words.dropLast().prefix(4).contains(where: { $0.wholeMatch(of: /(.*\/)?patroni(\.py)?/) != nil }),
            words.first?.contains(/python|patroni/) == true, let file = words.last,
            stat("/proc/\(process.pid)", &status) == 0, status.st_uid != 0, let owner = Account(id: status.st_uid)
        else { return nil }
        let path: String = file.hasPrefix("/") ? file : ServerFiles.resolved("/proc/\(process.pid)/cwd/\(file)")
        return PatroniDefinition(config: ConfiguredPath(path), source: .init(hosts: [], port: nil), user: owner.name)
    }

    private func survey() async throws(PortError) -> PatroniSurvey {
        let configuration: PatroniConfiguration = try await member.api.configuration()
        let facts: [String] = try await member.administer(
            """
            SHOW server_version_num; SELECT system_identifier FROM pg_control_system();
            SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY 1
            """
        )
        guard facts.count >= 2, Int(facts[0]) ?? 0 >= 150_000 else {
            throw PortError(.rejected, "Holdfast needs PostgreSQL 15 or newer")
        }
        var survey = PatroniSurvey()
        (survey.name, survey.config, survey.user) = (member.name, member.definition.config.path, member.settings.owner)
        (survey.programs, survey.usesTCP) = (member.settings.programs, member.settings.usesTCP)
        (survey.system, survey.databases) = (facts[1], Array(facts.dropFirst(2)))
        (survey.isStandbyCluster, survey.slot) = (configuration.isStandbyCluster, configuration.sourceSlot)
        survey.usesSlots = configuration.usesSlots
        survey.members = try await member.api.members().map {
            PatroniSurvey.Member(name: $0.name, host: $0.host, port: $0.port, isLeader: $0.isLeader)
        }
        return survey
    }

    // MARK: Preparing

    /// On the primary, it creates the agents' role. A standby cluster gets all members of the other region as its source.
    ///
    /// - Returns: the connection string of the agent on this host.
    package func prepare(password: String) async throws(PortError) -> String {
        let peers: [PatroniAPI.Member] = try await member.api.members().filter { $0.name != member.name }
        if let refusal = member.refusedLogins(at: peers).first {
            let remedy: String =
                "let pg_hba admit Patroni's replication and rewind (or superuser) logins from all members of both regions"
            throw PortError(.rejected, "\(member.name) could not follow \(refusal); \(remedy), then run this again")
        }
        let configuration: PatroniConfiguration = try await member.api.configuration()
        // A load balancer in between would not pass the source's fence, and one member would not outlast its failover.
        if configuration.isStandbyCluster, Set(configuration.sourceHosts) != Set(member.definition.source.hosts) {
            _ = try member.source()
            try await member.api.patch([
                "standby_cluster": .object(PatroniConfiguration.address(of: member.definition.source))
            ])
        }
        // A role of that name may exist without them, and be admitted without a password.
        if let login = admittedLogin(password), try await hasGrants() { return login }
        if try await member.administer("SELECT pg_is_in_recovery()") == ["f"] { try await createRole(password) }
        if let login = await waitForLogin(password) { return login }
        guard try await member.administer("SELECT to_regrole('holdfast') IS NOT NULL") == ["t"] else {
            throw PortError(
                .rejected,
                "the role holdfast has not arrived here: run the primary's bundle first, and check the replication"
            )
        }
        try await admit(configuration)
        guard let login = await waitForLogin(password, within: configuration.loopWait * 2) else {
            throw PortError(
                .rejected,
                "the server does not admit the role holdfast with this bundle's password: run the primary's bundle first"
            )
        }
        return login
    }

    private func hasGrants() async throws(PortError) -> Bool {
        let tests: [String] = ServerConfiguration.functions.map {
            "has_function_privilege('holdfast', \($0.sqlLiteral), 'EXECUTE')"
        }
        return try await member.administer(
            "SELECT pg_has_role('holdfast', 'pg_monitor', 'USAGE') AND \(tests.joined(separator: " AND "))"
        ) == ["t"]
    }

    private func createRole(_ password: String) async throws(PortError) {
        let rewind: String = try member.sourceLogin().user ?? member.settings.owner
        try await member.administer(
            """
            SET log_statement = none; SET log_min_duration_statement = -1; SET password_encryption = 'scram-sha-256';
            SET client_min_messages = warning;
            SELECT 'CREATE ROLE holdfast' WHERE to_regrole('holdfast') IS NULL \\gexec
            ALTER ROLE holdfast LOGIN PASSWORD \(password.sqlLiteral);
            GRANT pg_monitor TO holdfast;
            SELECT format('GRANT pg_read_all_stats, pg_read_all_settings TO %I', rolname) FROM pg_roles
                WHERE rolname = \(rewind.sqlLiteral) AND NOT rolsuper \\gexec
            GRANT EXECUTE ON FUNCTION \(ServerConfiguration.functions.joined(separator: ", ")) TO holdfast
            """
        )
    }

    /// By the Unix socket if possible.
    private func admittedLogin(_ password: String) -> String? {
        let socket: String? = member.settings.socketDirectory.map {
            $0.hasPrefix("/") ? $0 : ServerFiles.resolved("\(member.settings.data)/\($0)")
        }
        return [socket, member.settings.localAddress].compactMap(\.self).lazy.map {
            "host=\(ConnectionString.quoted($0)) port=\(member.settings.port) dbname=postgres user=holdfast password=\(password)"
        }.first { (try? ServerState.start(of: $0, within: PatroniMember.timeLimit)) != nil }
    }

    private func waitForLogin(_ password: String, within limit: Duration = .seconds(5)) async -> String? {
        try? await StepContext { _ in }.poll(.server, within: limit) { () async throws(PortError) -> Polled<String> in
            admittedLogin(password).map { .done($0) } ?? .pending("")
        }
    }

    /// Patroni rewrites pg_hba.conf if its configuration has the rules.
    private func admit(_ configuration: PatroniConfiguration) async throws(PortError) {
        let rule: String = "local all holdfast scram-sha-256"
        guard !member.settings.overrides("postgresql", "pg_hba") else {
            let remedy: String =
                "put \"\(rule)\" first under postgresql.pg_hba in \(member.definition.config), and reload Patroni"
            throw PortError(.rejected, "the server does not admit the role holdfast: \(remedy)")
        }
        if let rules = configuration.accessRules {
            let others: [JSON] = rules.filter { $0 != .text(rule) }
            return try await member.api.patch(["postgresql": ["pg_hba": .list([.text(rule)] + others)]])
        }
        guard let file = try await member.administer("SHOW hba_file").first else { return }
        let script: String = #"grep -qxF "$1" "$2" || sed -i --follow-symlinks "1i $1" "$2""#
        try await OwnerPrograms(user: member.settings.owner).shell(script, rule, file)
        try await member.administer("SELECT pg_reload_conf()")
    }
}
