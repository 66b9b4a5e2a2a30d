import Glibc

/// Moves the calling thread, and no other, to another network namespace.
package enum NetworkNamespace {
    /// To one of `ip netns add`.
    package static func enter(_ name: String) -> Bool {
        let file = open("/run/netns/\(name)", O_RDONLY | O_CLOEXEC)
        defer { close(file) }
        return call("setns", file, network)
    }

    /// To a new one, which no packet reaches.
    package static func enterEmpty() -> Bool { call("unshare", network, 0) }

    /// `CLONE_NEWNET`
    private static let network: Int32 = 0x4000_0000

    /// Swift does not import the GNU extensions of the C library.
    private static func call(_ name: String, _ first: Int32, _ second: Int32) -> Bool {
        guard let symbol = dlsym(nil, name) else { return false }
        return unsafeBitCast(symbol, to: (@convention(c) (Int32, Int32) -> Int32).self)(first, second) == 0
    }
}
