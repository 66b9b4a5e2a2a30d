import AgentFile
import AgentState
import Domain
import Driver
import FoundationEssentials
import Host
import Ports

/// This host's copy of a replicated directory (safety contract, 3.10).
///
/// Standbys pull, so only a host itself writes to its copy. A pass and a promotion exclude each other by a lock, also
/// across processes, and each records the new role before it takes effect.
package struct Replica: Hashable, Sendable {
    package let name: DirectoryName
    package let definition: DirectoryDefinition
    private let directories: AgentDirectories

    package init(_ name: DirectoryName, _ definition: DirectoryDefinition, in directories: AgentDirectories) {
        (self.name, self.definition, self.directories) = (name, definition, directories)
    }

    private var path: String { definition.path.path }
    private var acceptCommand: String { "holdfast-agent files accept \(name)" }

    // MARK: As a standby

    /// Makes one pass from whichever region is active, if this role allows it.
    package func pull(as role: HostRole, _ identity: ReplicationIdentity) async throws {
        try await change { state in
            guard state.pulls(as: role) else { return }
            var problems: [String] = []
            for region in definition.hosts.keys.sorted() where region != identity.region {
                do {
                    return try await pass(from: region, knowing: role.epoch, identity, &state)
                } catch {
                    try Task.checkCancellation()
                    problems.append("no pass from \(region): \((error as? PortError)?.message ?? "\(error)")")
                }
            }
            let problem = String(problems.joined(separator: "; ").prefix(Self.maxProblemLength))
            state.problem = problem
            throw PortError(.unavailable, problem)
        }
    }

    private func pass(
        from region: RegionID,
        knowing epoch: Epoch,
        takingOverIn next: Epoch? = nil,
        _ identity: ReplicationIdentity,
        _ state: inout ReplicaState
    ) async throws {
        guard let address = definition.address(in: region) else {
            throw PortError(.rejected, "directories.\(name).hosts: add the host in \(region)")
        }
        let start: ReplicaState.PassStart = .init(boot: try BootID.current().description, instant: SystemTime().instant)
        try await ReplicationConnection.dial(address, as: identity).use { connection in
            try await connection.send(
                PassRequest(
                    application: definition.application,
                    directory: name,
                    takesOverIn: next,
                    exclude: definition.exclude ?? []
                )
            )
            let response: PassResponse = try await connection.receive(PassResponse.self)
            guard connection.peerRegion == region else {
                throw PortError(.rejected, "\(address) is no agent of \(region); correct directories.\(name).hosts")
            }
            switch response {
            case .refusal(let reason): throw PortError(.unavailable, reason)
            case .offer(let offer):
                if let reason = state.refusal(of: offer, knowing: epoch) { throw PortError(.rejected, reason) }
                try await copy(offer, from: region, isFinal: next != nil, over: &connection, &state)
            }
        }
        if state.omitted == nil || state.omitted?.extent == .fewFiles { state.lastPass = start }
        (state.emptySource, state.problem) = (.refused, nil)
    }

    private func copy(
        _ offer: SourceOffer,
        from region: RegionID,
        isFinal: Bool,
        over connection: inout ReplicationConnection,
        _ state: inout ReplicaState
    ) async throws {
        let tree: ReplicaTree = try await follow(offer, &state)
        let omitted: Omissions.Report? = offer.omissions?.report(on: name, in: region, ownedBy: offer.owner)
        if let omitted {
            state.omitted = omitted
            if omitted.extent == .unknown { state.lastPass = nil }
            if isFinal { throw PortError(.rejected, omitted.text) }
        }
        let entries: [Omissions.Entry] = offer.omissions?.entries ?? []
        let kept: [Omissions.Entry] = await DedicatedThread.run { entries.filter { $0.hasData(in: tree.path) } }
        state.fileCount = try await connection.relay { [state] socket in
            try await tree.receive(
                offer.lineage,
                excluding: definition.exclude ?? [],
                // After a read error, rsync would delete nothing. A link is copied unless it would replace data.
                skipping: entries.filter { $0.target == nil } + kept.filter { $0.target != nil },
                mayHaveDiverged: state.mayHaveDiverged,
                previousCount: state.fileCount ?? 0,
                isFinal: isFinal,
                over: socket
            )
        }
        (state.omitted, state.mayHaveDiverged) = (omitted, state.mayHaveDiverged && !kept.isEmpty)
        if isFinal { try await tree.record(.receivedFinalPass) }
    }

    /// Durably becomes a standby of that source, unless that could wipe this copy.
    private func follow(_ offer: SourceOffer, _ state: inout ReplicaState) async throws -> ReplicaTree {
        let remedy: String = "restore its files, or to give up the standby's, run there: \(acceptCommand)"
        guard state.lineage ?? offer.lineage == offer.lineage else {
            throw PortError(.rejected, "its directory is not the one that was replicated before; \(remedy)")
        }
        if state.lineage == nil, await DedicatedThread.run({ !Directory(path: path).exists }) {
            try await BackupTool.run("install", "-d", "-m", "700", "-o", offer.owner, "--", path)
        }
        let tree: ReplicaTree = try await tree(of: state)
        guard tree.owner == offer.owner else {
            throw PortError(
                .rejected,
                "\(path) belongs to \(offer.owner) there and to \(tree.owner) here; give both one owner"
            )
        }
        let wouldWipe: Bool =
            offer.hasFiles || state.emptySource == .accepted
            ? false : try await tree.hasFiles(excluding: definition.exclude ?? [])
        if wouldWipe, state.lineage != nil { state.emptySource = .halted }
        guard !wouldWipe, state.emptySource != .halted else {
            throw PortError(.rejected, "its directory was found empty; \(remedy)")
        }
        let before: ReplicaState = state
        if state.lineage == nil { try await tree.mark(offer.lineage) }
        var isUnchanged: Bool = false
        if let milestone = state.milestone(sharedWith: offer) { isUnchanged = await tree.isUnchanged(since: milestone) }
        state.follow(offer, isUnchanged: isUnchanged)
        state.mounts = tree.mounts
        if state != before { try await save(state) }
        if state.fileCount == nil { try await tree.adoptForeignFiles(excluding: definition.exclude ?? []) }
        return tree
    }

    // MARK: As the primary

    /// Makes it the source of that epoch. Repeating it only records new mount points.
    ///
    /// - Parameters:
    ///   - epoch: one in which this region is active.
    ///   - source: for a final pass, the region that was active before.
    /// - Throws: ``PortError/Code/rejected`` if trying again cannot help.
    package func promote(in epoch: Epoch, afterPassFrom source: (RegionID, ReplicationIdentity)? = nil) async throws {
        try await change { state in
            if let refusal = EpochGuard.refusal { throw PortError(.rejected, refusal) }
            guard state.epoch <= epoch else { throw PortError(.rejected, "epoch \(state.epoch) has begun") }
            let isPromoted: Bool = state.isPromoted(in: epoch)
            if let (region, identity) = source, !isPromoted || state.predecessor == nil {
                guard !isPromoted else {
                    throw PortError(
                        .rejected,
                        "\(path) was promoted without a final pass, and may be in use; skip this step"
                    )
                }
                try await pass(from: region, knowing: state.epoch, takingOverIn: epoch, identity, &state)
            }
            let tree: ReplicaTree = try await tree(of: state)
            if state.lineage == nil {
                let lineage: UInt64 = .random(in: 0...UInt64.max)
                try await tree.mark(lineage)
                state.lineage = lineage
            }
            state.mounts = tree.mounts
            // The pass, or a slow disk, may have outlasted the epoch (rule S3).
            if let refusal = EpochGuard.refusal { throw PortError(.rejected, refusal) }
            if !isPromoted { state.promote(in: epoch, afterFinalPass: source != nil) }
        }
    }

    package func isPromoted(in epoch: Epoch, afterFinalPass: Bool = false) async throws(PortError) -> Bool {
        let state: ReplicaState = try await load()
        return state.isPromoted(in: epoch) && (!afterFinalPass || state.predecessor != nil)
    }

    /// What this copy is known to lack apart from its lag, and the remedy.
    package func omitted() async throws(PortError) -> String? { try await load().omitted?.text }

    typealias Source = (tree: ReplicaTree, offer: SourceOffer)

    /// Its links may lead into `replicated`: the directories of the application that the requester's region copies.
    func offer(for request: PassRequest, as role: HostRole, among replicated: [String]) async throws(PortError)
        -> Source
    {
        let state: ReplicaState = try await load()
        if let reason = state.refusal(of: request, as: role) { throw PortError(.unavailable, reason) }
        guard let lineage = state.lineage else { throw PortError(.damaged, "\(stateFile) is damaged") }
        let tree: ReplicaTree = try await tree(of: state)
        let hasFiles: Bool = try await tree.hasFiles(excluding: definition.exclude ?? [])
        let external: [String] = definition.external?.map(\.path) ?? []
        let omissions: Omissions? = try await tree.omissions(
            excluding: request.exclude,
            allowingLinksTo: replicated + external
        )
        let offer = SourceOffer(
            lineage: lineage,
            epoch: state.epoch,
            predecessor: state.predecessor,
            hasFiles: hasFiles,
            owner: tree.owner,
            formerEpoch: state.formerEpoch,
            isTentative: request.takesOverIn == nil && role.phase != .open && role.phase != .active,
            omissions: omissions
        )
        return (tree, offer)
    }

    // MARK: For operators

    /// Takes the directory as it is now. A standby starts over with its current source, and keeps what differs.
    ///
    /// - Returns: whether it is the source.
    package func accept() async throws -> Bool {
        let known: Epoch = try directories.highestEpoch(of: definition.application)
        try await change { state in
            guard state.isPromoted(in: known), let lineage = state.lineage else {
                state = ReplicaState(epoch: state.epoch, emptySource: .accepted)
                return
            }
            try await tree(of: ReplicaState()).mark(lineage)
            state.mounts = []
        }
        return try await isPromoted(in: known)
    }

    /// The check `files.replication`. It fails only for a fault of this copy: a lost source must not hold a failover.
    package func observe() async -> Observation {
        do throws(PortError) {
            let state: ReplicaState = try await load()
            var observation = Observation(
                outcome: .passed,
                summary: state.isPrimary ? "source since epoch \(state.epoch)" : "no complete pass yet",
                took: .zero
            )
            let faults: String = [state.omitted?.text, state.problem].compactMap(\.self).joined(separator: "; ")
            var warning: String? = faults.isEmpty ? nil : String(faults.prefix(Self.maxProblemLength))
            observation.figures[ReplicationFigure.passFailed.rawValue] = faults.isEmpty ? nil : 1
            if let pass = state.lastPass, pass.boot == (try BootID.current().description) {
                let lag: Duration = SystemTime().instant - pass.instant
                observation.summary = "at most \(lag.roundedText) behind"
                observation.figures[ReplicationFigure.lag.rawValue] = lag.inMilliseconds / 1000
            }
            if state.lineage != nil || warning == nil {
                let tree: ReplicaTree = try await tree(of: state)
                if warning == nil, let kept = await DedicatedThread.run({ tree.divergedFiles }) {
                    warning = "files that only this host had are kept in \(kept); recover what you need, then remove it"
                }
            }
            if let warning, state.omitted?.extent == .unknown {
                return Observation(outcome: .failed, summary: warning, took: .zero, figures: observation.figures)
            }
            return warning.map(observation.warning) ?? observation
        } catch {
            return Observation(outcome: .failed, summary: error.message, took: .zero)
        }
    }

    // MARK: Its state

    /// Deletes the state of directories that agent.yaml no longer has. Anything may happen to their files, so one that
    /// is added again starts over.
    package static func forget(allBut replicas: [Replica], in directories: AgentDirectories) async throws {
        try await DedicatedThread.run {
            for name in try FileManager.default.contentsOfDirectory(atPath: directories.state)
            where name.hasPrefix("directory-") {
                let file: String = "\(directories.state)/\(name)"
                guard !replicas.contains(where: { file.hasPrefix($0.stateFile) }) else { continue }
                try FileManager.default.removeItem(atPath: file)
            }
        }
    }

    /// - Throws: ``PortError/Code/rejected`` if the directory is no longer the one that the state describes.
    private func tree(of state: ReplicaState) async throws(PortError) -> ReplicaTree {
        try await DedicatedThread.run { () throws(PortError) in
            let tree = try ReplicaTree(path)
            let lost: String? =
                state.lineage.map(tree.isMarked) == false ? path : state.mounts.subtracting(tree.mounts).min()
            guard let lost else { return tree }
            let remedy: String = "mount it, or if that is intended, run on its host: \(acceptCommand)"
            throw PortError(.rejected, "\(lost) is not mounted, or was replaced; \(remedy)")
        }
    }

    /// Holds the lock, and stores the state also if the work fails.
    private func change(_ work: (inout ReplicaState) async throws -> Void) async throws {
        let lock: FileLock = try await lock()
        defer { lock.release() }
        let before: ReplicaState = try await load()
        var state: ReplicaState = before
        var failure: (any Error)?
        do { try await work(&state) } catch { failure = error }
        if state != before { try await save(state) }
        if let failure { throw failure }
    }

    private func lock() async throws -> FileLock {
        while true {
            if let lock = try await DedicatedThread.run({ try FileLock.take("\(stateFile).lock", .exclusive) }) {
                return lock
            }
            try await Task.sleep(for: .milliseconds(100))
        }
    }

    private var stateFile: String { "\(directories.state)/directory-\(name).json" }

    private func load() async throws(PortError) -> ReplicaState {
        try await DedicatedThread.run { () throws(PortError) in try SealedFile.read(ReplicaState.self, from: stateFile)
        } ?? ReplicaState()
    }

    private func save(_ state: ReplicaState) async throws(PortError) {
        try await DedicatedThread.run { () throws(PortError) in try SealedFile.write(state, to: stateFile) }
    }

    /// A report has 1 KiB for each check.
    private static let maxProblemLength: Int = 500
}
