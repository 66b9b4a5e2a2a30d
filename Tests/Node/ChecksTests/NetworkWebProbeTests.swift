import Checks
import Domain
import Foundation
import HTTP
import NIOHTTP1
import Ports
import TestSupport
import Testing

@testable import NetworkFixtures

struct NetworkWebProbeTests {
    private let probe = NetworkWebProbe()

    private func ask(
        _ port: Int,
        _ path: String,
        _ change: (inout WebRequest) -> Void = { _ in }
    ) async -> Observation {
        var request = WebRequest(url: "http://127.0.0.1:\(port)\(path)", timeout: .seconds(60))
        change(&request)
        return await probe.probe(request, pinnedAddress: nil)
    }

    @Test(arguments: ["/ok", "/ok?a=b#c", "/empty", "/until-the-end", "/chunked"])
    func aGoodAnswerPasses(path: String) async throws {
        try await WebServer.with { port in
            let observation = await ask(port, path)
            #expect(observation.outcome == .passed, "\(observation)")
            #expect(
                Set(observation.figures.keys).isSuperset(of: ["connect_ms", "first_byte_ms", "total_ms", "status"])
            )
            #expect(observation.figures["dns_ms"] == nil)
        }
    }

    @Test(arguments: [
        ("/missing", "status 404; expected 2xx"), ("/moved", "status 302, which leads to /ok; expected 2xx"),
        ("/silent", "no answer within 3s"), ("/trickles", "no answer within 3s"),
        ("/stalls", "status 200, but no complete answer within 3s"),
        ("/breaks", "the server closed"), ("/garbage", "invalid"), ("/nothing", "the server closed"),
        ("/many-headers", "header"),
    ])
    func aBadAnswerFailsWithItsReason(path: String, reason: String) async throws {
        try await WebServer.with { port in
            func probe() async -> Observation {
                await ask(port, path) { if reason.contains("within") { $0.timeout = .seconds(3) } }
            }
            var observation = await probe()
            // On a busy machine the short timeout can pass before there is a connection, which says nothing about the response.
            for _ in 0..<5 where observation.summary.hasPrefix("no connection") { observation = await probe() }
            #expect(observation.outcome == .failed)
            #expect(observation.summary.lowercased().contains(reason.lowercased()), "\(observation.summary)")
        }
    }

    @Test(
        arguments: [
            ("/missing", [404, 410], nil, nil), ("/ok", [204, 404], nil, "status 200; expected 204 or 404"),
            ("/ok", [], "is well", nil), ("/chunked", [], "all is well", nil),
            ("/ok", [], "is bad", "status 200, but the body does not contain \"is bad\""),
        ] as [(String, [Int], String?, String?)]
    )
    func theAnswerIsComparedWithWhatIsExpected(
        path: String,
        statuses: [Int],
        text: String?,
        complaint: String?
    ) async throws {
        try await WebServer.with { port in
            let observation = await ask(port, path) {
                $0.statuses = statuses
                $0.bodyContains = text
            }
            #expect(observation.outcome == (complaint == nil ? .passed : .failed))
            if let complaint { #expect(observation.summary == complaint) }
        }
    }

    @Test func endlessBodyIsReadUpToItsLimit() async throws {
        try await WebServer.with { port in
            let observation = await ask(port, "/endless")
            #expect(observation.outcome == .passed, "\(observation)")
            #expect(observation.figures["body_bytes"] == Double(1 << 20))
            let missing = await ask(port, "/endless") { $0.bodyContains = "y" }
            #expect(missing.summary.hasSuffix("in its first MiB"))
        }
    }

    @Test func anAnswerThatComesBeforeTheRequestIsTaken() async throws {
        try await WebServer.with(answersAtOnce: true) { port in
            for _ in 1...50 {
                let observation = await ask(port, "/")
                #expect(observation.outcome == .passed, "\(observation)")
            }
        }
    }

    /// A smoke test of a runbook is not passed by it: the step tries again.
    @Test func aServerThatRateLimitsAgentsIsNotDown() async throws {
        try await WebServer.with { port in
            let check = AssignedCheck(
                application: "shop",
                check: "api",
                subject: "east",
                planVersion: 1,
                uses: "http",
                with: ["url": .text("http://127.0.0.1:\(port)/limited")],
                every: .seconds(1),
                timeout: .seconds(60),
                downAfter: 2,
                upAfter: 5
            )
            let observation = await LocalCheckRunner().run(check)
            #expect(observation.outcome == .passed && observation.isWarning, "\(observation)")
            #expect(await ask(port, "/limited").outcome == .failed)
        }
    }

    @Test func credentialsComeFromAFile() async throws {
        let file = FileManager.default.temporaryDirectory.path + "/holdfast-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: file) }
        try await WebServer.with { port in
            for (line, header) in [
                ("ada:secret\n", "authorization: Basic YWRhOnNlY3JldA==\r\n"),
                ("Authorization: Bearer abc\n", "authorization: Bearer abc\r\n"),
            ] {
                try line.write(toFile: file, atomically: true, encoding: .utf8)
                let observation = await ask(port, "/echo") {
                    $0.credentialsFile = file
                    $0.bodyContains = header
                }
                #expect(observation.outcome == .passed, "\(observation)")
            }
            #expect(await ask(port, "/ok") { $0.credentialsFile = "/no/such/file" }.outcome == .notRun)
        }
    }

    @Test func rejectedCredentialsSayNothingAboutTheServer() async throws {
        let scratch = try Scratch()
        try scratch.write("login", "ada:expired\n")
        let server = try await WebhookReceiver { _ in (.unauthorized, [:], "") }
        let rejected = await ask(server.port, "/") { $0.credentialsFile = scratch.file("login") }
        let expected = await ask(server.port, "/") {
            ($0.credentialsFile, $0.statuses) = (scratch.file("login"), [401])
        }
        let anonymous = await ask(server.port, "/")
        #expect([rejected.outcome, expected.outcome, anonymous.outcome] == [.notRun, .passed, .failed])
        try await server.stop()
    }

    @Test func aPinnedAddressKeepsTheNameInTheRequest() async throws {
        try await WebServer.with { port in
            let request = WebRequest(
                url: "http://web.example.com:\(port)/echo",
                timeout: .seconds(60),
                bodyContains: "GET /echo HTTP/1.1\r\nhost: web.example.com:\(port)\r\n"
            )
            let observation = await probe.probe(request, pinnedAddress: "127.0.0.1")
            #expect(observation.outcome == .passed, "\(observation)")
            #expect(await probe.probe(request, pinnedAddress: "127.0.0.2").outcome == .failed)
            #expect(await probe.probe(request, pinnedAddress: "localhost").outcome == .passed)
        }
    }

    @Test func aNameIsLookedUpAndMeasured() async throws {
        try await WebServer.with { port in
            let request = WebRequest(url: "http://localhost:\(port)/ok", timeout: .seconds(60))
            let observation = await probe.probe(request, pinnedAddress: nil)
            #expect(observation.outcome == .passed, "\(observation)")
            #expect(observation.figures["dns_ms"] != nil)
        }
    }

    @Test func closedPortFails() async {
        let request = WebRequest(url: "http://127.0.0.1:1/", timeout: .seconds(60))
        let observation = await probe.probe(request, pinnedAddress: nil)
        #expect(observation.outcome == .failed)
        #expect(observation.summary.lowercased().contains("refused"), "\(observation.summary)")
    }

    @Test(arguments: [
        "", "web.example.com", "ftp://web.example.com/", "http://", "http://user:secret@127.0.0.1/",
        "http://127.0.0.1:0/",
        "http://127.0.0.1:99999/", "http://a b/", "http://[::1/", "http://127.0.0.1/\r\nX: y",
    ])
    func invalidURLSaysNothingAboutTheServer(url: String) async {
        let observation = await probe.probe(WebRequest(url: url, timeout: .seconds(60)), pinnedAddress: nil)
        #expect(observation.outcome == .notRun)
        #expect(!observation.summary.isEmpty)
    }
}
