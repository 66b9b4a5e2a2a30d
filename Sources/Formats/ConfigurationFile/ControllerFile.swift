import Domain
import Ports

/// A controller's identity and data directory, from controller.yaml or, by default, its certificate. Programs that work
/// in the controller's place need it too.
package struct ControllerFile: Sendable {
    /// The relevant keys of the file.
    package struct Section: Codable, Sendable {
        var cluster: String?
        var id: ControllerID?
        var dataDirectory: ConfiguredPath?
        var tls: CertificateSection?
        /// The shared store of three or five controllers; a single one keeps everything in its data directory.
        var etcd: EtcdSection?

        private enum CodingKeys: String, CodingKey {
            case cluster, id, tls, etcd
            case dataDirectory = "data_dir"
        }
    }

    package let cluster: String
    package let id: ControllerID
    package let dataDirectory: ConfiguredPath
    package let tls: CertificateFiles
    package let etcd: EtcdSection?
    /// Renews the certificates of agents and of this controller.
    package let issuer: IssuerFiles
    /// Renews the certificate of this controller's etcd member.
    package let etcdIssuer: IssuerFiles

    package static let defaultPath = "/etc/holdfast/controller.yaml"
    /// As the controller's unit creates it.
    package static let defaultDataDirectory = "/var/lib/holdfast/controller"

    /// The certificate is read only if the file does not name cluster and id: a controller that is restored may have none.
    ///
    /// - Parameters:
    ///   - section: what the file says.
    ///   - path: the file.
    /// - Throws: ``PortError/Code/rejected`` if the certificate is needed and does not help.
    package init(_ section: Section, in path: String) throws(PortError) {
        dataDirectory = section.dataDirectory ?? ConfiguredPath(Self.defaultDataDirectory)
        tls = CertificateFiles(section.tls, of: "controller", beside: path, state: dataDirectory.path)
        if let cluster = section.cluster, let id = section.id {
            (self.cluster, self.id) = (cluster, id)
        } else {
            let certified = try tls.controller(section.id, in: section.cluster)
            (cluster, id) = (certified.cluster, certified.id)
        }
        issuer = IssuerFiles("issuer", beside: path)
        etcdIssuer = IssuerFiles("etcd-issuer", beside: path)
        etcd = section.etcd
    }

    /// Reads the file of a controller that does not run.
    package static func read(_ path: String) throws(PortError) -> ControllerFile {
        try ControllerFile(ConfigurationFile.read(Section.self, from: path, unknownKeys: .ignored), in: path)
    }
}

/// The section `etcd:` of controller.yaml: how the etcd of three or five controllers is reached.
package struct EtcdSection: Hashable, Sendable, Codable {
    /// URLs of its members, the nearest first.
    package var endpoints: [String]
    /// The CAs that its certificates come from; the system's without.
    package var trust: ConfiguredPath?
    package var certificate: ConfiguredPath?
    package var key: ConfiguredPath?
    package var user: String?
    package var passwordFile: ConfiguredPath?
    /// The controllers of a cluster that does not exist yet. Later, the set is changed by command only.
    package var initialControllers: [ControllerID]?
    /// After how long without a heartbeat another controller takes the leadership.
    package var leaderSilence: ConfiguredDuration?

    private enum CodingKeys: String, CodingKey {
        case endpoints, trust, certificate, key, user
        case passwordFile = "password_file"
        case initialControllers = "initial_controllers"
        case leaderSilence = "leader_silence"
    }
}
