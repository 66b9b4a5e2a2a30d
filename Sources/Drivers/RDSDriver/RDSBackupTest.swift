import Driver
import AWS
import AgentFile
import AgentState
import Domain
import FoundationEssentials
import HTTP
import Host
import Ports
import PostgreSQL

/// Tests the automated backups of Amazon RDS: restores them to the latest moment into an instance of its own, runs the plan's queries
/// there, and deletes it. It prints its results as hooks do.
///
/// It can be killed at any moment. The next test deletes the instance that is left.
struct RDSBackupTest: Sendable {
    private let name: BackupName
    private let backups: RDSBackupClient
    /// Of the instance that the test makes.
    private let client: RDSClient
    private let queries: [String]
    private let directories: AgentDirectories
    private let clock = SystemTime()
    private let print: @Sendable (String) -> Void

    /// - Parameters:
    ///   - rds: the backups.
    ///   - name: their name in agent.yaml.
    ///   - queries: none may answer NULL, false, 0 or nothing.
    ///   - directories: where the agent keeps its state.
    ///   - print: prints a line.
    init(
        of rds: BackupDefinition.RDS,
        named name: BackupName,
        queries: [String],
        noting directories: AgentDirectories,
        print: @escaping @Sendable (String) -> Void
    ) {
        self.name = name
        let web = WebClient()
        backups = RDSBackupClient(rds, over: web)
        client = RDSClient(Self.testName(of: rds.own.name), at: rds.shared, over: web)
        self.queries = queries
        self.directories = directories
        self.print = print
    }

    /// - Throws: ``PortError/Code/rejected``, with the reason why the backups are unusable or could not be tested.
    func run() async throws(PortError) {
        let login = try login()
        guard let lock = try FileLock.take("\(directories.state)/\(client.instance.name).lock", .exclusive) else {
            throw PortError(.unavailable, "another process is already testing a backup of \(name)")
        }
        defer { lock.release() }
        do throws(AWSFailure) {
            try await delete(waits: true)
            let result: Result<Void, AWSFailure>
            do throws(AWSFailure) { result = .success(try await test(login)) } catch { result = .failure(error) }
            // A test that was stopped deletes it too, and requests of a cancelled task are refused.
            let deletion = Task { () -> Result<Void, AWSFailure> in
                do throws(AWSFailure) { return .success(try await delete(waits: false)) } catch {
                    print("the restored instance is left to the next test, and costs money: \(error.message)")
                    return .failure(error)
                }
            }
            let end = await deletion.value
            try result.get()
            try end.get()
        } catch {
            throw PortError(error, about: client.instance.name)
        }
    }

    private func login() throws(PortError) -> ConnectionString? {
        let login = try backups.definition.login(of: name)
        guard login != nil || queries.isEmpty else {
            let remedy = "name a file with the connection string of a user who can read the data"
            throw PortError(.rejected, "backups.\(name).rds.dsn_file is missing: \(remedy)")
        }
        return login
    }

    // MARK: The test

    private func test(_ login: ConnectionString?) async throws(AWSFailure) {
        guard let backup = try await backups.newest(), let latest = backup.latest else {
            throw AWSFailure("there is no backup of \(backups.definition.name) in \(client.instance.region) yet")
        }
        print("restoring \(backup.instance) as it was at \(latest)")
        let start = clock.instant
        let restored = try await restore(backup)
        if let login, let address = restored.address {
            let place = login.leading(to: address, port: restored.port)
            try await waitForLogin(place)
            print("::output took=\((clock.instant - start).text)")
            try await ask(place)
        } else {
            print("::output took=\((clock.instant - start).text)")
        }
        print("::output reaches=\(latest)")
        print("::output backup=\(backup.instance)")
        print("::output bytes=\(Int64(backup.gibibytes) << 30)")
        print("restored in \((clock.instant - start).rough), with all transactions up to \(latest)")
    }

    private func restore(_ backup: RDSBackup) async throws(AWSFailure) -> RDSInstance.State {
        let neighbours = try await client.states()
        // Instances of several regions may have one name.
        let original = neighbours.first { $0.name == backup.instance && backup.home == client.instance.region }
        let settings = backups.definition
        let place = RDSInstance.Place(
            instanceClass: settings.instanceClass,
            subnetGroup: settings.subnetGroup,
            securityGroups: settings.securityGroups ?? []
        )
        let request = client.instance.restoring(
            backup,
            isCopy: original == nil,
            like: original ?? neighbours.first { $0.name == settings.name },
            in: place,
            tags: [Self.tag: settings.name]
        )
        do throws(AWSFailure) {
            _ = try await client.ask(request)
        } catch {
            // The answer to the first try may have been lost.
            guard error.isPassing, try await found() != nil else { throw error }
        }
        var wait = RDSWait(print: print)
        while true {
            let state = try await outlasting(print, found)
            guard state?.hasFailed != true else { throw AWSFailure("the restore failed: \(state?.status ?? "")") }
            if let state, state.isAvailable, state.address != nil { return state }
            await wait.pause("waiting for the restored instance: \(state?.status ?? "not there yet")")
        }
    }

    private func waitForLogin(_ place: ConnectionString) async throws(AWSFailure) {
        var pace = Pace()
        let start = clock.instant
        while true {
            let response = await DedicatedThread.run { () -> Result<ServerState, PostgresFailure> in
                Result { () throws(PostgresFailure) in
                    try ServerState(of: place.text, writes: false, within: .seconds(10))
                }
            }
            guard case .failure(let failure) = response else { return }
            guard failure.mayPass, clock.instant - start < Self.maxSilence, !Task.isCancelled else {
                throw AWSFailure("the restored instance does not let Holdfast in: \(failure.message)")
            }
            if pace.isDue { print("waiting for the restored instance: \(failure.message)") }
            await pace.pause()
        }
    }

    private func ask(_ place: ConnectionString) async throws(AWSFailure) {
        for query in queries {
            let response = OneShot<Result<Bool, PostgresFailure>>()
            DedicatedThread.start {
                response.fulfil(
                    Result { () throws(PostgresFailure) in try place.holds(query, within: CommandLimits.day) }
                )
            }
            // A test that was stopped deletes the instance, and does not wait for the answer.
            let end = await withTaskCancellationHandler {
                await response.value
            } onCancel: {
                response.fulfil(.failure(PostgresFailure(.unreachable, "the test was stopped")))
            }
            switch end {
            case .success(true): continue
            case .success(false):
                throw AWSFailure(
                    "the restored data fail a query of the plan: \(query) answers NULL, false, 0 or nothing"
                )
            case .failure(let failure): throw AWSFailure("the restored instance: \(failure.message)")
            }
        }
    }

    // MARK: The instance of the test

    /// The instance that a test has created, if it exists. One without a test's tag is not Holdfast's.
    private func found() async throws(AWSFailure) -> RDSInstance.State? {
        guard let found = try await client.states().first(where: { $0.name == client.instance.name }) else {
            return nil
        }
        guard found.tags[Self.tag] == backups.definition.name else {
            throw AWSFailure("an instance with this name is there, which no test has made: give it another name")
        }
        return found
    }

    private func delete(waits: Bool) async throws(AWSFailure) {
        var wait = RDSWait(print: print)
        while let left = try await found(), waits || left.status != "deleting" {
            if left.status != "deleting" {
                do throws(AWSFailure) { _ = try await client.ask(client.instance.deleting) } catch {
                    // The answer to the first try may have been lost.
                    let isGone = try await found() == nil
                    guard error.isPassing || isGone else { throw error }
                }
            }
            await wait.pause("deleting the restored instance: \(left.status)")
        }
    }

    /// The tag of such an instance, with the name of the original.
    private static let tag = RDSInstance.ownTags + "restore-test"

    /// At most 63 characters, without a hyphen at the end.
    static func testName(of instance: String) -> String {
        "holdfast-test-" + String(instance.prefix(49)).replacing(/-+$/, with: "")
    }

    /// Its name may not be known yet, or its security groups not in force.
    private static let maxSilence = Duration.seconds(600)
}
