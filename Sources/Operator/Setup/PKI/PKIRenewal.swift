import ArgumentParser
import Client
import Cryptography
import Domain
import OperatorAPI

/// `holdfast pki enable-renewal`.
struct PKIEnableRenewalCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "enable-renewal",
        abstract: "Creates the issuer with which controllers renew certificates.",
        discussion: """
            Agents and controllers then renew their own certificates halfway through their lifetime. The issuer, which \
            signs these renewals, cannot add new identities or renew an operator's certificate. holdfast init enables \
            renewal for new clusters.
            """
    )

    @OptionGroup var pki: PKIOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let directory: PKIDirectory = pki.directory
        try directory.enableRenewal()
        let message: String = """
            the issuer is ready: copy \(directory.issuerFile).crt and \(directory.issuerFile).key to /etc/holdfast on \
            each controller, the key readable only by the user holdfast
            """
        try output.confirm(OperatorAnswer(.done, message), in: environment)
    }
}

extension PKIDirectory {
    /// The issuer that all controllers share, without `.crt` or `.key`.
    var issuerFile: String { "\(path)/issuer" }
    var hasIssuer: Bool { TextFile.exists("\(issuerFile).crt") }

    /// Creates the issuer, unless it exists.
    func enableRenewal() throws(CommandFailure) {
        try change { (_, authority) throws(CommandFailure) in
            guard !hasIssuer else { return }
            try CommandFailure.wrapping { () throws(CryptographyError) in
                let issuer: IssuedCertificate = try authority.issueIntermediate(
                    name: "renewal issuer",
                    uris: [Renewal.issuerURI]
                )
                try PEMFile.replace("\(issuerFile).key", issuer.keyPEM.text, access: .ownerOnly)
                try PEMFile.replace("\(issuerFile).crt", issuer.certificatePEM, access: .everyone)
            }
        }
    }

    /// Issues the intermediate CA with which an etcd member renews its newest certificate. etcd accepts whatever that signs, so it
    /// is revoked together with the certificate.
    func issueIntermediate(for member: ControllerID) throws(CommandFailure) -> IssuedCertificate {
        try change { (index, authority) throws(CommandFailure) in
            guard let place = index.certificates.lastIndex(where: { $0.name == member.rawValue }) else {
                throw CommandFailure(.failed, "\(indexFile) has no certificate of \(member): restore it from a backup")
            }
            let issuer: IssuedCertificate = try CommandFailure.wrapping { () throws(CryptographyError) in
                try authority.issueIntermediate(name: "issuer of \(member)", uris: [])
            }
            index.certificates[place].issuerSerial = issuer.certificate.serial.hex
            try write(index)
            return issuer
        }
    }

    /// Whether the holder can renew this certificate, which may then be in use after its expiry.
    func isRenewable(_ entry: PKIIndex.Entry) -> Bool {
        entry.revokedAt == nil && (entry.issuerSerial != nil || entry.kind != .operator && hasIssuer)
    }
}
