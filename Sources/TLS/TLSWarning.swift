import Domain

/// A problem that does not stop TLS yet, but that people must fix.
package enum TLSWarning: Hashable, Sendable, CustomStringConvertible {
    /// One of this side's certificates expires soon, or has expired.
    case certificateEnds(file: String, subject: String, at: Timestamp)
    /// A revocation list is past its next update. What it revokes stays refused; later revocations are unknown.
    case revocationListOverdue(file: String, issuer: String, since: Timestamp)
    /// A revocation list comes from the future, so a clock is wrong. It applies all the same.
    case revocationListEarly(file: String, issuer: String, until: Timestamp)
    /// There are revocation lists, but none for this trusted authority: none of its certificates can be revoked.
    case noRevocationList(file: String, issuer: String)

    package var description: String {
        switch self {
        case .certificateEnds(let file, let subject, let time):
            "the certificate of \(subject) in \(file) ends on \(time): issue a new one"
                + (subject.hasPrefix("spiffe://") ? ", by holdfast pki issue with --renew" : "")
        case .revocationListOverdue(let file, let issuer, let time):
            "the revocation list of \(issuer) in \(file) was due for renewal on \(time): make a new one"
        case .revocationListEarly(let file, let issuer, let time):
            "the revocation list of \(issuer) in \(file) is not valid before \(time): check the clocks"
        case .noRevocationList(let file, let issuer):
            "\(file) has no revocation list of the trusted authority \(issuer): add one"
        }
    }
}
