import AgentState
import Domain
import Host
import Ports

/// What can be done with a restored copy.
package enum RestoreOperation: Hashable, Sendable {
    case restore(RestoreOptions)
    case switchOver
    case undo
    case discard(deletesKeptData: Bool)
}

/// The part of a restore that is the same for every store: it moves one copy through the phases of
/// ``RestoreRecord/Phase``, and records each before the driver acts (rule S4).
package struct RestoreWorkflow: Sendable {
    private let backup: BackupName
    private let driver: any BackupDriver
    package let context: StepContext
    private let ledger: RestoreLedger

    /// - Throws: ``PortError/Code/rejected`` if the name of the copy is invalid.
    package init(of backup: BackupName, driver: any BackupDriver, context: StepContext) throws(PortError) {
        // Long enough for any execution ID.
        let stem: Substring = context.copy.dropLast(
            context.copy.hasSuffix(RestorePart.copySuffix) ? RestorePart.copySuffix.count : 0
        )
        guard stem.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._-]{0,83}/) != nil else {
            let rule: String = "use at most 84 letters, digits, '-', '_' or '.', beginning with a letter or digit"
            throw PortError(.rejected, "\(ShellText.word(context.copy)) is not a valid name for a copy; \(rule)")
        }
        self.backup = backup
        self.driver = driver
        self.context = context
        ledger = RestoreLedger(of: backup, in: context.directories)
    }

    /// Does what remains of the operation, and prints its outputs.
    package func run(_ operation: RestoreOperation) async throws(PortError) {
        let lock: FileLock = try await ledger.lock()
        defer { lock.release() }
        if let interruption = context.interruption { throw interruption }
        // The name may be mistyped, or a standalone run may have made the copy.
        if case .discard = operation, context.origin == nil, try ledger.record(named: context.copy) == nil {
            let summary: String = "\(context.directories.state) has no record of \(subject); nothing was deleted"
            return context.output(["copy": context.copy, "summary": summary])
        }
        if try reportIfDone(operation) { return }
        switch operation {
        case .restore(let options): try await restore(options)
        case .switchOver: try await switchOver()
        case .undo: try await undo()
        case .discard(let deletesKeptData): try await discard(deletesKeptData: deletesKeptData)
        }
        _ = try reportIfDone(operation)
    }

    /// Whether the operation has nothing left to do; if so, it prints the outputs. It changes nothing.
    package func reportIfDone(_ operation: RestoreOperation) throws(PortError) -> Bool {
        guard let outputs = try outputs(of: operation) else { return false }
        context.output(outputs.merging(["copy": context.copy]) { $1 })
        return true
    }

    /// `nil` if the operation is not done.
    private func outputs(of operation: RestoreOperation) throws(PortError) -> [String: String]? {
        let record: RestoreRecord? = try ledger.record(named: context.copy)
        switch operation {
        case .restore(let options):
            guard let record, let copy = record.copy, [.verified, .switching, .switched].contains(record.phase),
                record.target == options.target.description, record.queries == options.fingerprint,
                record.reaches >= options.notBefore ?? record.reaches
            else { return nil }
            let findings: String =
                record.comparison.map { " (\(CopyPreparation.explaining($0))\(copy.warningText))" } ?? copy.warningText
            return [
                "backup": record.point.backup, "reaches": record.reaches.description, "connection": copy.connection,
                "took": record.took ?? "", "bytes": String(record.point.bytes ?? 0),
                "comparison": record.comparison ?? "",
                "summary":
                    "restored \(copy.part?.description ?? backup.rawValue) to \(record.reaches)\(findings): \(copy.connection)",
            ]
        case .switchOver:
            guard let record, [.switched, .finalizing, .finalized].contains(record.phase), try newestSwitch() == record
            else { return nil }
            return record.outputs.summarized(as: "\(subject) is in production")
        case .undo:
            // A rollback may undo a step that never ran. On the command line, an unknown name is a typing error.
            guard record != nil || context.origin != nil else { return nil }
            guard let record, record.switchNumber != nil else {
                return ["summary": "\(subject) was never switched to on this host; nothing to undo"]
            }
            guard !record.phase.displacesOriginal else { return nil }
            return record.outputs.summarized(as: "the switch to \(subject) is undone")
        case .discard(let deletesKeptData):
            guard let record else { return ["summary": "nothing remains of \(subject)"] }
            guard record.phase == .finalized, deletesKeptData else { return nil }
            return ["summary": "the data that \(subject) replaced is deleted"]
        }
    }

    private func restore(_ options: RestoreOptions) async throws(PortError) {
        let records: [RestoreRecord] = try ledger.records()
        let own: RestoreRecord? = records.first { $0.name == context.copy }
        if let old = records.first(where: { $0.originalName == context.copy }) ?? own,
            old.phase != .restoring || old != own
        {
            let state: String = "\(old.phase), restored to \(old.reaches)"
            throw PortError(.rejected, "\(subject) exists already (\(state)); choose another name, or discard it")
        }
        var earlier: RestoreRecord? = own?.target == options.target.description ? own : nil
        if let own, own.copy == nil, await !driver.canResume(driverContext(of: own)) { earlier = nil }
        let request: RestoreRequest = try await CopyPreparation(driver, options, context).plan(resuming: earlier)
        // A run that accepts more takes over the copy that an earlier one has refused. A finding that still blocks may
        // have been resolved since, which only a new restore shows.
        let refused: [RestoreRecord] = records.filter { options.acceptsSuspect || $0.copy?.findings != nil }
        let suspect: RestoreRecord? = (own.map { [$0] } ?? refused).last {
            $0.phase == .restoring && $0.point.backup == request.backup.name && $0.reaches == request.selection.reaches
                && $0.queries == options.fingerprint
                && $0.copy.map(CopyPreparation(driver, options, context).acceptsFindings) == true
        }
        var record = RestoreRecord(
            name: context.copy,
            phase: .restoring,
            target: options.target.description,
            queries: options.fingerprint,
            point: request.selection.point,
            reaches: request.selection.reaches,
            copy: suspect?.copy,
            originalName: own == nil ? suspect.map { $0.originalName ?? $0.name } : own?.originalName,
            took: suspect?.took
        )
        try store(record, replacing: suspect?.name)
        let preparation = CopyPreparation(driver, options, driverContext(of: record))
        let copy: RestoredCopy = try await load(&record, request, by: preparation)
        do throws(PortError) {
            record.comparison = try await preparation.compare(copy, request)
            let doubts: [String] = try await preparation.acceptedDoubts(about: copy, request)
            record.copy?.accept(doubts)
        } catch {
            context.print("the copy is kept at \(copy.connection); to remove it: \(command(.discard))")
            // Naming a base backup would not roll it forward.
            let advice: String =
                record.comparison == nil
                ? RestoreOptions.overrideAdvice
                : "to restore anyway, add --override \(GateOverride.suspectBackup.rawValue)"
            throw PortError(error.code, "\(error.message); \(advice)")
        }
        do throws(PortError) {
            let findings: [String] = try preparation.judgeFindings(about: copy)
            let earlier: [String] = record.copy?.warnings ?? []
            if !findings.isEmpty { record.copy?.warnings = findings + earlier }
        } catch {
            context.print("the copy is kept at \(copy.connection); to remove it: \(command(.discard))")
            throw error
        }
        try advance(&record, to: .verified)
    }

    private func load(_ record: inout RestoreRecord, _ request: RestoreRequest, by preparation: CopyPreparation)
        async throws(PortError) -> RestoredCopy
    {
        if let copy = record.copy {
            context.print("\(request.backup.name) is restored already: using that copy")
            return copy
        }
        context.print("restoring \(request.backup.name) to \(record.reaches), as \(subject)")
        let start: Instant = SystemTime().instant
        do throws(PortError) {
            let copy: RestoredCopy = try await preparation.restore(request)
            (record.copy, record.took) = (copy, (SystemTime().instant - start).text)
            record.reaches = copy.adoptedPoint ?? record.reaches
            try store(record)
            return copy
        } catch {
            await keepOrRemove(record, after: error)
            throw error
        }
    }

    /// With the name by which the driver knows the copy.
    private func driverContext(of record: RestoreRecord) -> StepContext {
        var context: StepContext = self.context
        context.copy = record.originalName ?? record.name
        return context
    }

    /// A failed attempt keeps whatever its retry can continue.
    private func keepOrRemove(_ record: RestoreRecord, after failure: PortError) async {
        let own: StepContext = driverContext(of: record)
        if failure.code == .rejected, context.interruption == nil {
            if !failure.isWorthless, await driver.canResume(own) {
                return context.print("the copy is kept for a retry; to remove it: \(command(.discard))")
            }
            if (try? await driver.discard(nil, own)) != nil, (try? forget(record)) != nil { return }
        }
        context.print("a partial copy may remain; to remove it: \(command(.discard))")
    }

    private func switchOver() async throws(PortError) {
        var record: RestoreRecord = try existingRecord()
        // An undo whose original is unusable would otherwise block every later switch. A retried step must not do this.
        let abandonsUndo: Bool = record.phase == .undoing && context.origin == nil
        guard let copy = record.copy, record.phase == .verified || record.phase == .switching || abandonsUndo else {
            let rule: String = "only a verified copy can be put into production: restore again"
            throw PortError(.rejected, "\(subject) is in the phase \(record.phase); \(rule)")
        }
        let before: RestoreRecord = record
        if record.phase == .verified {
            try requireNoInterruptedSwitch()
            if copy.part == nil, let defect = await driver.switchDefect() { throw PortError(.rejected, defect) }
            if let interruption = context.interruption { throw interruption }
            record.switchNumber = (try ledger.records().lastSwitched?.switchNumber ?? 0) + 1
        }
        try advance(&record, to: .switching)
        do throws(PortError) { record.outputs = try await driver.switchOver(to: copy, driverContext(of: record)) } catch
        {
            // It may have got writes before the driver took it back.
            guard copy.part != nil, error.isWorthless else { throw retracting(to: before, after: error) }
            try advance(&record, to: .undone)
            throw error
        }
        try advance(&record, to: .switched)
    }

    private func undo() async throws(PortError) {
        var record: RestoreRecord = try existingRecord()
        let newest: RestoreRecord = try newestSwitch() ?? record
        guard let copy = record.copy,
            ![record, newest].contains(where: { [.finalizing, .finalized].contains($0.phase) })
        else {
            let problem: String = "the switch to \(subject) cannot be undone, because kept data has been deleted"
            throw PortError(.rejected, "\(problem); restore a backup instead")
        }
        guard newest == record else {
            let remedy: String = "undo that switch first: \(command(.undo, copy: newest.name))"
            throw PortError(.rejected, "\(subject) has been replaced by \(newest.name); \(remedy)")
        }
        let before: RestoreRecord = record
        try advance(&record, to: .undoing)
        do throws(PortError) { record.outputs = try await driver.undoSwitch(to: copy, driverContext(of: record)) } catch
        {
            throw retracting(to: before, after: error)
        }
        try advance(&record, to: .undone)
    }

    /// The refused switch of a part has changed nothing, and must not stop the backups as an incomplete one would.
    private func retracting(to before: RestoreRecord, after failure: PortError) -> PortError {
        if before.copy?.part != nil, failure.code == .rejected, context.interruption == nil { try? store(before) }
        return failure
    }

    private func discard(deletesKeptData: Bool) async throws(PortError) {
        var record: RestoreRecord = try existingRecord()
        if record.hasBeenInProduction {
            try requireNoInterruptedSwitch()
            guard deletesKeptData else {
                let kept: String = record.phase.displacesOriginal ? "the data that it replaced" : "it"
                let remedy: String = "to delete \(kept) permanently: \(command(.discard)) --delete-kept"
                throw PortError(.rejected, "\(subject) has been in production; \(remedy)")
            }
        }
        let deletesOriginal: Bool = record.phase.displacesOriginal
        // Stored only when the driver begins to delete: a refusal must not block an undo.
        record.phase = deletesOriginal ? .finalizing : .discarding
        var own: StepContext = driverContext(of: record)
        own.deletion = (record, ledger)
        try await driver.discard(record.copy, own)
        guard deletesOriginal else { return try forget(record) }
        record.outputs["kept"] = nil
        try advance(&record, to: .finalized)
    }

    /// Until it is finished, it is unknown which data is in production.
    private func requireNoInterruptedSwitch() throws(PortError) {
        if let problem = try newestSwitch()?.incompleteSwitch(of: backup) { throw PortError(.rejected, problem) }
    }

    private func newestSwitch() throws(PortError) -> RestoreRecord? {
        try ledger.records().filter(\.phase.displacesOriginal).lastSwitched
    }

    private func existingRecord() throws(PortError) -> RestoreRecord {
        if let record = try ledger.record(named: context.copy) { return record }
        throw PortError(.rejected, "there is no \(subject) on this host; see holdfast-agent backup list \(backup)")
    }

    private func advance(_ record: inout RestoreRecord, to phase: RestoreRecord.Phase) throws(PortError) {
        record.phase = phase
        try store(record)
    }

    private func store(_ record: RestoreRecord, replacing name: String? = nil) throws(PortError) {
        try requireCompleteWork()
        try ledger.store(record, replacing: name)
    }

    private func forget(_ record: RestoreRecord) throws(PortError) {
        try requireCompleteWork()
        try ledger.remove(record.name)
    }

    /// A driver may take a refused request for an answer. Work that was finished before its epoch ended still counts.
    private func requireCompleteWork() throws(PortError) {
        if let refusal = EpochGuard.current?.pastRefusal { throw PortError(.rejected, refusal) }
    }

    private var subject: String { "copy \(context.copy) of \(backup)" }

    private func command(_ action: BackupAction, copy: String? = nil) -> String {
        "holdfast-agent backup \(action.rawValue) \(backup) --copy \(copy ?? context.copy)"
    }
}

extension RestoreOperation {
    /// The copy that an operator means who names none.
    ///
    /// - Throws: ``PortError/Code/rejected`` unless exactly one fits.
    package func defaultCopy(among records: [RestoreRecord], at now: Timestamp) throws(PortError) -> String {
        let candidates: [RestoreRecord]
        switch self {
        case .restore:
            let interrupted: RestoreRecord? = records.last {
                $0.phase == .restoring && $0.copy == nil && $0.name.hasPrefix("manual-")
            }
            if let interrupted { return interrupted.name }
            let name: String = "manual-\(now.description.filter(\.isNumber).prefix(14))"
            return records.contains { $0.name == name } ? try defaultCopy(among: records, at: now + .seconds(1)) : name
        case .switchOver:
            let interrupted: [RestoreRecord] = records.filter { $0.phase == .switching }
            candidates = interrupted.isEmpty ? records.filter { $0.phase == .verified } : interrupted
        // Even if it is undone already: repeating the command must not undo a second switch.
        case .undo: candidates = records.lastSwitched.map { [$0] } ?? []
        case .discard: candidates = records.filter { $0.phase != .finalized }
        }
        if let only = candidates.first, candidates.count == 1 { return only.name }
        guard !records.isEmpty else { throw PortError(.rejected, "there is no restored copy on this host") }
        let choices: String = records.map { "\($0.name) (\($0.phase))" }.joined(separator: ", ")
        throw PortError(.rejected, "name the copy with --copy: \(choices)")
    }
}

extension [String] {
    var fingerprint: UInt64 { joined(separator: "\0").fingerprint }
}

extension [String: String] {
    fileprivate func summarized(as result: String) -> [String: String] {
        let kept: String = self["kept"].flatMap { $0.isEmpty ? nil : "; kept: \($0)" } ?? ""
        return merging(["summary": result + kept]) { own, _ in own }
    }
}
