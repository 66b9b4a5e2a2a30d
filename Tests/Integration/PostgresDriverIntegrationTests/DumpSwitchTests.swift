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

    @Test func provisionedEncodingAndRoleSettingsAreFoundBeforeTheSwitch() async throws {
        try shop("ALTER ROLE app SET timezone = 'Asia/Tokyo'")
        try site.backUp("pg_dumpall >one; dropdb shop; createdb -T template0 -E LATIN1 -l C shop")
        try site.server.execute("ALTER ROLE app RESET ALL")
        let found = try await site.findings(ofRestoring: site.backups(database: "shop"))
        #expect(found == ["setting-differs:app.TimeZone", "setting-differs:shop.encoding"])
    }

    @Test func settingThatOnlyTheDumpHasIsAFinding() async throws {
        try shop("ALTER DATABASE shop SET work_mem = '7MB'")
        try site.server.execute("ALTER DATABASE shop SET holdfast.fence = 'app'")
        try site.backUp("pg_dump -Fc shop >one")
        try site.server.execute("ALTER DATABASE shop RESET ALL")
        let found = try await site.findings(ofRestoring: site.backups(database: "shop"))
        #expect(found == ["setting-differs:shop.work_mem"])
    }

    @Test func firstDrillFindsAnOmittedTable() async throws {
        try shop("CREATE TABLE users AS SELECT 1")
        try site.shell("pg_dump -T users shop >.one; cp .one one")
        await site.expectRefusal("it lacks shop.public.users") { try await site.drill(site.backups(database: "shop")) }
    }

    @Test func switchKeepsEveryPropertyOfTheDatabase() async throws {
        try site.shell(#"mkdir "$1""#, site.path("spare"))
        try site.server.execute(
            "CREATE TABLESPACE spare LOCATION '\(site.path("spare"))'",
            "ALTER DATABASE shop SET TABLESPACE spare",
            "ALTER DATABASE shop IS_TEMPLATE true CONNECTION LIMIT 9",
            "COMMENT ON DATABASE shop IS 'it''s 100%'; REVOKE TEMP ON DATABASE shop FROM PUBLIC",
            "INSERT INTO pg_shseclabel SELECT oid, tableoid, 'anon', 'masked' FROM pg_database WHERE datname = 'shop'",
            "ALTER ROLE app IN DATABASE shop SET work_mem = '7MB'"
        )
        try shop(
            """
            CREATE PUBLICATION feed FOR TABLE orders; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO rejoin;
            CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
            CREATE EVENT TRIGGER audit ON sql_drop EXECUTE FUNCTION audit(); ANALYZE orders
            """,
            as: "postgres"
        )
        let properties = """
            SELECT to_jsonb(d) - '{oid,datfrozenxid,datminmxid,datacl}'::text[], shobj_description(oid, 'pg_database'),
                ARRAY(SELECT unnest(datacl)::text ORDER BY 1), (SELECT label FROM pg_shseclabel WHERE objoid = d.oid)
                FROM pg_database d WHERE datname = 'shop';
            SHOW work_mem; TABLE pg_publication_tables; SELECT defaclacl FROM pg_default_acl; SELECT evtname FROM pg_event_trigger;
            SELECT n_distinct FROM pg_stats WHERE tablename = 'orders'
            """
        let before = try shop(properties)
        try site.backUp("pg_dump shop >one")
        try await site.backups().discard(try await recover(), site.context())
        #expect(try shop(properties) == before)
        let items = try #require(try await site.backups().profileProduction()).items
        for part in ["publications", "event triggers", "default privileges"] { #expect(items["shop.(\(part))"] != nil) }
    }

    @Test func archiveOfADatabaseWithItsOwnTablespaceIsRestored() async throws {
        try site.shell(#"mkdir "$1""#, site.path("spare"))
        try site.server.execute(
            #"CREATE TABLESPACE "Spare disk" LOCATION '\#(site.path("spare"))'"#,
            #"ALTER DATABASE shop SET TABLESPACE "Spare disk""#
        )
        try site.backUp("pg_dump -Fc shop >one")
        try shop("DELETE FROM orders")
        try await recover()
        #expect(try shop("SELECT count(*) FROM orders") == "20")
    }

    @Test func originalWithASubscriptionCanBeDiscarded() async throws {
        let publisher = "CONNECTION '\(site.server.place())' PUBLICATION feed"
        try shop("CREATE SUBSCRIPTION feed \(publisher) WITH (connect = false)", as: "postgres")
        try site.backUp("pg_dump -Fc shop >one")
        try await site.backups().discard(try await recover(), site.context())
        #expect(try site.server.execute("SELECT subslotname FROM pg_subscription") == "feed")
    }
}
