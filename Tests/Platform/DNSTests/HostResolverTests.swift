import DNS
import NIOCore
import NIOPosix
import TestSupport
import Testing

@testable import NetworkFixtures

/// Names while name servers are slow or silent.
struct HostResolverTests {
    private static let noSuchName = HostResolver.Failure(message: "there is no such name", isOurs: false)
    private static let noAnswer = HostResolver.Failure(message: "no answer", isOurs: true)

    private let system = LookUps()
    private let loop = MultiThreadedEventLoopGroup.singleton.next()

    /// What a caller gets who can wait, or who cannot.
    private func addresses(
        _ resolver: HostResolver,
        _ name: String = "shop.example.com",
        waits: Bool = true
    ) async throws -> [String] {
        let time = waits ? Duration.seconds(600) : .zero
        let found = resolver.resolve(name, port: 443, on: loop, timeLimit: time, within: time)
        return try await found.get().map { "\($0.ipAddress ?? "") \($0.port ?? 0)" }
    }

    @Test func theLastAddressesServeUntilANewAnswerReplacesThem() async throws {
        let resolver = system.resolver()
        try system.answer("192.0.2.1")
        #expect(try await addresses(resolver) == ["192.0.2.1 443"])
        // From now on the name server is silent.
        for _ in 1...3 { #expect(try await addresses(resolver, waits: false) == ["192.0.2.1 443"]) }
        try system.answer("192.0.2.2")
        #expect(try await eventually { try await addresses(resolver, waits: false) == ["192.0.2.2 443"] })
    }

    @Test func aNameThatIsGoneIsForgotten() async throws {
        let resolver = system.resolver()
        try system.answer("192.0.2.1")
        _ = try await addresses(resolver)
        system.answer(.failure(Self.noSuchName))
        await #expect(throws: Self.noSuchName) { try await addresses(resolver) }
        let late = await #expect(throws: HostResolver.Failure.self) { try await addresses(resolver, waits: false) }
        #expect(late?.isOurs == true)
    }

    @Test func addressesServeWhenTheSystemGivesUp() async throws {
        let resolver = system.resolver()
        try system.answer("192.0.2.1")
        _ = try await addresses(resolver)
        system.answer(.failure(Self.noAnswer))
        #expect(try await addresses(resolver) == ["192.0.2.1 443"])
    }

    @Test func withoutCachedAddressesTheSilentNameServerIsNamed() async throws {
        let scratch = try Scratch()
        // Nothing listens there.
        try scratch.write("resolv.conf", "search example.com\nnameserver 127.0.0.201\nnameserver 127.0.0.202 # spare\n")
        system.answer(.failure(Self.noAnswer))
        let failure = await #expect(throws: HostResolver.Failure.self) {
            try await addresses(system.resolver(nameServers: scratch.file("resolv.conf")))
        }
        let message = "the name servers 127.0.0.201 and 127.0.0.202 in \(scratch.file("resolv.conf")) do not answer"
        #expect(failure?.message == "shop.example.com cannot be looked up: \(message)")
        #expect(failure?.isOurs == true)
    }

    @Test func cachedAddressesAreUsedOnlyUntilTheyExpire() async throws {
        let resolver = system.resolver(memory: .zero)
        try system.answer("192.0.2.1")
        #expect(try await addresses(resolver) == ["192.0.2.1 443"])
        await #expect(throws: HostResolver.Failure.self) { try await addresses(resolver, waits: false) }
    }

    @Test func theOldestNamesAreForgottenFirst() async throws {
        let resolver = system.resolver()
        for number in 0...1000 {
            try system.answer("192.0.2.1")
            _ = try await addresses(resolver, "\(number).example.com")
        }
        await #expect(throws: HostResolver.Failure.self) {
            try await addresses(resolver, "0.example.com", waits: false)
        }
        #expect(try await addresses(resolver, "1.example.com", waits: false) == ["192.0.2.1 443"])
    }
}
