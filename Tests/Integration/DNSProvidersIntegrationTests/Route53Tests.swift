import DNSProviders
import Decision
import Domain
import MockAWS
import Ports
import Synchronization
import TestSupport
import Testing

@testable import NetworkFixtures

/// What only Route 53 has: races that its change batch decides, its faults, its kinds of records, and several zones of one name.
@Suite(.serialized) struct Route53Tests {
    /// Apart from other tests, which its faults would meet too.
    private static let aws = Result { try LocalAWS() }

    private static let record = "www.example.com. A 300 192.0.2.1"
    private static let token = "_holdfast.www.example.com. TXT 5 \"v=1;app=printapp;epoch=1;region=us-east-1\""
    private static let newer = "_holdfast.www.example.com. TXT 5 \"v=1;app=printapp;epoch=3;region=us-east-1\""
    private let key = DNSRecordKey.a("www.example.com")

    private func zone(_ sets: [String] = [Self.record, Self.token]) throws -> HostedZone {
        try HostedZone(sets, at: try Self.aws.get())
    }

    private static let alias =
        #"{"AliasTarget": {"HostedZoneId": "Z1", "DNSName": "lb.example.net.", "EvaluateTargetHealth": false}}"#

    private static let races: [(String, [(String, String)])] = [
        ("a newer token", [("DELETE", token), ("CREATE", newer)]),
        ("no token", [("DELETE", token)]),
        ("another value", [("DELETE", record), ("CREATE", "www.example.com. A 300 192.0.2.9")]),
        ("no record", [("DELETE", record)]),
        ("a CNAME", [("DELETE", record), ("CREATE", "www.example.com. CNAME 300 a.example.net.")]),
        ("an alias", [("DELETE", record), ("CREATE", "www.example.com. A \(alias)")]),
    ]

    /// The other writer comes after the last read of the first: only the batch itself can notice.
    @Test(arguments: races)
    func batchRefusesWhatWasChangedAfterTheLastRead(_ what: String, _ race: [(String, String)]) async throws {
        let zone = try zone()
        let provider = try zone.provider()
        let changes = try await provider.read([key]).map { $0.change(to: ["198.51.100.7"], epoch: 2) }
        for (action, set) in race { try zone.aws.race(action, set) }
        let refusal = await failure { () async throws(PortError) in try await provider.replace(changes) }
        #expect(refusal?.code == .conditionFailed, "\(what): \(refusal?.message ?? "accepted")")
        let left = try zone.sets
        #expect(!left.contains { $0.contains("198.51.100.7") || $0.contains("epoch=2") }, "\(left)")
    }

    @Test func thePreflightReportsNamesThatADelegationHides() async throws {
        let zone = try zone(["sub.example.com. NS 300 ns.example.net."])
        let factory = DNSGroupProviderFactory(time: WallClock())
        for (prefix, count) in [("sub.", 1), ("a.b.sub.", 1), ("nosub.", 0), ("", 0)] {
            let record = DNSRecordSnapshot(key: .a("\(prefix)example.com"), values: [], ttl: nil, token: nil)
            let change = record.change(to: ["198.51.100.7"], epoch: 1)
            let found = await factory.preflight([change], in: try zone.group(), isBeforeMove: false)
            #expect(found?.obstacles.count == count, "\(prefix)")
            #expect(found?.warnings == [])
        }
    }

    @Test func anotherTTLIsNoReasonToRefuse() async throws {
        let zone = try zone()
        let provider = try zone.provider()
        let changes = try await provider.read([key]).map { $0.change(to: ["198.51.100.7"], epoch: 2) }
        try zone.aws.race("DELETE", Self.record)
        try zone.aws.race("CREATE", "www.example.com. A 60 192.0.2.1")
        try await provider.replace(changes)
        #expect(try zone.values("www.example.com", "A") == ["198.51.100.7"])
    }

    @Test func recordCreatedAfterTheLastReadIsNotReplaced() async throws {
        let zone = try zone([])
        let provider = try zone.provider()
        let changes = try await provider.read([key]).map { $0.change(to: ["198.51.100.7"], epoch: 1) }
        try zone.aws.race("CREATE", Self.record)
        let refusal = await failure { () async throws(PortError) in try await provider.replace(changes) }
        #expect(refusal?.code == .conditionFailed)
        #expect(try zone.sets == [Self.record])
    }

    /// A clock whose waits fail, so that no retry has time.
    private struct NoTimeLeft: TimeSource {
        var now: Moment { WallClock().now }
        func sleep(until end: Instant) async throws { throw CancellationError() }
    }

    @Test(arguments: ["Throttling", "PriorRequestNotComplete", "busy"])
    func lastingThrottlingTellsTheStepWhenToRetry(_ fault: String) async throws {
        let zone = try zone()
        let provider = try zone.provider(time: NoTimeLeft())
        let changes = try await provider.read([key]).map { $0.change(to: ["198.51.100.7"], epoch: 2) }
        try zone.aws.disturb(fault, 1000)
        defer { try? zone.aws.disturb(fault, 0) }
        let error = await failure { () async throws(PortError) in try await provider.replace(changes) }
        #expect(error?.code == .unavailable && error?.retryAfter == .seconds(10))
    }

    private static let faults: [(String, Int, PortError.Code?)] = [
        ("Throttling", 2, nil), ("PriorRequestNotComplete", 2, nil), ("ServiceUnavailable", 1, .outcomeUnknown),
        ("lost", 1, .outcomeUnknown),
    ]

    @Test(arguments: faults)
    func requestIsRepeatedOnlyWhereNothingWasDone(_ fault: String, _ count: Int, _ code: PortError.Code?) async throws {
        let zone = try zone()
        let provider = try zone.provider()
        let changes = try await provider.read([key]).map { $0.change(to: ["198.51.100.7"], epoch: 2) }
        try zone.aws.disturb(fault, count)
        let error = await failure { () async throws(PortError) in try await provider.replace(changes) }
        #expect(error?.code == code, "\(error?.message ?? "accepted")")
        // The next read detects it.
        let wanted = [DNSWantedRecord(key: key, values: ["198.51.100.7"], ttl: .seconds(5))]
        let decision = DNSChangeDecision(purpose: .change, token: .of(2, "us-west-2"), wanted: wanted)
        let isDone = decision.outcome(given: try await provider.read([key])) == .alreadyDone
        #expect(isDone == (fault != "ServiceUnavailable"))
    }

    @Test func moveIsDoneWhenAllNameServersHaveIt() async throws {
        let zone = try zone()
        let clock = LeapingClock()
        let provider = try zone.provider(time: clock)
        try await provider.replace(try await provider.read([key]).map { $0.change(to: ["198.51.100.7"], epoch: 2) })
        try zone.aws.disturb("PENDING", 1)
        // The second question comes too soon, and is not asked.
        for _ in 0..<2 {
            let answer = await provider.answers(for: key).map { try? $0.result.get() }
            #expect(answer == [nil])
        }
        clock.leap(.seconds(2))
        #expect(await provider.answers(for: key).map(\.result) == [.success(["198.51.100.7"])])
    }

    @Test func recordsReportAChangeThatWasForgotten() async throws {
        let zone = try zone()
        let provider = try zone.provider(time: LeapingClock())
        try await provider.replace(try await provider.read([key]).map { $0.change(to: ["198.51.100.7"], epoch: 2) })
        try zone.aws.disturb("NoSuchChange", 1)
        #expect(await provider.answers(for: key).map(\.result) == [.success(["198.51.100.7"])])
    }

    @Test func aChangeThatWasStrandedIsSentAgain() async throws {
        let zone = try zone()
        let provider = try zone.provider(time: LeapingClock())
        try zone.aws.disturb("stranded", 1)
        try await provider.replace(try await provider.read([key]).map { $0.change(to: ["198.51.100.7"], epoch: 2) })
        try zone.aws.disturb("NoSuchChange", 1)
        #expect(try zone.values("www.example.com", "A") == ["192.0.2.1"])
        _ = await provider.answers(for: key)
        #expect(try zone.values("www.example.com", "A") == ["198.51.100.7"])
    }

    private static let east = "alias lb-1.example.net. Z35SXDOTRQ7X7K"
    private static let west = "alias lb-2.example.net. Z1H1FL5HABSF5"

    /// A load balancer that Holdfast has not set up is replaced by that of the other region, also where its health counts.
    @Test func anAliasMovesToThatOfTheOtherRegionAndBack() async throws {
        let target = #""HostedZoneId": "Z35SXDOTRQ7X7K", "DNSName": "lb-1.example.net.", "EvaluateTargetHealth": true"#
        let zone = try zone(["www.example.com. A {\"AliasTarget\": {\(target)}}", Self.token])
        let provider = try zone.provider()
        let key = key
        func move(to alias: String, _ epoch: Epoch) async throws {
            let wanted = [DNSWantedRecord(key: key, values: [alias], ttl: .seconds(60))]
            let decision = DNSChangeDecision(purpose: .change, token: .of(epoch, "us-west-2"), wanted: wanted)
            guard case .write(let changes) = decision.outcome(given: try await provider.read([key])) else {
                Issue.record("it is not written")
                return
            }
            try await provider.replace(changes)
            #expect(decision.outcome(given: try await provider.read([key])) == .alreadyDone)
            #expect(await provider.answers(for: key).map(\.result) == [.success([alias])])
        }
        #expect(try await provider.read([key]).map(\.values) == [[Self.east]])
        try await move(to: Self.west, 2)
        #expect(try zone.sets.contains("www.example.com. A \(Self.west)"))
        try await move(to: Self.east, 3)
        #expect(try zone.sets.contains("www.example.com. A \(Self.east)"))
    }

    @Test func addressesAndAnAliasReplaceEachOther() async throws {
        let zone = try zone()
        let provider = try zone.provider()
        for (epoch, values) in [(2, [Self.west]), (3, ["192.0.2.1"])] as [(Epoch, [String])] {
            try await provider.replace(try await provider.read([key]).map { $0.change(to: values, epoch: epoch) })
            #expect(try await provider.read([key]).map(\.values) == [values])
        }
    }

    private static let westTarget =
        #""AliasTarget": {"HostedZoneId": "Z1H1FL5HABSF5", "DNSName": "lb-2.example.net.", "EvaluateTargetHealth": true}"#
    private static let plain = #""TTL": 60, "ResourceRecords": ["192.0.2.1"]"#

    /// Two sets of one name, and what of them is shown.
    private static let routed: [([String], [String])] = [
        (
            [
                #"{"SetIdentifier": "blue", "Weight": 10, "HealthCheckId": "5e2d", \#(plain)}"#,
                #"{"SetIdentifier": "a & b", "Weight": 0, \#(westTarget)}"#,
            ],
            [
                "192.0.2.1 (SetIdentifier blue, Weight 10, HealthCheckId 5e2d)",
                "\(west) (SetIdentifier a & b, Weight 0)",
            ]
        ),
        (
            [
                #"{"SetIdentifier": "1", "Failover": "PRIMARY", \#(plain)}"#,
                #"{"SetIdentifier": "2", "Failover": "SECONDARY", \#(westTarget)}"#,
            ],
            ["192.0.2.1 (SetIdentifier 1, Failover PRIMARY)", "\(west) (SetIdentifier 2, Failover SECONDARY)"]
        ),
        (
            [
                #"{"SetIdentifier": "1", "Region": "us-east-1", \#(plain)}"#,
                #"{"SetIdentifier": "2", "GeoLocation": {"CountryCode": "DE"}, \#(westTarget)}"#,
            ],
            ["192.0.2.1 (SetIdentifier 1, Region us-east-1)", "\(west) (SetIdentifier 2, GeoLocation CountryCode DE)"]
        ),
    ]

    /// An operator who saw them may have them replaced, by one change that deletes each exactly as it stands.
    @Test(arguments: routed)
    func weightedAndFailoverRecordsAreReplacedByOne(_ sets: [String], _ shown: [String]) async throws {
        let zone = try zone(sets.map { "www.example.com. A \($0)" })
        let provider = try zone.provider()
        let before = try zone.sets
        let standing = try await provider.read([key])
        #expect(standing.map(\.values) == [["192.0.2.1", Self.west]])
        #expect(standing.map(\.routing) == [shown])
        let blind = DNSRecordSnapshot(key: key, values: standing[0].values, ttl: nil, token: nil)
        let refusal = await failure { () async throws(PortError) in
            try await provider.replace([blind.change(to: ["192.0.2.7"], epoch: 1)])
        }
        #expect(refusal?.code == .conditionFailed)
        #expect(try zone.sets == before)
        try await provider.replace(standing.map { $0.change(to: ["192.0.2.7"], epoch: 1) })
        #expect(try zone.sets.count == 2)
        #expect(try zone.values("www.example.com", "A") == ["192.0.2.7"])
    }

    @Test func zoneIsFoundByItsNameUnlessThatIsAmbiguous() async throws {
        let zone = try zone()
        let inside = try zone.aws.makeZone("shop.test", isPrivate: true, ["www.shop.test. A 5 10.0.0.1"])
        func values(_ name: String, _ more: Parameters) async throws -> Result<[String], PortError> {
            let provider = try zone.provider(more.merging(["zone": .text(name)]) { $1 })
            do throws(PortError) {
                return .success(try await provider.read([.a("www.\(name)")]).flatMap(\.values))
            } catch { return .failure(error) }
        }
        func message(_ result: Result<[String], PortError>) -> String {
            if case .failure(let error) = result { error.message } else { "\(result)" }
        }
        #expect(message(try await values("shop.test", [:])).contains("has no public hosted zone shop.test."))
        #expect(try await values("shop.test", ["zone_id": .text(inside)]) == .success(["10.0.0.1"]))
        let first = try zone.aws.makeZone("shop.test", ["www.shop.test. A 5 192.0.2.1"])
        #expect(try await values("shop.test", [:]) == .success(["192.0.2.1"]))
        let second = try zone.aws.makeZone("shop.test")
        let ambiguous = message(try await values("shop.test", [:]))
        #expect(ambiguous.contains("write zone_id: ") && ambiguous.contains(first) && ambiguous.contains(second))
        #expect(
            message(try await values("other.test", ["zone_id": .text(first)])).contains(
                "is shop.test., not other.test."
            )
        )
    }

    /// A page has 100 sets.
    @Test func recordsAreFoundOnEveryPageOfALongList() async throws {
        let numbers = 100..<350
        let names = numbers.map { "a\($0).example.com" } + ["a100-b.example.com", "x.a100.example.com"]
        let zone = try zone(
            zip(names, 0...).flatMap { name, number in
                ["\(name). A 5 192.0.2.\(number % 250)", "_holdfast.\(name). TXT 5 \"t\(number)\""]
            }
        )
        let wanted = ["a349", "a100", "x.a100", "a100-b", "a225", "absent", "a101"].map { "\($0).example.com" }
        let found = try await zone.provider().read(wanted.map { .a($0) })
        let expected = wanted.map { name in names.firstIndex(of: name).map { "192.0.2.\($0 % 250) t\($0)" } ?? "nothing"
        }
        #expect(found.map { $0.values.isEmpty ? "nothing" : "\($0.values[0]) \($0.token ?? "")" } == expected)
    }

    @Test func rejectedCredentialsAreATransientError() async throws {
        let zone = try zone()
        let provider = try zone.provider(secret: "x")
        let reading = await failure { () async throws(PortError) in _ = try await provider.read([key]) }
        #expect(reading?.code == .unavailable)
        let trying = await failure { () async throws(PortError) in _ = try await provider.clockSkew() }
        #expect(trying?.code == .rejected)
        #expect(trying?.message.contains("credentials are refused (SignatureDoesNotMatch)") == true)
        #expect(try zone.sets == [Self.token, Self.record])
    }

    @Test func groupThatIsTooLongToMoveIsNotAdopted() async throws {
        let zone = try zone([])
        let provider = try zone.provider()
        let changes = (0..<251).map { number in
            DNSRecordSnapshot(key: .a("a\(number).example.com"), values: [], ttl: nil, token: nil)
                .change(to: ["192.0.2.1"], epoch: 1)
        }
        let refusal = await failure { () async throws(PortError) in try await provider.replace(changes) }
        #expect(refusal?.code == .rejected)
        #expect(try zone.sets.isEmpty)
        try await provider.replace(Array(changes.prefix(200)))
        #expect(try zone.sets.count == 400)
    }
}

/// Time that passes only when a test says so.
private final class LeapingClock: TimeSource {
    private let moment = Mutex(WallClock().now)

    func leap(_ duration: Duration) {
        moment.withLock { $0 = Moment(instant: $0.instant + duration, wall: $0.wall + duration) }
    }

    var now: Moment { moment.withLock { $0 } }

    func sleep(until instant: Instant) async throws { try await Task.sleep(for: instant - now.instant) }
}
