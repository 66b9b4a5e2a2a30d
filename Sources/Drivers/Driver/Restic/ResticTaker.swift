import AgentFile
import Domain
import Host
import Ports

/// Takes backups into restic. All repositories of a set hold the same backups, so two regions can copy to each other.
package struct ResticTaker: BackupTaker {
    package let definition: TakeDefinition
    let name: BackupName
    let source: any ResticSource
    let own: Restic
    private let copies: [Restic]

    package init(_ definition: TakeDefinition, named name: BackupName, of source: any ResticSource, into own: Restic) {
        (self.definition, self.name, self.source, self.own) = (definition, name, source, own)
        copies = (definition.copies ?? []).map(Restic.init)
    }

    package var places: [String] { [source.origin, own.description] + copies.map(\.description) }
    package var checkedRepository: Restic? { own.definition.check == false ? nil : own }
    package var checkedCopies: [Restic] { copies.filter { $0.definition.check != false } }

    package func isOffSite() async -> Bool? {
        await DedicatedThread.run {
            let places: [BackupListing.Location?] = ([own] + copies).map { $0.location(seenFrom: "/") }
            return places.contains(.remote) ? true : places.contains(nil) ? nil : false
        }
    }

    package func storages() -> [RepositoryStorage] { ([own] + copies).map(\.storage) }

    package func unusableCopies(within limit: Duration) async -> [RecoveryFinding] {
        var findings: [RecoveryFinding] = []
        for (index, copy) in copies.enumerated() {
            let problem: String
            do throws(PortError) {
                let backups: [ResticBackup] = try await copy.backups(of: name, within: limit / copies.count)
                if backups.contains(where: { $0.point != nil }) { continue }
                problem = "has no backup"
            } catch {
                problem = "cannot be read: \(error.message)"
            }
            findings.append(
                RecoveryFinding(
                    .copyUnusable,
                    "\(name)/\(index + 1)",
                    "backups \(name): the copy \(copy) \(problem)",
                    remedy: "check its storage, then run holdfast-agent backup take \(name) --init"
                )
            )
        }
        return findings
    }

    package func isStandby() async throws(PortError) -> Bool { try await source.isStandby() }

    package func resumeProduction(_ context: StepContext) async throws(PortError) {
        try await source.resumeProduction(context)
    }

    package func confirmProduction(_ context: StepContext) async throws(PortError) {
        try await source.confirmProduction(context)
    }

    package func createRepositories(_ context: StepContext) async throws(PortError) {
        for repository in [own] + copies {
            do throws(PortError) { _ = try await repository.backups(of: name, within: Self.listingLimit) } catch {
                try await create(repository, after: error)
                context.print("created the repository \(repository)")
                do throws(PortError) { try await repository.installQuickKey() } catch {
                    let remedy: String = "if restic key list shows two, remove one"
                    context.print("warning: its key was not replaced: \(error.message); \(remedy)")
                }
            }
        }
    }

    /// Not every restic tells a missing repository from an unreadable one, but all refuse to overwrite one.
    private func create(_ repository: Restic, after failure: PortError) async throws(PortError) {
        do throws(PortError) {
            guard repository.description != own.description else { return try await own.run(["init"]) }
            // Equal chunk sizes let a copy deduplicate against backups taken into it.
            try await repository.run(["init", "--copy-chunker-params"], environment: own.asSource)
        } catch {
            guard error.message.contains("already") || failure.message.contains("wrong password") else { throw error }
            let remedy: String = "check its password_file and the access to its storage"
            throw PortError(.unavailable, "\(repository) exists, but cannot be opened: \(failure.message); \(remedy)")
        }
    }

    package func inventory() async throws(PortError) -> [TakenBackup] {
        let here: (backups: [ResticBackup], isWhole: Bool) = try await listing(of: own)
        var (all, isWhole): ([ResticBackup], Bool) = here
        for copy in copies {
            let found: (backups: [ResticBackup], isWhole: Bool)? = try? await listing(
                ofCopy: copy,
                matching: here.backups
            )
            all += found?.backups ?? []
            isWhole = isWhole && found?.isWhole == true
        }
        return Dictionary(grouping: all, by: \.name).map { name, instances in
            let authors: [BackupAuthor] = instances.compactMap(\.author)
            var backup = TakenBackup(name: name, start: instances[0].start, author: authors.first)
            backup.isCopied = isWhole && (authors.isEmpty || authors.count == copies.count + 1)
            backup.host = instances[0].snapshots.first?.hostname
            backup.identity = instances.firstNonNil(\.identity)
            backup.isMisdated = instances.contains(where: \.isMisdated)
            backup.isVerified = instances.contains(where: \.isVerified)
            return backup
        }
    }

    package func take(as author: BackupAuthor, _ context: StepContext, confirm: Confirmation) async throws(PortError)
        -> String
    {
        try await save(as: author, context, confirm: confirm) { () async throws(PortError) in try await source.content()
        }
    }

    func save(
        as author: BackupAuthor,
        _ context: StepContext,
        confirm: Confirmation,
        isLog: Bool = false,
        _ content: () async throws(PortError) -> ResticContent
    ) async throws(PortError) -> String {
        let start: Timestamp = SystemTime().wall
        let label: String = "\(name)-\(start.description.filter { $0 != "-" && $0 != ":" })"
        let backup = ResticBackup(name: label, start: start, snapshots: [])
        let writer = ResticWriter(of: backup, in: name, to: own)
        var facts: [String: String] = try await content().write(writer, context)
        let (parts, bytes): (Int, UInt64) = await (writer.parts, writer.bytes)
        (facts["end"], facts["parts"], facts["bytes"]) = ("\(SystemTime().wall)", "\(parts)", "\(bytes)")
        (facts["author"], facts["epoch"], facts["takeovers"]) = (author.id, "\(author.epoch)", "\(author.takeovers)")
        (facts["origin"], facts["cluster"]) = (source.origin, author.cluster)
        facts["ca"] = author.authorities.isEmpty ? nil : author.authorities.sorted().joined(separator: "+")
        let here: [ResticBackup] = try await backups(in: own)
        let records = BackupRecords(of: name, in: context.directories)
        let identity: String =
            here.reversed().firstNonNil(\.identity) ?? records.history.identity
            ?? String(UInt64.random(in: 1 << 60 ... .max), radix: 16)
        facts["identity"] = isLog ? nil : identity
        let writing: String = "\(String("\(own) \(author.takeovers) \(author.epoch)".fingerprint, radix: 36))-"
        // A repository that was emptied gets its earlier backups back only afterwards, from a copy.
        let series: String =
            here.last { $0.series?.hasPrefix(writing) == true }?.series ?? "\(writing)\(start.milliseconds)"
        let last: UInt64 = here.filter { $0.series == series }.compactMap(\.sequence).max() ?? 0
        (facts["series"], facts["sequence"]) = (series, "\(last &+ 1)")
        facts["first_author"] = await firstAuthor(among: here) ?? author.id
        let saved: [ResticBackup.Snapshot] = await writer.snapshots(among: here)
        guard !saved.isEmpty, saved.count >= parts else {
            throw PortError(.unavailable, "\(own) does not list every snapshot of \(label); check its storage")
        }
        facts["trees"] = saved.map(\.shortTree).joined(separator: "+")
        facts[ResticBackup.retentionKey] = isLog ? nil : RetentionPolicy(definition)?.fact ?? "all"
        try confirm()
        let (plan, journal): (String?, String?) = (context.storedPlan, context.storedJournal)
        facts[ResticBackup.journalKey] = journal.map { _ in "yes" }
        facts[ResticBackup.planKey] = plan.map { _ in "yes" }
        try await mark(backup, as: .manifest, facts: facts, content: [plan, journal].compactMap(\.self))
        // On a full disk, the next backup tries again.
        if !isLog { try? records.update { $0.identity = identity } }
        return label
    }

    package func copy(as _: BackupAuthor, _ context: StepContext) async throws(PortError) {
        var failures: [String] = []
        for copy in copies {
            do throws(PortError) {
                let here: [ResticBackup] = try await backups(in: own)
                let there: [ResticBackup] = try await listing(ofCopy: copy, matching: here).backups
                // Where each repository expires at its own time, only an emptied one gets backups back.
                let fetches: Bool = appendOnly(context).isEmpty || here.count { $0.point != nil } <= 1
                try await transfer(here, from: own, to: copy, having: there)
                if fetches { try await transfer(there, from: copy, to: own, having: here) }
                if definition.logEvery != nil { try await logTaker.exchange(with: copy, fetching: fetches) }
                context.print("\(copy) has every backup")
            } catch {
                failures.append("the copy to \(copy) failed: \(error.message)")
            }
        }
        if !failures.isEmpty { throw PortError(.unavailable, failures.joined(separator: "; ")) }
    }

    private func exchange(with copy: Restic, fetching fetches: Bool) async throws(PortError) {
        let (here, there): ([ResticBackup], [ResticBackup]) = (try await backups(in: own), try await backups(in: copy))
        try await transfer(here, from: own, to: copy, having: there)
        if fetches { try await transfer(there, from: copy, to: own, having: here) }
    }

    /// The repositories from which this host may not delete.
    private func appendOnly(_ context: StepContext) -> Set<String> {
        Set(
            BackupRecords(of: name, in: context.directories).protection.repositories.filter(\.value.refusesDeletion)
                .keys
        )
    }

    package func markVerified(_ backup: String) async throws(PortError) {
        guard let found = try await backups(in: own).first(where: { $0.name == backup }), !found.isVerified else {
            return
        }
        try await mark(found, as: .verified)
    }

    package func expire(_ expired: [String], withMaintenance: Bool, patience: Duration, _ context: StepContext)
        async throws(PortError) -> Bool
    {
        let (names, refusing): (Set<String>, Set<String>) = (Set(expired), appendOnly(context))
        // A copy would get the backups again.
        let deletable: [Restic] =
            refusing.contains(own.description) ? [] : (copies + [own]).filter { !refusing.contains($0.description) }
        do throws(PortError) {
            // If the newer backups are damaged, the older ones are needed.
            for repository in [own] + copies where repository.definition.check != false {
                do throws(PortError) { try await repository.run(["check", "--quiet"], patience: patience) } catch {
                    throw PortError(error.code, "\(repository): \(error.message)")
                }
            }
            for repository in deletable where definition.retention != nil {
                let present: [ResticBackup] = try await backups(in: repository)
                let unneeded: [ResticBackup] = try await unneededLog(in: repository, of: present, without: names)
                let due: [ResticBackup] = unneeded + present.filter { names.contains($0.name) }
                try await repository.forget(due, among: present, patience: patience)
                if !due.isEmpty, let left = try await backups(in: repository).first(where: { names.contains($0.name) })
                {
                    throw PortError(
                        .rejected,
                        "\(left.name) cannot be deleted from \(repository); check the permissions"
                    )
                }
                if withMaintenance { try await prune(repository, patience: patience) }
            }
        } catch {
            if error.isResticLock { return false }
            throw error
        }
        // Pruning keeps two weeks of all backups.
        let limit: Int = deletable.isEmpty ? Self.maxSnapshots * 3 : Self.maxSnapshots
        for set in definition.logEvery == nil ? [self] : [self, logTaker] where withMaintenance {
            guard Set(try await set.backups(in: own).flatMap(\.snapshots).map(\.id)).count > limit else { continue }
            let remedy: String =
                deletable.isEmpty
                ? "run holdfast prune on its server"
                : "shorten backups.\(name).take.retention, or start a new repository"
            throw PortError(
                .rejected,
                "\(own) has over \(limit) snapshots, and will become too large to list; \(remedy)"
            )
        }
        return true
    }

    private func prune(_ repository: Restic, patience: Duration) async throws(PortError) {
        do throws(PortError) { try await repository.run(["prune", "--quiet"], patience: patience) } catch {
            guard error.suggestsFullStorage else { throw error }
            // Repacking needs space before it frees any.
            try await repository.run(["prune", "--quiet", "--max-repack-size=0"])
        }
    }

    private func mark(
        _ backup: ResticBackup,
        as role: ResticBackup.Role,
        facts: [String: String] = [:],
        content files: [String] = []
    )
        async throws(PortError)
    {
        let program = Command(files.isEmpty ? ["echo", backup.name] : ["cat"] + files)
        let part: ResticContent.Part = .output(of: program, named: role.rawValue)
        _ = try await own.save(part, tags: backup.tags(for: role, of: name, facts: facts))
    }

    /// restic may skip a snapshot and still succeed, so the target is read back.
    private func transfer(
        _ wanted: [ResticBackup],
        from source: Restic,
        to target: Restic,
        having present: [ResticBackup]
    )
        async throws(PortError)
    {
        func missing(from present: [ResticBackup]) -> [String] {
            let known: [String: ResticBackup] = Dictionary(present.map { ($0.name, $0) }) { $1 }
            return wanted.reversed().filter { $0.point != nil }.flatMap { $0.snapshots(missingFrom: known[$0.name]) }
                .map(\.id).unique
        }
        let ids: [String] = missing(from: present)
        guard !ids.isEmpty else { return }
        for batch in Restic.batches(of: ids) {
            try await source.clearingStaleLocks(patience: Restic.lockPatience) { () async throws(PortError) in
                try await target.run(["copy", "--quiet"] + batch, environment: source.asSource)
            }
        }
        guard let id = missing(from: try await backups(in: target)).first else { return }
        throw PortError(.unavailable, "snapshot \(id.prefix(8)) has not arrived in \(target)")
    }

    /// A new repository continues the backups in its copies.
    private func firstAuthor(among here: [ResticBackup]) async -> String? {
        var first: String? = here.firstNonNil(\.firstAuthor)
        for copy in copies where first == nil {
            first = try? await listing(ofCopy: copy, matching: here).backups.firstNonNil(\.firstAuthor)
        }
        return first
    }

    /// Refuses a copy that another plan uses for a set of the same name: each would restore and expire the other's data.
    private func listing(ofCopy copy: Restic, matching here: [ResticBackup]) async throws(PortError)
        -> (backups: [ResticBackup], isWhole: Bool)
    {
        func authors(of backups: [ResticBackup]) -> Set<String> {
            Set(backups.compactMap(\.firstAuthor) + backups.compactMap(\.author?.id))
        }
        func areRelated(_ ours: Set<String>, _ theirs: Set<String>) -> Bool {
            ours.isEmpty || theirs.isEmpty || !ours.isDisjoint(with: theirs)
        }
        let found: (backups: [ResticBackup], isWhole: Bool) = try await listing(of: copy, within: Self.copyListingLimit)
        let clusters: [Set<String>] = [here, found.backups].map { Set($0.compactMap(\.author?.cluster)) }
        if areRelated(authors(of: here), authors(of: found.backups)), areRelated(clusters[0], clusters[1]) {
            return found
        }
        throw PortError(
            .rejected,
            "it has another host's or plan's backups; name a separate repository in backups.\(name).take.copies"
        )
    }

    func backups(in repository: Restic) async throws(PortError) -> [ResticBackup] {
        try await listing(of: repository).backups
    }

    private func listing(of repository: Restic, within limit: Duration = ResticTaker.listingLimit)
        async throws(PortError)
        -> (backups: [ResticBackup], isWhole: Bool)
    {
        do throws(PortError) { return try await repository.listing(of: name, within: limit) } catch {
            let signs: [String] = ["unable to open config file", "bucket does not exist"]
            guard signs.contains(where: { error.message.contains($0) }) else { throw error }
            let remedy: String = "if the repository is new, run holdfast-agent backup take \(name) --init"
            throw PortError(error.code, "\(error.message); \(remedy)")
        }
    }

    /// About a sixth of what can be listed.
    private static let maxSnapshots: Int = 20_000
    static let listingLimit: Duration = .seconds(600)
    /// A lost region must not delay backups for long. restic caches what it has read by then.
    private static let copyListingLimit: Duration = .seconds(60)
}

extension Restic {
    /// The variables with which a command on another repository reads from this one.
    fileprivate var asSource: [String: String] {
        var environment: [String: String] = storageVariables
        environment["RESTIC_FROM_REPOSITORY"] = definition.repository
        environment["RESTIC_FROM_PASSWORD_FILE"] = definition.passwordFile.path
        return environment
    }
}
