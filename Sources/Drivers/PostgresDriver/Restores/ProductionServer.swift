import AgentFile
import Domain
import Host
import Ports
import PostgreSQL

/// The server that `restore.replaces` names, and the proof that a connection leads to it.
///
/// The socket and port in `postmaster.pid` are those of the server's own namespaces. If it runs in a container, they may
/// lead to another server on this host.
struct ProductionServer: Sendable {
    let name: DatabaseName
    let files: ServerFiles
    /// The agent's own connection string.
    let place: String

    var key: String { "databases.\(name).server" }

    var hasData: Bool { get throws(PortError) { try files.exists("\(files.data)/PG_VERSION") } }

    /// Where copies are restored: on the same file system, so that a switch only renames directories.
    var copies: String { "\(files.data).restore" }

    var isReady: Bool { files.isReady }

    var isPrimary: Bool { isReady && (try? files.exists(files.signal)) == false }

    /// Refuses a connection string that leads to another server than that of the data directory.
    ///
    /// - Returns: the start time of the server, in seconds since 1970; `nil` if it does not answer.
    @discardableResult
    func requireOwnData() async throws(PortError) -> String? { try await identify().start }

    /// The same, and the system identifier of the data directory if it has been read.
    private func identify() async throws(PortError) -> (start: String?, system: String?) {
        let before: ArraySlice<String> = files.pidFileLines.prefix(3)
        let wasRunning: Bool = !ServerProcesses(data: files.data).isEmpty
        // A name or a list of hosts may lead to whichever server is the primary.
        guard let target = try? ConnectionString(place), target.hasAddress, target.servers.count == 1 else {
            return (nil, nil)
        }
        let (mistake, start, system): (String?, String?, String?) = await DedicatedThread.run {
            guard let start = try? ServerState.start(of: place, within: Self.probeTimeout) else {
                return (nil, nil, nil)
            }
            let system: String? = try? ServerState.system(of: place, within: Self.probeTimeout)
            return (files.definition.mistakenData(of: place, named: name), start, system)
        }
        if let mistake { throw PortError(.rejected, mistake) }
        guard let start, files.pidFileLines.prefix(3) == before else { return (nil, nil) }
        let own: String? = try? await files.control().system
        guard wasRunning, own == nil || system == nil || own == system else {
            let problem: String = "the connection string of databases.\(name) leads to another server"
            throw PortError(.rejected, "\(problem) than that in \(files.data): correct it, or \(key).data")
        }
        return (start, own)
    }

    /// A session whose every connection first proves that it has reached this server.
    func session() async throws(PortError) -> SuperuserSession {
        let (start, known): (String?, String?) = try await identify()
        // Its pid, data directory, start time, port, socket directory and address.
        let lines: [String] = files.pidFileLines
        guard lines.count > 5, let port = Int(lines[3]), !ServerProcesses(data: files.data).isEmpty else {
            throw PortError(.unavailable, "the server in \(files.data) does not run: start it, and try again")
        }
        let host: String = !lines[4].isEmpty ? lines[4] : lines[5] == "*" ? "localhost" : lines[5]
        let system: String = if let known { known } else { try await files.control().system }
        let proof: String = """
            BEGIN
                IF NOT current_setting('is_superuser')::boolean THEN RAISE '% is not a superuser', current_user; END IF;
                IF (SELECT system_identifier::text FROM pg_control_system()) <> \(system.sqlLiteral)
                    OR NOT starts_with(pg_read_file('postmaster.pid'), \(lines.prefix(3).joined(separator: "\n").sqlLiteral))
                    OR extract(epoch FROM pg_postmaster_start_time()) <> \(start?.sqlLiteral ?? "NULL")
                THEN RAISE '%', \("\(host):\(port) leads to another server than databases.\(name)".sqlLiteral); END IF;
            END
            """
        return SuperuserSession(
            host: host,
            port: port,
            owner: files.programs,
            superuser: files.programs.user,
            programs: files.definition.programs.path,
            precondition: "SET search_path = pg_catalog, pg_temp; DO \(proof.sqlLiteral)"
        )
    }

    /// `nil` if the server does not run, or cannot be asked.
    var workingSession: SuperuserSession? {
        get async {
            guard isReady, let session = try? await session(), (try? await session.run("")) != nil else { return nil }
            return session
        }
    }

    static let probeTimeout: Duration = .seconds(2)
}

extension ServerFiles {
    var pidFileLines: [String] {
        TextFile.read("\(data)/postmaster.pid")?.fields(separatedBy: "\n").map(\.trimmed) ?? []
    }
}
