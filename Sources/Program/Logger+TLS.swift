import Host
import Logging
import TLS

extension Logger {
    /// Warns of certificates and revocation lists that expire within 30 days.
    package func warn(of tls: ReloadableTLS) {
        for warning in tls.current.warnings(at: SystemTime().wall, ahead: .seconds(30 * 86_400)) {
            self.warning("\(warning)")
        }
    }
}
