import Testing

/// What the contract suite does not cover: taking dumps, single databases, and the guards of a switch.
struct MySQLTests {
    @Test func takenDumpReplacesOnlyTheConfiguredServer() async throws {
        try await TestedSource.mariadb.withHost { host in
            let path: String = host.scratch.path
            let settings: String = """
                {mysql: \(TestedSource.mysql(in: path)), take: {}, restic: {repository: \(path)/backups, \
                password_file: password, environment: {RESTIC_CACHE_DIR: \(path)/cache}}}
                """
            try await host.sh("echo secret > password; mkdir other")
            try await sql(Self.objects, on: host)
            try host.configure(settings.replacing("data: data", with: "data: other"))
            await host.fail("take --init", with: "has its data in")
            let withLogin: String = settings.replacing("data: data", with: "data: data, defaults_file: login")
            try host.configure(withLogin)
            try await host.sh("(echo '[mysqldump]'; echo no-data) > login; chmod 600 login")
            await host.fail("take --init", with: "sets no_data")
            try host.configure(settings)
            try await host.succeed("take --init")
            try await sql("UPDATE kept SET value = 'bad'; CREATE USER late@localhost", on: host)
            await host.fail("restore --copy a", with: "lacks the account late@localhost")
            try await sql("DROP USER late@localhost; DROP EVENT expire", on: host)
            try await host.succeed("restore --copy a")

            try host.configure(withLogin)
            try await host.sh("(echo '[client]'; echo user=unknown) > login")
            await host.fail("switch --copy a", with: "cannot log in")
            try host.configure(settings.replacing("\(path)/stop", with: "/bin/true"))
            await host.fail("switch --copy a", with: "a server still uses")
            try host.configure(settings)
            try await host.succeed("switch --copy a")
            #expect(try await sql(Self.summary, on: host) == "good 7 1 1 1 0")
        }
    }

    @Test func singleDatabaseSwitchSparesOtherDatabasesAndGrants() async throws {
        try await TestedSource.mariadb.withHost { host in
            let dump: String = "mysqldump --no-defaults --socket=$PWD/socket --routines shop"
            try await sql(Self.objects, on: host)
            try await host.sh("\(dump) > backups/shop.sql")
            await host.fail("test", with: "lacks events")
            try await host.sh("rm backups/*; \(dump) --events | zstd > backups/shop.sql.zst")
            #expect(try await host.succeed("test --query 'SELECT count(*) FROM shown'")["rehearsal"] == "passed")

            let mysql: String = TestedSource.mysql(in: host.scratch.path)
            let settings: String = "{directory: backups, mysql: \(mysql)}"
            try await host.succeed("restore --copy a")
            try host.configure(settings.replacing("database: shop, ", with: ""))
            await host.fail("switch --copy a", with: "the dump is of the database shop")
            try host.configure(settings)
            try await sql("SET GLOBAL max_allowed_packet = 16384", on: host)
            await host.fail("switch --copy a", with: "raise max_allowed_packet")
            try await sql("SET GLOBAL max_allowed_packet = DEFAULT", on: host)
            try await sql("UPDATE kept SET value = 'bad'; DROP EVENT expire; INSERT blog.posts VALUES (1)", on: host)
            try await sql(
                "CREATE TABLE gone (id int); CREATE VIEW broken AS SELECT id FROM gone; DROP TABLE gone",
                on: host
            )
            while try await host.crash("switch --copy a") {}
            #expect(try await sql(Self.summary, on: host) == "good 7 1 1 1 1")
            try await sql("INSERT blog.posts VALUES (2)", on: host)
            while try await host.crash("undo --copy a") {}
            try await host.succeed("discard --copy a --delete-kept")
            #expect(try await sql(Self.summary, on: host) == "bad 7 0 1 1 2")
            #expect(try await sql("SHOW DATABASES LIKE 'holdfast%'", on: host) == "")
            #expect(try host.copies == [])
        }
    }

    @discardableResult
    private func sql(_ statements: String, on host: RestoreHost) async throws -> String {
        try await host.sh("\(TestedSource.client) shop -e \"\(statements)\"")
    }

    private static let objects: String = """
        UPDATE kept SET value = 'good'; CREATE DATABASE blog; CREATE TABLE blog.posts (id int) ENGINE = MyISAM;
        CREATE SEQUENCE ids; CREATE TABLE orders (id int DEFAULT nextval(ids)); INSERT orders VALUES ();
        CREATE FUNCTION seven() RETURNS int RETURN 7; GRANT EXECUTE ON FUNCTION seven TO app@localhost;
        CREATE TRIGGER tidy BEFORE INSERT ON kept FOR EACH ROW SET NEW.value = trim(NEW.value);
        CREATE EVENT expire ON SCHEDULE EVERY 1 DAY DO DELETE FROM kept
        """
    private static let summary: String = """
        SELECT concat_ws(' ', value, seven(), (SELECT count(*) FROM mysql.event),
            (SELECT count(*) FROM information_schema.triggers WHERE trigger_schema = 'shop'),
            (SELECT count(*) FROM mysql.procs_priv), (SELECT count(*) FROM blog.posts)) FROM shown
        """
}
