import Client
import Cryptography
import Domain

// What bundles carry for automatic renewal.
extension ClusterDirectory {
    /// The issuer, for a controller; none while renewal is off.
    func issuerFiles() throws(CommandFailure) -> [HostFile] {
        guard pki.hasIssuer else { return [] }
        return [
            HostFile("issuer.key", try read("\(pki.issuerFile).key"), owner: HostFile.controllerUser),
            HostFile("issuer.crt", try read("\(pki.issuerFile).crt")),
        ]
    }

    /// A new certificate for an etcd member, and its issuer, in the order in which to write them.
    ///
    /// Under the CA of an earlier release etcd would refuse an issuer. The certificate then lasts as long as that CA.
    func etcdCertificates(of member: ControllerID, names: AlternativeNames, _ now: Timestamp) throws(CommandFailure)
        -> [HostFile]
    {
        let own: PKIDirectory = etcdAuthority
        let renews: Bool = try own.change { _, authority in authority.allowsIntermediates }
        let days: Int? = renews ? nil : Int((try own.certificate().notAfter - now) / CertificateLifetime.day)
        let issued: (certificate: String, key: String) = try issue(
            .controller(member),
            names: names,
            by: own,
            days: days,
            now
        )
        let files: [HostFile] = [
            HostFile("etcd.crt", issued.certificate), HostFile("etcd.key", issued.key, owner: HostFile.controllerUser),
        ]
        guard renews else { return files }
        let issuer: IssuedCertificate = try own.issueIntermediate(for: member)
        return files + [
            HostFile("etcd-issuer.key", issuer.keyPEM.text, owner: HostFile.controllerUser),
            HostFile("etcd-issuer.crt", issuer.certificatePEM),
        ]
    }

    /// Gives a controller the issuer if it lacks it, and a new certificate for etcd if that lasts only a year.
    func renewIssuers(in model: inout HostModel, _ now: Timestamp) throws(CommandFailure) {
        if model.hasController, model.file("issuer.crt") == nil { model.add(try issuerFiles(), for: .controller) }
        guard model.file("etcd-issuer.crt") != nil, let pem = model.file("etcd.crt") else { return }
        let old: Certificate = try CommandFailure.wrapping { () throws(CryptographyError) in try Certificate(pem: pem) }
        guard let entry = try etcdAuthority.index().certificates.first(where: { $0.serial == old.serial.hex }) else {
            let file: String = bundleFile(model.host)
            throw CommandFailure(.failed, "\(file) has a certificate that \(etcdAuthority.path) has not issued")
        }
        model.add(try etcdCertificates(of: ControllerID(entry.name), names: old.names, now), for: .controller)
    }
}
