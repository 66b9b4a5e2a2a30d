import AgentFile
import AgentState
import Domain
import Glibc
import Host
import Ports
import PostgreSQL
import Synchronization

/// Makes a server of this host refuse writes from every client when the lease ends, even if the agent hangs or dies.
///
/// Two things in the server read the agent's ``PermissionFile``. Triggers check each commit that has changed rows or
/// the schema, and need no process. A watchdog session stops the other writes, by the server's settings. Neither needs
/// a connection to the agent, so a full server, a restart or a promotion refuses no write.
package actor ServerFence {
    private let name: DatabaseName
    private let files: ServerFiles
    private let probe: ActivityProbe
    private let permission: PermissionFile
    /// The superuser's login, where the Unix socket need not admit the server's owner without a password.
    private let superuser: @Sendable () -> ConnectionString?
    /// Where the permission file can be: in memory, or in the data directory for a server that cannot see that.
    private let places: [PermissionFile.Place]
    private let clock = SystemTime()
    /// The place that the server is known to read.
    private var place: PermissionFile.Place?
    private nonisolated let anchored: Atomic<Bool> = Atomic(false)
    private var hasResumed: Bool = false
    private var isLifting: Bool = false
    private var setup = Chore()
    private var watchdog = Chore()
    private var triggers: [ServerSurvey.Database: Chore] = [:]

    /// Work that is repeated.
    private struct Chore {
        var dueAt: Instant = .boot
        var failures: Int = 0
        var reason: String = ""

        /// A restart, a busy table or a dropped database fails it once or twice.
        var lastingFailure: String? { failures >= 3 ? reason : nil }

        mutating func fail(_ reason: String, at now: Instant) {
            self = Chore(dueAt: now + .seconds(failures < 3 ? 1 : 10), failures: failures + 1, reason: reason)
        }
    }

    package init(
        _ server: ServerDefinition,
        named name: DatabaseName,
        asking probe: ActivityProbe,
        following permission: PermissionFile,
        in directories: AgentDirectories,
        superuser: @escaping @Sendable () -> ConnectionString? = { nil }
    ) {
        self.superuser = superuser
        (self.name, self.probe, self.permission) = (name, probe, permission)
        files = ServerFiles(server, within: Self.programTimeout)
        places = Self.places(of: files, in: directories)
    }

    private static func places(of files: ServerFiles, in directories: AgentDirectories) -> [PermissionFile.Place] {
        [
            PermissionFile.Place(of: files.definition.application, in: directories),
            PermissionFile.Place(path: "\(files.anchor).permission", owner: files.definition.owner),
        ]
    }

    // MARK: Opening and closing

    /// Takes over the permission file that an earlier agent has given the server.
    package func resume() async {
        let named: String? = await files.anchoredPath
        anchored.store(named != nil, ordering: .relaxed)
        guard !hasResumed, let known = places.first(where: { $0.path == named }) else { return }
        hasResumed = true
        permission.add(known)
        await permission.refresh()
    }

    /// Undoes what the watchdog has done. Call it once the permission is back.
    package func lift() async { await lift(isInEffect: false) }

    private func lift(isInEffect: Bool) async {
        guard !isLifting else { return }
        isLifting = true
        defer { isLifting = false }
        let isInFile: Bool = await DedicatedThread.run { [files] in (try? files.settings.fencesClients) == true }
        // A failure is repeated by the next maintenance.
        if isInFile || isInEffect { try? await files.apply { $0.unfenceClients() } }
    }

    /// Returns when the server has noticed the end of the permission, and at the latest after `limit`.
    package nonisolated func waitUntilClosed(within limit: Duration) async {
        guard anchored.load(ordering: .relaxed) else { return }
        let deadline: Instant = clock.instant + limit
        let isClosed = OneShot<Void>()
        // Another request to a hung server may hold the connection for longer.
        DedicatedThread.start { [probe, clock] in
            while clock.instant < deadline, !probe.hasStoppedWriting(within: limit) { usleep(10_000) }
            isClosed.fulfil(())
        }
        DedicatedThread.start { [clock] in
            usleep(UInt32(clamping: clock.instant.duration(to: deadline).wholeMilliseconds * 1000))
            isClosed.fulfil(())
        }
        await isClosed.value
    }

    // MARK: Maintenance

    /// Does whatever is due. Not to be called again before it has returned.
    ///
    /// - Parameter isFenced: whether the agent has no lease. With one, a closed fence is waiting for a promotion.
    /// - Returns: why clients could write while the fence is closed, each with its fix.
    package func maintain(isFenced: @Sendable () -> Bool) async -> [String] {
        await resume()
        let survey: ServerSurvey? = await DedicatedThread.run { [probe] in try? probe.survey(within: .seconds(5)) }
        // A standby may have the settings from a copy of its source, and could not be promoted with them.
        if permission.isOpen || survey?.isStandby == true {
            await lift(isInEffect: survey?.fencesClients == true)
        }
        guard let survey else { return gaps }
        await anchor(survey, isFenced: isFenced())
        guard anchored.load(ordering: .relaxed) else { return gaps }
        if survey.hasWatchdog {
            watchdog = Chore()
        } else if permission.isOpen || !survey.isStandby && isFenced() {
            await startWatchdog(survey)
        }
        triggers = triggers.filter { !survey.isStandby && survey.databases.contains($0.key) }
        if permission.isOpen, !survey.isStandby { await maintainTriggers(survey) }
        return gaps
    }

    /// Whether the server already follows a permission file, which must then be renewed.
    package var isAnchored: Bool { get async { await files.anchoredPath != nil } }

    /// Why the agent could not set up the fence. It changes nothing.
    package func obstacles() async -> [String] {
        guard let survey = await DedicatedThread.run({ [probe] in try? probe.survey(within: .seconds(5)) }) else {
            return []
        }
        do throws(PortError) { try await run(ServerFenceScript.requirement, in: survey.database) } catch {
            return [uncovered(because: loginRemedy(error))]
        }
        return []
    }

    private var gaps: [String] {
        let failures: [String] = [setup, watchdog].compactMap(\.lastingFailure).prefix(1).map(uncovered)
        return failures
            + triggers.sorted { $0.key.name < $1.key.name }.compactMap { database, chore in
                chore.lastingFailure.map {
                    "the fence's triggers cannot be installed in the database \(database.name): \($0)"
                }
            }
    }

    private func uncovered(because reason: String) -> String {
        "the fence covers only the TCP ports of database \(name): \(reason)"
    }

    private func loginRemedy(_ error: PortError) -> String {
        let owner: String = files.definition.owner
        return
            "admit the superuser \(owner) by the Unix socket, with local all \(owner) peer in pg_hba.conf (\(error.message))"
    }

    /// Names a permission file that the server can read, once there is a permission. Patroni may replace a member's data
    /// at any time and then elect it, so a member does not wait for that.
    private func anchor(_ survey: ServerSurvey, isFenced: Bool) async {
        if let known = place, permission.hasFailed(at: known) { place = nil }
        if place == nil, clock.instant >= setup.dueAt {
            do throws(PortError) {
                place = try await readablePlace(in: survey.database)
                setup = Chore()
            } catch { setup.fail(error.message, at: clock.instant) }
        }
        let named: String? = await files.anchoredPath
        guard named != place?.path, permission.isOpen || isFenced && superuser() != nil else { return }
        do throws(PortError) {
            if let place {
                try await files.replace(files.anchor, with: place.path)
                anchored.store(true, ordering: .relaxed)
            } else if !places.contains(where: { $0.path == named && !permission.hasFailed(at: $0) }) {
                // A file that is not renewed would refuse writes under the lease.
                try await files.removeAnchor()
                anchored.store(false, ordering: .relaxed)
            }
        } catch {
            place = nil
            setup = Chore(dueAt: clock.instant + .seconds(2), failures: 3, reason: error.message)
        }
    }

    private func readablePlace(in database: String) async throws(PortError) -> PermissionFile.Place {
        do throws(PortError) { try await run(ServerFenceScript.requirement, in: database) } catch {
            throw PortError(.rejected, loginRemedy(error))
        }
        for candidate in places {
            permission.add(candidate)
            await permission.refresh()
            let before: Int64? = PermissionFile.uptime
            let output: [String]? = try? await run(ServerFenceScript.trial(of: candidate.path), in: database)
            // A container may have a clock of its own.
            if let before, let seen = output?.last.flatMap({ Int64($0) }), let after = PermissionFile.uptime,
                before <= seen, seen <= after, !permission.hasFailed(at: candidate)
            {
                return candidate
            }
        }
        let needed: String = "\(places.map(\.path).joined(separator: " or ")), and this host's /proc"
        throw PortError(.rejected, "let the server read \(needed)")
    }

    private func startWatchdog(_ survey: ServerSurvey) async {
        guard clock.instant >= watchdog.dueAt, let psql = try? await client(of: survey.database) else { return }
        var programs: OwnerPrograms = self.programs
        // The statement goes on without psql.
        programs.limit = .seconds(1 + min(watchdog.failures, 4))
        let (end, line): (CommandEnd, String) = await programs.end(
            of: psql,
            input: ServerFenceScript.watchdog
        )
        // It counts as failed until a survey finds it.
        watchdog.fail("its watchdog session does not start (\(end.summary(with: line)))", at: clock.instant)
    }

    private func maintainTriggers(_ survey: ServerSurvey) async {
        let script: String = ServerFenceScript.maintenance(for: files.definition.application, operatedBy: survey.role)
        let began: Instant = clock.instant
        let due: [ServerSurvey.Database] = survey.databases.filter { triggers[$0, default: Chore()].dueAt <= began }
        // Each round of a server with many databases would otherwise keep a processor busy.
        let interval: Duration = .seconds(max(30, survey.databases.count))
        for database in due.sorted(by: { triggers[$0]?.dueAt ?? .boot < triggers[$1]?.dueAt ?? .boot }) {
            guard permission.isOpen, clock.instant - began < .seconds(1) else { return }
            do throws(PortError) {
                let isPending: Bool = try await run(script, in: database.name).last == ServerFenceScript.pending
                triggers[database] = Chore(dueAt: clock.instant + (isPending ? .seconds(5) : interval))
            } catch { triggers[database, default: Chore()].fail(error.message, at: clock.instant) }
        }
    }

    // MARK: The superuser

    @discardableResult
    private func run(_ script: String, in database: String) async throws(PortError) -> [String] {
        try await programs.lines(of: try await client(of: database), input: script)
    }

    private var programs: OwnerPrograms {
        var programs: OwnerPrograms = files.programs
        programs.variables = superuser()?.environment ?? [:]
        return programs
    }

    private func client(of database: String) async throws(PortError) -> [String] {
        // The fourth line of that file has the port, and the fifth the directory of the socket.
        let lines: [String] = await DedicatedThread.run { [files] in
            TextFile.read("\(files.data)/postmaster.pid")?.fields(separatedBy: "\n") ?? []
        }
        guard lines.count > 4 else { throw PortError(.unavailable, "no server runs in \(files.data)") }
        // The owner of a database can change its settings.
        let options: String =
            "\(SuperuserSession.options) -c search_path=pg_catalog,pg_temp -c default_transaction_isolation=read\\ committed"
        func text(_ pairs: KeyValuePairs<String, String>) -> String {
            pairs.map { "\($0.key)=\(ConnectionString.quoted($0.value))" }.joined(separator: " ")
        }
        let login: String =
            superuser()?.withoutPassword
            ?? text([
                "port": lines[3], "host": lines[4].isEmpty ? "localhost" : lines[4], "user": files.definition.owner,
            ])
        let session: String = text([
            "dbname": database, "options": options, "application_name": "holdfast", "client_encoding": "UTF8",
        ])
        return [
            "env", "--chdir=/", files.program("psql"), "-XqAtw", "-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=terse",
            "--dbname=\(login) \(session)",
        ]
    }

    private static let programTimeout: Duration = .seconds(20)
}

// For processes other than the agent.
extension ServerFence {
    /// Ends the permission, and does the watchdog's work for a primary that has restarted or is yet to start.
    package static func close(_ server: ServerDefinition, in directories: AgentDirectories) async throws(PortError) {
        let files = ServerFiles(server, within: programTimeout)
        // A server that was promoted a moment ago has no anchor yet.
        if let named = await files.anchoredPath,
            places(of: files, in: directories).contains(where: { $0.path == named })
        {
            unlink(named)
        }
        if try !files.exists(files.signal) { try await files.apply { $0.fenceClients() } }
    }

    /// Lets the server write without a lease. Its triggers then refuse nothing, and its watchdog ends.
    package static func remove(from server: ServerDefinition, in directories: AgentDirectories) async throws(PortError)
    {
        let files = ServerFiles(server, within: programTimeout)
        if await files.anchoredPath != nil {
            try await files.removeAnchor()
            // The watchdog may be in its last round.
            await DedicatedThread.pause(.milliseconds(200))
        }
        if try files.settings.fencesClients { try await files.apply { $0.unfenceClients() } }
        for place in places(of: files, in: directories) { unlink(place.path) }
    }
}

extension ServerFiles {
    fileprivate var anchor: String { "\(data)/\(ServerFenceScript.anchor)" }

    /// The permission file that the server follows; `nil` if it follows none.
    fileprivate var anchoredPath: String? { get async { await DedicatedThread.run { TextFile.read(anchor) } } }

    fileprivate func removeAnchor() async throws(PortError) { try await programs.run(["rm", "-f", anchor]) }
}
