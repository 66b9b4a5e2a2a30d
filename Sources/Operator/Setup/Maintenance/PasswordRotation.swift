import Client
import Cryptography
import Domain

/// New passwords for the roles `holdfast` and `rejoin` on the PostgreSQL servers of one application.
///
/// No step needs the old passwords, so a second run repairs an interrupted one.
struct PasswordRotation {
    private let application: ApplicationID
    /// The hosts of its servers.
    private let servers: [String]
    /// What the names of its files begin with: nothing for the first application of a cluster.
    private let prefix: String
    private let agentPassword: String = PostgresSetUp.newPassword()
    private let rejoinPassword: String = PostgresSetUp.newPassword()

    /// One for each application whose servers the bundles set up.
    static func all(of only: ApplicationID?, in directory: ClusterDirectory) throws(CommandFailure)
        -> [PasswordRotation]
    {
        var servers: [ApplicationID: (hosts: [String], prefix: String)] = [:]
        for model in try directory.hosts() {
            for server in model.servers
            where server.kind == .postgres && server.application == only ?? server.application {
                servers[server.application, default: ([], server.prefix)].hosts.append(model.host)
            }
        }
        let chosen: [PasswordRotation] = servers.sorted { $0.key < $1.key }.map {
            PasswordRotation(application: $0.key, servers: $0.value.hosts, prefix: $0.value.prefix)
        }
        guard chosen.isEmpty else { return chosen }
        throw CommandFailure(
            .usage,
            "no bundle in \(directory.path)/hosts sets up PostgreSQL\(only.map { " for \($0)" } ?? ""): change the passwords with ALTER ROLE, and in the agents' dsn files"
        )
    }

    private static let login: String = PostgresSetUp.loginFile

    private var files: [(name: String, password: String)] {
        [(prefix + Self.login, agentPassword), (prefix + PostgresSetUp.sourceLoginFile, rejoinPassword)]
    }

    private var steps: HostScript { .rotateSecret }

    private func asking(_ statements: String) -> [String] {
        [HostScript.command(["ask_server", prefix + Self.login, statements])]
    }

    func run(_ job: Maintenance) async throws(CommandFailure) {
        job.report("checking the hosts of \(application)")
        let hosts: [String] = try job.hosts().filter(\.hasAgent).map(\.host)
        let present: [String] = servers.filter(hosts.contains)
        for host in hosts { try await job.run(":", on: host) }
        let primary: String = try await primary(among: present, job)
        var standbys: [String] = []
        for server in present where try await isStreaming(server, job) { standbys.append(server) }
        try await job.whilePaused(application) { () async throws(CommandFailure) in
            job.report("changing the passwords on \(primary)")
            // After an interrupted run, a synchronous standby may be unable to log in and confirm.
            let statements: String = """
                SET password_encryption = 'scram-sha-256'; SET synchronous_commit = local; BEGIN;
                ALTER ROLE holdfast PASSWORD '\(agentPassword)'; ALTER ROLE rejoin PASSWORD '\(rejoinPassword)'; COMMIT
                """
            try await job.run(steps.running(asking(statements)), on: primary)
            try store(in: job.directory)
            for server in present {
                try await job.run(steps.running(fileUpdate + serverUpdate), on: server)
            }
            for host in hosts where !present.contains(host) {
                try await job.run(steps.running(fileUpdate), on: host)
            }
            for host in standbys {
                try await job.remote.wait(for: "PostgreSQL on \(host) to replicate: its log says why it does not") {
                    () async throws(CommandFailure) in
                    try await isStreaming(host, job)
                }
            }
        }
    }

    private func isStreaming(_ host: String, _ job: Maintenance) async throws(CommandFailure) -> Bool {
        try await job.run(steps.running(asking("SELECT status FROM pg_stat_wal_receiver")), on: host).contains(
            "streaming"
        )
    }

    private func primary(among hosts: [String], _ job: Maintenance) async throws(CommandFailure) -> String {
        var primaries: [String] = []
        for host in hosts
        where try await job.run(steps.running(asking("SELECT pg_is_in_recovery()")), on: host).contains("f") {
            primaries.append(host)
        }
        guard primaries.count == 1 else {
            throw CommandFailure(
                .refused,
                "\(application) has \(primaries.count) primaries, not one: holdfast ready says what to repair first"
            )
        }
        return primaries[0]
    }

    private var fileUpdate: [String] { files.map { HostScript.command(["set_password", $0.name, $0.password]) } }

    /// The mark tells a bundle later that this server is prepared, and depends on the password.
    private var serverUpdate: [String] {
        let statements: String = #"""
            SELECT format('ALTER SYSTEM SET primary_conninfo = %L',
                regexp_replace(setting, ' *\mpassword *= *(''([^''\\]|\\.)*''|\S+)', '', 'g') || ' password=\#(rejoinPassword)')
            FROM pg_settings WHERE name = 'primary_conninfo' AND setting ~ '\muser *= *''?rejoin\M' \gexec
            SELECT pg_reload_conf()
            """#
        return asking(statements) + [
            HostScript.command(["update_mark", prefix + PostgresSetUp.markName, rejoinPassword])
        ]
    }

    func store(in directory: ClusterDirectory) throws(CommandFailure) {
        var replaced: Set<Substring> = []
        var models: [HostModel] = try directory.hosts()
        for index in models.indices {
            for (name, password) in files {
                guard let text = models[index].file(name), let old = text.firstMatch(of: /password=\S+/)?.0 else {
                    continue
                }
                replaced.insert(old)
                models[index].replace(name, with: text.replacing(old, with: "password=\(password)"))
            }
            for (place, server) in models[index].servers.enumerated() where server.application == application {
                models[index].servers[place].variables["agent_password"] = agentPassword
                models[index].servers[place].variables["rejoin_password"] = rejoinPassword
            }
        }
        // The logins of hosts that are added later.
        for file in directory.files(in: "agents") where file.hasSuffix(".dsn") {
            let text: String = try TextFile.read(file)
            guard let old = text.firstMatch(of: /password=\S+/)?.0, replaced.contains(old) else { continue }
            try TextFile.replace(file, with: text.replacing(old, with: "password=\(agentPassword)"), .ownerOnly)
        }
        for model in models { try directory.save(model) }
    }
}
