import AgentProtocol
import Domain
import LineTransport
import Ports
import Testing

@testable import TransportFixtures

/// Long reports are decoded by the gateway's reader, and only if no newer one has replaced them.
struct LongReportTests {
    private let codec = FrameCodec()

    private func report(_ number: UInt64) -> AgentReport {
        let checks = (1...60).map {
            CheckReport(
                application: ApplicationID("app-\($0)"),
                check: "web",
                subject: "east",
                status: .up,
                latest: Observation(outcome: .passed, summary: "status 200", took: .milliseconds(12)),
                age: .milliseconds(number),
                badFor: nil,
                hasBeenUp: true
            )
        }
        return AgentReport(process: 1, number: ReportNumber(number), checks: checks)
    }

    private static func ack(_ number: ReportNumber) -> ReportAck {
        ReportAck(process: 1, number: number, reportEvery: .seconds(1), leases: [])
    }

    @Test(arguments: [1, 7, 40] as [UInt64]) func reportsStayShortAndWholeWhenOthersAreSkipped(every: UInt64) throws {
        var (agent, controller, full) = (ReportMemory(), ReportMemory(), 0)
        for number: UInt64 in 1...80 {
            let line = Array(try codec.encode(.agent(.report(report(number))), &agent).dropLast())
            let deferred = controller.deferring(line)
            let encoded = try #require(deferred)
            if line.count > 4096 { full += 1 }
            if number.isMultiple(of: every) { #expect(try encoded.decode() == report(number)) }
            let answer = try codec.encode(.controller(.ack(Self.ack(encoded.number))), &controller)
            _ = try codec.decode(Array(answer.dropLast()), &agent)
        }
        #expect((3...5).contains(full))
    }

    @Test func theResponderAnswersAndAnInvalidReportIsStillRefused() async throws {
        let cluster = try TestCluster()
        func line(_ number: UInt64) throws -> String {
            var memory = ReportMemory()
            return String(
                decoding: try codec.encode(.agent(.report(report(number))), &memory).dropLast(),
                as: UTF8.self
            )
        }
        let (valid, invalid) = (try line(1), try line(2).replacing("app-7", with: "app 7"))
        try await TestServer.run(in: cluster) { test in
            test.server.setResponder { Self.ack($0.number) }
            let agent = try await test.connect(cluster.issue(.agent))
            agent.send(Line.hello)
            agent.send(valid)
            #expect(try await agent.line("ack").contains(#""kept":true"#))
            _ = try await eventually("the report") { test.reports.isEmpty ? nil : true }
            agent.send(invalid)
            #expect(try await agent.line("CODE_MALFORMED").contains("report.checks[6].application"))
            #expect(test.reports.count == 1 && !agent.hasEnded)
            await agent.close()
        }
    }
}
