import Domain
import Host
import Logging
import Ports

/// A fence in the kernel's packet filter. Its permission expires by itself, even when the agent is dead or hangs.
///
/// It cuts the network only. Unix sockets and local jobs are not covered, and a server may still carry out what it
/// received before the cut, but no client gets the result. Flushing the whole ruleset (`systemctl reload nftables`)
/// opens the fence. Every call restores it, so it is open for ``closesAgainEvery`` at most while it should be closed.
/// Kernel timers stand still while the host is suspended, so call ``close()`` at once on resume.
package actor NFTablesFence: Fence {
    package nonisolated let description: FenceDescription

    private let ruleset: NFTablesRuleset
    private let program: [String]
    private let limits: CommandLimits
    private let clock = SystemTime()
    private let log: Logger
    /// The running nft command. There is one at a time, and a close ends the one in its way.
    private var working: CommandRun?
    private var closings = 0
    private var closesAtWork = 0
    /// Runs that were killed but still exist: they may still grant the permission.
    private var stragglers: [CommandRun] = []
    /// When the permission ends that the kernel is known to have; `nil` once a close has begun.
    private var permittedUntil: Instant?

    /// - Parameters:
    ///   - definition: a fence of that kind.
    ///   - application: the application whose writes it stops.
    ///   - program: the nft command. A prefix can choose another network namespace.
    ///   - starting: how long starting nft may take in addition to its limit.
    ///   - log: the log.
    init(
        _ definition: FenceDefinition,
        for application: ApplicationID,
        by program: [String] = ["nft"],
        starting: Duration = CommandLimits.promptStart,
        log: Logger
    ) {
        self.program = program
        self.log = log
        limits = CommandLimits(timeout: definition.limit?.value ?? .milliseconds(400), starting: starting)
        ruleset = NFTablesRuleset(
            application: application,
            ports: definition.ports ?? [],
            addresses: definition.addresses ?? [],
            standbys: definition.standbys ?? []
        )
        let bound = FenceBound(
            selfExpiring: [
                FenceBound.Part("nft limit", limits.bound),
                FenceBound.Part("kernel timer", Self.timerPrecision),
            ],
            limit: definition.fenceTimeout.value
        )
        description = FenceDescription(
            application: application,
            kind: Self.kind,
            bound: bound.total,
            defect: ruleset.defect ?? bound.defect,
            ports: ruleset.ports,
            addresses: ruleset.addresses.isEmpty
                ? HostAddresses.all.sorted().prefix(Self.mostAddresses).map(\.self) : ruleset.addresses,
            hasStandbys: !ruleset.standbys.isEmpty
        )
    }

    /// Removes the permission at once, restores the table if it is gone, and tries until that succeeds.
    package func close() async {
        closings += 1
        closesAtWork += 1
        defer { closesAtWork -= 1 }
        working?.stop()
        while await !cut() { await OwnThread.pause(Self.pauseBetweenTries) }
    }

    package func open(until deadline: Instant) async -> Bool { await lift(until: deadline) }

    /// Renews the rules with the permission: without the rules there is no fence.
    package func extend(until deadline: Instant) async -> Bool { await lift(until: deadline) }

    package nonisolated var closesAgainEvery: Duration { Self.usualClosesAgainEvery }

    /// Compares the table with its state after the last close. Any difference means that it was changed by hand.
    package func closeAgain() async -> ClosedAgain {
        guard closesAtWork == 0 else { return .wasClosed }
        let found = await listing()
        closings += 1
        closesAtWork += 1
        working?.stop()
        let isCut = await cut()
        closesAtWork -= 1
        guard isCut else { return .failed }
        guard let found, let closed = await listing() else { return .wasClosed }
        return found == closed ? .wasClosed : .wasOpen
    }

    enum Trial: Equatable {
        case passed
        /// It passes when it has more time than the fence gives it.
        case slow(limit: Duration)
        case failed(String)
    }

    /// Whether nft would install the fence. It is only asked, and changes nothing.
    func tryInstallation() async -> Trial {
        let command = Command(program + ["--check", "-f", "-"], input: ruleset.installation)
        if await CommandRun(command, limits: limits).runQuietly().0 == .exited(0) { return .passed }
        // A busy moment of the host is no defect of the fence.
        let patient = CommandLimits(timeout: limits.timeout + .seconds(10), starting: CommandLimits.patientStart)
        let (end, lastWords) = await CommandRun(command, limits: patient).runQuietly()
        return end == .exited(0) ? .slow(limit: limits.timeout) : .failed(end.summary(with: lastWords))
    }

    private func lift(until deadline: Instant) async -> Bool {
        guard closesAtWork == 0 else { return false }
        let closingsBefore = closings
        await takeTurn()
        guard closings == closingsBefore, clock.instant < deadline else { return false }
        var end = await permit(until: deadline)
        // The run is gone, so any permission that it granted ends within the bound.
        if end != .exited(0), closings == closingsBefore, stragglers.isEmpty { end = await permit(until: deadline) }
        guard closings == closingsBefore else { return false }
        if end == .exited(0) { permittedUntil = deadline }
        // A busy host must not cut off clients while the earlier permission lasts: the next renewal may be in time.
        let isOnlySlow = end == .timedOut && stragglers.isEmpty
        if end == .exited(0) || isOnlySlow, let permittedUntil, clock.instant < permittedUntil,
            permittedUntil <= deadline
        {
            return true
        }
        await close()
        return false
    }

    private func permit(until deadline: Instant) async -> CommandEnd {
        let rest = clock.instant.duration(to: deadline)
        guard rest > .zero else { return .timedOut }
        return await nft(ruleset.installation + ruleset.opening(for: rest))
    }

    /// Whether the permission is certainly removed, so that no run that was left behind can grant it again.
    private func cut() async -> Bool {
        permittedUntil = nil
        stragglers.removeAll(where: \.isGone)
        let mayComeBack = !stragglers.isEmpty
        if await nft(ruleset.installation + ruleset.closing) == .exited(0) { return !mayComeBack }
        // A table that the batch does not expect cannot be repaired in place.
        return await nft(ruleset.replacement) == .exited(0) && !mayComeBack
    }

    /// The table as nft prints it, empty if there is none; `nil` if it cannot be read.
    private func listing() async -> String? {
        await takeTurn()
        let run = CommandRun(Command(program + ["-f", "-"], input: ruleset.listing), limits: limits)
        working = run
        let printed = OutputTail(size: Self.longestListing)
        let end = await run.run(output: { printed.append($0) })
        working = nil
        switch end {
        case .exited(0): return printed.text
        case .exited: return ""
        case .signalled, .timedOut, .stopped, .notStarted, .leftBehind: return nil
        }
    }

    private func nft(_ batch: String) async -> CommandEnd {
        await takeTurn()
        let run = CommandRun(Command(program + ["-f", "-"], input: batch), limits: limits)
        working = run
        let (end, lastWords) = await run.runQuietly()
        working = nil
        if !run.isGone { stragglers.append(run) }
        if end == .exited(0) { return end }
        log.error(
            "The packet filter did not take a change of the fence",
            metadata: ["application": "\(ruleset.application)", "reason": "\(end.summary(with: lastWords))"]
        )
        return end
    }

    private func takeTurn() async {
        while working != nil { await OwnThread.pause(Self.pauseForTurn) }
    }

    /// A few of very many are enough for advice.
    private static let mostAddresses = 64

    static let kind = "nftables"

    /// How late the kernel may end a permission: it checks its tick counter with every packet, and a tick is 10 ms at
    /// most (HZ=100). Measured with HZ=250: 4 ms.
    private static let timerPrecision = Duration.milliseconds(10)
    private static let usualClosesAgainEvery = Duration.seconds(5)
    /// Two thousand addresses take about as long.
    private static let longestListing = 65_536
    private static let pauseForTurn = Duration.milliseconds(2)
    private static let pauseBetweenTries = Duration.milliseconds(100)
}
