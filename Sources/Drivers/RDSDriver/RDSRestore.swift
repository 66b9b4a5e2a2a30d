import AWS
import AgentFile
import AgentState
import Domain
import Driver
import HTTP
import Host
import Ports
import PostgreSQL

/// Creates, verifies and deletes one restored instance, for a restore test or as a copy. A tag marks it as Holdfast's.
struct RDSRestore: Sendable {
    let definition: RDSBackupDefinition
    /// Of the restored instance.
    let client: RDSClient
    let tag: (key: String, value: String)
    private let context: StepContext

    /// A test's instance has a name and a tag of its own, so that IAM can allow drills without allowing switches.
    init(of rds: BackupDefinition.RDS, _ context: StepContext, over web: WebClient) {
        let original: String = rds.own.name
        let name: String = context.isTest ? RDSNames.test(of: original) : RDSNames.copy(context.copy, of: original)
        client = RDSClient(name, at: rds.shared, over: web)
        tag = context.isTest ? (RDSNames.testTag, original) : (RDSNames.copyTag, "\(original)/\(context.copy)")
        (definition, self.context) = (rds.own, context)
    }

    /// Continues with the instance of an earlier attempt, if that has the right data.
    func restore(_ request: RestoreRequest, as login: ConnectionString?) async throws -> RestoredCopy {
        let catalog: RDSCatalog = try await context.retrying { () async throws(AWSFailure) in
            try await RDSCatalog(of: definition, asking: client)
        }
        let source: RDSCatalog.Source = try catalog.source(for: request.target, request.selection)
        let left: RDSInstance.State? = try await context.retrying(found)
        try left?.requireUnused()
        let resumed: Timestamp? = context.isTest ? nil : left?.recoveryPoint(satisfying: request, from: source.backup)
        if left != nil, resumed == nil { try await delete(waits: true) }
        var settings: RDSInstance.RestoreSettings = self.settings(for: source.backup, among: catalog.instances)
        settings.tags[RDSNames.pointTag] = "\(source.backup.resource) \(request.selection.reaches)"
        context.print("the copy is the instance \(client.instance.name), which costs money until it is discarded")
        let restored: RDSInstance.State = try await create(from: source, with: settings)
        let place: ConnectionString? = try await connect(to: restored, as: login)
        if let place { try await verify(request.queries, at: place) }
        var copy = RestoredCopy(
            connection: place?.withoutSecrets
                ?? "host=\(restored.address ?? "")\(restored.port.map { " port=\($0)" } ?? "")",
            details: [RDSCopy.resourceKey: restored.resource, RDSCopy.sourceKey: source.backup.resource]
        )
        (copy.backup, copy.adoptedPoint) = (source.backup.snapshot ?? source.backup.instance, resumed)
        if !context.isTest, let original = catalog.instances.named(definition.name) {
            copy.warnings = original.features.filter { $0.isMissing(from: restored.features) }.map {
                "it lacks \($0.text)"
            }
        }
        return copy
    }

    /// True also if RDS cannot be asked.
    func canResume() async -> Bool {
        guard let all = try? await client.states() else { return true }
        return all.named(client.instance.name).map { $0.tags[tag.key] == tag.value && $0.isResumable } ?? false
    }

    /// The instance, if it exists.
    ///
    /// - Throws: if one without the tag has its name.
    private func found() async throws(AWSFailure) -> RDSInstance.State? {
        guard let found = try await client.states().named(client.instance.name) else { return nil }
        guard found.tags[tag.key] == tag.value else {
            throw AWSFailure("an instance with this name exists, which Holdfast has not created: rename it")
        }
        return found
    }

    /// What agent.yaml says, or else what the instance in this region has, or else what the backup reports.
    private func settings(for backup: RDSBackup, among all: [RDSInstance.State]) -> RDSInstance.RestoreSettings {
        let isReplacement: Bool = !context.isTest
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
    private func create(
        from source: RDSCatalog.Source,
        with settings: RDSInstance.RestoreSettings
    ) async throws(AWSFailure) -> RDSInstance.State {
        let start: Instant = SystemTime().instant
        let usual: UInt64 = TextFile.value(durationFile).flatMap { UInt64($0) } ?? 0
        var (isRequested, wasSeen): (Bool, Bool) = (false, false)
        func pending(_ status: String) -> Polled<RDSInstance.State> {
            let elapsed: Duration = SystemTime().instant - start
            let done = UInt64(clamping: elapsed.wholeMilliseconds)
            return .pending(PhaseProgress("restoring (\(status))", done: done, of: usual, after: elapsed).description)
        }
        let restored: RDSInstance.State = try await context.poll(.provisioning) {
            () async throws(AWSFailure) -> Polled<RDSInstance.State> in
            guard let state = try await found() else {
                guard !wasSeen else { throw AWSFailure("the instance was deleted during its restore") }
                if !isRequested {
                    _ = try await client.ask(client.instance.restoring(source.backup, to: source.time, with: settings))
                }
                isRequested = true
                return pending("requested")
            }
            wasSeen = true
            guard !state.hasFailed else { throw AWSFailure("the restore failed: \(state.status)") }
            if state.status == "stopped" { try await client.change(client.instance.starting) }
            return state.isAvailable && state.address != nil ? .done(state) : pending(state.status)
        }
        // Only the next estimate depends on it.
        let took: Int64 = (SystemTime().instant - start).wholeMilliseconds
        if isRequested { try? DurableFile.replace(durationFile, with: Array("\(took)\n".utf8)) }
        return restored
    }

    /// RDS reports no progress, so the estimate is the duration of the previous restore, in milliseconds.
    private var durationFile: String {
        "\(context.directories.state)/rds-\(client.instance.region)-\(definition.name).duration"
    }

    /// - Parameter waits: whether to wait until its name is free.
    /// - Throws: why it remains.
    private func delete(waits: Bool) async throws(AWSFailure) {
        try await context.wait(.provisioning, within: waits ? nil : Self.maxCleanUp) {
            () async throws(AWSFailure) -> String? in
            guard let left = try await found() else { return nil }
            try await client.delete(left, keepsBackups: false, context)
            return waits ? "deleting the restored instance: \(left.status)" : nil
        }
    }

    func discardTest() async throws(AWSFailure) {
        do throws(AWSFailure) { try await delete(waits: false) } catch {
            context.print("the restored instance is left to the next test, and costs money: \(error.message)")
            throw error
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
        do throws(PostgresFailure) {
            try await context.waitForServer(within: Self.maxSilence) { limit throws(PostgresFailure) in
                _ = try ServerState(of: place.text, writes: false, within: limit)
                return nil
            }
        } catch {
            let remedy: String =
                "; a restore has the passwords of its recovery point: put that one in dsn_file, and retry"
            let isPassword: Bool = error.kind == .refused(state: "28P01")
            throw AWSFailure("cannot log in to \(state.name): \(error.message)\(isPassword ? remedy : "")")
        }
        return place
    }

    /// Only an answer counts against the data. A query that cannot run fails just this attempt.
    private func verify(_ queries: [String], at place: ConnectionString) async throws {
        context.print("verifying \(client.instance.name)")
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
                throw PortError.worthless(
                    "the restored data fail a query of the plan: \(query) answers NULL, false, 0 or nothing"
                )
            case .failure(let failure): throw AWSFailure("the restored instance: \(failure.message)")
            }
        }
    }

    /// A new DNS name takes about ten minutes to resolve (User Guide, "Renaming a DB instance").
    private static let maxSilence: Duration = .seconds(900)
    /// A cleanup cannot be cancelled.
    private static let maxCleanUp: Duration = .seconds(300)
}

extension RDSInstance.State {
    func requireUnused() throws(AWSFailure) {
        if promotion != nil { throw AWSFailure("\(name) has been in production: choose another name for the copy") }
    }

    fileprivate var isResumable: Bool { promotion == nil && !isBeyondRepair && status != "deleting" }

    /// The time of this copy's data, if the request accepts it. `latest` advances between attempts, and an attempt on
    /// another agent has no record of the first one.
    fileprivate func recoveryPoint(satisfying request: RestoreRequest, from backup: RDSBackup) -> Timestamp? {
        let point: [String] = tags[RDSNames.pointTag]?.split(separator: " ").map(String.init) ?? []
        guard isResumable, point.first == backup.resource, let time = point.last.flatMap({ Timestamp($0) }) else {
            return nil
        }
        let wanted: Timestamp = request.selection.reaches
        return (request.notBefore ?? wanted) <= time && (time <= wanted || request.acceptsNewer) ? time : nil
    }
}
