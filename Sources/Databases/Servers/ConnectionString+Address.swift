import Host
import PostgreSQL

extension ConnectionString {
    /// Added to a message that the other server cannot be reached: says so if the address belongs to this host.
    var noteOnAddress: String {
        guard let host, HostAddresses.all.contains(host) else { return "" }
        return "; \(host) is an address of this host itself"
    }
}
