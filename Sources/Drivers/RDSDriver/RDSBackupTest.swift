import Driver
import AWS
import AgentFile
import AgentState
import Domain
import HTTP
import Host
import Ports
import PostgreSQL

/// Tests the backups of Amazon RDS: restores them to the latest moment into an instance of its own, runs the plan's queries
/// there, and deletes it. It prints its results as hooks do.
///
/// It can be killed at any moment. The next test deletes the instance that is left.
struct RDSBackupTest: Sendable {
    private let name: BackupName
    private let instance: RDSRestore
    private let queries: [String]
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
        instance = RDSRestore(
            definition: rds.own,
            client: RDSClient(RDSNames.test(of: rds.own.name), at: rds.shared, over: WebClient()),
            tag: (RDSNames.testTag, rds.own.name),
            directories: directories,
            print: print
        )
        self.queries = queries
        self.print = print
    }

    /// - Throws: ``PortError/Code/rejected``, with the reason why the backups are unusable or could not be tested.
    func run() async throws(PortError) {
        let login = try instance.definition.login(of: name, for: queries)
        guard let lock = try FileLock.take("\(instance.directories.state)/\(client.instance.name).lock", .exclusive)
        else {
            throw PortError(.unavailable, "another process is already testing a backup of \(name)")
        }
        defer { lock.release() }
        do throws(AWSFailure) {
            try await instance.delete(waits: true)
            let result: Result<Void, AWSFailure>
            do throws(AWSFailure) { result = .success(try await test(login)) } catch { result = .failure(error) }
            // A test that was stopped deletes it too, and requests of a cancelled task are refused.
            let deletion = Task { () -> Result<Void, AWSFailure> in
                do throws(AWSFailure) { return .success(try await instance.delete(waits: false)) } catch {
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

    private var client: RDSClient { instance.client }

    private func test(_ login: ConnectionString?) async throws(AWSFailure) {
        let catalog = try await RDSCatalog(of: instance.definition, asking: client)
        guard let latest = try? RecoveryTarget.latest.select(from: catalog.points) else {
            throw AWSFailure(catalog.absence)
        }
        let source: RDSCatalog.Source = try catalog.source(for: .latest, latest)
        print("restoring \(source.backup.instance) as it was at \(latest.reaches)")
        let start = clock.instant
        let settings = try await instance.settings(for: source.backup, isReplacement: false)
        let place = try await instance.connect(to: try await instance.create(from: source, with: settings), as: login)
        print("::output took=\((clock.instant - start).text)")
        if let place { try await instance.verify(queries, at: place) }
        print("::output reaches=\(latest.reaches)")
        print("::output backup=\(source.backup.snapshot ?? source.backup.instance)")
        print("::output bytes=\(source.backup.bytes)")
        print("restored in \((clock.instant - start).rough), with all transactions up to \(latest.reaches)")
    }
}
