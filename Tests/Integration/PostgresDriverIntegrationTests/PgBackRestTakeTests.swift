import ConfigurationFile
import Domain
import Foundation
import Host
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import Driver
@testable import PostgresDriver
@testable import PostgresFixtures

/// Two repositories, filled by the archive script of a cluster. pgBackRest dates backups by the server's clock.
@Suite(aFewAtOnce) struct PgBackRestTakeTests {
    private let site: RestoreSite

    init() throws {
        site = try RestoreSite(settings: [
            "archive_command": #"'bash "$PWD.backups/pgbackrest-push" main %p "$PWD.backups/all.conf"'"#
        ])
        let source: String = #filePath
        let root: String = source.components(separatedBy: "/Tests/Integration/")[0]
        let script: String = #"""
            printf %s "$1" >pgbackrest-push
            common='[global] log-level-file=off compress-type=lz4'
            printf '%s\n' '[main]' "pg1-path=$PGDATA" $common start-fast=y "lock-path=$PWD/lock" >all.conf
            for repo in repo1 repo2; do
                printf "$repo-%s\n" "path=$PWD/$repo" bundle=y retention-full=1 retention-diff=1 >>all.conf
            done
            """#
        try site.shell(
            script,
            try String(
                contentsOfFile: "\(root)/Sources/Operator/CHostScripts/Files/pgbackrest-push.sh",
                encoding: .utf8
            )
        )
    }

    @Test func periodStaysRestorableFromBothRepositoriesAcrossFailoverAndFailback() async throws {
        let (east, west) = (
            try region(1, within: .seconds(2 * 86_400 - 600)), try region(2, within: .seconds(2 * 86_400 - 600))
        )
        var times: [Timestamp] = []
        for (day, active) in [east, east, east, west, west, east].enumerated() {
            try restart(daysAgo: 6 - day, promoting: day == 3 || day == 5)
            try await take(active, isFirst: day == 0)
            try site.server.execute("INSERT INTO orders VALUES (0)")
            let now: String = try site.server.execute("SELECT ceil(extract(epoch FROM now()) * 1000)::bigint")
            times.append(Timestamp(milliseconds: try #require(Int64(now))))
            try await site.archive(after: .zero)
            if day == 0, let first = try await site.points(of: west).first {
                try await west.taker?.markVerified(first.backup)
            }
        }
        try restart(daysAgo: 0, promoting: false)
        // The verified backup outlives its WAL.
        #expect(try await types(in: east) == "FDFD")
        #expect(try await types(in: west) == "FFDFD")
        let (kept, verified) = (try await site.points(of: east), try await site.points(of: west).first)
        #expect(kept.allSatisfy { $0.time > times[1] })
        for backups in [east, west] {
            _ = try await site.restore(backups, to: .time(times[3]), query: "SELECT count(*) = 104 FROM orders")
        }
        let oldest: String = try #require(verified).backup
        _ = try await site.restore(west, to: .backup(oldest), query: "SELECT count(*) = 100 FROM orders")
        await site.expectRefusal("does not reach") { try await site.restore(west, to: .time(times[1])) }
    }

    @Test func lostRepositoryCatchesUpAndOtherJobsKeepTheirChain() async throws {
        let backups = try region(1, within: nil, fullEvery: .zero)
        try await take(backups, isFirst: true)
        try site.shell(
            "TZ=UTC pgbackrest --config=$PWD/all.conf --stanza=main --pg1-port=$PGPORT --no-expire-auto backup"
        )
        try site.shell("mv repo2 lost")
        await site.expectRefusal("the copy to repo2 failed") { try await take(backups) }
        #expect(try await types(in: backups) == "FIF")
        let time = try await site.order()
        // A WAL push that was in flight during the first move may have created the directory again.
        try site.shell("[ ! -e repo2 ] || { cp -a repo2/. lost && rm -r repo2; }; mv -T lost repo2")
        try await take(backups)
        #expect(try await types(in: backups) == "FIF")
        for source in [backups, try region(2, within: nil)] {
            _ = try await site.restore(source, to: .time(time), query: "SELECT count(*) = 101 FROM orders")
        }
    }

    @Test func walIsDroppedOnlyForTheLostRepository() async throws {
        try await take(try region(1, within: nil), isFirst: true)
        // Sparse files make the queue larger than any disk.
        try site.shell(
            #"""
            mkdir -p copy/pg_wal/archive_status && cp -r "$PGDATA/global" copy && mv repo2 lost
            sed "s|^pg1-path=.*|pg1-path=$PWD/copy|" all.conf >copy.conf
            cd copy
            for name in 00000008.history 00000009.history; do echo 1 >pg_wal/$name; : >pg_wal/archive_status/$name.ready; done
            push() { bash ../pgbackrest-push main pg_wal/00000008.history ../copy.conf; }
            if push; then exit 1; fi
            ls ../repo1/archive/main/*/00000008.history ../repo1/archive/main/*/00000009.history || exit 1
            truncate -s 15T pg_wal/00000009.history && push || exit 1
            test ! -e ../repo2 && test -e pg_wal/archive_status/00000009.history.repo1
            """#
        )
    }

    @Test func failedRestoreOfADifferentialStartsOneNewChain() async throws {
        let backups = try region(1, within: .seconds(86_400))
        try await take(backups, isFirst: true)
        try await take(backups)
        let catalog: BackupCatalog = try await BackupSet(backups).catalog()
        let failed: BackupFacts = try #require(catalog.entries.last).facts
        try BackupRecords(of: "main", in: site.host.directories).update {
            $0.recordRestore(of: failed, failure: "invalid page")
        }
        for _ in 1...2 { try await take(backups) }
        #expect(try await types(in: backups) == "FDFD")
    }

    @Test(arguments: [1, 2]) func damagedFullBackupFailsItsDifferentialAndIsReplaced(number: Int) async throws {
        let (east, damaged) = (try region(1, within: .seconds(86_400)), try region(number, within: nil))
        try await take(east, isFirst: true)
        try site.shell("truncate -s 100 repo\(number)/backup/main/*F/bundle/1")
        await site.expectRefusal("verify has found damage") { try await take(east) }
        #expect(try await types(in: damaged) == "")
        try await take(east)
        #expect(try await types(in: damaged) == "F")
        _ = try await site.restore(damaged, query: "SELECT count(*) = 100 FROM orders")
    }

    @Test func deletedBackupIsNoRecoveryPointAndIsReported() async throws {
        let backups = try region(1, within: .seconds(86_400))
        try await take(backups, isFirst: true)
        try await take(backups)
        try site.shell("rm -r repo1/backup/main/*F")
        #expect(try await types(in: backups) == "")
        await site.expectRefusal("repo1 has lost") { try await take(backups) }
        #expect(try await types(in: backups) == "F")
    }

    @Test func everyDatabaseIsRestoredAndMustOpen() async throws {
        let backups = try region(1, within: nil, fullEvery: .zero)
        try site.server.execute("CREATE DATABASE crm OID 70000")
        try site.shell("echo db-exclude=crm >>all.conf")
        try await take(backups, isFirst: true)
        try await RestoreTest(of: backups, context: site.host.context()).run()
        try site.shell("echo exclude=base/70000/pg_filenode.map >>all.conf")
        await site.expectRefusal("would restore corrupt tables") { try await take(backups) }
        try site.shell("TZ=UTC pgbackrest --config=$PWD/all.conf --stanza=main --pg1-port=$PGPORT --type=full backup")
        await site.expectRefusal("cannot open crm") {
            try await RestoreTest(of: backups, context: site.host.context()).run()
        }
    }

    @Test func backupsOfCorruptPagesDoNotDisplaceASoundOne() async throws {
        let backups = try region(1, within: nil, fullEvery: .zero)
        let file = try site.server.execute("SELECT pg_relation_filepath('orders')")
        try restart(daysAgo: 0, promoting: false, meanwhile: "pg_checksums --enable --no-sync")
        try await take(backups, isFirst: true)
        let sound = try await site.points(of: backups).map(\.backup)
        try site.shell("echo garbage | dd of=$PGDATA/$1 bs=1 seek=8000 conv=notrunc", file)

        for _ in 1...2 { try await take(backups) }

        #expect(try await site.points(of: backups).map(\.backup) == sound)
        let judgement = try await BackupSet(backups).judge(by: BackupLimits(), within: .seconds(120)).get()
        #expect(judgement.problems.joined().contains("page checksum errors"))
        _ = try await site.restore(backups, query: "SELECT count(*) = 100 FROM orders")
    }

    @Test func drillThatEndsDuringABackupIsRecorded() async throws {
        let backups = try region(1, within: nil, fullEvery: .zero)
        try await take(backups, isFirst: true)
        let taker = try #require(backups.taker)
        let first: String = try #require(try await site.points(of: backups).first).backup
        // The lock that a running backup holds. Its name depends on the version.
        try site.shell("touch lock/main-backup.lock lock/main-backup-1.lock")
        var locks: [FileLock] = []
        for name in ["main-backup", "main-backup-1"] {
            if let lock = try FileLock.take("\(site.path("backups"))/lock/\(name).lock", .exclusive) {
                locks.append(lock)
            }
        }
        try await RestoreTest(of: backups, context: site.host.context()).run()
        for lock in locks { lock.release() }
        let before: [TakenBackup] = try await taker.inventory()
        try #require(before.first?.isVerified == false)

        try await take(backups)
        #expect(try await types(in: backups) == "FF")
        _ = try await BackupSet(backups, in: site.host.directories).judge(by: BackupLimits(), within: .seconds(120))
            .get()
        let inventory: [TakenBackup] = try await taker.inventory()
        let verified: [String] = inventory.filter(\.isVerified).map(\.name)
        #expect(verified == [first])
    }

    @Test func copyWithoutWALFailsTheCheckUnlessUnreachable() async throws {
        let backups = try region(1, within: nil)
        func judge() async throws -> BackupJudgement {
            try await BackupSet(backups).judge(by: BackupLimits(), within: .seconds(120)).get()
        }
        try await take(backups, isFirst: true)
        var segments: [String] = []
        for _ in 1...2 {
            try site.server.execute("INSERT INTO orders VALUES (0)")
            segments.append(try site.server.execute("SELECT pg_walfile_name(pg_current_wal_insert_lsn())"))
            try await site.archive()
        }
        try site.shell("find repo1/archive repo2/archive -type f -exec touch -d '2 minutes ago' {} +")
        #expect(try await judge().problems == [])
        // First a gap, and then an archive that ends early.
        for segment in segments {
            try site.shell("rm repo2/archive/main/*/*/$1-*", segment)
            #expect(try await judge().problems.joined().contains("repo2 lacks WAL segment \(segments[0])"))
        }
        try site.shell("mv repo2 lost")
        let judgement = try await judge()
        #expect(judgement.problems.isEmpty && judgement.findings.map(\.id.rawValue) == ["copy-unusable:main/repo2"])
    }

    @Test func fullBackupFollowsOneThatWasExpiredByHand() async throws {
        let backups = try region(1, within: .seconds(86_400))
        try await take(backups, isFirst: true)
        try site.shell(
            #"""
            sed -i /retention/d all.conf
            run="pgbackrest --config=$PWD/all.conf --stanza=main --repo=1"
            $run --pg1-port=$PGPORT --type=full backup
            $run expire --set="$(ls repo1/backup/main | grep 'F$' | tail -n 1)"
            """#
        )
        try await take(backups)
        #expect(try await site.points(of: backups).count == 2)
    }

    @Test func unconfirmedBackupAndAnotherServerGiveNoRecoveryPoint() async throws {
        let backups = try region(1, within: nil)
        let taker = try #require(backups.taker)
        await site.expectRefusal("--init") { try await take(backups) }
        try await taker.createRepositories(site.context())
        #expect(await taker.isOffSite() == false)
        let deposed: BackupTaker.Confirmation = { () throws(PortError) in throw PortError(.rejected, "deposed") }
        await site.expectRefusal("deposed") {
            try await taker.take(as: BackupAuthor(id: "app", epoch: 1), site.context(), confirm: deposed)
        }
        #expect(try await taker.inventory().map(\.author) == [nil])
        try site.shell("sed -i 's/^pg1-path=.*/&.scratch/' all.conf")
        await site.expectRefusal("set its pg1-path") { try await take(backups) }
        #expect(try await types(in: backups) == "")
    }

    /// The fault begins just before one write, and lasts until that has failed.
    @Test(arguments: [true, false]) func storageFaultAtAnyWriteKeepsListedBackupsRestorable(isFull: Bool) async throws {
        let home: String = site.path("backups")
        try site.shell("mkdir disk")
        let disk = try SmallDisk(at: "\(home)/disk", size: "400m")
        defer { disk.remove() }
        try site.shell("mkdir -p disk/all/repo1 disk/all/repo2; ln -s disk/all/* .; cp all.conf sound.conf")
        let fault: String = isFull ? "cat /dev/zero >disk/filler" : "chmod 0 disk/all"
        let strike: @Sendable () -> Void = {
            _ = try? Program("sh", "-c", "cd $0 && echo archive-timeout=5 >>all.conf && \(fault)", home)
        }
        let (east, west) = (try region(1, within: nil, fullEvery: .zero), try region(2, within: nil))
        try await take(east, isFirst: true)
        let taker = try #require(east.taker)
        let inventory: [TakenBackup] = try await taker.inventory()
        let author: BackupAuthor = try #require(inventory.first?.author)
        let confirm: BackupTaker.Confirmation = { () throws(PortError) in }
        let strikeLate: BackupTaker.Confirmation = { () throws(PortError) in strike() }
        _ = try await taker.take(as: author, site.context(), confirm: confirm)
        let here: [String] = try await site.points(of: east).map(\.backup)
        let there: [String] = try await site.points(of: west).map(\.backup)
        try #require(here.count == 2 && there.count == 1)

        for write in ["sign", "backup", "copy", "expire"] {
            if write != "sign" { strike() }
            await site.expectRefusal(isFull ? "pgbackrest" : "repo") { () async throws -> Void in
                switch write {
                case "sign": _ = try await taker.take(as: author, site.context(), confirm: strikeLate)
                case "backup": _ = try await taker.take(as: author, site.context(), confirm: confirm)
                case "copy": try await taker.copy(as: author, site.context())
                default: _ = try await taker.expire([here[0]], withMaintenance: true, patience: .zero, site.context())
                }
            }
            try site.shell("chmod 750 disk/all; rm -f disk/filler; cp sound.conf all.conf")
            #expect(try await site.points(of: east).map(\.backup) == here, "\(write)")
            #expect(try await site.points(of: west).map(\.backup) == there, "\(write)")
        }
        for (source, names) in [(east, here), (west, there)] {
            for name in names {
                _ = try await site.restore(source, to: .backup(name), query: "SELECT count(*) = 100 FROM orders")
            }
        }
        try await take(east)
        #expect(try await types(in: east) == "F")
    }

    @Test func deposedPrimarysWALHarmsNeitherArchivingNorTheLatestRestore() async throws {
        let backups = try region(1, within: nil)
        try restart(daysAgo: 1, promoting: false)
        try await take(backups, isFirst: true)
        try site.shell("pg_basebackup -c fast -D deposed")
        try restart(daysAgo: 0, promoting: true)
        try site.shell(
            #"""
            push="pgbackrest --config=$PWD/all.conf --stanza=main --pg1-path=$PWD/deposed archive-push"
            for round in 1 2 3 4 5 6; do printf '%s\n' 'INSERT INTO orders VALUES (-1)' 'SELECT pg_switch_wal()'; done |
                postgres --single -D deposed postgres
            # The archive already has some of these names.
            pushed=0
            for ready in deposed/pg_wal/archive_status/*.ready; do
                if $push "$PWD/deposed/pg_wal/$(basename "$ready" .ready)"; then pushed=$((pushed + 1)); fi
            done
            [ $pushed -ge 4 ]
            """#
        )
        try await site.order()
        try await site.archive()
        _ = try await site.restore(backups, query: "SELECT count(*) = 101 AND min(number) = 0 FROM orders")
        try await take(backups)
    }

    /// Without `within`, only the newest backup is kept.
    private func region(_ number: Int, within: Duration?, fullEvery: Duration = .seconds(2 * 86_400)) throws
        -> PostgresBackups
    {
        let repository = PgBackRestDefinition(
            stanza: "main",
            config: ConfiguredPath("\(site.path("backups"))/all.conf"),
            repo: number,
            copies: [3 - number],
            fullEvery: ConfiguredDuration(fullEvery)
        )
        let retention = TakeDefinition.Retention(within: within.map { ConfiguredDuration($0) }, daily: 1)
        return BackupDefinition(
            pgbackrest: repository,
            restore: site.restoreDefinition(),
            take: TakeDefinition(retention: retention)
        )
        .postgres(replacing: try site.database(), at: site.server.place())
    }

    private func take(_ backups: PostgresBackups, isFirst: Bool = false) async throws {
        var options = TakeWorkflow.Options()
        options.createsRepositories = isFirst
        try await TakeWorkflow(of: backups, context: site.host.context()).run(options)
    }

    /// One letter for each recovery point: full, differential or incremental.
    private func types(in backups: PostgresBackups) async throws -> String {
        String(try await site.points(of: backups).compactMap(\.backup.last))
    }

    /// Also dates the WAL of the day that ends.
    private func restart(daysAgo days: Int, promoting: Bool, meanwhile command: String = "true") throws {
        let script: String = #"""
            pg_ctl -s stop
            $3
            find . -path '*/archive/main/*' -type f -mmin -600 -exec touch -d "$(($1 + 1)) days ago 1 minute" {} +
            if $2; then touch "$PGDATA/standby.signal"; fi
            # Foundation waits for a descriptor that the server would inherit.
            bash -c 'for fd in $(ls /proc/$$/fd); do [ $fd -le 2 ] || exec {fd}>&-; done; exec env "$@"' bash \
                LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1) FAKETIME=-$1d NO_FAKE_STAT=1 \
                FAKETIME_DONT_FAKE_MONOTONIC=1 pg_ctl -s -l "$PGDATA.moved.log" start
            if $2; then pg_ctl -s promote; fi
            """#
        try site.shell(script, "\(days)", "\(promoting)", command)
    }
}
