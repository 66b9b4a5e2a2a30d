import Domain
import Driver
import Testing

/// Physical backups of MariaDB, and its binary log.
struct MySQLPhysicalTests {
    @Test func chosenSecondIsRestoredExactlyAndUndone() async throws {
        try await Self.withServer { host in
            try await host.sh("install -d -o mysql elsewhere")
            try await host.sql(
                """
                CREATE TABLE odd (net FLOAT, icon enum('😎') DEFAULT '😎') CHARSET utf8mb4; INSERT odd (net) VALUES (1234567);
                CREATE TABLE far (id int) DATA DIRECTORY = '\(host.scratch.path)/elsewhere'; INSERT far VALUES (1);
                CREATE TABLE plain (id int) ENGINE = MyISAM; INSERT plain VALUES (1)
                """
            )
            try await host.succeed("take --init")
            try await host.sql(
                """
                CREATE ROLE clerk; GRANT clerk TO app@localhost; UPDATE far SET id = 2; INSERT plain VALUES (2);
                FLUSH BINARY LOGS; UPDATE kept SET value = 'good'
                """
            )
            let good = try await Self.nextSecond(on: host)
            try await host.sql(
                "DROP TABLE odd; UPDATE far SET id = 3; FLUSH BINARY LOGS; UPDATE kept SET value = 'bad'"
            )
            await host.fail("restore --copy a --to \(good)", with: "or earlier")
            try await host.succeed("take --log")
            try await host.succeed("test --query \"SELECT value = 'bad' FROM kept\"")
            try await host.succeed("restore --copy a --to \(good)")
            #expect(try await host.sql("SELECT id FROM far") == "3")
            try await host.succeed("switch --copy a")
            let state = """
                SELECT CONCAT_WS(' ', value, CAST(net AS DOUBLE), icon, far.id, (SELECT sum(id) FROM plain),
                    (SELECT count(*) FROM mysql.roles_mapping WHERE user = 'app'),
                    (SELECT count(*) FROM mysql.user WHERE user LIKE 'holdfast%')) FROM kept, odd, far; SHOW ALL SLAVES STATUS
                """
            #expect(try await host.sql(state) == "good 1234567 😎 2 3 1 0")
            try await host.succeed("undo --copy a")
            #expect(try await host.sql("SELECT CONCAT(value, id) FROM kept, far") == "bad3")
        }
    }

    /// Safety contract, 3.16.
    @Test func unloggedRestartEndsTheRangeAndStartsABackup() async throws {
        try await Self.withServer { host in
            try await host.succeed("take --init")
            try await host.sql("UPDATE kept SET value = 'logged'")
            try await host.sh(
                "./stop; mv start logging; sed 's/--log-bin=binlog//' logging >start; chmod +x start; ./start"
            )
            try await host.sql("UPDATE kept SET value = 'unlogged'")
            await host.fail("take --log", with: "binary log is off")
            let lost = try await Self.nextSecond(on: host)
            try await host.sh("./stop; mv logging start; ./start")
            await host.fail("take --log", with: "no longer continues")
            await host.fail("restore --copy a --to \(lost)", with: "or earlier")
            try await host.succeed("test --query \"SELECT value = 'logged' FROM kept\"")
            #expect(try await host.succeed("take --if-due")["backup"] != nil)
            try await host.succeed("test --query \"SELECT value = 'unlogged' FROM kept\"")
        }
    }

    @Test func copyAndRetentionKeepTheLogOfKeptBackups() async throws {
        let take = "retention: {within: 1s}, copies: [{repository: DIRECTORY/second, password_file: password}]"
        try await Self.withServer(take: take) { host in
            for value in ["first", "second", "third"] {
                try await host.sql("UPDATE kept SET value = '\(value)'")
                try await host.succeed("take --init")
            }
            let points = try await host.judge().points
            try #require(points.count == 2)
            #expect(points[0].latest >= points[1].time)
            let batches =
                "restic -r second -p password --no-cache snapshots --compact --tag holdfast-manifest,holdfast-set=main+log"
            #expect(try await host.sh("\(batches) | tail -n 1") == "2 snapshots")
            try await host.sql("UPDATE kept SET value = 'last'")
            try await host.succeed("take --log")
            try await host.sh("rm -r backups cache; mv second backups")
            try await host.succeed("test --query \"SELECT value = 'last' FROM kept\"")
        }
    }

    @Test func stalledUploadHoldsNoLockAndLeavesNothing() async throws {
        try await Self.withServer { host in
            try await host.sql("CREATE TABLE plain (id int) ENGINE = MyISAM")
            try await host.sh("mkdir bin")
            _ = try host.scratch.script(
                "bin/restic",
                """
                cd \(host.scratch.path); case "$*" in *data.backup-*) ;; *) exec /usr/bin/restic "$@" ;; esac
                \(TestedSource.client) -e 'SET lock_wait_timeout = 0; INSERT shop.plain VALUES (1); DROP VIEW shop.shown' && touch written
                kill -KILL "$AGENT"
                """
            )
            #expect(
                await host.attempt("take --init", ["PATH": "\(host.scratch.path)/bin:\(RestoreHost.path)"]).end
                    != .exited(0)
            )
            try await host.sh("test -e written")
            #expect(try host.copies == ["data.backup-main"])
            try await host.succeed("take")
            #expect(try host.copies == [])
        }
    }

    @Test func crashOfTheBackupProgramCostsOneAttempt() async throws {
        try await Self.withServer { host in
            try await host.sh("mkdir bin")
            _ = try host.scratch.script(
                "bin/mariadb-backup",
                """
                cd \(host.scratch.path); /usr/bin/mariadb-backup "$@" || exit
                case "$*" in *--prepare*) if mkdir crashed || [ -e always ]; then kill -SEGV $$; fi ;; esac
                """
            )
            let path = ["PATH": "\(host.scratch.path)/bin:\(RestoreHost.path)"]
            #expect(await host.attempt("take --init", path).end == .exited(0))
            try await host.sh("test -e crashed")
            try await host.succeed("test")
            try await host.sh("touch always")
            #expect(await host.attempt("take", path).text.contains("mariadb-backup has crashed twice"))
            #expect(try host.copies == [])
        }
    }

    @Test func corruptTableAndDisabledEventFailTheDrill() async throws {
        try await Self.withServer { host in
            try await host.sql(
                """
                CREATE TABLE torn (id int PRIMARY KEY) ENGINE = MyISAM; INSERT torn SELECT seq FROM seq_1_to_999; FLUSH TABLES;
                CREATE TABLE carts (id int) ENGINE = MEMORY; INSERT carts VALUES (1)
                """
            )
            try await host.sh("truncate -s 1024 data/shop/torn.MYI")
            try await host.succeed("take --init")
            try await host.sql(
                "UPDATE carts SET id = 2; CREATE EVENT tidy ON SCHEDULE EVERY 1 DAY DO DELETE FROM carts"
            )
            try await host.sql("REPAIR LOCAL TABLE torn")
            try await host.sql(
                """
                CREATE TABLE `keyed` (uuid uuid DEFAULT uuid()); ALTER TABLE keyed ADD INDEX uuid (uuid);
                CREATE TABLE `later` AS SELECT 1 AS id; alter table `later` add column u uuid not null default UUID()
                """
            )
            try await host.succeed("take --log")
            let drill = await host.attempt("test")
            #expect(drill.end != .exited(0))
            #expect(!drill.text.contains("shop.keyed"))
            for name in [
                "values-altered:shop.later", "values-altered:shop.torn", "values-altered:shop.tidy",
                "rows-omitted:shop.carts",
            ] {
                #expect(drill.text.contains(name), "\(drill.text)")
            }
        }
    }

    /// Runs the test on a MariaDB with a binary log, whose backups are physical unless another method is given.
    static func withServer(
        method: String = "physical",
        archivesLog: Bool = true,
        take: String = "",
        _ test: (RestoreHost) async throws -> Void
    ) async throws {
        try await TestedSource.mariadb.withHost { host in
            let path = host.scratch.path
            try await host.sh(
                """
                echo secret >password; ./stop
                sed -i 's/--skip-networking/& --log-bin=binlog --binlog-format=ROW/' start; ./start
                """
            )
            let schedule = ["every: 1d, allow_local: true", archivesLog ? "log_every: 1h" : "", take]
            try host.configure(
                """
                {mysql: \(TestedSource.mysql(in: path).replacing("database:", with: "method: \(method), database:")), \
                take: {\(schedule.filter { !$0.isEmpty }.joined(separator: ", ").replacing("DIRECTORY", with: path))}, \
                restic: {repository: \(path)/backups, password_file: password, environment: {RESTIC_CACHE_DIR: \(path)/cache}}}
                """
            )
            try await test(host)
        }
    }

    /// Waits for a new second to begin, and returns it.
    static func nextSecond(on host: RestoreHost) async throws -> String {
        try await host.sh("now=$(date +%s); while [ $(date +%s) = $now ]; do sleep 0.05; done; date -u +%FT%TZ")
    }
}

extension RestoreHost {
    /// Runs statements in the database `shop` of ``TestedSource/mariadb``.
    @discardableResult
    func sql(_ statements: String, skippingErrors: Bool = false) async throws -> String {
        try scratch.write("statements.sql", statements)
        let client: String = "\(TestedSource.client) --default-character-set=utf8mb4 shop <statements.sql"
        return try await sh(skippingErrors ? "\(client) --force 2>/dev/null || true" : client)
    }
}
