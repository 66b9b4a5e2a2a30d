import Cryptography
import Domain
import Synchronization

/// The CA with which a server renews its agents' certificates. It can be installed and removed while the server runs.
package final class RenewalIssuer: Sendable {
    private let state: Mutex<CertificateAuthority?> = Mutex(nil)

    /// `nil` while renewal is off.
    package var authority: CertificateAuthority? {
        get { state.withLock { $0 } }
        set { state.withLock { $0 = newValue } }
    }

    /// Answers the request of a peer whose certificate is valid and not revoked.
    func renew(_ certificate: Certificate, request: String, at now: Timestamp) throws(Refusal) -> String {
        guard let authority else {
            throw Refusal(
                .unavailable,
                "automatic renewal is off on this controller: see holdfast pki enable-renewal --help"
            )
        }
        do { return try authority.renew(certificate, request: request, at: now) } catch {
            throw Refusal(error.code == .malformed ? .malformed : .unavailable, error.message)
        }
    }
}
