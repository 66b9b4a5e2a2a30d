import Foundation
import TestSupport

@testable import PostgreSQL

/// Tests with real servers: each has up to four.
let aFewAtOnce = AtMost(4)

/// A real PostgreSQL on loopback, with its data in memory. It goes with this process, however that ends: a shell waits for the
/// end of its own input, which is a pipe from here, and then ends the server and removes its data.
final class PostgresServer: Sendable {
    let port: UInt16
    let directory: String
    private let process: Process
    private let input: FileHandle

    /// What every new cluster is a copy of: to make one takes more than a second.
    private static let template = Result {
        try PostgresServer(template: "/dev/shm/holdfast-postgres-\(UUID().uuidString)")
    }

    /// Makes the files of a cluster that is never started.
    private init(template directory: String) throws {
        self.directory = directory
        port = 0
        (process, input) = try Self.keep(["template", directory])
    }

    /// Makes a new cluster, or a copy of another server's, and starts it.
    ///
    /// - Parameters:
    ///   - source: the server that it follows; `nil` for one of its own.
    ///   - isUnrelated: whether it has nothing in common with other clusters.
    ///   - settings: what `postgresql.conf` says besides.
    /// - Throws: the server's startup error.
    init(
        following source: PostgresServer? = nil,
        isUnrelated: Bool = false,
        settings: [String: String] = [:]
    ) throws {
        port = freePort()
        directory = "/dev/shm/holdfast-postgres-\(UUID().uuidString)"
        let defaults = [
            "fsync": "off", "shared_buffers": "16MB", "dynamic_shared_memory_type": "mmap",
            "wal_retrieve_retry_interval": "100ms",
        ]
        let own = ["port": "\(port)", "unix_socket_directories": "''", "listen_addresses": "'127.0.0.1'"]
        let lines = own.merging(defaults.merging(settings) { $1 }) { $1 }
            .map { "\($0) = \($1)" }.sorted().joined(separator: "\n")
        let origin =
            if let source {
                "host=127.0.0.1 port=\(source.port) user=postgres"
            } else {
                isUnrelated ? "" : try Self.template.get().directory
            }
        (process, input) = try Self.keep(["server", directory, origin, "\(port)", lines])
    }

    private static func keep(_ arguments: [String]) throws -> (Process, input: FileHandle) {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/bin/sh")
        process.arguments = ["-c", grantor, "keeper"] + arguments
        let (output, pipe) = (Pipe(), Pipe())
        process.standardInput = pipe
        process.standardOutput = output
        process.standardError = FileHandle.nullDevice
        try process.run()
        let word = String(decoding: output.fileHandleForReading.availableData, as: UTF8.self)
        guard word == "ready\n" else {
            let log = (try? String(contentsOfFile: arguments[1] + ".log", encoding: .utf8)) ?? ""
            throw CocoaError(.executableLoad, userInfo: [NSLocalizedDescriptionKey: "no PostgreSQL: \(word) \(log)"])
        }
        return (process, pipe.fileHandleForWriting)
    }

    /// The directory of the programs of the newest version; `nil` if there is none.
    static var programs: String? {
        let versions = (try? FileManager.default.contentsOfDirectory(atPath: versionsDirectory)) ?? []
        return versions.max().map { "\(versionsDirectory)/\($0)/bin" }
    }

    private static let versionsDirectory = "/usr/lib/postgresql"

    /// A server refuses to run as root.
    private static let grantor = """
        what=$1 directory=$2 origin=$3 port=$4
        as=; [ "$(id -u)" != 0 ] || as="setpriv --reuid=postgres --regid=postgres --clear-groups"
        bin=$(ls -d /usr/lib/postgresql/*/bin | tail -1)
        case $origin in
            '') $as "$bin/initdb" -D "$directory" -U postgres -A trust --no-sync ;;
            /*) cp -a "$origin" "$directory" ;;
            *) $as "$bin/pg_basebackup" -D "$directory" -d "$origin" -R -X stream -c fast ;;
        esac >"$directory.log" 2>&1 || { echo failed; exit; }
        if [ "$what" = template ]; then echo ready; cat >/dev/null; rm -rf "$directory" "$directory".*; exit; fi
        printf '%s\\n' "$5" >>"$directory/postgresql.conf"
        $as "$bin/postgres" -D "$directory" >>"$directory.log" 2>&1 </dev/null & pid=$!
        until "$bin/pg_isready" -q -h 127.0.0.1 -p "$port"; do kill -0 $pid 2>/dev/null || break; sleep 0.05; done
        kill -0 $pid 2>/dev/null && echo ready || echo failed
        cat >/dev/null
        # It may have been started again meanwhile.
        kill -CONT $pid 2>/dev/null; $as "$bin/pg_ctl" -D "$directory" -m immediate stop >/dev/null 2>&1; wait $pid 2>/dev/null
        rm -rf "$directory" "$directory".*
        """

    deinit { remove() }

    /// Ends it for good, with its data.
    func remove() {
        try? input.close()
        process.waitUntilExit()
    }

    /// For libpq.
    func place(user: String = "postgres", password: String? = nil) -> String {
        "host=127.0.0.1 port=\(port) user=\(user) dbname=postgres" + (password.map { " password=\($0)" } ?? "")
    }

    /// Carries out statements as the superuser, each by itself, and returns the first column of what is selected, line by line.
    @discardableResult
    func execute(_ statements: String...) throws -> String { try execute(statements) }

    @discardableResult
    func execute(_ statements: [String]) throws -> String {
        let connection = try PostgresConnection(place(), until: .now + .seconds(120))
        var answers: [String] = []
        for statement in statements {
            if statement.hasPrefix("SELECT") {
                let rows = try connection.ask("SELECT answer FROM (\(statement)) AS answers (answer)")
                answers += rows.map { $0.text("answer") ?? "" }
            } else {
                _ = try connection.ask(statement)
            }
        }
        return answers.joined(separator: "\n")
    }

    /// Sends a signal to the postmaster.
    func signal(_ number: Int32) throws {
        let file = try String(contentsOfFile: directory + "/postmaster.pid", encoding: .utf8)
        guard let pid = file.split(separator: "\n").first.flatMap({ Int32($0) }), pid > 1 else { return }
        kill(pid, number)
    }
}
