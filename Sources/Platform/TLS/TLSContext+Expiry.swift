import Cryptography
import Domain

extension TLSContext {
    /// When the certificate, or a trusted CA above it, expires, if operators have to act on that.
    ///
    /// - Parameters:
    ///   - certificate: this side's or a peer's.
    ///   - isRenewing: whether it is renewed automatically. Its own expiry then counts only once that is overdue.
    ///   - now: the time.
    /// - Returns: `nil` if nothing expires within 30 days.
    package func upcomingExpiry(of certificate: Certificate, isRenewing: Bool, at now: Timestamp) -> Timestamp? {
        var ends: [Timestamp] = isRenewing && !certificate.isOverdueForRenewal(at: now) ? [] : [certificate.notAfter]
        var issuer: String = certificate.original.issuer
        // No path is longer than the trust file.
        for _ in authorities {
            guard let next = authorities.filter({ $0.subject == issuer }).max(by: { $0.notAfter < $1.notAfter }) else {
                break
            }
            ends.append(next.notAfter)
            issuer = next.issuer
        }
        return ends.filter { $0 - now < .seconds(30 * 86_400) }.min()
    }
}
