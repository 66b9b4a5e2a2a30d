import Domain
import Host
import NFTables

/// A fence's tables in the kernel: installs them, changes their permission, and reads back what is really there. All of it blocks.
struct InstalledRuleset: Sendable {
    private var ruleset: NFTablesRuleset
    private let clock = SystemTime()
    /// The rules as the kernel printed them right after their installation.
    private var installed: [Table: [String]] = [:]
    /// Since when they have been in place without a break, as far as is known.
    private var installedAt: Instant?

    init(_ ruleset: NFTablesRuleset) { self.ruleset = ruleset }

    /// Without that of the family `bridge`, where the kernel lacks it.
    private var tables: [Table] { ruleset.tables.filter { installed[$0] != nil } }

    /// Removes the permission, and restores the rules if they were changed.
    ///
    /// - Returns: whether the fence was closed already; `nil` the first time, when there is nothing to compare it with.
    mutating func close(by filter: PacketFilter) throws(FilterFailure) -> Bool? {
        let isKnown = installedAt != nil
        if try isIntact(by: filter), try permissions(by: filter).allSatisfy({ $0 == nil }) { return true }
        try restore(by: filter)
        try filter.commit(ruleset.closing(of: tables))
        return isKnown ? false : nil
    }

    /// Permits writes until the deadline, and at most `limit` beyond it. Restores the rules if they were changed.
    ///
    /// - Returns: whether the permission had expired before; `nil` if it is not in effect now.
    mutating func permit(
        until deadline: Instant,
        within limit: Duration,
        by filter: PacketFilter
    ) throws(FilterFailure) -> Bool? {
        try restore(by: filter, with: Permission(deadline: deadline, limit: limit))
        if deadline == .never, try failsOpen(by: filter) { return false }
        // Tables that had to be made again were missing, and let everything through.
        let isNew = installedAt.map { clock.instant - $0 < limit } ?? true
        try filter.commit(ruleset.beginningOfRenewal(within: limit))
        let hasLapsed = try permissions(by: filter).contains(nil) && !isNew
        let rest = clock.instant.duration(to: deadline)
        guard rest >= PacketFilter.tick else { return nil }
        try filter.commit(ruleset.endOfRenewal(for: deadline == .never ? nil : rest, of: tables))
        if deadline == .never { return try failsOpen(by: filter) ? hasLapsed : nil }
        let latest = deadline + limit + PacketFilter.tick
        let asked = clock.instant
        let isInEffect = try permissions(by: filter).allSatisfy { $0?.expiresIn.map { asked + $0 <= latest } ?? false }
        return isInEffect ? hasLapsed : nil
    }

    private func failsOpen(by filter: PacketFilter) throws(FilterFailure) -> Bool {
        try permissions(by: filter).allSatisfy { $0 != nil && $0?.expiresIn == nil }
    }

    private func permissions(by filter: PacketFilter) throws(FilterFailure) -> [PacketFilter.Element?] {
        try tables.map { table throws(FilterFailure) in
            try filter.element(TimedSet.tcp, of: NFTablesRuleset.lease, in: table)
        }
    }

    // MARK: Rules

    private struct Permission {
        let deadline: Instant
        let limit: Duration
    }

    private func isIntact(by filter: PacketFilter) throws(FilterFailure) -> Bool {
        for table in tables where try filter.rules(of: table) != installed[table] { return false }
        return installedAt != nil
    }

    /// A renewal changes no rule otherwise: before Linux 6.4 that validates all other tables too.
    private mutating func restore(by filter: PacketFilter, with permission: Permission? = nil) throws(FilterFailure) {
        guard try !isIntact(by: filter) else { return }
        installedAt = nil
        ruleset.adapt(to: filter)
        try install(ruleset.inet, by: filter, with: permission)
        do throws(FilterFailure) {
            if ruleset.tables.contains(ruleset.bridge) {
                try install(ruleset.bridge, by: filter, with: permission)
            } else if try filter.rules(of: ruleset.bridge) != nil {
                // From an earlier definition of the fence.
                try filter.commit(ruleset.removal(of: ruleset.bridge))
            }
        } catch {
            // Only the fence inside the database then stops clients on a bridge.
            guard error.isUnsupported, installed[ruleset.bridge] == nil else { throw error }
        }
        installedAt = clock.instant
    }

    private mutating func install(_ table: Table, by filter: PacketFilter, with permission: Permission?)
        throws(FilterFailure)
    {
        if permission.map({ installOpen(table, by: filter, with: $0) }) != true {
            do throws(FilterFailure) { try filter.commit(ruleset.installation(of: table)) } catch {
                // A table of another structure cannot be repaired in place.
                try filter.commit(ruleset.removal(of: table) + ruleset.installation(of: table))
            }
        }
        installed[table] = try filter.rules(of: table) ?? []
    }

    /// Installs the rules and the permission in one transaction: between two, the active region would reset its clients.
    ///
    /// - Returns: whether that has succeeded.
    private func installOpen(_ table: Table, by filter: PacketFilter, with permission: Permission) -> Bool {
        for _ in 0..<Self.maxOpenInstallations {
            do throws(FilterFailure) {
                try filter.commit(ruleset.preparationOfRenewal + ruleset.beginningOfRenewal(within: permission.limit))
                let rest: Duration = clock.instant.duration(to: permission.deadline)
                guard rest >= PacketFilter.tick else { return false }
                let renewal: [Change] = ruleset.endOfRenewal(
                    for: permission.deadline == .never ? nil : rest,
                    of: [table]
                )
                try filter.commit(ruleset.installation(of: table) + renewal)
                return true
            } catch {
                guard error.isMissing else { return false }
            }
        }
        return false
    }

    /// An attempt fails if it is late, or if the ruleset is flushed again meanwhile, as in a restart of the firewall.
    private static let maxOpenInstallations: Int = 5
}

extension NFTablesRuleset {
    /// Leaves out what the kernel forbids: some allow no rule to change a packet within a user namespace.
    mutating func adapt(to filter: PacketFilter) {
        let trial: [Change] = [
            .addTable(inet), .addChain("trial", nil, in: inet), .addRule([.turnIntoReset], to: "trial", in: inet),
        ]
        rewritesPackets = (try? filter.check(trial)) != nil
    }
}
