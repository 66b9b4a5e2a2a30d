import AWS
import AgentFile
import AgentState
import Domain
import Driver
import Host
import Ports
import PostgreSQL

/// Creates, verifies and deletes one restored instance, for a restore test or as a copy. A tag marks it as Holdfast's.
struct RDSRestore: Sendable {
    let definition: RDSBackupDefinition
    /// Of the restored instance.
    let client: RDSClient
    let tag: (key: String, value: String)
    let directories: AgentDirectories
    let print: @Sendable (String) -> Void

    /// The instance, if it exists.
    ///
    /// - Throws: if one without the tag has its name.
    func found() async throws(AWSFailure) -> RDSInstance.State? {
        guard let found = try await client.states().named(client.instance.name) else { return nil }
        guard found.tags[tag.key] == tag.value else {
            throw AWSFailure("an instance with this name exists, which Holdfast has not created: rename it")
        }
        return found
    }

    /// What agent.yaml says, or else what the instance in this region has.
    func settings(for backup: RDSBackup, isReplacement: Bool) async throws(AWSFailure) -> RDSInstance.RestoreSettings {
        let all: [RDSInstance.State] = try await retrying(print, client.states)
        let (own, source) = (all.named(definition.name), all.withResource(backup.resource))
        let model: RDSInstance.State? = isReplacement ? own ?? source : source ?? own
        var settings = RDSInstance.RestoreSettings(like: model, isReplacement: isReplacement)
        // `class` makes tests cheaper, and must not shrink production.
        settings.instanceClass = isReplacement && model != nil ? nil : definition.instanceClass
        if !isReplacement || model == nil {
            settings.subnetGroup = definition.subnetGroup
            settings.securityGroups = definition.securityGroups ?? []
            settings.parameterGroup = definition.parameterGroup
        }
        settings.isMultiAZ = isReplacement ? definition.isMultiAZ : false
        if isReplacement {
            let inherited: Int? = model.flatMap { $0.backupDays > 0 ? $0.backupDays : nil }
            settings.backupDays = definition.backupDays ?? inherited ?? RDSDefinition.defaultBackupDays
        }
        settings.tags = [tag.key: tag.value]
        return settings
    }

    /// Restores the backup unless the instance exists, and waits until it is available.
    func create(
        from source: RDSCatalog.Source,
        with settings: RDSInstance.RestoreSettings
    ) async throws(AWSFailure) -> RDSInstance.State {
        let start: Instant = SystemTime().instant
        let usual: UInt64 = TextFile.value(durationFile).flatMap { UInt64($0) } ?? 0
        var (isRequested, wasSeen): (Bool, Bool) = (false, false)
        let wait = RDSWait { status in
            let elapsed: Duration = SystemTime().instant - start
            let done = UInt64(clamping: elapsed.wholeMilliseconds)
            print(RestoreProgress(status, done: done, of: usual, after: elapsed).description)
        }
        let restored: RDSInstance.State = try await wait.until { () async throws(AWSFailure) in
            guard let state = try await found() else {
                guard !wasSeen else { throw AWSFailure("the instance was deleted during its restore") }
                if !isRequested {
                    _ = try await client.ask(client.instance.restoring(source.backup, to: source.time, with: settings))
                }
                isRequested = true
                return .pending("restoring (requested)")
            }
            wasSeen = true
            guard !state.hasFailed else { throw AWSFailure("the restore failed: \(state.status)") }
            return state.isAvailable && state.address != nil ? .done(state) : .pending("restoring (\(state.status))")
        }
        // Only the next estimate depends on it.
        let took: Int64 = (SystemTime().instant - start).wholeMilliseconds
        if isRequested { try? DurableFile.replace(durationFile, with: Array("\(took)\n".utf8)) }
        return restored
    }

    /// RDS reports no progress, so the estimate is the duration of the previous restore, in milliseconds.
    private var durationFile: String {
        "\(directories.state)/rds-\(client.instance.region)-\(definition.name).duration"
    }

    /// - Parameter waits: whether to wait until its name is free.
    /// - Throws: why it remains.
    func delete(waits: Bool) async throws(AWSFailure) {
        var wait = RDSWait(print: print)
        while let left = try await found(), waits || left.status != "deleting" {
            do throws(AWSFailure) { try await client.delete(left, keepsBackups: false) } catch {
                guard error.isTransient else { throw error }
            }
            await wait.pause("deleting the restored instance: \(left.status)")
        }
    }

    // MARK: Verification

    /// Waits until an instance accepts the login.
    ///
    /// - Returns: its connection string; `nil` without a login.
    /// - Throws: why it does not.
    func connect(to state: RDSInstance.State, as login: ConnectionString?) async throws(AWSFailure) -> ConnectionString?
    {
        guard let login else { return nil }
        guard let address = state.address else { throw AWSFailure("\(state.name) has no endpoint", isTransient: true) }
        let place: ConnectionString = login.leading(to: address, port: state.port)
        var pace = Pace()
        let start: Instant = SystemTime().instant
        while true {
            let response = await DedicatedThread.run { () -> Result<ServerState, PostgresFailure> in
                Result { () throws(PostgresFailure) in
                    try ServerState(of: place.text, writes: false, within: .seconds(10))
                }
            }
            guard case .failure(let failure) = response else { return place }
            guard failure.isTransient, SystemTime().instant - start < Self.maxSilence, !Task.isCancelled else {
                throw AWSFailure("cannot log in to \(state.name): \(failure.message)")
            }
            if pace.isDue { print("waiting for \(state.name): \(failure.message)") }
            await pace.pause()
        }
    }

    func verify(_ queries: [String], at place: ConnectionString) async throws(AWSFailure) {
        for query in queries {
            let response = OneShot<Result<Bool, PostgresFailure>>()
            DedicatedThread.start {
                response.fulfil(
                    Result { () throws(PostgresFailure) in try place.holds(query, within: CommandLimits.day) }
                )
            }
            // A step that was stopped does not wait for the answer.
            let end = await withTaskCancellationHandler {
                await response.value
            } onCancel: {
                response.fulfil(.failure(PostgresFailure(.unreachable, "the step was stopped")))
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

    /// A new DNS name takes about ten minutes to resolve (User Guide, "Renaming a DB instance").
    private static let maxSilence: Duration = .seconds(900)
}
