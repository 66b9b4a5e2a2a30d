import Testing

/// The fingerprints of the dumps that Holdfast takes, and the binary log after them.
struct MySQLDumpTests {
    @Test func fingerprintsReplaceGuessesWithoutProduction() async throws {
        try await MySQLPhysicalTests.withServer(method: "dump", archivesLog: false) { host in
            try await host.sql(
                """
                CREATE TABLE exact (id serial, net float DEFAULT 0.5, answer enum('why?', '''') DEFAULT 'why?', at timestamp,
                    day date AS (date(at)) STORED) CHARSET utf8mb4;
                SET time_zone = '+00:00'; INSERT exact (net) VALUES (1.5), (NULL);
                CREATE TABLE history (id int) WITH SYSTEM VERSIONING; INSERT history VALUES (1); UPDATE history SET id = 2;
                CREATE SEQUENCE ids; DO NEXTVAL(ids); CREATE TABLE plain (id int DEFAULT NEXTVAL(ids)) ENGINE = MyISAM;
                CREATE TRIGGER twice BEFORE INSERT ON plain FOR EACH ROW SET NEW.id = NEW.id * 2; INSERT plain () VALUES ();
                CREATE PROCEDURE report() SELECT 1; CREATE EVENT tidy ON SCHEDULE EVERY 1 DAY DO SELECT 1
                """
            )
            try await host.succeed("take --init")
            try await host.sh("./stop")
            try await host.succeed("test")

            // A load that goes wrong without an error.
            try await host.sh("mkdir bin")
            let edits: String = """
                s/^(1,1.5,/(1,1.25,/; s/SETVAL(`ids`, [0-9]*/SETVAL(`ids`, 7/; s/ AUTO_INCREMENT=3//; s/^SELECT 1$/SELECT 2/
                s/`value` text/`value` tinytext/; /EVENT `tidy`/s/1 DAY/2 DAY/
                """
            _ = try host.scratch.script(
                "bin/restic",
                #"case "$*" in */server.sql) /usr/bin/restic "$@" | sed '\#(edits)' ;; *) exec /usr/bin/restic "$@" ;; esac"#
            )
            let drill = await host.attempt("test", ["PATH": "\(host.scratch.path)/bin:\(RestoreHost.path)"])
            for name in ["exact", "exact.net", "ids", "kept", "report%20%28routine%29", "tidy%20%28event%29"] {
                #expect(drill.end != .exited(0) && drill.text.contains("values-altered:shop.\(name)"), "\(drill.text)")
            }

            try await host.sh("./start")
            try await host.sql(
                """
                CREATE TABLE odd (rate float DEFAULT 1234567, icon enum('a', '🎉'), label char(9) DEFAULT '🙂') CHARSET utf8mb4;
                SET time_zone = '+09:00'; INSERT exact (at) VALUES ('2026-01-01 03:00')
                """
            )
            try await host.succeed("take")
            let lossy = await host.attempt("test")
            #expect(!lossy.text.contains("shop.exact has"), "\(lossy.text)")
            for name in ["odd.rate", "odd.icon", "odd.label", "exact.day"] {
                #expect(lossy.text.contains("values-altered:shop.\(name)"), "\(lossy.text)")
            }
        }
    }

    @Test func busyServerIsDumpedWithOneSnapshotAndRolledForward() async throws {
        try await MySQLPhysicalTests.withServer(method: "dump") { host in
            try await host.sql(
                """
                CREATE TABLE orders (id int AUTO_INCREMENT PRIMARY KEY, net float); CREATE TABLE visits (id int) ENGINE = MyISAM;
                CREATE TABLE done (id int)
                """
            )
            try await host.sql(
                """
                DELIMITER //
                CREATE PROCEDURE work() WHILE NOT EXISTS (SELECT 1 FROM done) DO
                    INSERT orders (net) VALUES (0.5); INSERT visits VALUES (LAST_INSERT_ID()); DO SLEEP(0.001);
                END WHILE//
                """
            )
            try await host.sh("setsid \(TestedSource.client) shop -e 'CALL work()' >writer 2>&1 &")
            try await host.succeed("take --init")
            try await host.sql("UPDATE kept SET value = 'good'; CREATE USER late@localhost; INSERT done VALUES (1)")
            try await host.sh(
                "while \(TestedSource.client) -e 'SHOW PROCESSLIST' | grep -qw shop; do sleep 0.05; done; ! test -s writer"
            )
            let state: String = "CHECKSUM TABLE kept, orders, visits; SELECT count(*) FROM mysql.user"
            let (original, good) = (try await host.sql(state), try await MySQLPhysicalTests.nextSecond(on: host))
            try await host.sql("DELETE FROM orders; UPDATE kept SET value = 'bad'")
            try await host.succeed("take --log")
            // Without fingerprints of rows, the FLOAT would be a finding.
            try await host.succeed("restore --copy a --to \(good)")
            try await host.succeed("switch --copy a")
            #expect(try await host.sql(state) == original)
        }
    }

    /// The log could not create it a second time.
    @Test(arguments: ["CREATE VIEW shop.late AS SELECT 1", "CREATE USER late@localhost"])
    func dumpDuringADefinitionIsNotRolledForward(statement: String) async throws {
        try await MySQLPhysicalTests.withServer(method: "dump") { host in
            try await host.sh("mkdir bin")
            _ = try host.scratch.script(
                "bin/mariadb-dump",
                #"/usr/bin/mariadb-dump "$@" && cd \#(host.scratch.path) && { \#(TestedSource.client) -e '\#(statement)' || :; }"#
            )
            let path: [String: String] = ["PATH": "\(host.scratch.path)/bin:\(RestoreHost.path)"]
            await host.fail("take --init", path, with: "does not continue it")
            try await host.succeed("take")
            try await host.succeed("take --log")
        }
    }

    @Test(arguments: ["InnoDB", "MyISAM"])
    func blockThatCannotBeHadLeavesADumpWithoutRowFingerprints(engine: String) async throws {
        try await MySQLPhysicalTests.withServer(method: "dump") { host in
            // Only one session at a time can be in a backup stage.
            try await host.sh(
                """
                setsid \(TestedSource.client) -ne 'BACKUP STAGE START; SELECT 1; DO SLEEP(600)' >held 2>&1 &
                until [ -s held ]; do sleep 0.05; done
                """
            )
            try await host.sql("CREATE TABLE prices (net float) ENGINE = \(engine)")
            try await host.succeed("take --init")
            try await host.sql("INSERT prices VALUES (1)")
            try await host.succeed("take --log")
            await host.fail("test", with: "values-altered:shop.prices.net")
            try await host.succeed("test --override values-altered:shop.prices.net --query 'SELECT net FROM prices'")
        }
    }

    @Test func stalledUploadBlocksNoWriteToAnyEngine() async throws {
        try await MySQLPhysicalTests.withServer(method: "dump", archivesLog: false) { host in
            try await host.sql("CREATE TABLE plain ENGINE = MyISAM SELECT seq id FROM seq_1_to_99999")
            try await host.sh("mkdir bin")
            let writes: String =
                "SET lock_wait_timeout = 60; UPDATE plain SET id = 0 LIMIT 1; UPDATE kept SET value = 1"
            _ = try host.scratch.script(
                "bin/restic",
                """
                cd \(host.scratch.path); case "$*" in *server.sql*) ;; *) exec /usr/bin/restic "$@" ;; esac
                { head -c 1; \(TestedSource.client) shop -e '\(writes)' && touch written; cat; } | /usr/bin/restic "$@"
                """
            )
            try await host.succeed("take --init", ["PATH": "\(host.scratch.path)/bin:\(RestoreHost.path)"])
            try await host.sh("test -e written")
            #expect(try host.copies == [])
            try await host.succeed("test --query 'SELECT min(id) FROM plain'")
        }
    }
}
