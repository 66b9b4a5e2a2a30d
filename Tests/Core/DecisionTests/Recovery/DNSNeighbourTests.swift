import Decision
import Domain
import OperatorAPI
import Testing

/// Records that the plan forgets, at names that it moves: operators are notified, and a failover goes on.
@Suite struct DNSNeighbourTests {
    private static let address = DNSNeighbour(name: "shop.example.com.", type: "AAAA", values: ["2001:db8:a::1"])
    private static let service = DNSNeighbour(name: "shop.example.com.", type: "HTTPS", values: ["192.0.2.1"])
    private static let record = DNSRecordPlan(
        name: "shop.example.com",
        type: .a,
        ttl: .seconds(5),
        values: ["a": ["192.0.2.1"], "b": ["198.51.100.1"]]
    )
    private static let edit = """
            delete them from DNS, or replace the group's record in the plan by
            records:
              - {name: shop.example.com, type: A, ttl: 5, values: {a: [192.0.2.1], b: [198.51.100.1]}}
              - {name: shop.example.com, type: AAAA, ttl: 5, values: {a: ["2001:db8:a::1"], b: [ADDRESS-IN-b]}}
        """

    private static func plan(_ records: [DNSRecordPlan] = [record]) -> Plan {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: records)]
        return plan
    }

    private static func cluster(beside neighbours: [DNSNeighbour]) -> Cluster {
        let cluster = Cluster.healthy(plan())
        cluster.dnsNeighbours = neighbours
        cluster.adoptDNS("public")
        return cluster
    }

    private static func readiness(_ cluster: Cluster) throws -> ReadinessView {
        guard case .readiness(let views)? = cluster.ask(.ready)?.body else { throw Missing() }
        return try #require(views.first)
    }

    private struct Missing: Error {}

    @Test func anAddressThatWouldStayIsReportedWithTheEditThatMovesIt() throws {
        let cluster = Self.cluster(beside: [Self.address])
        let adopted = try #require(cluster.answers.last)
        #expect(adopted.outcome == .done && adopted.message.hasSuffix(Self.edit), "\(adopted.message)")
        let view = try Self.readiness(cluster)
        #expect(view.isReady, "a failover that leaves some customers behind is better than none")
        #expect(view.notes.contains { $0.contains("AAAA 2001:db8:a::1") && $0.hasSuffix(Self.edit) })
        cluster.kill("a")
        #expect(cluster.run(atMost: .seconds(20)) { cluster.activeRegion == "b" } != nil)
    }

    @Test func afterAFailoverTheAddressIsNotOfferedForTheNewRegion() throws {
        let cluster = Self.cluster(beside: [Self.address])
        cluster.kill("a")
        #expect(cluster.run(atMost: .seconds(20)) { cluster.activeRegion == "b" } != nil)
        let note = try #require(try Self.readiness(cluster).notes.first { $0.contains("AAAA") })
        #expect(note.hasSuffix("values: {a: [ADDRESS-IN-a], b: [ADDRESS-IN-b]}}"))
    }

    @Test func operatorsAreNotifiedOnceUntilItMovesToo() throws {
        let cluster = Self.cluster(beside: [Self.address])
        cluster.run(for: .seconds(600))
        cluster.restartController()
        cluster.run(for: .seconds(600))
        #expect(cluster.pages.map(\.title) == ["app: shop.example.com. AAAA would not move with it"])
        var address = Self.record
        (address.type, address.values) = (.aaaa, ["a": ["2001:db8:a::1"], "b": ["2001:db8:b::1"]])
        cluster.apply(Self.plan([Self.record, address]))
        cluster.run(for: .seconds(10))
        #expect(cluster.pages.map(\.severity) == [.page, .resolved])
        #expect(try Self.readiness(cluster).notes.contains { $0.contains("AAAA") } != true)
    }

    @Test func aServiceRecordCannotBeInAPlan() throws {
        let note = try #require(try Self.readiness(Self.cluster(beside: [Self.service])).notes.last)
        #expect(note.contains("HTTPS 192.0.2.1") && !note.contains("records:"))
        #expect(note.hasSuffix("delete their host and hints from DNS, and clients ask for the addresses"))
    }
}
