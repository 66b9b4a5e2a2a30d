import Cryptography
import Domain

/// A controller, and where it runs.
struct ControllerSeat: Hashable, Sendable {
    let id: ControllerID
    let region: RegionID
    let host: HostAddress

    /// What its certificates have to name.
    var names: AlternativeNames {
        host.address == nil
            ? AlternativeNames(dnsNames: [host.description]) : AlternativeNames(addresses: [host.description])
    }
}

/// The one or three controllers of a cluster, and their files. Each of three has a member of etcd on its host.
struct ControllerSeats: Hashable, Sendable {
    let all: [ControllerSeat]

    static let port: UInt16 = 7420

    var isSingle: Bool { all.count == 1 }

    /// As agent.yaml and an operator's config.yaml have it.
    var line: String { "controllers: [\(all.map { "\"\($0.host)\"" }.joined(separator: ", "))]" }

    /// controller.yaml.
    func configuration(of seat: ControllerSeat) -> String {
        "region: \(seat.region)\n\(Self.backups)" + (isSingle ? "" : etcdSettings(of: seat, initial: all.map(\.id)))
    }

    static let backups = "backup_dir: /var/lib/holdfast/controller/backups\n"

    /// The last lines of controller.yaml: how it finds the others.
    func etcdSettings(of seat: ControllerSeat, initial: [ControllerID]) -> String {
        let endpoints = ([seat] + others(seat)).map { "\"\(clientURL($0))\"" }.joined(separator: ", ")
        let first = initial.map { "\"\($0)\"" }.joined(separator: ", ")
        return """
            advertise: "\(seat.host.inURL):\(Self.port)"
            etcd:
              endpoints: [\(endpoints)]
              trust: etcd-ca.crt
              certificate: etcd.crt
              key: etcd.key

            """ + (initial.isEmpty ? "" : "  initial_controllers: [\(first)]\n")
    }
}
