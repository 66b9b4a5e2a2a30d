import ConfigurationFile
import Domain
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import AgentFile
@testable import AgentState
@testable import Host
@testable import Driver
@testable import PostgresDriver

/// The host of a server, with what its agent knows and remembers of it, and what is printed there.
struct ServerHost {
    static let asPostgres = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
    /// What `pg_rewind` needs. Without autovacuum, only the test commits anything.
    static let hints = ["wal_log_hints": "on", "wal_keep_size": "64MB", "autovacuum": "off"]

    let bin: String
    let scratch: Scratch
    let directories: AgentDirectories
    let printed = Printed()

    final class Printed: Sendable {
        private let lines = Mutex<[String]>([])
        func add(_ line: String) { lines.withLock { $0.append(line) } }
        var text: String { lines.withLock { $0.joined(separator: "\n") } }
        func output(_ name: String) -> String? {
            let mark = "::output \(name)="
            return lines.withLock { $0.last { $0.hasPrefix(mark) } }.map { String($0.dropFirst(mark.count)) }
        }
    }

    init() throws {
        bin = try #require(PostgresServer.programs)
        scratch = try Scratch()
        directories = AgentDirectories(state: scratch.file("state"), runtime: scratch.file("run"))
        try DurableFile.createDirectory(directories.state)
        try DurableFile.createDirectory(directories.runtime)
    }

    func context(_ environment: [String: String] = [:]) -> StepContext {
        StepContext(environment: environment, directories: directories, print: printed.add)
    }

    /// An operation on a server that follows the other, or is followed by it.
    func operation(
        on server: PostgresServer,
        source: PostgresServer? = nil,
        by execution: String? = nil,
        place: String? = nil,
        data: String? = nil,
        stop: [String]? = nil,
        start: [String]? = nil,
        programs: String? = nil
    ) throws -> ServerOperation {
        let control = Self.asPostgres + ["\(bin)/pg_ctl", "-w", "-t", "10", "-s", "-D", server.directory]
        let log = "\(server.directory).restarted.log"
        var environment = ["DSN": server.place()]
        environment["SOURCE"] = place ?? source?.place(user: "rejoin")
        environment["HOLDFAST_EXECUTION"] = execution
        environment["HOLDFAST_APPLICATION"] = "app"
        environment["HOLDFAST_EPOCH"] = "2"
        let definition = ServerDefinition(
            application: "app",
            data: ConfiguredPath(data ?? server.directory),
            programs: ConfiguredPath(programs ?? bin),
            stop: ConfiguredCommand(stop ?? control + ["-m", "fast", "stop"]),
            start: ConfiguredCommand(
                start ?? ["sh", "-c", #""$@" || { tail -3 \#(log); exit 1; }"#, "sh"] + control + ["-l", log, "start"]
            ),
            sourceVariable: environment["SOURCE"].map { _ in "SOURCE" }
        )
        return try ServerOperation(
            on: ConfiguredDatabase(
                DatabaseDefinition(dsnVariable: "DSN", server: definition),
                named: "main",
                environment: environment
            ),
            context: context(environment)
        )
    }

    /// The promotion of a server by a step of a runbook, with further variables of the hook.
    func promotion(
        of server: PostgresServer,
        beside other: PostgresServer? = nil,
        with variables: [String: String] = [:]
    ) throws -> DatabasePromotion {
        var environment = variables.merging([
            "DSN": server.place(), "HOLDFAST_EXECUTION": "app-2", "HOLDFAST_APPLICATION": "app", "HOLDFAST_EPOCH": "3",
        ]) { $1 }
        environment["SOURCE"] = other?.place(user: "rejoin")
        return try DatabasePromotion(
            of: ConfiguredDatabase(
                DatabaseDefinition(dsnVariable: "DSN", server: try operation(on: server, source: other).definition),
                named: "main",
                environment: environment
            ),
            after: nil,
            context: context(environment)
        )
    }

    /// The agent of this host holds the write lease.
    func holdLease() throws {
        let lease = InheritedLease(
            application: "app",
            epoch: 1,
            controllerSet: ControllerSetDescription(version: 1, members: ["c1"]),
            deadlines: ["c1": SystemTime().instant + .seconds(600)]
        )
        let record = LeaseRecord(boot: try BootID.current().description, process: 1, lease: lease)
        try SealedFile.write(record, to: directories.leaseFile("app"))
    }

    func see(epoch: Epoch) throws {
        let seen = HighestSeenFile(directories)
        _ = try seen.open()
        try seen.raise(to: HighestSeen(application: "app", epoch: epoch))
    }

    /// A client that is connected to the server and runs these statements.
    func session(on server: PostgresServer, doing statements: String) throws -> Process {
        let session = Process()
        session.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        session.arguments = ["psql", "-Xq", "-d", server.place(), "-c", statements]
        (session.standardOutput, session.standardError) = (FileHandle.nullDevice, FileHandle.nullDevice)
        try session.run()
        return session
    }

    /// A standby that cannot apply what it has received, because a client there reads what its source has removed.
    ///
    /// - Returns: the standby, and the client that reads.
    func heldUpStandby(of source: PostgresServer) async throws -> (standby: PostgresServer, reader: Process) {
        try source.execute("CREATE TABLE old (number int)")
        let standby = try PostgresServer(following: source, settings: ["max_standby_streaming_delay": "-1"])
        let reader = try session(on: standby, doing: "BEGIN; SELECT count(*) FROM old; SELECT pg_sleep(60)")
        let isReading = "SELECT count(*) FROM pg_locks WHERE relation = 'old'::regclass"
        #expect(try await eventually { try standby.execute(isReading) == "1" })
        try source.execute("DROP TABLE old")
        let isHeldUp = "SELECT pg_last_wal_replay_lsn() < pg_last_wal_receive_lsn()"
        #expect(try await eventually { try standby.execute(isHeldUp) == "t" })
        return (standby, reader)
    }

    /// PostgreSQL's programs, one of which is a script instead that knows the real one as `$real`.
    func programs(with name: String, being script: String) throws -> String {
        let place = scratch.file("programs")
        try FileManager.default.createDirectory(atPath: place, withIntermediateDirectories: true)
        for program in try FileManager.default.contentsOfDirectory(atPath: bin) where program != name {
            try FileManager.default.createSymbolicLink(
                atPath: "\(place)/\(program)",
                withDestinationPath: "\(bin)/\(program)"
            )
        }
        _ = try scratch.script("programs/\(name)", "real=\(bin)/\(name)\n\(script)")
        try Program("chmod", "-R", "a+rX", scratch.path).expectSuccess()
        return place
    }

    /// Runs `pg_ctl` by hand, without the agent.
    @discardableResult
    func control(_ server: PostgresServer, _ arguments: String...) throws -> Program {
        let log = "\(server.directory).by-hand.log"
        return try Program(
            ["bash", "-c", Self.closingOthers, "bash"] + Self.asPostgres
                + ["\(bin)/pg_ctl", "-w", "-s", "-D", server.directory, "-l", log] + arguments
        )
    }

    /// Runs a line as an operator would, in a shell of root's.
    func byHand(_ line: String) throws -> Program {
        try Program("bash", "-c", Self.closingOthers, "bash", "sh", "-c", "{ \(line); } </dev/null >/dev/null 2>&1")
    }

    /// Foundation waits for a program until the socket that it passed on is closed everywhere. A server would keep it.
    private static let closingOthers =
        #"for file in /proc/$$/fd/*; do file=${file##*/}; [ "$file" -le 2 ] || eval "exec $file>&-"; done; exec "$@""#

    /// An old primary and the one that was promoted in its place; each has rows that the other lacks.
    func diverged(
        settings: [String: String] = hints,
        alone: Int = 7
    ) async throws -> (old: PostgresServer, new: PostgresServer) {
        let old = try PostgresServer(settings: settings)
        try old.execute(Self.role, Self.grant)
        try old.execute("CREATE TABLE orders (number int)", "INSERT INTO orders SELECT generate_series(1, 100)")
        let new = try PostgresServer(following: old)
        let isThere = try await eventually { try new.execute("SELECT count(*) FROM orders") == "100" }
        #expect(isThere)
        try new.execute("SELECT pg_promote()")
        // The check writes this every few seconds. It is no loss.
        let probe = "SELECT pg_logical_emit_message(true, 'holdfast', '')"
        try old.execute((0..<alone).flatMap { ["INSERT INTO orders VALUES (\(1000 + $0))", probe] })
        try new.execute("INSERT INTO orders SELECT generate_series(101, 110)")
        return (old, new)
    }

    /// Keeps a standby down until its source has removed the WAL that it needs to resume.
    func dropLog(of source: PostgresServer, behind standby: PostgresServer) throws {
        try control(standby, "stop").expectSuccess()
        try source.execute("ALTER SYSTEM SET wal_keep_size = 0", "SELECT pg_reload_conf()")
        for _ in 0..<3 { try source.execute("SELECT txid_current()", "SELECT pg_switch_wal()", "CHECKPOINT") }
        try control(standby, "start").expectSuccess()
    }

    /// The server replicates every write from its source, and accepts none itself.
    func requireEqual(_ server: PostgresServer, _ source: PostgresServer) async throws {
        try source.execute("INSERT INTO orders VALUES (5000)")
        let sum = "SELECT count(*) || ' ' || sum(number) FROM orders"
        let all = try source.execute(sum)
        let isEqual = try await eventually { try server.execute(sum) == all }
        #expect(isEqual, "\(all)")
        #expect(try server.execute("SELECT pg_is_in_recovery()") == "t")
    }

    // What a rejoin needs (integrations/postgresql.md).
    static let role = "CREATE ROLE rejoin LOGIN REPLICATION PASSWORD 'secret' IN ROLE pg_checkpoint"
    static let grant = """
        GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text),
        pg_read_binary_file(text, bigint, bigint, boolean) TO rejoin
        """
}

extension Program {
    func expectSuccess() throws { #expect(status == 0, "\(output)") }
}

extension DatabaseRejoin {
    /// As where an operator has approved what it may overwrite, or nothing exists only there.
    func mustRun() async throws {
        let refusal = try await run()
        #expect(refusal == nil)
    }
}
