import Domain
import Foundation
import Ports
import TestSupport
import Testing

@testable import NameServerFixtures
@testable import NetworkFixtures

/// What real servers refuse, and how it is reported.
@Suite(.serialized) struct ServerRefusalTests {
    private static let records = "www IN A 192.0.2.1"
    private let key = DNSRecordKey.a("www.example.com")
    private let change = DNSRecordSnapshot(key: .a("www.example.com"), values: ["192.0.2.1"], ttl: nil, token: nil)
        .change(to: ["198.51.100.7"], epoch: 1)

    private func refusals(_ provider: any DNSProvider) async -> [PortError?] {
        [
            await failure { () async throws(PortError) in _ = try await provider.read([key]) },
            await failure { () async throws(PortError) in try await provider.replace([change]) },
        ]
    }

    @Test(arguments: NameServer.Kind.withReasons)
    func aKeyThatTheServerDoesNotAcceptIsNamed(_ kind: NameServer.Kind) async throws {
        let server = try await NameServer(kind, Self.records)
        defer { server.stop() }
        let unknown = try server.provider(key: "nobody")
        let otherSecret = try server.provider(secret: "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=")
        let slow = try server.provider(clock: WallClock(error: .seconds(-400)))
        let fast = try server.provider(clock: WallClock(error: .seconds(400)))
        for (provider, message) in [
            (unknown, ["BADKEY", "nobody."]), (otherSecret, ["BADSIG", "writer."]),
            (slow, ["BADTIME", "its clock is 6m", "ahead of"]), (fast, ["BADTIME", "its clock is 6m", "behind"]),
        ] {
            for refusal in await refusals(provider) {
                // Keys are replaced on one side after the other, and clocks are corrected.
                #expect(refusal?.code == .unavailable)
                for word in message {
                    #expect(refusal?.message.contains(word) == true, "\(refusal?.message ?? "accepted")")
                }
            }
        }
        #expect(try server.dig("www.example.com", "A") == ["192.0.2.1"])
    }

    @Test(arguments: NameServer.Kind.withReasons)
    func theClocksAreMeasuredAhead(_ kind: NameServer.Kind) async throws {
        let server = try await NameServer(kind, Self.records)
        defer { server.stop() }
        for error in [-120, 200, -4000, 4000] {
            let skew = try await server.provider(clock: WallClock(error: .seconds(error))).clockSkew()
            #expect(abs(skew.components.seconds + Int64(error)) < 60, "\(error): \(skew)")
        }
        let outsider = try server.provider(key: "nobody")
        let refusal = await failure { () async throws(PortError) in _ = try await outsider.clockSkew() }
        #expect(refusal?.code == .rejected)
    }

    @Test(arguments: NameServer.Kind.allCases)
    func aKeyWithoutTheRightToUpdateMayReadOnly(_ kind: NameServer.Kind) async throws {
        let server = try await NameServer(kind, Self.records)
        defer { server.stop() }
        let refusals = try await refusals(server.provider(key: "reader"))
        #expect(refusals[0] == nil)
        #expect(refusals[1]?.code == .unavailable, "\(refusals[1]?.message ?? "accepted")")
        // It may have the right to one of them only.
        let records = "the update of www.example.com. A, _holdfast.www.example.com. TXT"
        #expect(refusals[1]?.message.contains(records) == true, "\(refusals[1]?.message ?? "accepted")")
        #expect(try server.dig("www.example.com", "A") == ["192.0.2.1"])
    }

    @Test(arguments: NameServer.Kind.allCases)
    func aZoneThatTheServerDoesNotServeIsRefused(_ kind: NameServer.Kind) async throws {
        let server = try await NameServer(kind, Self.records)
        defer { server.stop() }
        let provider = try server.provider(zone: "example.org")
        let key = DNSRecordKey.a("www.example.org")
        let reading = await failure { () async throws(PortError) in _ = try await provider.read([key]) }
        let change = DNSRecordSnapshot(key: key, values: [], ttl: nil, token: nil).change(to: ["192.0.2.1"], epoch: 1)
        let writing = await failure { () async throws(PortError) in try await provider.replace([change]) }
        // It may only be loading.
        #expect(reading?.code == .unavailable)
        #expect(writing?.code == .unavailable)
    }

    @Test func aZoneThatIsFrozenForAnEditIsChangedAfterwards() async throws {
        let server = try await NameServer(.bind, Self.records)
        defer { server.stop() }
        let provider = try server.provider()
        try server.control("freeze")
        let refusals = await refusals(provider)
        #expect(refusals[0] == nil)
        #expect(refusals[1]?.code == .unavailable, "\(refusals[1]?.message ?? "accepted")")
        try server.control("thaw")
        try await provider.replace([change])
        #expect(try server.dig("www.example.com", "A") == ["198.51.100.7"])
    }

    @Test func aSecondaryIsNotTakenForThePrimary() async throws {
        let primary = try await NameServer(.bind, Self.records)
        defer { primary.stop() }
        let secondary = try await NameServer(.bind, primaryPort: primary.port)
        defer { secondary.stop() }
        let refusal = try await refusals(secondary.provider())[1]
        #expect(refusal?.code == .unavailable, "\(refusal?.message ?? "accepted")")
    }

    @Test func aDelegatedNameIsNotTakenForAnAbsentOne() async throws {
        let server = try await NameServer(.bind, "child IN NS ns.child\nns.child IN A 127.0.0.1")
        defer { server.stop() }
        let provider = try server.provider()
        let refusal = await failure { () async throws(PortError) in
            _ = try await provider.read([.a("www.child.example.com")])
        }
        #expect(refusal?.code == .rejected)
    }

    /// A wildcard answers for every name that does not exist, and so for the token and the record before the adoption.
    @Test(arguments: NameServer.Kind.allCases, ["CNAME www", "A 192.0.2.1", "TXT \"v=spf1 -all\""])
    func aWildcardIsNeitherATokenNorARecord(_ kind: NameServer.Kind, _ wildcard: String) async throws {
        let server = try await NameServer(kind, "\(Self.records)\n* IN \(wildcard)\n*.www IN \(wildcard)")
        defer { server.stop() }
        let provider = try server.provider()
        let type = String(wildcard.prefix { $0 != " " })
        let elsewhere = try server.dig("elsewhere.example.com", type)
        let seen = try await provider.read([key, .a("new.example.com")])
        #expect(seen.map(\.values) == [["192.0.2.1"], []])
        #expect(seen.map(\.token) == [nil, nil])
        try await provider.replace(seen.map { $0.change(to: ["198.51.100.7"], epoch: 1) })
        #expect(try server.dig("www.example.com", "A") == ["198.51.100.7"])
        #expect(try server.dig("new.example.com", "A") == ["198.51.100.7"])
        #expect(try server.dig("elsewhere.example.com", type) == elsewhere)
    }

    @Test func aServerWithViewsIsAskedForTheOneThatWasChanged() async throws {
        let server = try await NameServer(.bind, Self.records, hasViews: true)
        defer { server.stop() }
        let provider = try server.provider()
        try await provider.replace([change])
        #expect(try server.dig("www.example.com", "A") == ["192.0.2.1"], "everybody else sees the other view")
        #expect(await provider.answers(for: key).map(\.result) == [.success(["198.51.100.7"])])
        // A server that does not know the key says what it says to everybody.
        let outsider = try server.provider(key: "nobody")
        #expect(await outsider.answers(for: key).map(\.result) == [.success(["192.0.2.1"])])
    }

    @Test func everyAuthoritativeServerIsAskedForItsOwnAnswer() async throws {
        let primary = try await NameServer(.bind, Self.records)
        defer { primary.stop() }
        var secondary = try await NameServer(.bind, primaryPort: primary.port)
        defer { secondary.stop() }
        let deaf = Int(freePort())
        let provider = try primary.provider(authoritative: [primary.port, secondary.port, deaf])
        try await provider.replace([change])

        let lagging = await provider.answers(for: key)
        #expect(lagging.map(\.server) == [primary.port, secondary.port, deaf].map { "127.0.0.1:\($0)" })
        #expect(lagging[0].result == .success(["198.51.100.7"]))
        #expect(lagging[1].result == .success(["192.0.2.1"]))
        #expect(throws: PortError.self) { try lagging[2].result.get() }

        secondary.stop()
        secondary = try await NameServer(.bind, primaryPort: primary.port)
        let caughtUp = try await primary.provider(authoritative: [secondary.port]).answers(for: key)
        #expect(caughtUp.map(\.result) == [.success(["198.51.100.7"])])
    }
}

/// PowerDNS compares the conditions of an update with the text in its database.
@Suite(.serialized) struct PowerDNSTests {
    @Test func theErrorNamesTheSpellingToStore() async throws {
        let server = try await NameServer(
            .powerDNS,
            "www IN A 192.0.2.1\nwww IN AAAA 2001:db8::1\nshop IN CNAME west.example.net."
        )
        defer { server.stop() }
        try PowerDNS.change(
            server.directory,
            """
            update records set content = '2001:DB8:0::1' where type = 'AAAA';
            update records set content = 'west.example.net.' where type = 'CNAME';
            """
        )
        let provider = try server.provider()
        let seen = try await provider.read([
            .a("www.example.com"), .aaaa("www.example.com"), .cname("shop.example.com"),
        ])
        #expect(seen.map(\.values) == [["192.0.2.1"], ["2001:db8::1"], ["west.example.net."]])
        let changes = [
            seen[0].change(to: ["198.51.100.7"], epoch: 1), seen[1].change(to: ["2001:db8::7"], epoch: 1),
            seen[2].change(to: ["east.example.net"], epoch: 1),
        ]
        // A record is left out whose answer does not come in time.
        #expect(
            await eventually {
                let refusal = await failure { () async throws(PortError) in try await provider.replace(changes) }
                return refusal?.code == .conditionFailed
                    && refusal?.message.hasSuffix(
                        "www.example.com. AAAA 2001:db8::1; shop.example.com. CNAME west.example.net"
                    ) == true
            }
        )
        try PowerDNS.change(
            server.directory,
            """
            update records set content = '2001:db8::1' where type = 'AAAA';
            update records set content = 'west.example.net' where type = 'CNAME';
            """
        )
        try await provider.replace(changes)
        #expect(try server.dig("shop.example.com", "CNAME") == ["east.example.net."])
    }
}
