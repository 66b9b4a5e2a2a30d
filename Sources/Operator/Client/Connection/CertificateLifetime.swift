import Domain
import FoundationEssentials

/// How long certificates and lists are valid.
package enum CertificateLifetime {
    package static let day = Duration.seconds(86_400)

    /// Ten years, because an expired authority has to be replaced on every host.
    package static let authority = 3650
    /// One year: renewal takes one command, and a stolen certificate expires even if nobody notices the theft.
    package static let issued = 365
    /// An expired revocation list causes warnings on every host, so it lasts as long as a certificate.
    package static let revocationList = 365

    /// Commands warn about a certificate that expires within this time.
    package static let warning = day * 30
    /// Certificates are backdated by this much, to allow for clock skew between hosts.
    package static let clockSkew = Duration.seconds(300)
}
