import Decision
import Domain
import Foundation
import Ports
import TestSupport
import Testing

@testable import DNS
@testable import NameServerFixtures
@testable import NetworkFixtures

/// An unknown outcome is never mistaken for a definite failure, or vice versa.
@Suite struct LostAnswerTests {
    private let key = DNSRecordKey.a("www.example.com")
    private let change = DNSRecordSnapshot(key: .a("www.example.com"), values: ["192.0.2.1"], ttl: nil, token: nil)
        .change(to: ["198.51.100.7"], epoch: 1)
    private let directory = URL(filePath: NSTemporaryDirectory())

    /// How a question and an update fail. The one waits for an answer in vain; the other must not run out of time before it is sent.
    private func codes(port: Int, asking: String = "200ms", updating: String = "60s") async throws
        -> [PortError.Code?]
    {
        let reader = try NameServer.provider(port: port, in: directory, timeout: asking)
        let writer = try NameServer.provider(port: port, in: directory, timeout: updating)
        return [
            await failure { () async throws(PortError) in _ = try await reader.read([key]) }?.code,
            await failure { () async throws(PortError) in try await writer.replace([change]) }?.code,
        ]
    }

    @Test func aServerThatIsDownGotNothing() async throws {
        #expect(try await codes(port: Int(freePort())) == [.unavailable, .unavailable])
    }

    @Test func aConnectionThatIsNotMadeInTimeGotNothing() async throws {
        let port = Int(freePort())
        let sockets = LoopbackSocket.deafListener(port: port)
        defer { for socket in sockets { socket.end() } }
        #expect(try await codes(port: port, updating: "200ms") == [.unavailable, .unavailable])
    }

    @Test func silenceAfterAnUpdateLeavesTheOutcomeUnknown() async throws {
        let server = try await ScriptedServer { _ in .silence }
        var codes: [PortError.Code?] = []
        for timeout in ["200ms", "5s", "60s"] {
            codes = try await self.codes(port: server.port, updating: timeout)
            // A busy machine may not have come to send it in that time.
            if codes[1] != .unavailable { break }
        }
        #expect(codes == [.unavailable, .outcomeUnknown])
        try await server.stop()
    }

    @Test func disconnectAfterAnUpdateLeavesTheOutcomeUnknown() async throws {
        let server = try await ScriptedServer { _ in .close }
        #expect(try await codes(port: server.port) == [.unavailable, .outcomeUnknown])
        try await server.stop()
    }

    /// Answers from a sender without the key: a yes, a failed condition, another's id, noise, half a message.
    @Test(arguments: ["yes", "condition", "id", "noise", "half"])
    func anAnswerThatCannotBeTrustedConfirmsNothing(_ lie: String) async throws {
        let server = try await ScriptedServer { request in
            guard var answer = try? DNSMessage(decoding: request) else { return .close }
            answer.isResponse = true
            answer.isAuthoritative = true
            answer.additionals = []
            if lie == "condition" { answer.responseCode = answer.opcode == .update ? .noSuchRecordSet : .noSuchName }
            if lie == "id" { answer.id ^= 1 }
            guard let bytes = try? answer.encoded() else { return .close }
            return .send([lie == "noise" ? bytes.map { ~$0 } : lie == "half" ? Array(bytes.prefix(9)) : bytes])
        }
        #expect(try await codes(port: server.port) == [.unavailable, .outcomeUnknown])
        try await server.stop()
    }

    @Test func forgedDatagramsBeforeTheRealResponseAreIgnored() async throws {
        let real = try await NameServer(.bind, "www IN A 192.0.2.1")
        defer { real.stop() }
        let port = real.port
        let server = try await ScriptedServer { request in
            let answer = LoopbackSocket.exchange(request, port: port)
            var forged = answer
            forged[forged.count - 20] ^= 1
            return .send([[], [0, 1, 2], Array(request), forged, answer])
        }
        #expect(try await codes(port: server.port, asking: "60s")[0] == nil)
        try await server.stop()
    }

    /// F12: the step succeeded, the answer was lost.
    @Test(arguments: NameServer.Kind.allCases)
    func anUpdateWithALostAnswerIsFoundByReading(_ kind: NameServer.Kind) async throws {
        let real = try await NameServer(kind, "www IN A 192.0.2.1")
        defer { real.stop() }
        let port = real.port
        let server = try await ScriptedServer { request in
            _ = LoopbackSocket.exchange(request, port: port)
            return .close
        }
        #expect(try await codes(port: server.port)[1] == .outcomeUnknown)
        try await server.stop()

        let provider = try real.provider()
        let wanted = [DNSWantedRecord(key: key, values: ["198.51.100.7"], ttl: .seconds(5))]
        let decision = DNSChangeDecision(purpose: .change, token: change.token, wanted: wanted)
        #expect(decision.outcome(given: try await provider.read([key])) == .alreadyDone)
        #expect(try real.dig("www.example.com", "A") == ["198.51.100.7"])
        // Sent once more, blindly, it would be refused and change nothing.
        let again = await failure { () async throws(PortError) in try await provider.replace([change]) }
        #expect(again?.code == .conditionFailed, "\(again?.message ?? "")")
    }

    @Test func updateCancelledInFlightHasAnUnknownOutcome() async throws {
        let (arrivals, arrived) = AsyncStream<Void>.makeStream()
        let server = try await ScriptedServer { _ in
            arrived.yield()
            return .silence
        }
        let provider = try NameServer.provider(port: server.port, in: directory, timeout: "60s")
        let error = await withTaskGroup(of: PortError?.self) { group in
            group.addTask { await failure { () async throws(PortError) in try await provider.replace([change]) } }
            for await _ in arrivals { break }
            group.cancelAll()
            return await group.next() ?? nil
        }
        #expect(error?.code == .outcomeUnknown)
        try await server.stop()
    }
}
