import Cryptography
import Domain
import Ports
import TLS

/// The section `tls:`. A file that it leaves out has its usual name, beside the configuration file.
package struct CertificateSection: Hashable, Sendable, Codable {
    var certificate: ConfiguredPath?
    var key: ConfiguredPath?
    var trust: ConfiguredPath?
    var revocationList: ConfiguredPath?

    private enum CodingKeys: String, CodingKey {
        case certificate, key, trust
        case revocationList = "revocation_list"
    }
}

/// Which certificate files a program of this cluster uses.
package struct CertificateFiles: Hashable, Sendable {
    package var certificate: ConfiguredPath
    package var key: ConfiguredPath
    /// The cluster's own CA.
    package var trust: ConfiguredPath
    package var revocationList: ConfiguredPath?
    /// Where the program keeps its renewed certificate.
    private var renewed: String?
}

extension CertificateFiles {
    /// - Parameters:
    ///   - section: what the configuration says of them.
    ///   - program: `agent` or `controller`, after which its files are usually named.
    ///   - file: the configuration file.
    ///   - state: the directory in which the program keeps its state.
    package init(_ section: CertificateSection?, of program: String, beside file: String, state: String? = nil) {
        renewed = state.map { "\($0)/renewed.pem" }
        certificate = section?.certificate ?? ConfiguredPath("\(program).crt", beside: file)
        key = section?.key ?? ConfiguredPath("\(program).key", beside: file)
        trust = section?.trust ?? ConfiguredPath("ca.crt", beside: file)
        let defaultRevocationList = ConfiguredPath("ca.crl", beside: file)
        // A configuration that names its CA explicitly has always had to name its revocation list too.
        let hasDefaultRevocationList = section?.trust == nil && defaultRevocationList.exists
        revocationList = section?.revocationList ?? (hasDefaultRevocationList ? defaultRevocationList : nil)
    }

    /// Both sides show certificates of the cluster's own CA.
    package var mutualTLS: TLSConfiguration {
        .mutual(
            identity: TLSConfiguration.Identity(
                certificateFile: certificate.path,
                keyFile: key.path,
                renewedFile: renewed
            ),
            trustFile: trust.path,
            revocationListFile: revocationList?.path
        )
    }
}

// MARK: The holder

/// An agent, as its certificate names it.
package struct CertifiedAgent: Hashable, Sendable, CustomStringConvertible {
    package var cluster: String
    package var region: RegionID
    package var id: AgentID

    package var description: String { PeerIdentity.agent(region: region, id: id).uri(cluster: cluster) }
}

/// A controller, as its certificate names it.
package struct CertifiedController: Hashable, Sendable, CustomStringConvertible {
    package var cluster: String
    package var id: ControllerID

    package var description: String { PeerIdentity.controller(id).uri(cluster: cluster) }
}

extension CertificateFiles {
    /// The agent that holds the certificate.
    ///
    /// A certificate that was issued to another holder is refused: peers would refuse it later with a less helpful message.
    ///
    /// - Parameters:
    ///   - id: what the configuration says of it; likewise the others.
    ///   - region: `nil` if the configuration does not say it.
    ///   - cluster: the name of its cluster.
    /// - Returns: it.
    /// - Throws: ``PortError/Code/rejected`` if the two do not agree, and for a file that has no certificate.
    package func agent(_ id: AgentID?, of region: RegionID?, in cluster: String?) throws(PortError) -> CertifiedAgent {
        let (certifiedCluster, holder) = try holder
        guard case .agent(let certifiedRegion, let certifiedID) = holder else {
            throw refusal("is the certificate of \(holder.uri(cluster: certifiedCluster)), and not of an agent")
        }
        let certified = CertifiedAgent(cluster: certifiedCluster, region: certifiedRegion, id: certifiedID)
        let wanted = CertifiedAgent(
            cluster: cluster ?? certifiedCluster,
            region: region ?? certifiedRegion,
            id: id ?? certifiedID
        )
        guard certified == wanted else { throw disagreement(certified, wanted, "cluster, region and id") }
        return certified
    }

    /// The controller that holds the certificate; as ``agent(_:of:in:)``.
    package func controller(_ id: ControllerID?, in cluster: String?) throws(PortError) -> CertifiedController {
        let (certifiedCluster, holder) = try holder
        guard case .controller(let certifiedID) = holder else {
            throw refusal("is the certificate of \(holder.uri(cluster: certifiedCluster)), and not of a controller")
        }
        let certified = CertifiedController(cluster: certifiedCluster, id: certifiedID)
        let wanted = CertifiedController(cluster: cluster ?? certifiedCluster, id: id ?? certifiedID)
        guard certified == wanted else { throw disagreement(certified, wanted, "cluster and id") }
        return certified
    }

    private var holder: (cluster: String, identity: PeerIdentity) {
        get throws(PortError) {
            let uris: [String]
            do throws(CryptographyError) {
                uris = try Certificate(pem: String(decoding: try PEMFile.read(certificate.path), as: UTF8.self)).uris
            } catch  where error.code == .file {
                throw PortError(.rejected, "\(error.message): put the certificate there, or name it as tls.certificate")
            } catch {
                throw PortError(.rejected, "\(certificate): \(error.message)")
            }
            for uri in uris {
                let parts = uri.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
                guard parts.count == 4, let identity = PeerIdentity(uri: uri, cluster: String(parts[2])) else {
                    continue
                }
                return (String(parts[2]), identity)
            }
            throw refusal("names no program of a cluster")
        }
    }

    private func disagreement<Holder>(_ certified: Holder, _ wanted: Holder, _ keys: String) -> PortError {
        let problem = "is the certificate of \(certified), but the configuration says \(wanted)"
        return refusal(problem, fix: "use the right certificate, or fix \(keys)")
    }

    private func refusal(_ problem: String, fix: String = "use the right certificate") -> PortError {
        PortError(.rejected, "\(certificate) \(problem): \(fix)")
    }
}

extension TLSConfiguration.Identity {
    /// What a section of a configuration file names as `certificate` and `key`; `nil` if it names neither.
    ///
    /// - Throws: ``PortError`` `.rejected` for one without the other.
    package init?(_ certificate: ConfiguredPath?, _ key: ConfiguredPath?, of section: String) throws(PortError) {
        switch (certificate, key) {
        case (nil, nil): return nil
        case (let certificate?, let key?): self.init(certificateFile: certificate.path, keyFile: key.path)
        case (_?, nil):
            throw PortError(.rejected, "\(section).certificate: name its key too, as \(section).key")
        case (nil, _?):
            throw PortError(.rejected, "\(section).key: name its certificate too, as \(section).certificate")
        }
    }
}
