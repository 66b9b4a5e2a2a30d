import AgentCommands
import AgentFile
import Client
import ComposeDriver
import Domain
import Driver
import DriverFactory
import FoundationEssentials
import Glibc
import Host
import Ports
import PostgreSQL

/// The machine that this process runs on.
struct LocalMachine: StandaloneHost {
    let program: String =
        (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")) ?? CommandLine.arguments[0]

    var isRoot: Bool { geteuid() == 0 }

    func run(_ arguments: [String], input: String) async -> HostAnswer {
        await Command(arguments, input: input).answer(within: CommandLimits.day, grace: .seconds(5))
    }

    func writeAgentFile(of region: RegionID, _ plan: Plan, _ paths: StandalonePaths) throws(CommandFailure) {
        do throws(PortError) {
            _ = try CommandsFile(paths, of: plan).capabilities(in: region)
            try paths.prepareState()
            // By it, commands find the plan before its first run.
            let pointer: String = "\(paths.state)/\(StandalonePaths.planPointer)"
            if !Client.TextFile.exists(pointer) { try DurableFile.update(pointer, to: paths.planName) }
        } catch {
            throw CommandFailure(.failed, error.message)
        }
    }

    func moveStateOutOfCheckout(_ paths: StandalonePaths) { paths.moveStateOutOfCheckout() }

    func adoptJournal(_ database: Data, _ paths: StandalonePaths) async -> Bool { await paths.adoptJournal(database) }

    func splitPassword(from text: String) throws(CommandFailure) -> (connection: String, password: String?) {
        do throws(PostgresFailure) {
            let login: ConnectionString = try ConnectionString(text)
            return (login.withoutPassword, login.password)
        } catch { throw CommandFailure(.usage, error.message) }
    }

    var engines: [String: Bool] { ServerDiscovery.kinds }

    func findServer(of engine: String, settings: [String: String]) async throws(PortError) -> FoundServer {
        try await ServerDiscovery.find(engine, settings: settings)
    }

    func prepareServer(of engine: String, _ found: FoundServer, enablingLog: Bool) async throws(PortError) -> [String] {
        try await ServerDiscovery.prepare(engine, found, enablingLog: enablingLog)
    }

    func survey(_ definition: ComposeDefinition, named name: BackupName) async throws(PortError) -> ComposeSurvey {
        try await ComposeBackups.survey(definition, named: name, environment: ProcessInfo.processInfo.environment)
    }

    func composeProjects() async throws(PortError) -> [ComposeDefinition] {
        try await ComposeBackups.projects(environment: ProcessInfo.processInfo.environment)
    }

    func applications(in repository: ResticDefinition) async throws(PortError) -> [StoredApplication] {
        let restic = Restic(repository)
        let sets: [[ResticBackup]] = try await restic.completeSets()
        var found: [StoredApplication] = try await restic.storedServers(
            among: sets.map { $0.filter { !ComposeBackups.isApplication($0) } }
        )
        for set in sets {
            let application: StoredApplication? = try await ComposeBackups.application(
                of: set.filter(ComposeBackups.isApplication),
                in: restic,
                environment: ProcessInfo.processInfo.environment
            )
            if let application { found.append(application) }
        }
        guard found.isEmpty else { return found }
        throw PortError(.rejected, "\(restic) has no backup with a plan; copy your plan here, and use holdfast run")
    }

    func prune(_ repository: ResticDefinition, isDryRun: Bool) async throws(PortError) -> [String] {
        try await Restic(repository).prune(isDryRun: isDryRun)
    }

    func rollBack(_ location: String, to time: Timestamp, variables: [String: String]) async throws(PortError) -> Int? {
        try await RepositoryBucket(location, variables: variables)?.rollBack(to: time)
    }

    func archiveLogs(upTo time: Timestamp, isChosen: Bool, of plan: Plan, _ paths: StandalonePaths, in region: RegionID)
        async
    {
        let all: [ScheduledBackup] =
            (try? CommandsFile(paths, of: plan).capabilities(in: region).scheduledBackups) ?? []
        // The log of a Compose application is in its next backup.
        let recent: [ScheduledBackup] = all.filter { isChosen && $0.isCompose && $0.schedule.precedes(time) }
        for backup in all.filter({ $0.schedule.definition.logEvery != nil }).map(\.archivingLog) + recent.map(\.atOnce)
        {
            // Production may be what has failed. The recovery points then show how far the archive reaches.
            await withTaskGroup(of: Void.self) { group in
                group.addTask { _ = try? await backup.run() }
                group.addTask { try? await Task.sleep(for: .seconds(60)) }
                await group.next()
                group.cancelAll()
            }
        }
        // The check archives PostgreSQL's segment, which counts as ending a second before its file's whole second.
        let rest: Duration = time.floored(to: .seconds(1)) + .milliseconds(2010) - SystemTime().wall
        if !all.isEmpty { try? await Task.sleep(for: min(rest, .seconds(2))) }
    }

    func backups(of plan: Plan, _ paths: StandalonePaths, in region: RegionID) throws(CommandFailure)
        -> [LocalBackupSet]
    {
        do throws(PortError) {
            let file = try CommandsFile(paths, of: plan)
            let taken: [ScheduledBackup] = try file.capabilities(in: region).scheduledBackups
            return (file.resources(in: region).backups ?? [:]).sorted { $0.key < $1.key }.map { name, backup in
                LocalBackupSet(
                    name,
                    backup.definition,
                    takenBy: taken.first { $0.schedule.name == name },
                    stateDirectory: paths.agent(of: region)
                )
            }
        } catch {
            throw CommandFailure(.failed, error.message)
        }
    }

    func runSchedule(
        of plan: Plan,
        _ paths: StandalonePaths,
        in environment: CommandEnvironment,
        reading read: @escaping Agenda.Read
    ) async throws(CommandFailure) {
        let lock: FileLock?
        do throws(PortError) {
            try DurableFile.createDirectory(paths.schedule)
            lock = try FileLock.take("\(paths.schedule)/lock", .exclusive)
        } catch { throw CommandFailure(.failed, error.message) }
        guard let lock else { return }
        defer { lock.release() }
        try await StandaloneScheduler(of: plan, paths, program: program, in: environment).run(reading: read)
    }

    func interruptScheduledDrill(_ paths: StandalonePaths) -> Bool { DrillProcess(paths: paths).interrupt() }
}

extension Command {
    /// Runs it, and stops it if the task is cancelled.
    func answer(within limit: Duration, grace: Duration = .zero) async -> HostAnswer {
        let limits: CommandLimits = CommandLimits(
            timeout: limit,
            grace: grace,
            starting: CommandLimits.slowStartTimeout
        )
        let process: CommandRun = CommandRun(self, limits: limits)
        let tail: OutputTail = OutputTail(size: 4 * HostAnswer.maxScriptSize)
        let end: CommandEnd = await withTaskCancellationHandler(
            operation: { await process.run(output: { tail.append($0) }) },
            onCancel: process.stop
        )
        let lines: [String] = tail.written.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map(
            String.init
        )
        let output: ArraySlice<String> = lines.last == "" ? lines.dropLast() : lines[...]
        return HostAnswer(hasSucceeded: end == .exited(0), lines: output.isEmpty ? [end.summary] : Array(output))
    }
}
