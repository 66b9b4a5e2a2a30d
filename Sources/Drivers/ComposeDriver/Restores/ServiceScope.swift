import Domain
import FileDriver
import Ports

// What the restore of one service covers.
extension Staging {
    /// Makes a switch replace what the service writes, and what it reads unless another service writes that.
    mutating func limit(toService name: String, of deployment: Deployment) throws(PortError) {
        guard let service = deployment.service(named: name) else {
            let remedy: String = name.remedy(among: deployment.services.map(\.name))
            throw .worthless("the backup has no service \(name); \(remedy)")
        }
        let others: [Deployment.Service] = deployment.services.filter { $0.name != name }
        let written: [Directory] = others.flatMap(\.mounts).filter { !$0.isReadOnly }.map(\.source)
        let own: [Directory] = service.mounts.filter { !$0.isReadOnly || !$0.source.isWithin(written) }.map(\.source)
        limit(to: own, except: written.filter { $0.isWithin(own) && !own.contains($0) })
    }
}

extension Deployment {
    /// Only these services, with their volumes; everything for `nil`.
    func limited(to names: [String]?) -> Deployment {
        guard let names else { return self }
        var part: Deployment = self
        part.services = services.filter { names.contains($0.name) }
        let mounted: [String] = part.services.flatMap(\.mounts).compactMap(\.volume)
        part.volumes = volumes.filter { mounted.contains($0.key) }
        return part
    }

    /// The services that would keep the old data if it were replaced while they run.
    func users(of staging: Staging) -> [String] {
        let replaced: [Directory] = staging.replaced.map(staging.production(of:))
        return services.filter { service in
            service.mounts.contains { $0.source.isWithin(replaced) && !$0.source.isWithin(staging.preserved) }
        }.map(\.name)
    }

    /// A service that was added after the backup may keep its data below a mount of the `restored` one.
    func requireOwnData(besides restored: Deployment, _ staging: Staging) throws(PortError) {
        let replaced: [Directory] = staging.replaced.map(staging.production(of:))
        let shared: [Directory] = restored.services.flatMap(\.mounts).map { staging.production(of: $0.source) }
        for service in services where restored.service(named: service.name) == nil {
            for path in service.mounts.filter({ !$0.isReadOnly }).map(\.source)
            where path.isWithin(replaced) && !path.isWithin(staging.preserved) && !shared.contains(path) {
                throw PortError(
                    .rejected,
                    "that would replace \(path) of \(service.name) too; choose a later time, or use --file"
                )
            }
        }
    }

    /// A namespace ends with its container, and a Compose file cannot join one of a service that it lacks.
    func requireOwnNamespaces(of names: [String]) throws(PortError) {
        for service in services {
            for key in ["network_mode", "pid", "ipc"] where service.model.text(key).hasPrefix("service:") {
                let owner = String(service.model.text(key).trimmingPrefix("service:"))
                guard names.contains(service.name) || names.contains(owner) else { continue }
                throw PortError(.rejected, "\(service.name) shares a namespace of \(owner); restore the whole project")
            }
        }
    }

    /// Compose would otherwise create such a network again if its settings have changed, and cut off the other services.
    mutating func adopt(networks present: [String]) {
        for (key, network) in model.entries("networks") where present.contains(network.text("name")) {
            model.set("networks", key, ["name": .text(network.text("name")), "external": true])
        }
    }
}
