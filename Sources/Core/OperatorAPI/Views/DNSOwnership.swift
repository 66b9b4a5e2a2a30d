import Domain

/// What a standalone run finds at a group of DNS records (safety contract, 3.8).
package enum DNSOwnership: Hashable, Sendable {
    /// It may change them. The region is where a standalone run has last pointed them, if any has.
    /// The obstacles and warnings are those of the preflight.
    case available(pointingTo: RegionID?, obstacles: [String], warnings: [String])
    /// A cluster manages them.
    case guarded(evidence: String)
    /// They cannot be read or changed.
    case unusable(reason: String, pointingTo: RegionID?)
}
