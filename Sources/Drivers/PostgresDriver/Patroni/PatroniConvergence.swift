import Domain
import Driver
import Host
import Ports
import PostgreSQL

/// Waits until every live member of a standby cluster replays what the other region writes now.
///
/// After a demotion it replaces the members that Patroni leaves stuck: first this host's, from the source; then it makes
/// that one the leader, because Patroni copies only replicas.
struct PatroniConvergence {
    private let member: PatroniMember
    private let files: ServerFiles
    private let context: StepContext
    private var probe: FollowerProbe
    private var replaced: Set<String> = []
    /// When Patroni last showed a standby cluster.
    private var standbyAt: Instant = SystemTime().instant
    /// Whether this run has saved what only this host's data have, so that they need not stay beside a copy.
    var isOldDataSaved: Bool = false

    init(member: PatroniMember, files: ServerFiles, context: StepContext) {
        (self.member, self.files, self.context, probe) = (member, files, context, FollowerProbe(asking: member.api))
    }

    mutating func run() async throws(PortError) {
        let (context, member): (StepContext, PatroniMember) = (context, member)
        var source: ReplicationSource? = try await member.waitForSource(in: context)
        standbyAt = SystemTime().instant
        try await context.wait(.steady) { () async throws(PortError) -> String? in
            // It is looked for again only after a failure, because a lost member delays that.
            let known: ReplicationSource = if let known = source.take() { known } else { try member.source() }
            let status: String? = try await advance(behind: known)
            source = known
            return status
        }
        context.output("method", replaced.contains(member.name) ? "copy" : "rewind")
        context.output("timeline", source?.timeline)
        context.print("every live member follows the source")
    }

    /// - Returns: what is waited for; `nil` when all follow.
    private mutating func advance(behind source: ReplicationSource) async throws(PortError) -> String? {
        let configuration: PatroniConfiguration = try await member.api.configuration()
        try configuration.requireChangeable(by: context)
        // A short loop_wait makes no server start sooner.
        let patience: Duration = max(configuration.loopWait, .seconds(10)) * 2 + .seconds(5)
        // Patroni answers from a cache, which may go back to an older configuration until its next cycle.
        guard configuration.isStandbyCluster else {
            if SystemTime().instant - standbyAt < patience {
                return "waiting for Patroni to read its new configuration"
            }
            throw PortError(.rejected, "the cluster was promoted meanwhile")
        }
        standbyAt = SystemTime().instant
        let members: [PatroniAPI.Member] = try await member.api.members().awaited(by: member)
        let behind: [PatroniAPI.Member] = try await probe.sample(members, behind: source.place)
        if behind.isEmpty, members.leader != nil {
            if configuration.phase == .demoted { try await member.api.patch(configuration.completion(by: context)) }
            return nil
        }
        for one in behind { await member.api.wake(one) }
        if files.isBeingRepaired { probe.restart(member.name) }
        if probe.isStarting(member.name) { probe.note(files.startupTitle, of: member.name) }
        let stuck: [PatroniAPI.Member] = behind.filter {
            let isHopeless: Bool = configuration.isCopying && !replaced.contains($0.name)
            return probe.isStuck($0.name, for: isHopeless ? .seconds(3) : patience)
        }
        if let first = stuck.first, configuration.phase != .demoted {
            throw PortError(.rejected, "\(first.name) does not follow its leader: run this on \(first.host)")
        }
        try await repair(stuck, led: members.leader, from: source, configuration)
        return
            "waiting for \(behind.isEmpty ? "a leader" : behind.map(\.name).joined(separator: ", ")) to follow the source"
    }

    private mutating func repair(
        _ stuck: [PatroniAPI.Member],
        led leader: PatroniAPI.Member?,
        from source: ReplicationSource,
        _ configuration: PatroniConfiguration
    ) async throws(PortError) {
        // A fresh copy cannot follow through a stuck leader, which Patroni may have elected during the copy.
        if let leader, leader.name != member.name, stuck.contains(leader),
            probe.follows(member.name) || replaced.contains(member.name)
        {
            context.print("\(leader.name) does not follow: asking Patroni to switch over to \(member.name)")
            try await member.api.switchOver(from: leader, to: member.name)
            try await files.removeHistories(after: source.timeline)
            probe.restart(member.name)
        } else if stuck.contains(where: { $0.name == member.name }),
            leader?.name == member.name || !probe.follows(leader?.name ?? "")
        {
            try claim(member.name)
            // A rewind would go on writing to the copy.
            try await member.api.patch(
                configuration.demotion(
                    to: member.definition.source,
                    hasSlot: configuration.sourceSlot != nil,
                    rewinds: false,
                    by: context
                )
            )
            try await copy(from: source)
            probe.restart(member.name)
        } else if let leader, probe.follows(leader.name) {
            for replica in stuck where (try? await member.api.reinitialize(replica)) != nil {
                try claim(replica.name)
                context.print("asked Patroni to copy \(replica.name) from its leader")
                probe.restart(replica.name)
            }
        }
    }

    private mutating func claim(_ name: String) throws(PortError) {
        guard !replaced.insert(name).inserted else { return }
        throw PortError(.rejected, "\(name) does not follow the source even after a copy: Patroni's log there says why")
    }

    /// Patroni starts a stopped server at any time, so the directories are exchanged in one step.
    private func copy(from source: ReplicationSource) async throws(PortError) {
        context.print("copying \(member.name) from the source")
        try await files.requireMovable()
        try await files.requireDiskSpace(toCopy: source)
        try await files.saveOwnFiles()
        let login: ConnectionString = try member.settings.login(
            .replication,
            at: source.place.host ?? "",
            port: source.place.port
        )
        let copy: String = try await files.stageCopy(from: login, tablespaces: source.tablespaces)
        try await context.wait(.server) { () async throws(PortError) in
            files.isBeingRepaired ? "waiting for Patroni's rewind to end" : nil
        }
        try member.requireInactive(in: context.directories)
        let old: String = try await files.exchangeData(with: copy)
        if isOldDataSaved, files.links(in: old).isEmpty {
            try await files.programs.run(["rm", "-rf", old])
        } else {
            let places: String = ([old] + files.links(in: old)).joined(separator: ", ")
            context.print("the old data are now in \(places): remove them when they are no longer needed")
        }
    }
}

extension ServerFiles {
    /// A replica fetches those of a diverged leader, and would take them for the source's next timelines.
    fileprivate func removeHistories(after timeline: Int) async throws(PortError) {
        let foreign: [String] = try names(in: "\(data)/pg_wal").filter {
            $0.hasSuffix(".history") && Int($0.prefix(8), radix: 16) ?? 0 > timeline
        }
        try await programs.run(["rm", "-f", "--"] + foreign.map { "\(data)/pg_wal/\($0)" })
    }

    /// Whether Patroni is rewinding the data, or completing a crash recovery for that.
    var isBeingRepaired: Bool {
        ProcessEntry.all().contains { process in
            guard process.isAlive, ["pg_rewind", "postgres"].contains(process.name) else { return false }
            let words: [Substring] = process.title
            return (process.name == "pg_rewind" || words.contains("--single"))
                && words.contains { Self.resolved(String($0)) == data }
        }
    }

    /// It names the segment that is being replayed.
    fileprivate var startupTitle: String? {
        ServerProcesses(data: data).living.first { $0.backendType == "startup" }?.title.joined(separator: " ")
    }
}
