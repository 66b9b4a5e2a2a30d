import AgentState
import Domain
import Driver
import Foundation
import TestSupport
import Testing

@testable import PostgreSQL
@testable import PostgresDriver
@testable import PostgresFixtures

/// What a drill predicts about the switch to a dump, and what that switch takes from production.
@Suite(aFewAtOnce) struct DumpSwitchTests {
    private let site: RestoreSite

    init() throws {
        site = try RestoreSite()
        try site.server.execute("CREATE ROLE app LOGIN", "CREATE DATABASE shop OWNER app")
        try shop("CREATE TABLE orders AS SELECT generate_series(1, 20) AS number; GRANT SELECT ON orders TO rejoin")
    }

    @discardableResult
    private func shop(_ statement: String, as user: String = "app") throws -> String {
        try site.query(statement, at: "dbname=shop user=\(user)")
    }

    @discardableResult
    private func recover(as name: String = "a") async throws -> RestoredCopy {
        let copy = try await site.restore(site.backups(database: "shop"), as: name)
        _ = try await site.backups().switchOver(to: copy, site.context(name))
        return copy
    }

    private var fence: TableFenceSetup { TableFenceSetup(at: "\(site.server.place()) dbname=shop") }

    private func installOpenFence() throws {
        try fence.install(for: "app", operatedBy: "rejoin") { _ in }
        try shop("SELECT holdfast.permit(42, \(TableFence.never))", as: "rejoin")
    }

    @Test(arguments: [("--no-owner", "lacks its owner"), ("--no-acl", "lacks its grants"), ("-s", "has 0 rows")])
    func incompleteDumpFailsTheDrill(option: String, message: String) async throws {
        try site.backUp("pg_dump \(option) shop >one")
        await site.expectRefusal(message) { try await site.drill(site.backups(database: "shop")) }
    }

    @Test func laterGrantsAndOtherDatabasesAreNotSuspect() async throws {
        try shop("CREATE TABLE users ()")
        try site.backUp("pg_dump -Fc shop >one")
        try site.server.execute("CREATE ROLE reports LOGIN")
        try shop("GRANT SELECT ON users, orders TO reports; GRANT CONNECT ON DATABASE shop TO reports")
        try installOpenFence()
        try await site.drill(site.backups())
        #expect(site.host.printed.output("comparison") == "matches production")
    }

    @Test func drillFailsWhereOnlyTheSecondLoadWould() async throws {
        try shop("ALTER TABLE orders ADD CHECK (current_database() = 'shop')")
        try site.backUp("pg_dump -Fc shop >one")
        await site.expectRefusal("the rehearsal of the switch failed") { try await site.drill(site.backups()) }
        #expect(try site.shell("ls \(site.path("scratch"))") == "holdfast-restore-main.lock")
    }

    @Test func restoredDatabaseGetsTheFenceOfItsDestination() async throws {
        try site.backUp("pg_dump -Fc shop >one")
        try installOpenFence()
        try await recover()
        let state = try fence.inspect()
        #expect(state.application == "app" && state.gaps == [] && state.permission == nil)
        try shop("SELECT holdfast.permit(42, \(TableFence.never))", as: "rejoin")
        try shop("INSERT INTO orders VALUES (0)")
        try site.backUp("pg_dump -Fc shop >one")
        try await recover(as: "b")
        #expect(try fence.inspect() == state)
        try fence.remove()
        try await recover(as: "c")
        #expect(try !fence.inspect().isInstalled)
    }

    @Test(arguments: [false, true]) func fenceOfALostDatabaseStaysClosedOnlyForAnAgent(hasAgent: Bool) async throws {
        try installOpenFence()
        if hasAgent {
            try "{}".write(toFile: site.host.directories.fencesFile(atBoot: true), atomically: true, encoding: .utf8)
        }
        if !hasAgent { try shop("SELECT holdfast.close(42)", as: "rejoin") }
        try site.backUp("pg_dump -Fc shop >one; dropdb shop")
        try await recover()
        #expect(try shop("SELECT holdfast.is_permitted()") == (hasAgent ? "f" : "t"))
    }

    @Test func settingsAndOwnerOfTheDumpSurviveProvisioning() async throws {
        try shop("ALTER DATABASE shop SET search_path = public, sales")
        try site.backUp("pg_dump -Fc shop >one; dropdb shop; createdb shop")
        try site.server.execute(
            "ALTER DATABASE shop SET search_path = other",
            "ALTER DATABASE shop SET work_mem = '7MB'"
        )
        try await recover()
        #expect(try shop("CREATE TABLE new (); SHOW search_path; SHOW work_mem") == "public, sales\n7MB")
    }

    @Test func originalWithASubscriptionCanBeDiscarded() async throws {
        let publisher = "CONNECTION '\(site.server.place())' PUBLICATION feed"
        try shop("CREATE SUBSCRIPTION feed \(publisher) WITH (connect = false)", as: "postgres")
        try site.backUp("pg_dump -Fc shop >one")
        try await site.backups().discard(try await recover(), site.context())
        #expect(try site.server.execute("SELECT subslotname FROM pg_subscription") == "feed")
    }
}
