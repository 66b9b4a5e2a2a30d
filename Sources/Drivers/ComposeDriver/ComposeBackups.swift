import AgentFile
import Domain
import Driver
import FileDriver
import Host
import Ports

/// Backups of a whole Docker Compose application: its files, volumes, databases and images.
package struct ComposeBackups: BackupDriver {
    package let taker: (any BackupTaker)?
    private let site: ComposeSite
    private let restic: Restic
    private let environment: [String: String]

    package var name: BackupName { site.name }

    /// `nil` if the definition has no `compose`.
    package init?(
        _ definition: BackupDefinition,
        named name: BackupName,
        protecting paths: [ProtectedPath],
        environment: [String: String]
    ) {
        guard let compose = definition.compose, let restic = definition.restic.map(Restic.init) else { return nil }
        let site = ComposeSite(
            name: name,
            definition: compose,
            docker: Docker(environment: environment),
            protected: paths,
            hasStandby: definition.take?.application != nil
        )
        taker = definition.take.map {
            ResticTaker($0, named: name, of: ComposeSource(site: site, restic: restic), into: restic)
        }
        (self.site, self.restic, self.environment) = (site, restic, environment)
    }

    // MARK: Facts

    package func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        let backups: [ResticBackup] = try await restic.backups(of: name, within: request.limit)
        let own: [ResticBackup] = backups.filter(Self.isApplication)
        let chain = BackupChain(own)
        return BackupListing(
            own.compactMap { (backup: ResticBackup) -> BackupFacts? in
                guard var facts = backup.facts(for: ComposeSource(site: site, restic: restic), condition: .intact)
                else { return nil }
                // The project may have moved. A restore finds out whether its old directory has another.
                facts.findings.removeAll { $0.code == .settingDiffers }
                chain.describe(&facts, of: backup)
                ExpectedMounts.review(&facts, of: backup)
                SQLiteCopies.review(&facts, of: backup)
                facts.findings += CoverageGap.all(in: backup[CoverageGap.key]).map { $0.finding(in: name.rawValue) }
                return facts
            }
        )
    }

    /// A listed backup is complete, and the taker checks the repository.
    package func inspect(_ backup: BackupFacts, checksRepository _: Bool) -> BackupFacts { backup }

    package func restoreDefect() async -> String? {
        let programs: [String] =
            ["docker", "nsenter", "flock", "tar"] + (site.definition.checks?.isEmpty == false ? ["curl"] : [])
        var defect: String? =
            restic.defect(in: environment) ?? programs.firstNonNil { Command([$0]).defect(in: environment) }
        do throws(PortError) {
            _ = try await site.docker.engine()
            try await site.docker.run(["compose", "version"], within: .seconds(30))
        } catch {
            defect = defect ?? error.message
        }
        return defect.map { "\(site.setting): \($0)" }
    }

    package func defect(ofRestoring part: RestorePart) async -> String? {
        guard case .table = part else { return nil }
        return "the backups \(name) cannot restore one table; restore its database with --service"
    }

    package func profileProduction() async throws(PortError) -> DataProfile? {
        guard try await LiveProject(site.definition, site.docker).containers.contains(where: \.isRunning) else {
            return nil
        }
        return try await Discovery(of: site).profile()
    }

    package func profile(of _: RestoredCopy, _ context: StepContext) throws(PortError) -> DataProfile? {
        try copy(context).record().profile
    }

    // MARK: Restores

    package func restore(_ request: RestoreRequest, _ context: StepContext) async throws(PortError) -> RestoredCopy {
        let backups: [ResticBackup] = try await restic.backups(of: name, within: Docker.patience)
        let isRolled: Bool = request.selection.reaches > request.selection.point.ended ?? request.selection.point.time
        let next: ResticBackup? = isRolled ? BackupChain(backups).successor(of: request.backup.name) : nil
        guard let backup = backups.first(where: { $0.name == request.backup.name }), next != nil || !isRolled else {
            throw PortError(.rejected, "\(request.backup.name) or its log is no longer in \(restic)")
        }
        try await copy(context).discard(isKnown: false)
        let record: ApplicationCopy.Record
        let stored = StoredBackup(restic: restic, backup: backup)
        do throws(PortError) {
            if request.part?.loadsWholeBackup == false {
                return RestoredCopy(connection: try await copy(context).restoreFile(from: stored, request)?.path ?? "")
            }
            record = try await copy(context).restore(
                stored,
                continuedBy: next.map { StoredBackup(restic: restic, backup: $0) },
                request
            )
        } catch {
            throw error.blamingBackup(inDrill: context.isTest)
        }
        var warnings: [String] = record.manifest.warnings
        let untested: [String] = IsolatedModel(
            record.manifest,
            untested: site.definition.untested ?? [],
            isDrill: copy(context).isDrill
        ).untested
        if !untested.isEmpty { warnings.insert("not tested: \(untested.joined(separator: ", "))", at: 0) }
        if isRolled {
            context.print(
                "the databases are those of \(request.selection.reaches); files are those of \(request.selection.point.time), and those that had been added by then"
            )
        }
        if request.queries.isEmpty,
            !record.manifest.pages(or: site.definition.checks).contains(where: { $0.check.contains != nil })
        {
            context.print("nothing has read its data: add a page with contains to \(site.setting).checks")
        }
        var restored = RestoredCopy(
            connection: record.staging.areas.map { "\($0)/\(Staging.Tree.copy)" }.joined(separator: ", ")
        )
        restored.warnings = warnings
        return restored
    }

    package func doubts(about _: RestoredCopy, _ request: RestoreRequest, _ context: StepContext) async -> [String] {
        guard request.part?.loadsWholeBackup != false else { return [] }
        async let isolated: Result<Void, PortError> = Result { () async throws(PortError) in
            try await IsolatedRun(copy: copy(context), record: copy(context).record()).verify(request)
        }
        do throws(PortError) { try await ApplicationSwitch(to: copy(context)).preflight() } catch {
            return ["the switch would fail: \(error.message)"]
        }
        if case .failure(let error) = await isolated {
            return ["the restored application fails in isolation: \(error.message)"]
        }
        return []
    }

    package func rehearseSwitch(to _: RestoredCopy, _ context: StepContext) async throws(PortError) -> Bool {
        try await ApplicationSwitch(to: copy(context)).rehearse()
        return true
    }

    package func switchOver(to restored: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String:
        String]
    {
        if let outputs = try await copy(context).changeFile(.switchOver) { return outputs }
        var exchange: ApplicationSwitch = try ApplicationSwitch(to: copy(context))
        do throws(PortError) {
            return try await exchange.switchOver(isLenient: restored.hasAcceptedDoubts == true)
        } catch let failure {
            // The switch of a part changes all or nothing.
            guard restored.part != nil, context.interruption == nil else { throw failure }
            let outputs: [String: String]
            do throws(PortError) { outputs = try await exchange.undo() } catch {
                throw PortError(.outcomeUnknown, "\(failure.message); its undo has failed too: \(error.message)")
            }
            guard exchange.hasBegun else { throw PortError(.rejected, failure.message) }
            let result: String = outputs["summary"] ?? "the service has its previous data again"
            throw .worthless(
                "\(failure.message); \(result), and the restored data is kept in \(outputs["kept", default: ""])"
            )
        }
    }

    package func undoSwitch(to restored: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String:
        String]
    {
        if let outputs = try await copy(context).changeFile(.undo) { return outputs }
        var exchange: ApplicationSwitch = try ApplicationSwitch(to: copy(context))
        do throws(PortError) { return try await exchange.undo() } catch {
            throw restored.part != nil && exchange.hasBegun ? PortError(.outcomeUnknown, error.message) : error
        }
    }

    package func discard(_ restored: RestoredCopy?, _ context: StepContext) async throws(PortError) {
        try await copy(context).discard(isKnown: restored != nil)
    }

    private func copy(_ context: StepContext) -> ApplicationCopy { ApplicationCopy(site: site, context: context) }
}
