import NIOCore

/// The addresses of this host.
package enum HostAddresses {
    package static var all: Set<String> {
        Set((try? System.enumerateDevices().compactMap { $0.address?.ipAddress }) ?? [])
    }
}
