import Cryptography
import Domain
import Host
import Ports
import PostgreSQL

/// Runs psql as the owner of a server on this host, which `peer` authentication admits as the superuser.
struct SuperuserSession: Sendable {
    let host: String
    let port: Int
    let owner: OwnerPrograms
    let superuser: String
    /// The directory of PostgreSQL's programs.
    let programs: String

    func connection(to database: String) -> String {
        let options = "-c client_min_messages=error -c statement_timeout=0 -c standard_conforming_strings=on"
        return [("host", host), ("port", "\(port)"), ("user", superuser), ("dbname", database), ("options", options)]
            .map { "\($0)=\(ConnectionString.quoted($1))" }.joined(separator: " ")
    }

    /// It connects to the one database that a switch never renames.
    var client: [String] {
        [
            "env", "--chdir=/", "\(programs)/psql", "-XqAtw", "-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=terse",
            "--dbname=\(connection(to: "template1")) client_encoding=UTF8",
        ]
    }

    /// Runs a script, and returns the lines that it prints.
    @discardableResult
    func run(_ script: String) async throws(PortError) -> [String] { try await owner.lines(of: client, input: script) }

    /// Runs the statements that a query prints on another server, without holding them in memory.
    func run(generatedBy query: String, on other: SuperuserSession) async throws(PortError) {
        let pipeline = [other.client, client].map { $0.map(ShellText.word).joined(separator: " ") }.joined(
            separator: " | "
        )
        try await owner.run(["bash", "-o", "pipefail", "-c", pipeline], input: query)
    }

    /// All but the two templates, sorted.
    func databases() async throws(PortError) -> [String] {
        let query =
            "SELECT encode(convert_to(datname, 'UTF8'), 'hex') FROM pg_database WHERE datname !~ '^template[01]$' ORDER BY 1"
        return try await run(query).compactMap { Hex.decode($0) }.map { String(decoding: $0, as: UTF8.self) }
    }

    /// Those that a dump has put into a new cluster, which has an empty `postgres` anyway.
    func restoredDatabases() async throws(PortError) -> [String] {
        let isUsed =
            try await run("\\connect postgres\nSELECT EXISTS (SELECT FROM pg_class WHERE oid >= 16384)") == ["t"]
        return try await databases().filter { isUsed || $0 != "postgres" }
    }
}

extension SuperuserSession {
    /// For a running server, whose `postmaster.pid` has its port, socket directory and address in lines 4 to 6.
    init(_ files: ServerFiles) throws(PortError) {
        let lines = files.pidFileLines
        guard lines.count > 5, let port = Int(lines[3]) else {
            throw PortError(.unavailable, "the server in \(files.data) does not run: start it, and try again")
        }
        let host = !lines[4].isEmpty ? lines[4] : lines[5] == "*" ? "localhost" : lines[5]
        self.init(
            host: host,
            port: port,
            owner: files.programs,
            superuser: files.programs.user,
            programs: files.definition.programs.path
        )
    }
}

extension ServerFiles {
    var pidFileLines: [String] {
        TextFile.read("\(data)/postmaster.pid")?.fields(separatedBy: "\n").map(\.trimmed) ?? []
    }
}

extension String {
    var sqlLiteral: String { "'\(escaping(["'": "''"]))'" }
    var sqlIdentifier: String { "\"\(escaping(["\"": "\"\""]))\"" }
}
