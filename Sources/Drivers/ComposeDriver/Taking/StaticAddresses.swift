import Domain
import Glibc

extension Deployment {
    /// Why a service may fail to start again. Docker does not reserve a static address while its container is stopped, and
    /// gives the lowest free one to any other (docker/compose issue 11899).
    var addressConflict: String? {
        for (network, settings) in model.entries("networks").sorted(by: { $0.key < $1.key }) {
            let members: [Service] = services.filter { !$0.isIdle && $0.model.entries("networks")[network] != nil }
            let pools: [String] = settings.items("ipam", "config").map { $0["ip_range"]?.string ?? $0.text("subnet") }
            guard let first = pools.firstNonNil(\.ipv4Number) else { continue }
            let fixed: [Int] = members.compactMap { $0.address(in: network) }
            for service in members {
                guard let address = service.address(in: network), address >= first else { continue }
                let later: Set<String> = started(after: service)
                let rivals: [Service] = members.filter { $0.address(in: network) == nil && !later.contains($0.name) }
                // The gateway takes one too.
                let taken: Int =
                    1 + fixed.count { (first..<address).contains($0) } + rivals.map(\.replicas).reduce(0, +)
                guard let rival = rivals.first, address - first <= taken else { continue }
                let remedy: String =
                    "give \(rival.name) an ipv4_address too, or give the network \(network) an ip_range above that address"
                return "after a restart, \(rival.name) could take the static address of \(service.name); \(remedy)"
            }
        }
        return nil
    }

    private func started(after service: Service) -> Set<String> {
        var names: Set<String> = [service.name]
        for other in tiers.joined() where !names.isDisjoint(with: other.dependencies) { names.insert(other.name) }
        return names
    }
}

extension Deployment.Service {
    fileprivate var replicas: Int { (model["scale"] ?? model[["deploy", "replicas"]])?.int ?? 1 }

    fileprivate func address(in network: String) -> Int? { model.text("networks", network, "ipv4_address").ipv4Number }
}

extension String {
    /// Of an address, or of the first in a subnet.
    fileprivate var ipv4Number: Int? {
        var address = in_addr()
        return inet_pton(AF_INET, String(prefix { $0 != "/" }), &address) == 1
            ? Int(UInt32(bigEndian: address.s_addr)) : nil
    }
}
