import Checks
import Domain
import TestSupport
import Testing

@testable import NameServerFixtures
@testable import NetworkFixtures

/// The check `dns` at real name servers.
@Suite(.serialized) struct NameServerCheckTests {
    private let runner = LocalCheckRunner(hooks: [:])

    private func check(_ port: Int, _ parameters: Parameters, host: String = "127.0.0.1") async -> Observation {
        let server: Parameters = ["server": .text("\(host):\(port)")]
        let check = AssignedCheck.sample(
            "dns",
            server.merging(parameters) { $1 },
            id: "names",
            timeout: .seconds(60)
        )
        return await runner.run(check)
    }

    @Test func onlyTheExpectedAnswerPasses() async throws {
        let records = """
            www IN A 192.0.2.1
            www IN A 192.0.2.2
            shop IN CNAME www
            text IN TXT "a b" "c"
            """
        let server = try await NameServer(.bind, records)
        defer { server.stop() }
        let samples: [(Parameters, Observation.Outcome, String)] = [
            (["name": "www.example.com"], .passed, "www.example.com. A 192.0.2.1, 192.0.2.2"),
            (["name": "www.example.com", "values": ["192.0.2.2", "192.0.2.1"]], .passed, "192.0.2.1"),
            (["name": "www.example.com", "values": ["192.0.2.1"]], .failed, "expected 192.0.2.1"),
            (["name": "shop.example.com", "values": ["192.0.2.1", "192.0.2.2"]], .passed, "192.0.2.1"),
            (["name": "shop.example.com", "type": "CNAME", "values": ["WWW.example.com"]], .passed, "www"),
            (["name": "text.example.com", "type": "TXT", "values": ["a bc"]], .passed, "a bc"),
            (["name": "www.example.com", "type": "AAAA"], .failed, "no AAAA record"),
            (["name": "none.example.com"], .failed, "no name none.example.com."),
            (["name": "www.example.net"], .notRun, "allow-query"),
            (["name": "www.example.com", "type": "MX"], .notRun, "type"),
        ]
        for (parameters, outcome, message) in samples {
            let seen = await check(server.port, parameters)
            #expect(seen.outcome == outcome, "\(parameters): \(seen.summary)")
            #expect(seen.summary.contains(message), "\(parameters): \(seen.summary)")
        }
    }

    @Test func aSecondaryBehindItsPrimaryFails() async throws {
        let (older, newer) = (try await NameServer(.bind, "www IN A 192.0.2.1"), try await NameServer(.bind))
        defer { [older, newer].forEach { $0.stop() } }
        let question: Parameters = ["name": "example.com", "type": "NS", "primary": .text("127.0.0.1:\(newer.port)")]
        #expect(await check(older.port, question).summary.contains("serial 1"))
        // The update gives the zone a new serial.
        let change = DNSRecordSnapshot(key: .a("new.example.com"), values: [], ttl: nil, token: nil)
            .change(to: ["192.0.2.3"], epoch: 1)
        try await newer.provider().replace([change])
        #expect(await check(older.port, question).outcome == .passed, "the secondary may just be fetching it")
        let behind = await check(older.port, question)
        #expect(behind.outcome == .failed)
        #expect(behind.summary.contains("is behind"), "\(behind.summary)")
        newer.stop()
        let alone = await check(older.port, question)
        #expect(alone.outcome == .passed)
        #expect(alone.summary.contains("warning"), "\(alone.summary)")
    }

    @Test func silenceAndServerFailureFailButWhatCannotBeAskedIsNotRun() async throws {
        let broken = try await ScriptedServer { request in
            // The same message as an answer with the code SERVFAIL.
            .send([request[..<2] + [request[2] | 0x80, 2] + request[4...]])
        }
        let failing = await check(broken.port, ["name": "www.example.com"])
        #expect(failing.outcome == .failed)
        #expect(failing.summary.contains("SERVFAIL"), "\(failing.summary)")
        try await broken.stop()
        #expect(await check(broken.port, ["name": "www.example.com"]).outcome == .failed, "the port is closed")
        #expect(await check(53, ["name": "www.example.com"], host: "nowhere.invalid").outcome == .notRun)
    }
}
