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
            try await sql(
                "SET GLOBAL sql_select_limit = 20000; CREATE TABLE prices (net FLOAT); INSERT prices VALUES (1234567)",
                on: host
            )
            await host.fail("take --init", with: "after 20000 rows")
            try await sql("SET GLOBAL sql_select_limit = DEFAULT", on: host)
            try await sql("CREATE TABLE days (at timestamp, day date AS (date(at)) VIRTUAL)", on: host)
            try await sql("CREATE TABLE carts (id int) ENGINE = MEMORY", on: host)
            try await sql("SET NAMES utf8mb4; CREATE TABLE moods (icon enum('😎')) CHARSET utf8mb4", on: host)
            let columns = (1...70).map { "c\($0) varchar(40)" }.joined(separator: ", ")
            try await sql("SET innodb_strict_mode = OFF; CREATE TABLE wide (\(columns)) CHARSET utf8mb4", on: host)
            try await host.succeed("take --init")
            await host.fail("test", with: "values-altered:shop.prices.net")
            let accepting = "--override rows-omitted:shop.carts,values-altered:shop.*"
            let drill = try await host.succeed("test \(accepting)")
            #expect(drill["summary"]?.contains("shop.prices.net") == true)
            for name in ["carts", "days.day", "moods.icon"] { #expect(drill.text.contains("shop.\(name)")) }
            try await sql("UPDATE kept SET value = 'bad'; CREATE USER late@localhost", on: host)
            await host.fail("restore --copy a", with: "lacks the account late@localhost")
            try await sql("DROP USER late@localhost; DROP EVENT expire", on: host)
            await host.fail("restore --copy a", with: "rows-omitted:shop.carts")
            try await host.succeed("restore --copy a \(accepting)")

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

    @Test(arguments: [
        "RENAME TABLE zoo.moved TO shop.moved",
        "RENAME TABLE zoo.moved TO zoo.t, zoo.other TO zoo.moved, zoo.t TO zoo.other",
        "ALTER TABLE zoo.moved ADD n int; UPDATE zoo.moved SET n = id; ALTER TABLE zoo.moved DROP id",
    ])
    func migrationDuringTheDumpFailsTheBackup(statements: String) async throws {
        try await TestedSource.mariadb.withHost { host in
            let path: String = host.scratch.path
            try host.configure(
                """
                {mysql: \(TestedSource.mysql(in: path)), take: {}, restic: {repository: \(path)/backups, \
                password_file: password, environment: {RESTIC_CACHE_DIR: \(path)/cache}}}
                """
            )
            try await sql(
                "CREATE DATABASE zoo; CREATE TABLE zoo.moved (id int); CREATE TABLE zoo.other (id int)",
                on: host
            )
            // The lock holds the dump in the first database.
            let migration: String = try host.scratch.script(
                "migrate",
                """
                sql() { \(TestedSource.client) "$@"; }
                {
                    echo 'LOCK TABLE shop.kept WRITE;'
                    while list=$(sql -e 'SHOW PROCESSLIST') && ! echo "$list" | grep -q 'metadata lock'; do sleep 0.1; done
                    sql -e '\(statements)'
                } | sql
                """
            )
            try await host.sh(
                """
                echo secret > password; mkdir -m 700 data/lost+found; setsid \(migration) >/dev/null 2>&1 &
                until \(TestedSource.client) -e 'SHOW OPEN TABLES WHERE In_use' | grep -q kept; do sleep 0.05; done
                """
            )
            await host.fail("take --init", with: "during the dump")
            try await host.succeed("take --init")
            try await sql("REVOKE TRIGGER ON *.* FROM CURRENT_USER", on: host)
            await host.fail("take", with: "lacks the privilege TRIGGER")
        }
    }

    @Test(arguments: ["--all-databases", "shop"]) func invalidDateSurvivesASwitch(scope: String) async throws {
        try await TestedSource.mariadb.withHost { host in
            try await sql(
                "SET sql_mode = ALLOW_INVALID_DATES; CREATE TABLE days (day date); INSERT days VALUES ('2020-02-31')",
                on: host
            )
            try await host.sh("mysqldump --no-defaults --socket=$PWD/socket \(scope) > backups/dump.sql")
            try await host.succeed("restore --copy a")
            try await host.succeed("switch --copy a")
            #expect(try await sql("SELECT day FROM days", on: host) == "2020-02-31")
        }
    }

    @Test func drillWorksWhereShIsBash() async throws {
        try await TestedSource.mariadb.withHost { host in
            try await host.sh("mkdir bin; ln -s /bin/bash bin/sh; \(TestedSource.mariadb.backUp(day: 1))")
            try await host.succeed("test", ["PATH": "\(host.scratch.path)/bin:\(RestoreHost.path)"])
        }
    }

    @Test func valuesThatADumpLosesFailTheDrill() async throws {
        try await TestedSource.mariadb.withHost { host in
            let dump = "rm -f backups/*; mysqldump --no-defaults --socket=$PWD/socket --all-databases > backups/all.sql"
            try await sql(
                """
                SET NAMES utf8mb4, sql_mode = '';
                CREATE TABLE moods (icon enum('😎'), answer enum('why?'), legacy enum('a')) CHARSET utf8mb4;
                INSERT moods VALUES ('😎', 'why?', 'invalid')
                """,
                on: host
            )
            try await host.sh(dump)
            await host.fail("test", with: "shop.moods.icon has lost its values")
            try await sql("ALTER TABLE moods MODIFY icon varchar(9)", on: host)
            try await host.sh(dump)
            try await host.succeed(
                #"test --override values-altered:shop.moods.answer --query "SELECT hex(icon) = 'F09F988E' FROM shop.moods""#
            )
        }
    }

    @Test func copyIsLoadedWithProductionsSettingsAndTimeZones() async throws {
        try await TestedSource.mariadb.withHost { host in
            try await host.sh("echo \"1;$(openssl rand -hex 32)\" >keys")
            let encryption = "--plugin-load-add=file_key_management --file-key-management-filename=$PWD/keys"
            try await restart(host, with: "--innodb-ft-min-token-size=2 --innodb-encrypt-tables=ON \(encryption)")
            try await host.sh(
                "mariadb-tzinfo-to-sql /usr/share/zoneinfo/Asia/Tokyo Asia/Tokyo | \(TestedSource.client) mysql"
            )
            // A dump has this database before the time zone tables.
            try await sql(
                """
                INSTALL SONAME 'ha_blackhole'; CREATE TABLE shop.discarded (id int) ENGINE BLACKHOLE;
                CREATE DATABASE app; CREATE TABLE app.ads (title text, FULLTEXT (title), utc datetime,
                    local datetime AS (convert_tz(utc, '+00:00', 'Asia/Tokyo')) STORED);
                INSERT app.ads (title, utc) VALUES ('TV', '2026-01-01');
                SET time_zone = 'Asia/Tokyo'; CREATE EVENT app.daily ON SCHEDULE EVERY 1 DAY DO SELECT 1
                """,
                on: host
            )
            try await host.sh("mysqldump --no-defaults --socket=$PWD/socket --all-databases --events > backups/all.sql")
            let drill = try await host.succeed(
                #"test --override 'setting-differs:*' --query "SELECT hour(local) = 9 FROM app.ads WHERE MATCH (title) AGAINST ('TV')""#
            )
            #expect(drill.text.contains("the restored tables are not encrypted"))
            #expect(drill.text.contains("BLACKHOLE tables are restored as InnoDB"))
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

    @Test func serverSwitchRefusesWhatAnExchangeWouldBreak() async throws {
        try await TestedSource.mariadb.withHost { host in
            let path: String = host.scratch.path
            let settings: String = "{directory: backups, mysql: \(TestedSource.mysql(in: path))}"
            try await host.sh("mysqldump --no-defaults --socket=$PWD/socket --all-databases > backups/all.sql")
            try await host.succeed("restore --copy a")
            try await sql("UPDATE kept SET value = 'live'", on: host)

            try host.configure(settings.replacing("socket: socket", with: "socket: missing"))
            await host.fail("switch --copy a", with: "has no socket at")
            try host.configure(settings.replacing("\(path)/start", with: "\(path)/missing"))
            await host.fail("switch --copy a", with: "set stop and start")
            try host.configure(settings)
            try await sql("CHANGE MASTER TO master_host = 'localhost'", on: host)
            await host.fail("switch --copy a", with: "is a replica")
            try await sql("RESET REPLICA ALL", on: host)

            try await host.sh("install -d -o mysql data/logs outside")
            try await restart(host, with: "--log-bin=$PWD/data/logs/bin")
            await host.fail("switch --copy a", with: "that the copy lacks")
            try await restart(host, with: "--innodb-undo-directory=$PWD/outside")
            await host.fail("switch --copy a", with: "has state outside")
            #expect(try await sql("SELECT value FROM kept", on: host) == "live")
        }
    }

    @Test func databaseSwitchRefusesWhatProductionCannotRecreate() async throws {
        try await TestedSource.mariadb.withHost { host in
            let settings: String = "{directory: backups, mysql: \(TestedSource.mysql(in: host.scratch.path))}"
            try await host.sh("mysqldump --no-defaults --socket=$PWD/socket shop > backups/shop.sql")
            try await sql("RENAME USER app@localhost TO other@localhost", on: host)
            await host.fail("restore --copy a", with: "production lacks the account app@localhost")
            try await sql("RENAME USER other@localhost TO app@localhost", on: host)
            try await host.succeed("restore --copy a")

            try await sql(Self.objects, on: host)
            try await sql("CREATE USER weak@localhost; GRANT SELECT, SLAVE MONITOR ON *.* TO weak@localhost", on: host)
            try await host.sh("(echo '[client]'; echo user=weak) > login; chmod 600 login")
            try host.configure(settings.replacing("data: data", with: "data: data, defaults_file: login"))
            await host.fail("switch --copy a", with: "lacks the privilege INSERT")
            try host.configure(settings)
            try await sql("CREATE TABLE items (id int PRIMARY KEY)", on: host)
            try await sql("CREATE TABLE blog.links (id int, FOREIGN KEY (id) REFERENCES shop.items (id))", on: host)
            await host.fail("switch --copy a", with: "blog.links has a foreign key into shop")
            try await sql("DROP TABLE blog.links", on: host)
            try await host.sh("./stop")
            await host.fail("switch --copy a", with: "no server answers")
            try await restart(host, with: "--log-bin=bin")
            await host.fail("switch --copy a", with: "refuses to create the function shop.seven")
            #expect(try await sql(Self.summary, on: host) == "good 7 1 1 1 0")
        }
    }

    private func restart(_ host: RestoreHost, with option: String) async throws {
        try await host.sh("./stop; sed 's|--skip-networking|& \(option)|' start > restart; sh restart")
    }

    @discardableResult
    private func sql(_ statements: String, on host: RestoreHost) async throws -> String {
        try await host.sh("\(TestedSource.client) shop -e \"\(statements)\"")
    }

    private static let objects: String = """
        UPDATE kept SET value = 'good'; CREATE DATABASE blog; CREATE TABLE blog.posts (id int) ENGINE = MyISAM;
        CREATE SEQUENCE ids; CREATE TABLE orders (id int DEFAULT nextval(ids)); INSERT orders VALUES ();
        CREATE FUNCTION seven() RETURNS int RETURN 7; GRANT EXECUTE ON FUNCTION seven TO app@localhost;
        CREATE DEFINER = app@localhost VIEW lucky AS SELECT value, seven() FROM kept;
        CREATE DEFINER = app@localhost VIEW nested AS SELECT * FROM lucky;
        CREATE TRIGGER tidy BEFORE INSERT ON kept FOR EACH ROW SET NEW.value = trim(NEW.value);
        CREATE EVENT expire ON SCHEDULE EVERY 1 DAY DO DELETE FROM kept
        """
    private static let summary: String = """
        SELECT concat_ws(' ', value, seven(), (SELECT count(*) FROM mysql.event),
            (SELECT count(*) FROM information_schema.triggers WHERE trigger_schema = 'shop'),
            (SELECT count(*) FROM mysql.procs_priv), (SELECT count(*) FROM blog.posts)) FROM shown
        """
}
