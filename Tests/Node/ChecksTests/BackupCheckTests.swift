import ConfigurationFile
import Domain
import Foundation
import Host
import StatusEndpoint
import TestSupport
import Testing

@testable import Checks
@testable import AgentFile

/// What the check `backup` makes of files.
struct BackupCheckTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func probe(_ parameters: Parameters = [:], pattern: String? = nil) async -> Observation {
        let definition = BackupDefinition(directory: ConfiguredPath(scratch.file("backups")), names: pattern)
        let check = AssignedCheck.sample(
            "backup",
            parameters.merging(["backup": "main"]) { own, _ in own },
            id: "backups",
            timeout: .seconds(10)
        )
        return await LocalCheckRunner(backups: ["main": definition]).run(check)
    }

    /// Writes a file that was changed last so many minutes ago.
    private func write(_ name: String, minutesAgo: Int, bytes: Int = 1000) throws {
        let path = scratch.file("backups/\(name)")
        let directory = (path as NSString).deletingLastPathComponent
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        try Data(count: bytes).write(to: URL(fileURLWithPath: path))
        try age(name, minutes: minutesAgo)
    }

    private func age(_ name: String, minutes: Int) throws {
        let time = Date(timeIntervalSinceNow: -60 * Double(minutes))
        try FileManager.default.setAttributes([.modificationDate: time], ofItemAtPath: scratch.file("backups/\(name)"))
    }

    @Test func missingBackupsFailTheCheck() async throws {
        let missing = await probe()
        #expect(missing.outcome == .failed && missing.summary.hasSuffix("(is it mounted?)"), "\(missing.summary)")
        try FileManager.default.createDirectory(atPath: scratch.file("backups"), withIntermediateDirectories: true)
        let empty = await probe()
        #expect(empty.outcome == .failed && empty.summary == "there is no backup")
        #expect(empty.figures["backup_loss_seconds"] == nil, "the loss is unknown")
        let unnamed = await probe(["backup": "other"])
        #expect(unnamed.outcome == .notRun && unnamed.summary == "agent.yaml on this host defines no backups other")
    }

    @Test func otherChecksWarnOfScheduledBackupsThatNoneWatches() async {
        var definition = BackupDefinition(directory: ConfiguredPath(scratch.path))
        definition.take = TakeDefinition(every: ConfiguredDuration(.seconds(600)))
        var runner = LocalCheckRunner(backups: ["main": definition]).knowing(StatusServer(), in: "test")
        runner.coverage = BackupCoverage()
        let now: Instant = SystemTime().instant
        #expect(runner.coverage.warning(about: "main", at: now - Duration.seconds(3600)) == nil)
        let other = AssignedCheck.sample("tcp", [:], id: "other", timeout: .seconds(10))
        #expect(await runner.run(other).notes?.first?.contains("add a backup check") == true)
        _ = await runner.run(AssignedCheck.sample("backup", ["backup": "main"], id: "backups", timeout: .seconds(10)))
        #expect(await runner.run(other).notes == nil)
        #expect(runner.coverage.warning(about: "main", at: now + Duration.seconds(86_400)) != nil)
    }

    @Test func newestFileCounts() async throws {
        try write("a.dump", minutesAgo: 50)
        try write("b.dump", minutesAgo: 20)
        let good = await probe(["age_above": "30m"])
        #expect(good.outcome == .passed, "\(good.summary)")
        #expect(good.figures["backups"] == 2 && good.figures["newest_bytes"] == 1000)
        let loss = try #require(good.figures["backup_loss_seconds"])
        #expect((1200..<1260).contains(loss))
        #expect(await probe(["age_above": "15m"]).outcome == .failed)
    }

    /// As `pg_basebackup` of PostgreSQL 17 writes it, as far as the check reads it.
    private func writeBase(_ name: String, begun minutesAgo: Int, at start: String, since: String? = nil) throws {
        try write("\(name)/PG_VERSION", minutesAgo: minutesAgo)
        let time = Timestamp(milliseconds: Int64(Date().timeIntervalSince1970 * 1000) - Int64(minutesAgo) * 60_000)
        let text = time.description.replacing("T", with: " ").prefix { $0 != "." }
        let manifest = """
            { "PostgreSQL-Backup-Manifest-Version": 2,
            "Files": [
            { "Path": "backup_label", "Size": 227, "Last-Modified": "\(text) GMT" },
            { "Path": "base/1/\(since == nil ? "" : "INCREMENTAL.")1259", "Size": 1000, "Last-Modified": "\(text) GMT" }
            ],
            "WAL-Ranges": [
            { "Timeline": 1, "Start-LSN": "\(start)", "End-LSN": "\(start)" }
            ]}
            """
        let label =
            "START WAL LOCATION: \(start) (file 000000010000000000000002)\n"
            + (since.map { "INCREMENTAL FROM LSN: \($0)\nINCREMENTAL FROM TLI: 1\n" } ?? "")
        for (file, text) in [("backup_manifest", manifest), ("backup_label", label)] {
            try scratch.write("backups/\(name)/\(file)", text)
            try age("\(name)/\(file)", minutes: minutesAgo)
        }
        try age("\(name)", minutes: minutesAgo)
    }

    @Test func incrementalBackupCountsOnlyWithItsChain() async throws {
        try writeBase("a", begun: 300, at: "0/2000028")
        try writeBase("b", begun: 200, at: "0/3000028", since: "0/2000028")
        try writeBase("c", begun: 100, at: "0/4000028", since: "0/3000028")
        let all = await probe(["age_above": "2h"])
        #expect(all.outcome == .passed && all.figures["backups"] == 3, "\(all.summary)")
        try scratch.remove("backups/b")
        let torn = await probe(["age_above": "2h"])
        #expect(torn.outcome == .failed && torn.figures["backups"] == 1, "\(torn.summary)")
        try scratch.remove("backups/a")
        let none = await probe()
        #expect(
            none.summary
                == "there is no backup; c is ignored: it is an incremental backup without its predecessor"
        )
    }

    @Test func backupInProgressDoesNotCount() async throws {
        try write("a.dump", minutesAgo: 50)
        try write("b.dump", minutesAgo: 0)
        try write("c.dump.part", minutesAgo: 10)
        try write(".d.dump.Xy12", minutesAgo: 10)
        let seen = await probe()
        #expect(seen.figures["backups"] == 1 && seen.figures["unfinished_backups"] == 1, "\(seen.figures)")
        #expect(seen.figures["backup_loss_seconds"] ?? 0 >= 3000)
    }

    /// Killed in the middle, `pg_basebackup` leaves what looks like a copy, but for the manifest that comes last.
    @Test func baseBackupWithoutManifestIsIncomplete() async throws {
        try write("one/PG_VERSION", minutesAgo: 60)
        try age("one", minutes: 60)
        try write("two/base.tar.gz", minutesAgo: 60)
        let seen = await probe()
        #expect(
            seen.outcome == .failed
                && seen.summary == "there is no backup; two is ignored: it lacks the backup_manifest that comes last",
            "\(seen.summary)"
        )
    }

    @Test func onlyEntriesThatMatchThePatternAreCompared() async throws {
        try write("orders-1", minutesAgo: 50, bytes: 1_000_000)
        try write("users-1", minutesAgo: 20)
        let mixed = await probe()
        #expect(mixed.outcome == .failed && mixed.summary.hasPrefix("users-1 is suspect: it has 1000 bytes"))
        #expect(await probe(pattern: "orders-*").outcome == .passed)
    }
}
