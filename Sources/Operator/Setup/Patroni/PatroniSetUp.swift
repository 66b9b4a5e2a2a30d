import AgentFile
import Client
import Domain

/// A primary and a standby cluster under Patroni, and what the bundles do for their members.
struct PatroniSetUp: Hashable, Sendable {
    let active: PatroniCluster
    let standby: PatroniCluster
    /// See ``ApplicationOutline/prefix``.
    private let prefix: String
    private let password: String = PostgresSetUp.newPassword()

    /// Asks the hosts, and changes nothing.
    init(
        active: RegionHosts,
        standby: RegionHosts,
        witness: RegionHosts?,
        port: UInt16,
        prefix: String,
        _ remote: RemoteHosts
    ) async throws(CommandFailure) {
        let rest: [RegionHosts] = witness.map { [$0] } ?? []
        self.prefix = prefix
        self.active = try await PatroniCluster(in: active, besides: [standby] + rest, port: port, remote)
        self.standby = try await PatroniCluster(in: standby, besides: [self.active.region] + rest, port: port, remote)
        try validate()
    }

    private func validate() throws(CommandFailure) {
        let (first, second): (PatroniSurvey, PatroniSurvey) = (active.leader.survey, standby.leader.survey)
        let (here, there): (RegionID, RegionID) = (active.region.region, standby.region.region)
        guard !first.isStandbyCluster else {
            throw CommandFailure(
                .refused,
                "\(here) has a standby cluster: --active must name the region that takes writes"
            )
        }
        guard second.isStandbyCluster, first.system == second.system else {
            throw CommandFailure(
                .refused,
                "the cluster in \(there) is not a standby cluster of the one in \(here): set it up with Patroni's standby_cluster"
            )
        }
        // A member's slot has its name, so a standby leader would take the slot of its namesake.
        if let twin = first.members.first(where: { member in second.members.contains { $0.name == member.name } }) {
            throw CommandFailure(.refused, "both clusters have a member \(twin.name): Patroni needs different names")
        }
    }

    /// Its name in plans.
    var database: String { prefix.isEmpty ? "main" : String(prefix.dropLast()) }

    var members: [PatroniCluster.Member] { active.members + standby.members }

    /// The servers' ports first.
    var writePorts: [UInt16] { ([active.port, standby.port] + members.flatMap(\.proxyPorts).sorted()).unique }

    func cluster(in region: RegionHosts) -> PatroniCluster { region.region == active.region.region ? active : standby }

    private func source(of region: RegionHosts) -> PatroniCluster { cluster(in: region) == active ? standby : active }

    /// A word that the member's own host fills in.
    func placeholder(_ name: String) -> String { PostgresSetUp.placeholder(name, prefix: prefix) }

    /// What a member's fence needs besides its ports.
    var exemptions: String { ", standbys: [\(placeholder("STANDBYS"))], local_ports: [\(placeholder("LOCAL"))]" }

    /// Its entry in agent.yaml on a member's host.
    func entry(of member: PatroniCluster.Member, in region: RegionHosts, _ application: ApplicationID) -> YAMLEntry {
        let source: PatroniCluster = source(of: region)
        let slot: String = standby.leader.survey.slot ?? "holdfast_standby"
        let place: [String] =
            ["hosts: \(FlowYAML.list(source.addresses))", "port: \(source.port)"]
            + (members.allSatisfy(\.survey.usesSlots) ? ["slot: \(FlowYAML.quoted(slot))"] : [])
        let value: String = """

              dsn_file: \(prefix)\(PostgresSetUp.loginFile)
              patroni:
                application: \(application)
                config: \(FlowYAML.quoted(member.survey.config))
                user: \(FlowYAML.quoted(member.survey.user))
                source: \(FlowYAML.mapping(adding: place))
            """
        return YAMLEntry("databases", database, value)
    }

    func server(on member: PatroniCluster.Member, in region: RegionHosts, _ application: ApplicationID) -> ServerSetUp {
        let source: PatroniCluster = source(of: region)
        // A server may connect from another address than the one that it is reached at.
        let peers: [String] = members.filter { $0 != member }.flatMap { [$0.host.description, $0.entry?.host] }
            .compactMap(\.self).unique
        let survey: PatroniSurvey = member.survey
        let variables: [String: String] = [
            "application": application.rawValue, "config": survey.config, "patroni_user": survey.user,
            "programs": survey.programs, "port": "\(cluster(in: region).port)", "uses_tcp": survey.usesTCP ? "yes" : "",
            "peers": peers.joined(separator: " "), "sources": source.addresses.joined(separator: " "),
            "source_port": "\(source.port)", "agent_password": password, "prefix": prefix,
        ]
        return ServerSetUp(kind: .patroni, variables: variables)
    }

    /// What `init` says it has found.
    var summary: [String] {
        [(active, "primary"), (standby, "standby")].map { cluster, kind in
            let names: [String] = cluster.members.map { "\($0.survey.name) (\($0.host))" }
            return "Found Patroni's \(kind) cluster in \(cluster.region.region): \(names.joined(separator: ", "))."
        }
    }

    /// What a set-up changes in the clusters.
    var changes: [String] {
        [
            "Patroni's clusters are not restarted. They would get",
            "- the role holdfast, and a line in pg_hba that admits it at the Unix socket if none does",
            "- all members in \(active.region.region) as the source of the standby cluster",
            "- in each database that has tables: a schema holdfast and a trigger on each table",
        ]
    }
}
