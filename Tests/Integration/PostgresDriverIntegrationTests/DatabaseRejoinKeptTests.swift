import Domain
import Foundation
import Ports
import PostgreSQL
import TestSupport
import Testing

@testable import Driver
@testable import PostgresDriver
@testable import PostgresFixtures

/// An old primary's diverged data is kept when it rejoins, so that operators can read it.
@Suite(aFewAtOnce) struct DatabaseRejoinKeptTests {
    private let host: ServerHost
    private var printed: ServerHost.Printed { host.printed }

    init() throws { host = try ServerHost() }

    private func rejoin(_ old: PostgresServer, to new: PostgresServer, keeping answer: String = "7") async throws {
        try await DatabaseRejoin(try host.operation(on: old, source: new), keeping: answer).mustRun()
    }

    private func text(_ path: String) throws -> String { try String(contentsOfFile: path, encoding: .utf8) }

    /// The commands for an operator that the rejoin has printed, one after the other.
    private var commands: [String] {
        printed.text.split(separator: "\n").filter { $0.hasPrefix("    ") }.map {
            $0.trimmingCharacters(in: .whitespaces)
        }
    }

    private static let columns = "id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, note text"

    @Test(arguments: ["rewind", "copy"]) func rowsCanBeAppliedAndTheOldDataRead(method: String) async throws {
        let settings = method == "copy" ? ["autovacuum": "off"] : ServerHost.hints
        let (old, new) = try await host.diverged(settings: settings)
        try old.execute(
            "CREATE TABLE \"Parcels\" (\(Self.columns), size int GENERATED ALWAYS AS (1) STORED)",
            "INSERT INTO \"Parcels\" (note) VALUES (E'it''s\\n\\\\two lines'), (NULL)",
            "UPDATE orders SET number = 2000 WHERE number = 1000",
            "DELETE FROM orders WHERE number = 1001"
        )
        try await rejoin(old, to: new, keeping: "11")
        #expect(printed.output("method") == method, "\(printed.text)")
        try await host.requireEqual(old, new)

        let kept = try #require(printed.output("kept"))
        let rows = "\(kept).sql"
        #expect(try Program("stat", "-c", "%U %a", rows).output == "postgres 600\n")
        let message = try text(rows)
        #expect(message.contains("-- public.orders: 7 rows inserted, 1 changed, 1 deleted"), "\(message)")
        #expect(message.contains("-- Created or changed here: public.\"Parcels\""), "\(message)")
        #expect(message.contains("-- The sequence public.\"Parcels_id_seq\" has come to 2"), "\(message)")
        try new.execute("CREATE TABLE \"Parcels\" (\(Self.columns))")
        try Program("\(host.bin)/psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-d", new.place(), "-f", rows).expectSuccess()
        let applied = "SELECT number FROM orders WHERE number BETWEEN 1000 AND 2000 ORDER BY number"
        #expect(try new.execute(applied) == "1002\n1003\n1004\n1005\n1006\n2000")
        #expect(try new.execute("SELECT note FROM \"Parcels\" WHERE id = 1") == "it's\n\\two lines")

        // Beside the new standby, which has the old port.
        try #require(commands.count == 3, "\(printed.text)")
        try host.byHand(commands[0]).expectSuccess()
        let count = try Program("sh", "-c", "\(commands[1]) -XAtc 'SELECT count(*) FROM orders'")
        #expect(count.output == "106\n")
        let write = try Program("sh", "-c", "\(commands[1]) -XAtc 'INSERT INTO orders VALUES (1)'")
        #expect(write.output.contains("read-only transaction"), "\(write.output)")
        try host.byHand(commands[2]).expectSuccess()
        try await host.requireEqual(old, new)
    }

    @Test func rowsThatCannotBeReadAreNotSaidToBeSaved() async throws {
        let (old, new) = try await host.diverged(alone: 0)
        try old.execute("CREATE DATABASE closed")
        let insert = "CREATE TABLE notes AS SELECT 1"
        try Program("\(host.bin)/psql", "-Xq", "-d", old.place() + " dbname=closed", "-c", insert).expectSuccess()
        try old.execute("ALTER DATABASE closed ALLOW_CONNECTIONS false")
        let refusal = try await DatabaseRejoin(try host.operation(on: old, source: new)).run()
        try await rejoin(old, to: new, keeping: try #require(refusal).answer)
        let rows = "\(old.directory).rejoin/before-1.sql"
        let omission = "NOT in \(rows): the rows of database closed"
        #expect(printed.text.contains(omission), "\(printed.text)")
        #expect(try text(rows).contains(omission))
    }

    /// Every instant after which nothing but the next run can finish the work.
    @Test func anInterruptedRejoinStillWritesTheRows() async throws {
        let (old, new) = try await host.diverged()
        let broken = try DatabaseRejoin(try host.operation(on: old, source: new, start: ["false"]), keeping: "7")
        await #expect(throws: (any Error).self) { try await broken.run() }
        let rows = "\(old.directory).rejoin/before-1.sql"
        #expect(!FileManager.default.fileExists(atPath: rows), "the standby comes first")
        // Nobody has to say again what is already kept.
        try await DatabaseRejoin(try host.operation(on: old, source: new)).mustRun()
        #expect(try text(rows).split(separator: "\n").count { $0.hasPrefix("INSERT INTO public.orders") } == 7)
        try await host.requireEqual(old, new)
        try FileManager.default.removeItem(atPath: rows)
        try await DatabaseRejoin(try host.operation(on: old, source: new)).mustRun()
        #expect(!FileManager.default.fileExists(atPath: rows), "it is written once")
    }

    /// The old data are whole beside data that are half changed, and are not copied twice.
    @Test func aRewindThatFailsLosesNothing() async throws {
        let (old, new) = try await host.diverged()
        let script = #"case "$*" in *--dry-run*) exec "$real" "$@" ;; esac; rm "\#(old.directory)/PG_VERSION"; exit 1"#
        let programs = try host.programs(with: "pg_rewind", being: script)
        let operation = try host.operation(on: old, source: new, programs: programs)
        try await DatabaseRejoin(operation, keeping: "7").mustRun()
        #expect(printed.output("method") == "copy", "\(printed.text)")
        #expect(try text("\(old.directory).rejoin/before-1.sql").contains("VALUES ('1006')"))
        try await host.requireEqual(old, new)
    }

    /// `pg_wal` is a link, as after `initdb --waldir`.
    @Test(arguments: ["rewind", "copy"]) func theWALStaysOnItsOwnDisk(method: String) async throws {
        let settings = method == "copy" ? ["autovacuum": "off"] : ServerHost.hints
        let (old, new) = try await host.diverged(settings: settings)
        try host.control(old, "stop").expectSuccess()
        let disk = "\(old.directory).disk"
        let line = #"mkdir "$1" && mv "$2/pg_wal" "$1/wal" && ln -s "$1/wal" "$2/pg_wal""#
        try Program(ServerHost.asPostgres + ["sh", "-c", line, "sh", disk, old.directory]).expectSuccess()
        try await rejoin(old, to: new)
        #expect(printed.output("method") == method, "\(printed.text)")
        let log = try FileManager.default.destinationOfSymbolicLink(atPath: "\(old.directory)/pg_wal")
        #expect(log == (method == "copy" ? "\(disk)/wal-1" : "\(disk)/wal"))
        #expect(method == "rewind" || printed.text.contains("before-1, \(disk)/wal\n"), "\(printed.text)")
        #expect(try text("\(old.directory).rejoin/before-1.sql").contains("VALUES ('1006')"))
        try await host.requireEqual(old, new)
    }

    // MARK: Preflight checks

    private func expectRefusal(_ message: String, _ operation: ServerOperation, of old: PostgresServer) async throws {
        let refusal = await #expect(throws: PortError.self) { try await DatabaseRejoin(operation, keeping: "7").run() }
        #expect(refusal?.message.contains(message) == true, "\(refusal?.message ?? "")")
        #expect(try old.execute("SELECT count(*) FROM orders WHERE number >= 1000") == "7")
        #expect(try old.execute("SELECT pg_is_in_recovery()") == "f", "it is as it was")
    }

    /// A sparse file larger than any disk.
    @Test(arguments: [ServerHost.hints, ["autovacuum": "off"]])
    func withoutDiskSpaceNothingIsChanged(settings: [String: String]) async throws {
        let (old, new) = try await host.diverged(settings: settings)
        try Program("truncate", "-s", "90T", "\(new.directory)/base/1/99999").expectSuccess()
        try await expectRefusal(
            "there is not enough space to replace the data",
            try host.operation(on: old, source: new),
            of: old
        )
    }

    @Test func settingsAreAsHighAsAtTheSource() async throws {
        let (old, new) = try await host.diverged()
        try new.execute("ALTER SYSTEM SET max_worker_processes = 20")
        let line = "echo 'max_connections = 200' >>\(new.directory)/postgresql.conf"
        try Program(ServerHost.asPostgres + ["sh", "-c", line]).expectSuccess()
        try host.control(new, "restart").expectSuccess()
        try await rejoin(old, to: new)
        try await host.requireEqual(old, new)
        #expect(try old.execute("SELECT current_setting('max_connections')") == "200")
    }

    /// That counts more than any file, and only an operator can change it.
    @Test func aLowerSettingInTheStartCommandIsNamedBefore() async throws {
        let (old, new) = try await host.diverged()
        try new.execute("ALTER SYSTEM SET max_connections = 200")
        try host.control(new, "restart").expectSuccess()
        try host.control(old, "-o", "-N 50", "restart").expectSuccess()
        let message =
            "max_connections is 50 here, and 200 at the source: raise it in the command that starts the server"
        try await expectRefusal(message, try host.operation(on: old, source: new), of: old)
    }

    @Test func programsOfAnotherVersionAreNamed() async throws {
        let (old, new) = try await host.diverged()
        let script = #"[ "$1" = --version ] && echo 'pg_controldata (PostgreSQL) 9.6.1' || exec "$real" "$@""#
        let programs = try host.programs(with: "pg_controldata", being: script)
        try await expectRefusal(
            "has the programs of 9",
            try host.operation(on: old, source: new, programs: programs),
            of: old
        )
    }
}
