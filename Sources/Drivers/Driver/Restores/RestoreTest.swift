import AgentState
import Domain
import Host
import Ports

/// `backup.test`: restores the latest recovery point, rehearses the switch, and discards the copy.
///
/// It can be killed at any moment. The next test removes what is left.
package struct RestoreTest: Sendable {
    private let driver: any BackupDriver
    private var context: StepContext

    package init(of driver: any BackupDriver, context: StepContext) {
        (self.driver, self.context) = (driver, context)
        // A drill tests the same in every runbook, and when it is run manually.
        (self.context.copy, self.context.origin) = (StepContext.testCopy, nil)
    }

    /// - Throws: why a recovery would fail, or why that could not be tested.
    package func run(_ options: RestoreOptions = RestoreOptions()) async throws(PortError) {
        try DurableFile.createDirectory(context.directories.restores)
        let path: String = RestoreLedger(of: driver.name, in: context.directories).testLockFile
        // Retention probes it.
        guard let lock = try FileLock.take(path, .exclusive, within: .milliseconds(500)) else {
            throw PortError(.unavailable, "another process is already testing a backup of \(driver.name)")
        }
        defer { lock.release() }
        let preparation = CopyPreparation(driver, options, context)
        let request: RestoreRequest = try await preparation.plan()
        let bytes: UInt64? = request.backup.point.bytes ?? request.backup.space
        context.print("testing \(request.backup.name)\(bytes.map { ", \(Int64(clamping: $0).asSize)" } ?? "")")
        var outputs: [String: String] = ["bytes": String(bytes ?? 0)]
        var (copy, failure): (RestoredCopy?, PortError?) = (nil, nil)
        do throws(PortError) {
            let start: Instant = SystemTime().instant
            var restored: RestoredCopy = try await preparation.restore(request)
            let took: Duration = SystemTime().instant - start
            copy = restored
            let comparison: String = try await preparation.compare(restored, request)
            _ = try await preparation.acceptedDoubts(about: restored, request)
            if try await driver.rehearseSwitch(to: restored, context) { outputs["rehearsal"] = "passed" }
            restored.warnings = try preparation.judgeFindings(about: restored) + (restored.warnings ?? [])
            let reaches: Timestamp = restored.reaches ?? request.selection.reaches
            outputs.merge(["took": took.text, "reaches": reaches.description, "comparison": comparison]) { $1 }
            outputs["backup"] = restored.backup ?? request.backup.name
            outputs["summary"] =
                "restored \(request.backup.name) to \(reaches) in \(took.rough); \(CopyPreparation.explaining(comparison))\(restored.warningText)"
        } catch {
            failure = error
        }
        do throws(PortError) {
            try await StepContext.cleanUp { [copy] () async throws(PortError) in try await driver.discard(copy, context)
            }
        } catch {
            throw failure ?? error
        }
        if let failure { throw failure }
        do throws(PortError) { try await markVerified(request.backup.name) } catch {
            outputs["summary"]? += "; warning: on other hosts, retention will not know of it yet: \(error.message)"
        }
        context.output(outputs)
    }

    private func markVerified(_ backup: String) async throws(PortError) {
        guard let taker = driver.taker else { return }
        let failure: String? = await BackupSet(driver, in: context.directories).record { $0.verified = backup }
        if let failure { context.print("warning: \(failure)") }
        try await taker.markVerified(backup, within: .seconds(120))
    }
}
