import AgentFile
import Client
import Domain
import FoundationEssentials

/// One region's running Patroni cluster, as its hosts describe it.
struct PatroniCluster: Hashable, Sendable {
    struct Member: Hashable, Sendable {
        let host: HostAddress
        let survey: PatroniSurvey
        /// The ports of the poolers and load balancers on its host. Their connections pass the server's fence.
        let proxyPorts: [UInt16]

        /// Patroni's own entry for it.
        var entry: PatroniSurvey.Member? { survey.members.first { $0.name == survey.name } }
        var isLeader: Bool { entry?.isLeader == true }
    }

    /// The named hosts, and then the members that were not named.
    let region: RegionHosts
    let leader: Member
    let members: [Member]
    /// Where other servers connect to its members.
    let addresses: [String]
    let port: UInt16

    /// Asks the hosts, and changes nothing. `port` chooses among several clusters on one host.
    init(in named: RegionHosts, besides others: [RegionHosts], port: UInt16, _ remote: RemoteHosts)
        async throws(CommandFailure)
    {
        var members: [Member] = []
        for host in named.hosts {
            if let member = try await Member(on: host, port: port, remote) { members.append(member) }
        }
        guard let listed = members.first?.survey.members else {
            throw CommandFailure(
                .refused,
                "Patroni runs on no host that you named for \(named.region): add one of its members to them"
            )
        }
        for entry in listed where !members.contains(where: { $0.survey.name == entry.name }) {
            guard let member = try await Member(on: try HostAddress(entry.host), port: entry.port, remote),
                member.survey.name == entry.name
            else {
                let remedy: String = "start it there, or name that member's host for \(named.region)"
                throw CommandFailure(.refused, "Patroni's member \(entry.name) is not on \(entry.host): \(remedy)")
            }
            members.append(member)
        }
        if let stranger = members.first(where: { member in !listed.contains { $0.name == member.survey.name } }) {
            throw CommandFailure(
                .refused,
                "\(stranger.host) and \(members[0].host) are in different Patroni clusters: name one cluster for \(named.region)"
            )
        }
        guard let leader = members.first(where: \.isLeader) else {
            throw CommandFailure(.refused, "Patroni has no leader in \(named.region): see patronictl list there")
        }
        guard let port = listed.first?.port, listed.allSatisfy({ $0.port == port }) else {
            throw CommandFailure(.refused, "the members in \(named.region) use different ports: give them the same one")
        }
        let hosts: [String] = (named.hosts + members.map(\.host)).unique.map(\.description)
        region = try RegionHosts("\(named.region)=\(hosts.joined(separator: ","))", besides: others)
        (self.leader, self.members, self.port) = (leader, members, port)
        addresses = listed.map(\.host).sorted()
    }

    /// The value of a check's `any_of`. The agents' port is open between regions, and PostgreSQL would fork for each probe.
    var endpoints: String { members.map { "\($0.host.inURL):7428" }.joined(separator: ",") }

    func member(on host: HostAddress?) -> Member? { members.first { $0.host == host } }
}

extension PatroniCluster.Member {
    /// `nil` if no Patroni runs there.
    init?(on host: HostAddress, port: UInt16, _ remote: RemoteHosts) async throws(CommandFailure) {
        let script: String = HostScript.findPatroni.calling("find_patroni", "\(port)")
        let lines: [String] = try await remote.read(script, on: host.description)
        if lines.contains("null") { return nil }
        guard let text = lines.first(where: { $0.hasPrefix("{") }),
            let survey = try? JSONDecoder().decode(PatroniSurvey.self, from: Data(text.utf8))
        else {
            throw CommandFailure(.failed, "holdfast-agent on \(host) is of another release: install this one there")
        }
        self.init(host: host, survey: survey, proxyPorts: lines.compactMap { UInt16($0) })
    }
}
