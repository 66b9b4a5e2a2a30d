import ConfigurationFile
import Domain
import Driver
import Foundation
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import PostgreSQL
@testable import PostgresDriver
@testable import PostgresFixtures

/// Restores with only a connection string, whose role has a password and is no superuser.
@Suite(aFewAtOnce) struct DumpSwitchHostedTests {
    @Test func switchKeepsOwnersAndSettingsAndCanBeUndone() async throws {
        let (site, backups) = try makeSite()
        let state: String = """
            SELECT title, relowner::regrole, has_table_privilege('reader', oid, 'SELECT'), current_setting('search_path'),
                current_setting('work_mem') FROM posts, pg_class WHERE relname = 'posts'
            """
        let login: String = "dbname=blog user=tenant password=secret"
        let profile = try await backups.profileProduction()
        #expect(profile?.items["blog.public.posts"]?.count == 1)
        try await site.drill(backups, "SELECT count(*) FROM posts")
        _ = try site.query("UPDATE posts SET title = 'damaged'", at: login)
        let copy = try await site.restore(backups, query: "SELECT count(*) FROM posts")

        let reader = try PostgresConnection(
            "\(site.server.place(user: "reader")) dbname=blog",
            until: .now + .seconds(600)
        )
        await site.expectRefusal("cannot end the sessions of reader") { try await site.drill(backups) }
        await site.expectRefusal("other users") { try await backups.switchOver(to: copy, site.context()) }
        #expect(try site.query("TABLE posts", at: login) == "damaged")
        try site.server.execute("GRANT pg_signal_backend TO tenant")
        // As if it had been killed before the rename, and then after it.
        for _ in 1...2 {
            try site.server.execute("ALTER DATABASE blog ALLOW_CONNECTIONS false")
            _ = try await backups.switchOver(to: copy, site.context())
            #expect(try site.query(state, at: login) == #"good|author|t|"a b", public|5MB"#)
        }
        withExtendedLifetime(reader) {}

        _ = try await backups.undoSwitch(to: copy, site.context())
        try await backups.discard(copy, site.context())
        #expect(try site.query("TABLE posts", at: login) == "damaged")
        #expect(try site.server.execute(Self.databases) == "blog")
    }

    @Test func droppedDatabaseIsRestoredFromPlainSQL() async throws {
        let (site, backups) = try makeSite(format: "p")
        try site.server.execute("DROP DATABASE blog")
        let copy = try await site.restore(backups, query: "SELECT count(*) FROM posts")
        _ = try await backups.switchOver(to: copy, site.context())
        #expect(try site.query("TABLE posts", at: "dbname=blog user=reader") == "good")
    }

    @Test(arguments: [
        ("ALTER ROLE tenant NOCREATEDB", "may not create databases"),
        ("REVOKE author FROM tenant", "GRANT author TO tenant"),
        ("CREATE EXTENSION pageinspect", "permission denied to create extension"),
        ("ALTER DATABASE blog SET log_statement = ddl", "permission denied to set parameter"),
    ])
    func drillFailsForWhatTheRoleMayNotDo(change: String, message: String) async throws {
        let (site, backups) = try makeSite(change: change)
        await site.expectRefusal(message) { try await site.drill(backups) }
        #expect(try site.server.execute(Self.databases) == "blog")
    }

    private static let databases: String = "SELECT datname FROM pg_database WHERE datname ~ '^blog'"

    private func makeSite(change: String = "", format: String = "c") throws -> (RestoreSite, PostgresBackups) {
        let site = try RestoreSite()
        try site.shell(#"sed -i '1i host all tenant 127.0.0.1/32 scram-sha-256' "$PGDATA/pg_hba.conf"; pg_ctl reload"#)
        try site.server.execute(
            "CREATE ROLE author",
            "CREATE ROLE reader LOGIN",
            "CREATE ROLE tenant LOGIN CREATEDB PASSWORD 'secret' IN ROLE author",
            "CREATE DATABASE blog OWNER tenant",
            "ALTER DATABASE blog SET search_path = 'a b', public",
            "ALTER ROLE tenant IN DATABASE blog SET work_mem = '5MB'"
        )
        let schema: String = """
            CREATE EXTENSION citext; GRANT CREATE ON SCHEMA public TO author; CREATE TABLE posts AS SELECT 'good'::citext AS title;
            ALTER TABLE posts OWNER TO author; GRANT SELECT ON posts TO reader; \(change)
            """
        _ = try site.query(schema, at: "blog")
        try site.backUp("pg_dump -F\(format) blog >one")
        let definition = BackupDefinition(
            directory: ConfiguredPath(site.path("backups")),
            restore: site.restoreDefinition(database: "blog")
        )
        let place: String = "\(site.server.place(user: "tenant", password: "secret")) dbname=blog"
        return (site, definition.postgres(replacing: DatabaseDefinition(dsnVariable: "DSN"), at: place))
    }
}
