import Domain
import Driver
import TestSupport
import Testing

/// Tar archives as backup jobs really write them.
struct TarTests {
    private let host: RestoreHost
    private let age = "find backups -type f -mmin -1 -exec touch -d '1 hour ago' {} +"

    init() async throws {
        host = try RestoreHost()
        try configure()
        try await host.sh("mkdir backups data; echo old > data/value; seq 50000 > data/large")
    }

    private func configure(_ keys: String = "", tar: String = "") throws {
        try host.configure("{\(keys) files: {path: data, tar: {\(tar) directory: backups}}}")
    }

    @Test(arguments: [("lz4", "tar.lz4"), ("zstd", "tzst"), ("xz -0", "tar.gz"), ("gzip | gzip", "tgz.gz")])
    func compressionIsRecognisedByContentAndVerified(compress: String, suffix: String) async throws {
        try await host.sh("tar -c --label nightly data | \(compress) > backups/1.\(suffix)")
        try await host.succeed("test --query value")
        try await host.sh("truncate -s -2 backups/*; \(age)")
        #expect(try await host.judge().problems.first?.contains("cannot be restored") == true)
    }

    @Test(arguments: [
        "tar -cz data/large; tar -cz data/value", "tar -c data/large; tar -c data/value", "tar -c data; seq 999",
    ])
    func everyArchiveInAFileIsRestored(job: String) async throws {
        try await host.sh("{ \(job); } > backups/1.tar; \(age)")
        try await host.succeed("test --query value --query large")
    }

    @Test(arguments: [
        "{ tar -c data/value; tar -c data/large | head -c 2048; } > backups/1.tar",
        "{ tar -c data/large; tar -c data/value | head -c 1024; } > backups/1.tar",
        "tar -cML 200 -f first -f backups/1.tar data", "tar -cML 200 -f backups/1.tar -f second data",
    ])
    func partOfABackupIsDamaged(job: String) async throws {
        try await host.sh("\(job); \(age)")
        #expect(try await host.judge().problems.first?.contains("cannot be restored") == true)
    }

    @Test func encryptedArchiveNeedsTheRightDecryptCommand() async throws {
        try await host.sh("tar -cz data | openssl enc -aes-256-cbc -pbkdf2 -k 'a $b' > backups/1.tgz.enc; \(age)")
        await host.fail("test", with: "encrypted with openssl; set backups.main.decrypt")
        try configure("decrypt: [openssl, enc, -d, -aes-256-cbc, -pbkdf2, -k, wrong],")
        let fault = await #expect(throws: BackupFault.self) { try await host.judge() }
        #expect(fault?.isOurs == true)
        try configure("decrypt: [openssl, enc, -d, -aes-256-cbc, -pbkdf2, -k, 'a $b'],")
        try await host.succeed("test --query value")
    }

    @Test func wrongKeyOfACipherWithoutPaddingIsNoDamage() async throws {
        try await host.sh("tar -c data/value | openssl enc -aes-256-ctr -pbkdf2 -k right > backups/1.tar.enc; \(age)")
        try configure("decrypt: [openssl, enc, -d, -aes-256-ctr, -pbkdf2, -k, wrong],")
        let fault = await #expect(throws: BackupFault.self) { try await host.judge() }
        #expect(fault?.isOurs == true)
    }

    @Test(arguments: ["gnu", "posix"])
    func onlyLevelZeroOfAnIncrementalSeriesCounts(format: String) async throws {
        try configure("ignore: [cache],")
        let tar = "tar --format \(format) -g snar --exclude cache -c data"
        try await host.sh(
            "mkdir data/cache; \(tar) > backups/1.tar; touch -d tomorrow data/large; \(tar) > backups/2.tar"
        )
        let judgement = try await host.judge()
        #expect(judgement.points.map(\.backup) == ["1.tar"])
        #expect(judgement.problems.first?.contains("it is incremental, and omits files such as value") == true)
    }

    @Test(arguments: ["", "names: '*',"])
    func datedDirectoriesCountButSidecarsAndStrangersDoNot(names: String) async throws {
        try configure(tar: names)
        try await host.sh(
            """
            mkdir -p etc backups/2020/01/02 backups/2020/01/03.tmp backups/staging; touch etc/hosts
            for place in 2020/01/02 2020/01/03.tmp staging; do tar -czf backups/$place/site.tgz data; done
            tar -czf backups/2020/01/02/etc.tgz etc
            for suffix in tgz.sha256 tgz.asc log sql.gz; do echo text > backups/2020/01/02/site.$suffix; done
            """
        )
        let judgement = try await host.judge()
        #expect(judgement.problems == [])
        #expect(judgement.points.map(\.backup) == ["2020/01/02/site.tgz"])
        #expect(judgement.notes.contains { $0.contains("same file system") })
    }

    @Test func jobThatArchivesAnotherDirectoryFailsTheCheck() async throws {
        try await host.sh("tar -cf backups/1.tar data; cp -r data other; tar -cf backups/2.tar other")
        #expect(try await host.judge().problems.first?.contains("cannot be identified") == true)
    }

    @Test func archiveOfTheParentIsNotTakenForTheDirectory() async throws {
        try await host.sh("mkdir srv; cp -r data srv; tar -cf backups/1.tar -C srv .")
        #expect(try await host.judge().problems.first?.contains("set files.root to data") == true)
        try await host.sh("mv srv/data data; tar -cf backups/1.tar -C data .")
        #expect(try await host.judge().problems == [])
    }

    @Test func checkDoesNotReadALargeArchiveThatIsGrowing() async throws {
        try await host.sh("tar -c data | tee backups/1.tar > backups/2.tar; truncate -s 40M backups/2.tar")
        let judgement = try await host.judge()
        #expect(judgement.problems == [] && judgement.points.map(\.backup) == ["1.tar"])
    }
}
