import Domain
import Foundation
import NIOCore
import NIOPosix
import TestSupport
import Testing

@testable import HTTP
@testable import NetworkFixtures

struct DialerTests {
    private let dialer = Dialer()

    @Test func unknownNameFailsButASilentResolverIsOurFailure() async throws {
        // RFC 6761: there never is such a name. Where no resolver answers, nothing is said about it.
        switch await dialer.connect(to: "nowhere.invalid", port: 80, within: .seconds(30)) {
        case .success: Issue.record("it connected")
        case .failure(let failure): #expect(failure.message.contains("nowhere.invalid"))
        }
    }

    /// The name server answers once, and is then lost.
    @Test func aServerIsReachedWhileItsNameServerIsSilent() async throws {
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(host: "127.0.0.1", port: 0).get()
        defer { listener.close(promise: nil) }
        let port = UInt16(try #require(listener.localAddress?.port))
        let names = LookUps()
        try names.answer("127.0.0.1")
        let dialer = Dialer(resolver: names.resolver())
        for _ in 1...3 {
            let connection = try await dialer.connect(to: "web.example.com", port: port, within: .seconds(60)).get()
            #expect(connection.address == "127.0.0.1" && connection.lookUp != nil)
            connection.channel.close(promise: nil)
        }
        // Where nothing is remembered, that says nothing about the server.
        let other = await dialer.connect(to: "other.example.com", port: port, within: .milliseconds(100))
        guard case .failure(let failure) = other else {
            Issue.record("it connected")
            return
        }
        #expect(failure.isOurs)
    }

    @Test func silentHostTimesOut() async throws {
        // A queue that is full: Linux then leaves connections unanswered.
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        defer { close(descriptor) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = inet_addr("127.0.0.1")
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let port: UInt16? = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                guard bind(descriptor, $0, length) == 0, listen(descriptor, 0) == 0,
                    getsockname(descriptor, $0, &length) == 0
                else { return nil }
                return pointer.pointee.sin_port.bigEndian
            }
        }
        let full = try #require(port)
        let filler = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        defer { close(filler) }
        _ = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { connect(filler, $0, length) }
        }
        let result = await dialer.connect(to: "127.0.0.1", port: full, within: .milliseconds(300))
        guard case .failure(let failure) = result else {
            Issue.record("it connected")
            return
        }
        #expect(!failure.isOurs)
        #expect(failure.message.contains("no answer in time"), "\(failure.message)")
    }
}
