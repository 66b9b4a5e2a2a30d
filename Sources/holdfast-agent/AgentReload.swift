import Agent
import AgentAdapters
import ConfigurationFile
import Domain
import Host
import LineTransport
import Logging
import Ports
import TLS

/// Takes up a changed agent.yaml while the agent works (SIGHUP): all of it, or nothing if there is a mistake in it.
///
/// Fences can only be added. One that is there may hold a lease, and what it has opened, only the same definition surely closes:
/// with another port, the rules for the old one would be gone, and writes would go on there after the end of the lease. So a fence
/// that the file changes or no longer has stays as it is until the agent is restarted. A new one has opened nothing yet, and begins
/// closed like every fence of an agent that starts.
actor AgentReload {
    /// What goes on over a reload.
    struct Parts {
        let identity: CertifiedAgent
        let agent: Agent
        let client: AgentClient
        let hooks: LocalHookRunner
        let status: StatusServer
    }

    /// What is in force.
    private var present: AgentConfiguration
    private var hello: AgentHello
    private var fences: [any Fence]
    private var equipment: Equipment
    /// Of the agent's own hooks, and of the commands in its file.
    private var hookDefects: [HookName: String] = [:]
    private var commandDefects: [HookName: String] = [:]
    private var gaps: [ApplicationID: String] = [:]
    private var databases: [DatabaseDescription] = []
    private var supplyWatch = SupplyWatch()
    private var shortages: [Shortage] = []
    /// When hooks and fences are looked at again.
    private var nextLook = ContinuousClock.now
    private let path: String
    private let parts: Parts
    private let logger: Logger

    init(
        of file: AgentConfiguration,
        in path: String,
        _ parts: Parts,
        fences: [any Fence],
        equipment: Equipment,
        hello: AgentHello,
        _ logger: Logger
    ) {
        present = file
        self.hello = hello
        self.fences = fences
        self.equipment = equipment
        self.path = path
        self.parts = parts
        self.logger = logger
    }

    /// - Throws: why nothing was changed, with file and line.
    func run() async throws {
        do {
            try await takeUp(try ConfigurationFile.read(AgentConfiguration.self, from: path))
        } catch let error as PortError {
            throw ConfigurationFile.located(error, in: path)
        }
    }

    private func takeUp(_ file: AgentConfiguration) async throws {
        let certificates = file.certificates(beside: path)
        let identity = try certificates.agent(file.own.id, of: file.own.region, in: file.own.cluster)
        guard identity == parts.identity else {
            throw PortError(
                .rejected,
                "\(path) is now that of \(identity), and this is \(parts.identity): restart the agent"
            )
        }
        // An agent that starts by this file must find no mistake either.
        _ = try (file.controllerAddresses, file.statusAddress)
        let equipment = try Equipment(file, in: path)
        var newer = file
        let waiting = newer.keepWhatARestartChanges(of: present)
        let supervision = await newer.supervision(watchdog: ServiceNotifier().watchdogInterval)
        try await file.fencing.requireClosingCommands()
        let added = try file.fencing.makeFences(supervision: supervision, log: logger)
            .filter { present.fencing.fences?[$0.description.application] == nil }
        try newer.fencing.keep()
        try parts.client.reloadTLS(certificates.mutualTLS)
        // From here on nothing can fail.
        present = newer
        parts.hooks.adopt(equipment.hooks)
        fences += added
        self.equipment = equipment
        nextLook = .now
        introduce()
        await parts.agent.adopt(checks: equipment.checks.knowing(parts.status), fences: added)
        equipment.reportDefects(to: logger)
        logger.reportDefects(of: added)
        logger.notice("configuration reloaded", metadata: ["new_fences": "\(added.map(\.description.application))"])
        guard !waiting.isEmpty else { return }
        logger.warning(
            "these changes need a restart of the agent",
            metadata: ["keys": "\(waiting.joined(separator: ", "))"]
        )
    }

    /// Tells controllers when a fence can be used, or no longer can: one in a database depends on what is installed there.
    func keepFencesKnown() async throws {
        while true {
            // A person may just have saved the file of a hook, with an editor of Windows.
            commandDefects = equipment.defectsOfCommands
            try await Task.sleep(for: .seconds(5))
            introduce()
        }
    }

    /// Tells them which databases take writes. A move has succeeded only when those of its target do.
    func keepDatabasesKnown() async throws {
        while true {
            databases = Array(await equipment.describeDatabases().prefix(Self.mostDefects))
            introduce()
            try await Task.sleep(for: .seconds(2))
        }
    }

    /// Lets checks say why a standby gets nothing from its source.
    func keepStreamsKnown() async throws {
        while true {
            try await Task.sleep(for: .seconds(5))
            await equipment.checks.lookAtStreams()
        }
    }

    /// Tells them what runs out on this host.
    func keepShortagesKnown() async throws {
        while true {
            let supplies = await equipment.supplies.supplies()
            parts.status.show(supplies)
            shortages = Array(supplyWatch.shortages(of: supplies).prefix(Self.mostDefects))
            introduce()
            // A person may be about to make room.
            try await Task.sleep(for: .seconds(shortages.isEmpty ? 30 : 5))
        }
    }

    /// Tells them what people have to correct: hooks that may lack a right or a replica, and ways around fences.
    func keepDefectsKnown() async throws {
        while true {
            if ContinuousClock.now >= nextLook {
                nextLook = .now + .seconds(1800)
                hookDefects = await equipment.findDefectsOfOwnHooks()
                let found = await equipment.findGaps(in: present.fencing.fences ?? [:], known: gaps)
                for (application, gap) in found where gaps[application] != gap {
                    logger.error(
                        "clients can get around a fence",
                        metadata: ["application": "\(application)", "reason": "\(gap)"]
                    )
                }
                gaps = found
                // A person may be about to remove the cause, and planned moves are refused until it is known to be gone.
                if !hookDefects.isEmpty || !gaps.isEmpty { nextLook = min(nextLook, .now + .seconds(10)) }
                introduce()
            }
            try await Task.sleep(for: .seconds(5))
        }
    }

    /// A hello has at most 64 KiB.
    private static let mostDefects = 64

    /// Controllers order only hooks, and grant leases only to fences, that they have heard of.
    private func introduce() {
        var changed = hello
        changed.hooks = parts.hooks.hooks
        changed.fences = fences.map { fence in
            var description = fence.description
            description.gap = gaps[description.application]
            return description
        }
        let defects = commandDefects.merging(hookDefects) { $1 }.sorted { $0.key < $1.key }.prefix(Self.mostDefects)
        changed.hookDefects = Dictionary(uniqueKeysWithValues: defects.map { ($0, String($1.prefix(400))) })
        changed.databases = databases
        changed.shortages = shortages
        // With each hello the leader asks again about the hooks that run.
        guard changed != hello else { return }
        hello = changed
        parts.client.introduce(changed)
    }
}

extension AgentConfiguration {
    /// Undoes the changes that a running agent cannot take up.
    ///
    /// - Parameter present: what is in force.
    /// - Returns: their keys.
    fileprivate mutating func keepWhatARestartChanges(of present: AgentConfiguration) -> [String] {
        let isSame = [
            ("controllers", own.controllers == present.own.controllers),
            ("state_dir", fencing.directories.state == present.fencing.directories.state),
            ("runtime_dir", fencing.directories.runtime == present.fencing.directories.runtime),
            ("status_listen", (try? statusAddress) == (try? present.statusAddress)),
            ("unit", own.unit == present.own.unit),
        ]
        let (newer, old) = (fencing.fences ?? [:], present.fencing.fences ?? [:])
        let changedFences = old.filter { newer[$0.key] != $0.value }.keys.sorted().map { "fences.\($0)" }
        own.controllers = present.own.controllers
        own.statusListen = present.own.statusListen
        own.unit = present.own.unit
        fencing = present.fencing
        fencing.fences = newer.merging(old) { _, old in old }
        return isSame.filter { !$0.1 }.map(\.0) + changedFences
    }
}
