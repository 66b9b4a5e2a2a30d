import Domain
import Host
import Logging
import NFTables
import Ports
import Synchronization

/// A fence in the kernel's packet filter. Its permission expires by itself, even when the agent is dead or hangs.
///
/// It cuts the network only: a server may still carry out what it received before the cut, but no client gets the result. Flushing the
/// whole ruleset (`systemctl reload nftables`) removes its tables. Every call restores them, and the ``Backstop`` holds meanwhile.
/// Kernel timers stand still while the host is suspended, so call ``close()`` at once on resume.
package actor NFTablesFence: Fence {
    nonisolated let ruleset: NFTablesRuleset
    private nonisolated let filter: FilterThread
    private nonisolated let kernel: Kernel
    private nonisolated let settled: FenceDescription
    private let limit: Duration
    private let clock = SystemTime()
    private let log: Logger
    private var closings = 0
    /// When the permission that the kernel is known to have expires.
    private var permittedUntil = Instant.boot

    private final class Kernel: Sendable {
        /// Only the filter's thread uses it.
        let tables: Mutex<InstalledRuleset>
        /// Only the filter's thread uses it.
        let backstop: Mutex<Backstop>
        /// Why the fence cannot be closed.
        let defect = Mutex<String?>(nil)
        let backstopDefect = Mutex<String?>(nil)

        init(_ ruleset: NFTablesRuleset) {
            tables = Mutex(InstalledRuleset(ruleset))
            backstop = Mutex(Backstop(ruleset))
        }
    }

    /// - Parameters:
    ///   - definition: a fence of that kind.
    ///   - application: the application whose writes it stops.
    ///   - filter: the packet filter of the network namespace to guard.
    ///   - log: the log.
    init(_ definition: FenceDefinition, for application: ApplicationID, in filter: FilterThread = .host, log: Logger) {
        self.filter = filter
        self.log = log
        limit = max(definition.limit?.value ?? .milliseconds(400), PacketFilter.tick)
        ruleset = NFTablesRuleset(
            application: application,
            ports: definition.ports ?? [],
            addresses: definition.addresses ?? [],
            standbys: definition.standbys ?? [],
            localPorts: definition.localPorts ?? []
        )
        kernel = Kernel(ruleset)
        let bound = FenceBound(
            // The two halves of a renewal each have a timeout.
            selfExpiring: [FenceBound.Part("limit", limit), FenceBound.Part("kernel timers", PacketFilter.tick * 2)],
            limit: definition.fenceTimeout.value
        )
        let named = definition.addresses ?? []
        settled = FenceDescription(
            application: application,
            kind: Self.kind,
            bound: bound.total,
            defect: ruleset.defect ?? bound.defect,
            ports: ruleset.ports,
            addresses: named.isEmpty ? HostAddresses.all.sorted().prefix(Self.maxAddresses).map(\.self) : named,
            hasStandbys: !ruleset.standbys.isEmpty
        )
    }

    package nonisolated var description: FenceDescription {
        var description = settled
        description.defect = settled.defect ?? kernel.defect.withLock { $0 }
        description.warning = kernel.backstopDefect.withLock { $0 }.map {
            "a firewall reload can open the fence: \($0)"
        }
        return description
    }

    // MARK: Closing

    /// Removes the permission at once, restores the table if it is gone, and tries until that succeeds. Then disconnects the clients.
    package func close() async {
        var failures = 0
        while case .failure(let failure) = await cut() {
            failures += 1
            if failures == Self.failuresOfDefect {
                kernel.defect.withLock { $0 = "the kernel does not install it: \(failure)" }
                logFailure(of: failure.description)
            }
            await filter.pause(Self.pauseBetweenTries)
        }
        kernel.defect.withLock { $0 = nil }
        await disconnectClients()
    }

    package nonisolated var closesAgainEvery: Duration { .seconds(5) }

    /// Compares the tables with their state after the last close. Any difference means that they were changed by hand.
    package func closeAgain() async -> ClosedAgain {
        switch await cut() {
        case .success(let wasClosed):
            guard wasClosed == false else { return .wasClosed }
            await disconnectClients()
            return .wasOpen
        case .failure(let failure):
            logFailure(of: failure.description)
            return .failed
        }
    }

    private func cut() async -> Result<Bool?, FilterFailure> {
        closings += 1
        permittedUntil = .boot
        let outcome: Result<Bool?, FilterFailure> = await filter.run { [kernel] filter throws(FilterFailure) in
            kernel.backstop.withLock { $0.permit(until: .boot) }
            return try kernel.tables.withLock { tables throws(FilterFailure) in try tables.close(by: filter) }
        }
        await maintainBackstop()
        return outcome
    }

    private func disconnectClients() async {
        let outcome: Result<Void, FilterFailure> = await filter.run { [ruleset] _ throws(FilterFailure) in
            try FencedConnections(ruleset).reset()
        }
        guard case .failure(let failure) = outcome else { return }
        log.warning(
            "idle clients were not disconnected, and get an error only with their next packet",
            metadata: ["application": "\(ruleset.application)", "reason": "\(failure.text)"]
        )
    }

    private func maintainBackstop() async {
        let defect: String? = try? await filter.run { [kernel] _ in kernel.backstop.withLock { $0.maintain() } }.get()
        let previous: String? = kernel.backstopDefect.withLock { exchange(&$0, with: defect) }
        guard let defect, defect != previous else { return }
        log.warning(
            "a firewall reload can open the fence",
            metadata: ["application": "\(ruleset.application)", "reason": "\(defect)"]
        )
    }

    // MARK: Opening

    package func open(until deadline: Instant) async -> Bool { await extend(until: deadline) != .failed }

    /// A renewal that is late or refused is repeated while the earlier permission lasts: a busy host must not cut off clients.
    package func extend(until deadline: Instant) async -> Renewal {
        let (closingsBefore, limit) = (closings, limit)
        let lastTry = min(
            deadline,
            max(permittedUntil, clock.instant + limit * 2),
            clock.instant + LeaseTerms.maxPromise
        )
        var reason = "the lease has ended"
        while clock.instant < lastTry {
            let outcome = await filter.run { [kernel] filter throws(FilterFailure) in
                // As late as the tables may close.
                kernel.backstop.withLock { $0.permit(until: deadline + limit) }
                return try kernel.tables.withLock { tables throws(FilterFailure) in
                    try tables.permit(until: deadline, within: limit, by: filter)
                }
            }
            await maintainBackstop()
            guard closings == closingsBefore else { return .failed }
            switch outcome {
            case .success(let hasLapsed?):
                permittedUntil = deadline
                return hasLapsed ? .afterLapse : .inTime
            case .success(nil): reason = "the permission is not in effect as it was given"
            case .failure(let failure):
                reason = failure.isMissing ? "a renewal took longer than \(limit.text)" : failure.description
            }
            await filter.pause(PacketFilter.tick)
            guard closings == closingsBefore else { return .failed }
        }
        logFailure(of: reason)
        guard deadline != .never || permittedUntil != .never else { return .inTime }
        await close()
        return .failed
    }

    // MARK: Dry runs

    /// Why the kernel would not install the fence; `nil` if it would. This is a dry run.
    func tryInstallation() async -> FilterFailure? {
        let outcome = await filter.run { [ruleset] filter throws(FilterFailure) in
            var adapted: NFTablesRuleset = ruleset
            adapted.adapt(to: filter)
            try filter.check(adapted.removal(of: adapted.inet) + adapted.installation(of: adapted.inet))
        }
        guard case .failure(let failure) = outcome else { return nil }
        return failure
    }

    /// Why the fence would not survive a firewall reload; `nil` if it would. This is a dry run.
    func tryBackstop() async -> String? {
        try? await filter.run { [ruleset] _ in Backstop(ruleset).tryInstallation() }.get()
    }

    private func logFailure(of reason: String) {
        log.error(
            "The packet filter did not take a change of the fence",
            metadata: ["application": "\(ruleset.application)", "reason": "\(reason)"]
        )
    }

    static let kind = "nftables"

    /// A few of very many are enough for advice.
    private static let maxAddresses = 64
    private static let pauseBetweenTries = Duration.milliseconds(100)
    /// A defect withholds grants, which a transient lack of memory should not.
    private static let failuresOfDefect = 10
}
