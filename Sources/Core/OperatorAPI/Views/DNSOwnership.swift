import Domain

/// What a standalone run finds at a group of DNS records (safety contract, 3.8).
package enum DNSOwnership: Hashable, Sendable {
    /// It may change them. The region is where a standalone run has last pointed them, if any has.
    case available(pointingTo: RegionID?)
    /// A cluster manages them.
    case guarded(evidence: String)
    /// They cannot be read or changed.
    case unusable(reason: String)
}
