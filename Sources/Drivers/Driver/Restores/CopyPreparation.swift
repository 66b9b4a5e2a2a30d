import AgentState
import Domain
import Host
import Ports

/// What an operator or a runbook asks of a restore.
package struct RestoreOptions: Hashable, Sendable {
    package var target: RecoveryTarget
    /// The restore is refused if the selected backup does not reach this time.
    package var notBefore: Timestamp?
    /// None may return NULL, false, 0 or no row.
    package var queries: [String]
    /// The only backup that it may start from.
    package var base: String?
    /// Patterns of the tables or directories that are not compared with production.
    package var ignored: [String] = []
    /// Whether a suspect backup or copy causes only a warning.
    package var acceptsSuspect: Bool = false
    /// The findings that the plan or the operator accepts.
    package var accepted: [FindingPattern] = []
    /// Whether the plan switches to such a copy. If so, an obstacle to a switch refuses the restore.
    package var precedesSwitch: Bool = false
    /// The only part to restore.
    package var part: RestorePart?

    /// Copies with another one are not interchangeable.
    var fingerprint: UInt64 { (queries + (part.map { [$0.rawValue] } ?? [])).fingerprint }

    package init(_ target: RecoveryTarget = .latest, notBefore: Timestamp? = nil, queries: [String] = []) {
        (self.target, self.notBefore, self.queries) = (target, notBefore, queries)
    }

    static let overrideAdvice: String =
        "to restore it anyway, choose it by name and add --override \(GateOverride.suspectBackup.rawValue)"
}

/// Everything before a switch: the preflight, the selection, the restore and the comparison with production. A drill
/// and a recovery both run this, so that they cannot disagree (safety contract, 3.7).
struct CopyPreparation: Sendable {
    private let driver: any BackupDriver
    private let options: RestoreOptions
    private let context: StepContext
    private let backups: BackupSet
    private var records: BackupRecords { BackupRecords(of: driver.name, in: context.directories) }

    init(_ driver: any BackupDriver, _ options: RestoreOptions, _ context: StepContext) {
        (self.driver, self.options, self.context) = (driver, options, context)
        backups = BackupSet(driver, in: context.directories)
    }

    /// Selects the backup, and refuses what is known to fail. `earlier` is an attempt whose work can be used.
    func plan(resuming earlier: RestoreRecord? = nil) async throws(PortError) -> RestoreRequest {
        if let part = options.part {
            if let defect = await driver.defect(ofRestoring: part) { throw PortError(.rejected, defect) }
        } else if let defect = await driver.switchDefect() {
            if options.precedesSwitch { throw PortError(.rejected, "the switch would fail: \(defect)") }
            await driver.reportSwitchDefect(defect, context)
        }
        let (catalog, (entry, selection)): Choice = try await choose(resuming: earlier)
        let newer: [BackupCatalog.Entry] = catalog.skipped(after: selection.point, for: options.target)
        let skipped: [String] = newer.map(\.explanation)
        if context.isTest, let newest = skipped.first { throw PortError(.rejected, newest) }
        if !skipped.isEmpty { context.print("skipped: \(skipped.excerpt())") }
        if case .unreadable(let reason) = entry.facts.condition { throw PortError(.unavailable, reason) }
        if let notBefore = options.notBefore, selection.reaches < notBefore {
            let problem: String =
                "\(driver.name) can be restored only to \(selection.reaches), but \(notBefore) was announced"
            let cause: String = skipped.first.map { " (\($0))" } ?? ""
            throw PortError(.rejected, "\(problem)\(cause); check the backups, and start the restore again")
        }
        if entry.standing != .usable { context.print("warning: \(entry.explanation)") }
        var request = RestoreRequest(
            entry.facts,
            target: options.target,
            selection: selection,
            queries: options.queries
        )
        if options.target == .latest, selection.reaches < selection.point.latest {
            request.target = .time(selection.reaches)
        }
        request.precedesSwitch = options.precedesSwitch && options.part == nil
        (request.part, request.notBefore) = (options.part, options.notBefore)
        if case .suspect(.shrunken, let reason) = entry.standing { request.shrinkage = reason }
        request.isNewest = catalog.points.allSatisfy { $0.time <= selection.point.time }
        let history: BackupHistory = records.history
        request.knownFaults = Set(newer.flatMap { history.faults(of: $0.facts) })
        request.ignored = options.ignored
        return request
    }

    private typealias Choice = (BackupCatalog, BackupCatalog.Choice)

    private func choose(resuming earlier: RestoreRecord?) async throws(PortError) -> Choice {
        if let earlier, let choice = try await recordedChoice(of: earlier) { return choice }
        let catalog: BackupCatalog = try await backups.catalog(for: options, print: context.print)
        do throws(PortError) {
            return (catalog, try context.isTest ? catalog.selectForTest() : catalog.select(options))
        } catch {
            throw PortError(.rejected, "\(driver.name): \(error.message)")
        }
    }

    /// The point of an earlier attempt, although `latest` has advanced; `nil` if it would lose too much, or has expired.
    private func recordedChoice(of earlier: RestoreRecord) async throws(PortError) -> Choice? {
        guard earlier.reaches >= options.notBefore ?? earlier.reaches,
            earlier.point.backup == options.base ?? earlier.point.backup
        else { return nil }
        // A retry judges its suspect copy again, instead of silently moving on to an older backup.
        var pinned: RestoreOptions = options
        (pinned.base, pinned.acceptsSuspect) = (earlier.point.backup, options.acceptsSuspect || earlier.copy != nil)
        let catalog: BackupCatalog = try await backups.catalog(for: pinned)
        let newest: Timestamp? = try? catalog.select(options).selection.reaches
        let gain: Duration = (newest ?? earlier.reaches) - earlier.reaches
        if options.notBefore == nil, gain > Self.maxUngatedLoss { return nil }
        guard var chosen = try? catalog.select(pinned) else {
            if newest != nil, gain >= .zero { return nil }
            let problem: String = "\(earlier.point.backup), which an earlier attempt has used, is no longer available"
            throw PortError(.rejected, "\(problem); check the backups, or discard copy \(earlier.name) and start again")
        }
        // With other queries, a finished copy is restored again anyway.
        if earlier.copy == nil || earlier.queries == options.fingerprint {
            chosen.selection.reaches = earlier.reaches
        }
        if let newest, newest > chosen.selection.reaches {
            context.print("resuming the restore to \(chosen.selection.reaches); a new copy would reach \(newest)")
        }
        return (catalog, chosen)
    }

    /// A manual restore has no loss gate, and must not take a forgotten attempt for `latest`.
    private static let maxUngatedLoss: Duration = CommandLimits.day

    /// Remembers a backup that turns out to be damaged, so that the check fails and `latest` skips it.
    func restore(_ request: RestoreRequest) async throws(PortError) -> RestoredCopy {
        do throws(PortError) {
            for finding in request.backup.findings { context.report(finding) }
            var copy: RestoredCopy = try await driver.restore(request, context)
            let found: [RecoveryFinding] = context.findings.drain().bounded
            (copy.findings, copy.part) = (found.isEmpty ? nil : found, request.part)
            return copy
        } catch {
            guard error.code == .damaged else { throw error }
            await record { $0.recordRestore(of: request.backup, failure: error.message) }
            throw .worthless(error.message)
        }
    }

    /// Compares the copy with production.
    ///
    /// - Returns: the result, for the step's output.
    /// - Throws: ``PortError/Code/rejected`` if the copy is suspect.
    func compare(_ copy: RestoredCopy, _ request: RestoreRequest) async throws(PortError) -> String {
        // One file says nothing about the backup as a whole, so it cannot explain a small one.
        guard request.part?.loadsWholeBackup != false else {
            guard let shrinkage = request.shrinkage else { return Self.uncompared }
            guard options.acceptsSuspect else {
                throw PortError(.rejected, "\(request.backup.name) is suspect: \(shrinkage)")
            }
            return "suspect: \(shrinkage)"
        }
        let comparison: ProfileComparison? = try await comparison(of: copy, request)
        var doubts: [String] = comparison?.doubts ?? []
        let isCompared: Bool = comparison?.isCompared == true
        if let shrinkage = request.shrinkage {
            // Only a copy that matches production in full shows that production has shrunk too.
            doubts += isCompared ? comparison?.differences ?? [] : [shrinkage]
        } else {
            // What is a fault of the job in a newer backup is no change of production in this one.
            doubts += (comparison.map { $0.differences + $0.remarks } ?? []).filter { difference in
                request.knownFaults.contains(difference.fingerprint)
            }
        }
        let failure: String? = doubts.isEmpty ? nil : doubts.excerpt()
        let shrunk: RecoveryFinding? = request.shrinkage.map { shrinkage(of: request.backup, because: $0) }
        await record { [doubts] in
            // A later comparison may be weaker than the one that has failed.
            if failure == nil, options.acceptsSuspect { return }
            $0.recordRestore(of: request.backup, failure: failure, differences: doubts)
            if failure == nil, shrunk?.isAccepted == true { $0.recordVerifiedSize(of: request.backup) }
        }
        if let failure {
            guard options.acceptsSuspect else {
                let remedy: String =
                    "fix the backup job, or, if that is intended, set backups.\(driver.name).ignore"
                throw PortError(.rejected, "\(request.backup.name) is suspect: \(failure); \(remedy)")
            }
            return "suspect: \(failure)"
        }
        if let shrunk { context.report(shrunk) }
        if let comparison, driver.taker == nil { reportGaps(of: comparison, request) }
        if let warning = try await reviewOutdatedFiles(comparison?.outdated ?? []) {
            context.print("warning: \(warning)")
            return "differs from production: \(([warning] + (comparison?.differences ?? [])).excerpt())"
        }
        guard isCompared, let differences = comparison.map({ $0.differences + $0.remarks }) else {
            return Self.uncompared
        }
        return differences.isEmpty
            ? Self.match : "differs from production: \(differences.excerpt())"
    }

    /// Only an operator knows whether data was deleted on purpose.
    private func shrinkage(of backup: BackupFacts, because reason: String) -> RecoveryFinding {
        let finding = RecoveryFinding(
            .dataShrunk,
            driver.name.rawValue,
            "production has shrunk, and so has \(backup.name): \(reason)",
            remedy: "if that was not intended, restore an earlier backup"
        )
        return finding.accepted(if: options.accepted.contains { $0.matches(finding) })
    }

    /// A job that is not Holdfast's own may leave anything out.
    private func reportGaps(of comparison: ProfileComparison, _ request: RestoreRequest) {
        for table in comparison.absentTables {
            let evidence: String = "production has \(table), and \(request.backup.name) lacks it"
            let remedy: String = "unless it is newer than the backup, fix the backup job"
            context.report(RecoveryFinding(.dataMissing, table, evidence, remedy: remedy))
        }
        guard !comparison.isCompared, request.queries.isEmpty, operation == .drill else { return }
        context.report(
            RecoveryFinding(
                .notCompared,
                driver.name.rawValue,
                "\(request.backup.name) loads, but nothing shows that it has the data",
                remedy: "add queries to the step, or name production in backups.\(driver.name)"
            )
        )
    }

    /// `nil` for a copy that a runbook only looks at. Unless a move is only being prepared, its source is fenced or
    /// lost already.
    private var operation: RecoveryOperation? {
        if context.isTest || context.isDrill { return .drill }
        if context.settings[BackupAction.preparesMove] != nil { return .plannedMove }
        if context.origin?.isInPlace == false { return .failover }
        return options.precedesSwitch || context.origin == nil ? .restore : nil
    }

    private func marked(_ findings: [RecoveryFinding]) -> [RecoveryFinding] {
        findings.accepting(options.accepted).map { $0.accepted(if: options.acceptsSuspect) }
    }

    private func blocks(_ finding: RecoveryFinding) -> Bool { operation.map(finding.blocks) ?? false }

    /// Whether nothing that its restore has found blocks.
    func acceptsFindings(about copy: RestoredCopy) -> Bool { !marked(copy.findings ?? []).contains(where: blocks) }

    /// Applies the table of findings to all that the restore and the comparison have found.
    ///
    /// - Returns: a line for each finding, if none blocks.
    /// - Throws: ``PortError/Code/rejected`` otherwise.
    func judgeFindings(about copy: RestoredCopy) throws(PortError) -> [String] {
        let findings: [RecoveryFinding] = marked(((copy.findings ?? []) + context.findings.drain()).bounded)
        let blocking: [RecoveryFinding] = findings.filter(blocks)
        guard blocking.isEmpty else {
            let names: String = blocking.map(\.id.rawValue).unique.joined(separator: ",")
            throw PortError(
                .rejected,
                "\(blocking.map(\.text).excerpt()) (accept it with --override \(names), or in the plan's accept list)"
            )
        }
        for finding in findings where finding.isAccepted == true { context.print("warning: \(finding.text)") }
        return findings.map(\.text)
    }

    /// A result of ``compare(_:_:)`` for a summary. Only counts are compared, and operators must not expect more.
    static func explaining(_ comparison: String) -> String {
        comparison == match ? "\(match) in structure and approximate size" : comparison
    }

    private static let match: String = "matches production"
    private static let uncompared: String = "not compared with production"

    /// They fail a drill. A recovery only repeats the finding, because the backup may have the last good content.
    private func reviewOutdatedFiles(_ files: [String]) async throws(PortError) -> String? {
        guard context.isTest else { return records.history.outdated.map { "in the last drill, \($0)" } }
        let finding: String? = files.isEmpty ? nil : files.excerpt()
        await record { $0.outdated = finding }
        guard let finding else { return nil }
        let remedy: String = "check the backup job and production's disk, or set backups.\(driver.name).ignore"
        throw PortError(.rejected, "\(finding); \(remedy)")
    }

    /// These doubts do not count against the backup, because an older one would be no better.
    ///
    /// - Throws: ``PortError/Code/rejected`` unless they are overridden, or a recovery does not switch to the copy.
    func acceptedDoubts(about copy: RestoredCopy, _ request: RestoreRequest) async throws(PortError) -> [String] {
        let doubts: [String] = await driver.doubts(about: copy, request, context)
        let isBinding: Bool = options.precedesSwitch || context.isTest || context.isDrill || context.origin == nil
        if !doubts.isEmpty, isBinding, !options.acceptsSuspect { throw PortError(.rejected, doubts.excerpt()) }
        for doubt in doubts { context.print("warning: \(doubt)") }
        return doubts
    }

    private func comparison(of copy: RestoredCopy, _ request: RestoreRequest) async throws(PortError)
        -> ProfileComparison?
    {
        // In the target of a move, the local data is a stale replica or nothing.
        guard context.origin?.isInPlace != false else { return nil }
        let own: DataProfile?
        do throws(PortError) { own = try await driver.profile(of: copy, context) } catch {
            guard options.acceptsSuspect else { throw error }
            context.print("warning: \(error.message)")
            return nil
        }
        guard let own = own?.ignoring(options.ignored) else { return nil }
        let (start, point): (Timestamp, RecoveryPoint) = (request.selection.reaches, request.selection.point)
        let end: Timestamp = max(start, point.ended ?? start)
        if context.isTest || records.profile(after: end) == nil {
            do throws(PortError) { _ = try await records.sampleProduction(of: driver) } catch {
                let evidence: String = "production cannot be profiled: \(error.message)"
                let subject: String = "\(driver.name).production"
                context.report(RecoveryFinding(.notChecked, subject, evidence, remedy: "correct that"))
            }
        }
        return ProfileComparison(
            of: own,
            before: records.profile(before: start)?.comparable(with: own)?.ignoring(options.ignored),
            after: records.profile(after: end)?.comparable(with: own)?.ignoring(options.ignored),
            isRecent: request.isNewest,
            start: start
        )
    }

    private func record(_ change: @escaping @Sendable (inout BackupHistory) -> Void) async {
        guard context.interruption == nil else { return }
        if let failure = await backups.record(change) { context.print("warning: \(failure)") }
    }
}
