import Glibc
import Testing

/// An unused port of the loopback device, for TCP and UDP. It lies below those that the kernel gives to outgoing connections, and
/// stays this process's: no other test gets it, so that nothing answers there before the test lets it.
package func freePort() -> UInt16 {
    for _ in 0..<1000 {
        let port = UInt16.random(in: 15_000...32_000)
        if reserve(port), isFree(port, SOCK_STREAM), isFree(port, SOCK_DGRAM) { return port }
    }
    Issue.record("no port of the loopback device is free")
    return 0
}

/// The reservation is a socket with the port in its name, which the kernel closes when the process ends.
private func reserve(_ port: UInt16) -> Bool {
    let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    // A name that begins with a zero byte is in no folder.
    let name = [0] + Array("holdfast-test-port-\(port)".utf8)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
    let length = MemoryLayout<sockaddr_un>.offset(of: \.sun_path).map { $0 + name.count } ?? 0
    let isReserved = bind(descriptor, to: &address, length)
    if !isReserved { close(descriptor) }
    return isReserved
}

private func isFree(_ port: UInt16, _ type: __socket_type) -> Bool {
    let descriptor = socket(AF_INET, Int32(type.rawValue), 0)
    defer { close(descriptor) }
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = inet_addr("127.0.0.1")
    address.sin_port = port.bigEndian
    return bind(descriptor, to: &address, MemoryLayout<sockaddr_in>.size)
}

private func bind<Address>(_ descriptor: Int32, to address: inout Address, _ length: Int) -> Bool {
    withUnsafePointer(to: &address) { pointer in
        pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
            bind(descriptor, $0, socklen_t(length)) == 0
        }
    }
}
