import Domain
import NFTables

extension FenceDefinition {
    /// Whether it can guard containers that have addresses of their own.
    package var guardsContainers: Bool { kind == .nftables && addresses?.isEmpty == false && (standbys ?? []).isEmpty }

    /// Why it does not cover the containers with these addresses and ports, each with its fix.
    ///
    /// An address outside the engine's `pools` comes from a fixed subnet, which is the same in every region.
    package func gaps(forContainersAt used: [String], ports listening: [Int], pools: [String], at key: String)
        -> [String]
    {
        let guarded: [AddressPrefix] = (addresses ?? []).compactMap(AddressPrefix.init)
        func overlaps(_ text: String) -> Bool {
            guard let other = AddressPrefix(text) else { return false }
            return guarded.contains { $0.contains(other.address) || other.contains($0.address) }
        }
        var gaps: [String] = []
        if let pool = pools.first(where: overlaps) {
            gaps.append(
                "Docker assigns \(pool) to any project; use a subnet outside it, in \(key).addresses and in the Compose file"
            )
        }
        if let address = used.first(where: { !overlaps($0) }) {
            let prefixes: String = (addresses ?? []).joined(separator: " or ")
            gaps.append(
                "the container at \(address) is outside \(key).addresses; give each network of the Compose file a subnet within \(prefixes) (ipam.config), and recreate the project"
            )
        }
        let closed: Set<Int> = Set((ports ?? []).map { Int($0) })
        if let port = listening.first(where: { !closed.contains($0) }) {
            gaps.append(
                "a container listens on port \(port); set \(key).ports to \(closed.union(listening).sorted()), and restart the agent"
            )
        }
        return gaps
    }
}
