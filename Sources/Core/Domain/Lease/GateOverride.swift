/// What a named operator may override for one run: a gate, or a finding. A loss is overridden by the accepted amount,
/// or, if it is unknown, by accepting any loss.
package enum GateOverride: RawRepresentable, Hashable, Codable, Sendable {
    case targetHealth
    case readiness
    case unknownLoss
    /// The target's database was a primary itself: what the source wrote is not there. If the source's database is
    /// lost, a failover with this override is a rollback: the old primary accepts writes again.
    case oldPrimary
    /// A backup or its restored copy is suspect, and is to be restored anyway.
    case suspectBackup
    /// Sets of backups that are restored together are further apart in time than the scenario's `skew`.
    case skew
    /// The findings that the pattern matches are accepted.
    case finding(FindingPattern)

    /// Those that name a gate.
    package static let gates: [GateOverride] = [
        .targetHealth, .readiness, .unknownLoss, .oldPrimary, .suspectBackup, .skew,
    ]

    package init?(rawValue: String) {
        let gate: GateOverride? = Self.gates.first { $0.rawValue == rawValue }
        guard let override = gate ?? FindingPattern(rawValue: rawValue).map(Self.finding) else { return nil }
        self = override
    }

    package var rawValue: String {
        switch self {
        case .targetHealth: "target-health"
        case .readiness: "readiness"
        case .unknownLoss: "unknown-loss"
        case .oldPrimary: "old-primary"
        case .suspectBackup: "suspect-backup"
        case .skew: "skew"
        case .finding(let pattern): pattern.rawValue
        }
    }
}

extension [GateOverride] {
    /// The findings that they accept.
    package var acceptedFindings: [FindingPattern] {
        compactMap { if case .finding(let pattern) = $0 { pattern } else { nil } }
    }
}
