import Domain
import Foundation
import Ports
import TestSupport
import Testing

@testable import Driver
@testable import PostgresDriver
@testable import PostgresFixtures

/// A move is rolled back to its old primary, and servers that were promoted beside the active one become its standbys.
@Suite(aFewAtOnce) struct DatabaseRollbackTests {
    private let host: ServerHost
    private var printed: ServerHost.Printed { host.printed }

    init() throws { host = try ServerHost() }

    private func pair() async throws -> (primary: PostgresServer, standby: PostgresServer) {
        let primary = try PostgresServer(settings: ServerHost.hints)
        try primary.execute(ServerHost.role, ServerHost.grant, "CREATE TABLE orders (number int)")
        let standby = try PostgresServer(following: primary)
        try await host.requireEqual(standby, primary)
        return (primary, standby)
    }

    private func rollback(to server: PostgresServer, from other: PostgresServer) throws -> DatabasePromotion {
        try host.promotion(of: server, beside: other, with: ["HOLDFAST_ROLLBACK": "true"])
    }

    private func rejoin(_ server: PostgresServer, to source: PostgresServer, keeping answer: String? = nil) async throws
        -> RejoinRefusal?
    {
        try await DatabaseRejoin(try host.operation(on: server, source: source), keeping: answer).run()
    }

    @Test(arguments: ["untouched", "stopped", "fenced", "fenced and stopped"])
    func theOldPrimaryTakesWritesAndTheLostStandbyFollowsAgain(state: String) async throws {
        let (old, target) = try await pair()
        try host.control(target, "-m", "immediate", "stop").expectSuccess()
        if state == "stopped" { try host.control(old, "stop").expectSuccess() }
        if state.hasPrefix("fenced") {
            try await DatabaseFence(try host.operation(on: old), stops: state.hasSuffix("stopped")).run()
            #expect(try await rollback(to: old, from: target).isDone() != true)
        }
        try await rollback(to: old, from: target).run()
        #expect(try await rollback(to: old, from: target).isDone() == true)
        try host.control(old, "restart").expectSuccess()
        try host.control(target, "start").expectSuccess()
        try await host.requireEqual(target, old)
    }

    @Test func promotionThatCompletesBehindTheFenceDoesNotStopALosslessRollback() async throws {
        let (old, target) = try await pair()
        try await DatabaseFence(try host.operation(on: old), stops: false).run()
        try target.execute("SELECT pg_promote()")
        try await host.promotion(
            of: old,
            beside: target,
            with: ["HOLDFAST_ROLLBACK": "true", "HOLDFAST_LOSSLESS": "true"]
        ).run()
        #expect(try old.execute("SELECT pg_is_in_recovery()") == "f")
    }

    /// Both are on timeline 2 in the end.
    @Test func aPromotedTargetRejoinsAndItsWritesAreKept() async throws {
        let (old, target) = try await pair()
        try await DatabaseFence(try host.operation(on: old), stops: false).run()
        try target.execute("SELECT pg_promote()", "INSERT INTO orders VALUES (7)")
        let refusal = await #expect(throws: PortError.self) { try await rollback(to: old, from: target).run() }
        #expect(refusal?.message.contains("the other server takes writes") == true)
        try host.control(target, "-m", "immediate", "stop").expectSuccess()
        try await rollback(to: old, from: target).run()
        try host.control(target, "start").expectSuccess()
        #expect(try await rejoin(target, to: old)?.answer == "1", "\(printed.text)")
        #expect(try await rejoin(target, to: old, keeping: "1") == nil)
        try await host.requireEqual(target, old)
        let rows = try String(contentsOfFile: "\(target.directory).rejoin/before-1.sql", encoding: .utf8)
        #expect(rows.contains("INSERT INTO") && rows.contains("7"), "\(rows)")
    }

    @Test func aStandbyPromotedByHandRejoinsOnlyWhenConfirmed() async throws {
        let (primary, standby) = try await pair()
        try standby.execute("SELECT pg_promote()")
        let refusal = try #require(try await rejoin(standby, to: primary))
        #expect(refusal.answer == "0" && refusal.reason.contains("this server was promoted"), "\(refusal)")
        #expect(try standby.execute("SELECT pg_is_in_recovery()") == "f")
        #expect(try await rejoin(standby, to: primary, keeping: "0") == nil)
        try await host.requireEqual(standby, primary)
    }

    @Test func aStandbyStartedWithoutItsSignalFileRejoinsToo() async throws {
        let (primary, standby) = try await pair()
        try FileManager.default.removeItem(atPath: "\(standby.directory)/standby.signal")
        try host.control(standby, "restart").expectSuccess()
        #expect(try await rejoin(standby, to: primary)?.answer == "unknown")
        #expect(try await rejoin(standby, to: primary, keeping: "unknown") == nil)
        try await host.requireEqual(standby, primary)
    }

    /// The host of the primary is gone, so no fence has reported where its WAL ends.
    @Test func aSpareBehindAnotherStandbyWaitsForAnOperator() async throws {
        let (primary, remote) = try await pair()
        let spare = try PostgresServer(following: primary)
        try host.control(spare, "stop").expectSuccess()
        try await host.requireEqual(remote, primary)
        primary.remove()
        try host.control(spare, "start").expectSuccess()
        let inPlace = try host.promotion(
            of: spare,
            beside: remote,
            with: ["HOLDFAST_SOURCE": "a", "HOLDFAST_TARGET": "a"]
        )
        let refusal = await #expect(throws: PortError.self) { try await inPlace.run() }
        #expect(refusal?.message.contains("another standby has") == true, "\(refusal?.message ?? "")")
        #expect(try spare.execute("SELECT pg_is_in_recovery()") == "t")
        try spare.execute("SELECT pg_promote()")
        try await inPlace.run()
    }
}
