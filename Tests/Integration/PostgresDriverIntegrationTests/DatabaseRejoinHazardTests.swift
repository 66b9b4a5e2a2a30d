import Domain
import Foundation
import Ports
import PostgreSQL
import TestSupport
import Testing

@testable import Driver
@testable import PostgresDriver
@testable import PostgresFixtures

/// What may happen to the data of an old primary while it is made a standby, and where they may lie.
@Suite(aFewAtOnce) struct DatabaseRejoinHazardTests {
    private let host: ServerHost
    private var printed: ServerHost.Printed { host.printed }

    init() throws { host = try ServerHost() }

    private func rejoin(_ operation: ServerOperation) async throws {
        try await DatabaseRejoin(operation, keeping: "7").mustRun()
    }

    private func expectRefusal(_ message: String, _ operation: ServerOperation) async throws {
        let refusal = await #expect(throws: PortError.self) { try await rejoin(operation) }
        #expect(refusal?.message.contains(message) == true, "\(refusal?.message ?? "")")
    }

    /// A server whose data are half rewound must not start, neither by hand nor when the host boots.
    @Test func serverThatIsBeingRewoundCannotBeStarted() async throws {
        let (old, new) = try await host.diverged()
        let start = "\(host.bin)/pg_ctl -w -s -D \(old.directory) -l \(old.directory).intruder.log start"
        let script = """
            case "$*" in *--dry-run*) ;; *) \(start) && touch \(old.directory).rejoin/intruded ;; esac
            exec "$real" "$@"
            """
        let programs = try host.programs(with: "pg_rewind", being: script)
        try await rejoin(try host.operation(on: old, source: new, programs: programs))
        #expect(!FileManager.default.fileExists(atPath: "\(old.directory).rejoin/intruded"))
        #expect(printed.output("method") == "rewind", "\(printed.text)")
        try await host.requireEqual(old, new)
    }

    @Test func serverStartedDuringACopyIsStoppedBeforeItIsReplaced() async throws {
        let (old, new) = try await host.diverged(settings: ["autovacuum": "off"])
        let start = "\(host.bin)/pg_ctl -w -s -D \(old.directory) -l \(old.directory).intruder.log start"
        let insert = "\(host.bin)/psql -X -d '\(old.place())' -c 'INSERT INTO orders VALUES (7777)'"
        let script = #""$real" "$@" && \#(start) && ! \#(insert)"#
        let programs = try host.programs(with: "pg_basebackup", being: script)
        try await rejoin(try host.operation(on: old, source: new, programs: programs))
        #expect(printed.output("method") == "copy", "it took no writes either: \(printed.text)")
        try await host.requireEqual(old, new)
    }

    /// Empty output from a killed program does not prove that the WAL is empty.
    @Test func unreadableWALIsNotTreatedAsEmpty() async throws {
        let (old, new) = try await host.diverged()
        let programs = try host.programs(with: "pg_waldump", being: "kill -9 $$")
        try await expectRefusal("pg_waldump", try host.operation(on: old, source: new, programs: programs))
        #expect(try old.execute("SELECT count(*) FROM orders WHERE number >= 1000") == "7")
    }

    @Test func configurationAndLogsStayThisHostsOwn() async throws {
        let (old, new) = try await host.diverged()
        for (server, owner) in [(old, "old"), (new, "new")] {
            try Program(ServerHost.asPostgres + ["mkdir", "\(server.directory)/log"]).expectSuccess()
            for name in ["server.key", "log/\(owner).log"] {
                let line = "echo \(owner) >\(server.directory)/\(name)"
                try Program(ServerHost.asPostgres + ["sh", "-c", line]).expectSuccess()
            }
        }
        // An earlier run failed, and the configuration has changed since.
        let own = "\(old.directory).rejoin/own"
        try Program(ServerHost.asPostgres + ["mkdir", "-p", own]).expectSuccess()
        try Program("cp", "-a", "\(old.directory)/postgresql.conf", own).expectSuccess()
        let line = "echo \"work_mem = '7MB'\" >>\(old.directory)/postgresql.conf"
        try Program(ServerHost.asPostgres + ["sh", "-c", line]).expectSuccess()

        try await rejoin(try host.operation(on: old, source: new))
        #expect(printed.output("method") == "rewind", "\(printed.text)")
        #expect(try old.execute("SELECT current_setting('work_mem')") == "7MB")
        #expect(try String(contentsOfFile: "\(old.directory)/server.key", encoding: .utf8) == "old\n")
        #expect(try FileManager.default.contentsOfDirectory(atPath: "\(old.directory)/log") == ["old.log"])
    }

    /// A host that lost its power: its server never ended by itself.
    @Test func aPrimaryThatCrashedIsRewoundToo() async throws {
        let (old, new) = try await host.diverged()
        try host.control(old, "-m", "immediate", "stop").expectSuccess()
        try await rejoin(try host.operation(on: old, source: new))
        #expect(printed.output("method") == "rewind" && printed.output("lone_commits") == "7", "\(printed.text)")
        try await host.requireEqual(old, new)
    }

    /// The connection string names a host, and what answers there may be another server in a moment.
    @Test func sourceThatWasReplacedMeanwhileIsNotCopied() async throws {
        let (old, new) = try await host.diverged(settings: ["autovacuum": "off"])
        let outsider = try PostgresServer(isUnrelated: true)
        try outsider.execute(ServerHost.role)
        let replacement = """
            \(host.bin)/pg_ctl -s -D \(new.directory) -m immediate stop
            \(host.bin)/pg_ctl -s -w -D \(outsider.directory) -o '-p \(new.port)' restart >/dev/null 2>&1 </dev/null
            exec "$real" "$@"
            """
        let programs = try host.programs(with: "pg_basebackup", being: replacement)
        try await expectRefusal("replaced", try host.operation(on: old, source: new, programs: programs))
        try host.control(old, "start").expectSuccess()
        #expect(try old.execute("SELECT count(*) FROM orders WHERE number >= 1000") == "7")
    }

    /// The agent reads the password from a file of root's, which the server's owner cannot read.
    @Test func aServerThatCouldNotLogInToTheSourceIsNotStopped() async throws {
        let (old, new) = try await host.diverged()
        let rules = "\(new.directory)/pg_hba.conf"
        let others = try String(contentsOfFile: rules, encoding: .utf8)
        func admitReplication(by method: String) throws {
            let rule = "host all rejoin 127.0.0.1/32 scram-sha-256\nhost replication rejoin 127.0.0.1/32 \(method)\n"
            try Data((rule + others).utf8).write(to: URL(filePath: rules))
            try new.execute("SELECT pg_reload_conf()")
        }
        try admitReplication(by: "reject")
        let file = host.scratch.file("passwords")
        try Program("sh", "-c", "umask 077; echo '*:*:*:rejoin:secret' >\(file)").expectSuccess()
        let place = "\(new.place(user: "rejoin")) passfile=\(file)"
        try await expectRefusal("pg_hba.conf", try host.operation(on: old, source: new, place: place))
        #expect(try old.execute("SELECT count(*) FROM orders WHERE number >= 1000") == "7", "it is as it was")
        try admitReplication(by: "scram-sha-256")
        try await rejoin(try host.operation(on: old, source: new, place: place))
        try await host.requireEqual(old, new)
    }

    @Test func certificatesThatOnlyTheAgentCanReadAreCopied() async throws {
        let (server, source) = (try PostgresServer(), try PostgresServer())
        let authority = host.scratch.file("ca.crt")
        try Program("sh", "-c", "umask 077; echo authority >\(authority)").expectSuccess()
        let place = try ConnectionString("\(source.place()) sslmode=disable sslrootcert=\(authority)")
        let files = try host.operation(on: server, source: source).files()
        let own = try await files.handOn(try ReplicationSource(at: place, within: .seconds(20)))
        let copy = "\(server.directory)/source.sslrootcert"
        #expect(own.files == ["sslrootcert": copy] && own.password == nil)
        #expect(try Program("stat", "-c", "%U %a", copy).output == "postgres 600\n")
        #expect(try String(contentsOfFile: copy, encoding: .utf8) == "authority\n")
    }

    /// An editor of root's has left a copy; the key is as PostgreSQL wants one of root's.
    @Test func filesOfRootInTheDataDirectoryDoNotStopARejoin() async throws {
        let (old, new) = try await host.diverged()
        let line = """
            cd "$1" && umask 077 && echo mine >postgresql.conf.bak && echo key >server.key
            chown :postgres server.key && chmod 640 server.key
            """
        try Program("sh", "-c", line, "sh", old.directory).expectSuccess()
        try await rejoin(try host.operation(on: old, source: new))
        #expect(printed.output("method") == "rewind", "\(printed.text)")
        try await host.requireEqual(old, new)
        let kept = "\(old.directory).rejoin/unreadable-1/postgresql.conf.bak"
        #expect(try String(contentsOfFile: kept, encoding: .utf8) == "mine\n")
        #expect(try Program("stat", "-c", "%U %a", "\(old.directory)/server.key").output == "postgres 600\n")
    }

    @Test func usersFilesAreKeptThoughTheirNamesBeginLikeTheServers() async throws {
        let (old, new) = try await host.diverged()
        let names = ["pg_hba.conf.bak", "postgresql.auto.conf.old", "backup_nightly.sh", "base.tar"]
        let line = #"cd "$1" && for name in \#(names.joined(separator: " ")); do echo mine >$name; done"#
        try Program("sh", "-c", line, "sh", old.directory).expectSuccess()
        try await rejoin(try host.operation(on: old, source: new))
        #expect(printed.output("method") == "rewind", "\(printed.text)")
        for name in names {
            #expect(try String(contentsOfFile: "\(old.directory)/\(name)", encoding: .utf8) == "mine\n")
        }
    }

    @Test func archiveThatHangsDoesNotHoldUpARejoin() async throws {
        let archive = ["archive_mode": "on", "archive_command": "'sleep 900'"]
        let (old, new) = try await host.diverged(settings: ServerHost.hints.merging(archive) { $1 })
        try await rejoin(try host.operation(on: old, source: new))
        #expect(
            printed.text.contains("its archive lacks") && printed.output("method") == "rewind",
            "\(printed.text)"
        )
        try await host.requireEqual(old, new)
    }

    /// The fence starts it as a standby, which must not promote itself either.
    @Test func leftoverRecoveryTargetsDoNotPreventReplication() async throws {
        let (old, new) = try await host.diverged()
        let left =
            "recovery_target = 'immediate'\nrecovery_target_action = 'promote'\nrecovery_target_timeline = 'current'\n"
        try Program("sh", "-c", #"printf %s "$1" >>"$2""#, "sh", left, "\(old.directory)/postgresql.conf")
            .expectSuccess()
        try await DatabaseFence(try host.operation(on: old, source: new), stops: false).run()
        #expect(try old.execute("SELECT pg_is_in_recovery() AND current_setting('recovery_target') = ''") == "t")
        try await rejoin(try host.operation(on: old, source: new))
        #expect(printed.text.contains("recovery_target is immediate here"), "\(printed.text)")
        try await host.requireEqual(old, new)
    }

    @Test func settingsOfItsHostStayAndOthersComeFromTheSource() async throws {
        let (old, new) = try await host.diverged()
        try old.execute("ALTER SYSTEM SET cluster_name = 'old'", "ALTER SYSTEM SET work_mem = '2MB'")
        try new.execute("ALTER SYSTEM SET cluster_name = 'new'", "ALTER SYSTEM SET work_mem = '3MB'")
        try await rejoin(try host.operation(on: old, source: new))
        #expect(
            try old.execute("SELECT current_setting('cluster_name')", "SELECT current_setting('work_mem')")
                == "old\n3MB"
        )
    }

    // MARK: Data directory locations

    /// As in `/srv/pgdata`.
    @Test func dataInADirectoryOfRootAreReplacedToo() async throws {
        let (old, new) = try await host.diverged(settings: ["autovacuum": "off"])
        try host.control(old, "stop").expectSuccess()
        let data = host.scratch.file("srv/pgdata")
        let line = #"chmod a+rx "$1" && mkdir -m 755 "$1/srv" && mv "$2" "$3" && ln -s "$3" "$2""#
        try Program("sh", "-c", line, "sh", host.scratch.path, old.directory, data).expectSuccess()
        try host.control(old, "start").expectSuccess()
        try await rejoin(try host.operation(on: old, source: new))
        #expect(printed.output("method") == "copy", "\(printed.text)")
        #expect(FileManager.default.fileExists(atPath: "\(data).rejoin/before-1/global/pg_control"))
        try await host.requireEqual(old, new)
    }

    @Test func dataBehindALinkAreReplacedWhereTheyAre() async throws {
        let (old, new) = try await host.diverged(settings: ["autovacuum": "off"])
        let link = host.scratch.file("main")
        try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: old.directory)
        try Program("chmod", "a+rx", host.scratch.path).expectSuccess()
        try await rejoin(try host.operation(on: old, source: new, data: link))
        #expect(printed.output("method") == "copy", "\(printed.text)")
        #expect(try FileManager.default.destinationOfSymbolicLink(atPath: link) == old.directory)
        #expect(FileManager.default.fileExists(atPath: "\(old.directory).rejoin/before-1/global/pg_control"))
        try await host.requireEqual(old, new)
    }

    @Test func dataThatCannotBeReplacedAreNotTouched() async throws {
        let (old, new) = try await host.diverged()
        try await expectRefusal("mount point", try host.operation(on: old, source: new, data: "/dev/shm"))
        // Its disk is not there.
        let missing = "\(old.directory).missing/main"
        try await expectRefusal("mkdir", try host.operation(on: old, source: new, data: missing))
        #expect(!FileManager.default.fileExists(atPath: "\(old.directory).missing"))
        // Root could write to where it is to be mounted.
        let disk = host.scratch.file("disk")
        try Program("mkdir", "-m", "755", disk).expectSuccess()
        try await expectRefusal(
            "if its disk is mounted",
            try host.operation(on: old, source: new, data: "\(disk)/main")
        )
        #expect(try FileManager.default.contentsOfDirectory(atPath: disk).isEmpty)
        let link = host.scratch.file("main")
        try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: missing)
        try Program("chmod", "a+rwx", host.scratch.path).expectSuccess()
        try await expectRefusal("mount its disk", try host.operation(on: old, source: new, data: link))
        #expect(try old.execute("SELECT count(*) FROM orders WHERE number >= 1000") == "7", "it is as it was")
    }

    /// On one host both servers want the same directory, as an old primary's own tablespace is in the way of a copy.
    @Test func tablespacesAreCopiedBesideThoseThatAreThere() async throws {
        let (old, new) = try await host.diverged(settings: ["autovacuum": "off"])
        let place = "\(old.directory).space"
        try Program(ServerHost.asPostgres + ["mkdir", place]).expectSuccess()
        try new.execute(
            "CREATE TABLESPACE space LOCATION '\(place)'",
            "CREATE TABLE parcels (number int) TABLESPACE space",
            "INSERT INTO parcels VALUES (1), (2)"
        )
        try await rejoin(try host.operation(on: old, source: new))
        try await host.requireEqual(old, new)
        #expect(try old.execute("SELECT count(*) FROM parcels") == "2")
        #expect(
            try old.execute("SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE spcname = 'space'")
                == "\(place)-1"
        )
    }

    // MARK: Inspection

    @Test func inspectShowsWhatOnlyThisServerHasAndChangesNothing() async throws {
        let (old, new) = try await host.diverged()
        #expect(try await DatabaseRejoin(host.operation(on: old, source: new, by: "app-7")).isDone() == false)
        #expect(printed.output("lone_commits") == nil, "no runbook waits for that")
        #expect(try await DatabaseRejoin(host.operation(on: old, source: new)).isDone() == false)
        #expect(printed.output("lone_commits") == "7", "\(printed.text)")
        #expect(printed.output("lone_bytes").flatMap { Int($0) }.map { (100..<100_000).contains($0) } == true)
        #expect(printed.text.contains("7 transactions exist only here"))
        #expect(!FileManager.default.fileExists(atPath: "\(old.directory).rejoin"))
        try old.execute("INSERT INTO orders VALUES (1007)")
    }
}
