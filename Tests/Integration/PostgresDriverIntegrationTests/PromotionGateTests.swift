import Domain
import Driver
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import AgentState
@testable import Host
@testable import PostgresDriver
@testable import PostgresFixtures

/// The loss of a promotion within a region (safety contract, 3.7).
@Suite(aFewAtOnce) struct PromotionGateTests {
    @Test func aSpareIsPromotedOnlyWithinTheAllowedLoss() async throws {
        let (scratch, source) = (try Scratch(), try PostgresServer())
        let spare = try PostgresServer(following: source)
        try source.execute("CREATE TABLE last_write ()")
        #expect(await eventually { (try? spare.execute("SELECT count(*) FROM last_write")) == "0" })
        // As if the source had taken writes for another hour.
        func environment(allowing allowed: Duration, end: LogPosition? = nil) -> [String: String] {
            let limit = PromotionLimit(
                writesEnded: SystemTime().wall + .seconds(3600),
                allowed: allowed,
                sourceEnd: end
            )
            let variables = limit.hookParameters.map { ("HOLDFAST_\($0.uppercased())", $1) }
            return Dictionary(uniqueKeysWithValues: variables + [("DSN", spare.place())])
        }
        func promote(allowing allowed: Duration) async throws {
            try await DatabasePromotion(
                of: ConfiguredDatabase(
                    DatabaseDefinition(dsnVariable: "DSN", address: nil, server: nil),
                    named: "spare",
                    environment: environment(allowing: allowed)
                ),
                after: nil,
                context: StepContext(
                    directories: AgentDirectories(state: scratch.file("state"), runtime: scratch.file("run"))
                ) { _ in }
            ).run()
        }
        let refusal = await #expect(throws: PortError.self) { try await promote(allowing: .seconds(60)) }
        #expect(refusal?.message.contains("--accept-loss 1h") == true)
        #expect(try spare.execute("SELECT pg_is_in_recovery()") == "t")
        let complete = try #require(PromotionLimit(environment(allowing: .zero, end: LogPosition("0/1"))))
        try complete.requireMet(by: spare.place())
        try await promote(allowing: .seconds(7200))
        #expect(try spare.execute("SELECT pg_is_in_recovery()") == "f")
    }
}
