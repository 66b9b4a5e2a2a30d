import Cryptography
import Ports

/// An intermediate CA beside controller.yaml. Its presence turns automatic renewal on.
package struct IssuerFiles: Sendable {
    private let certificate: ConfiguredPath
    private let key: ConfiguredPath

    init(_ name: String, beside file: String) {
        certificate = ConfiguredPath("\(name).crt", beside: file)
        key = ConfiguredPath("\(name).key", beside: file)
    }

    package var isInstalled: Bool { certificate.exists }

    /// Reads the files; `nil` if they are not installed.
    ///
    /// - Throws: ``PortError/Code/rejected`` if they cannot be used.
    package func load() throws(PortError) -> CertificateAuthority? {
        guard isInstalled else { return nil }
        do throws(CryptographyError) {
            return try CertificateAuthority(
                certificatePEM: String(decoding: try PEMFile.read(certificate.path), as: UTF8.self),
                keyPEM: Secret(try PEMFile.read(key.path))
            )
        } catch {
            throw PortError(
                .rejected,
                "\(certificate): \(error.message): install it and its key again, readable by the controller"
            )
        }
    }

    /// The result for `--check`; none if the files are not installed.
    package var findings: [SetupFinding] {
        do throws(PortError) {
            guard let issuer = try load() else { return [] }
            return [.ok("\(certificate): renews certificates until \("\(issuer.certificate.notAfter)".prefix(10))")]
        } catch {
            return [.warning(error.message)]
        }
    }
}
