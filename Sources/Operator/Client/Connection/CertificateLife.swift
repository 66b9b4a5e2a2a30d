import Domain
import Foundation

/// How long certificates and lists are valid.
package enum CertificateLife {
    package static let day = Duration.seconds(86_400)

    /// Ten years: a cluster whose authority ends must be given another on every host.
    package static let authority = 3650
    /// A year: renewing is one command, and a stolen certificate that no one misses expires.
    package static let issued = 365
    /// A revocation list past its time warns on every host, so it has the time of a certificate.
    package static let revocationList = 365

    /// From here on everything that shows a certificate warns of its end.
    package static let warning = day * 30
    /// Clocks of hosts differ: what is issued is valid a little before.
    package static let clockSkew = Duration.seconds(300)
}
