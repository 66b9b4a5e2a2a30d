import Host
import TestSupport
import Testing

@testable import Driver

/// What a backup holds, and what it reports that it lacks.
extension TakeTests {
    @Test func missingParentGetsItsOwnerAndMode() async throws {
        try await host.sh("install -d -o daemon -m 750 private; mv data private")
        try host.configure("{files: {path: private/data, restic: \(repository("east"))}, take: {}}")
        _ = try await take("--init")
        try await host.sh("rm -r private")
        try await host.succeed("restore")
        #expect(try await host.sh("stat -c %U:%a private") == "daemon:750")
    }

    @Test func danglingLinkIsNoBackup() async throws {
        try configure("allow_local: true")
        try await host.sh("rm -r data; ln -s gone data")
        await host.fail("take --init", with: "is missing")
    }

    @Test func ownerWithAnotherIDFailsTheDrill() async throws {
        try configure("allow_local: true")
        try await host.sh("chown daemon data/value")
        _ = try await take("--init")
        #expect(try await !host.succeed("test").text.contains("UID"))
        try await host.sh(
            "\(restic("east")) tag --tag owners=1:daemon --remove owners=1:daemon --add owners=1:nobody; rm -r state"
        )
        await host.fail("test", with: "--override attributes-lost:main.nobody")
    }

    @Test func symbolicLinkIsRestoredExactlyOrReported() async throws {
        try configure("")
        try await host.sh(#"ln -s "$(printf 'a\377')" data/latin; ln -s "$(printf '\303\244')" data/unicode"#)
        _ = try await take("--init")
        let accepting = "--override values-altered:main"
        let copy = try #require(try await host.succeed("restore \(accepting)")["connection"])
        let targets = try await host.sh("readlink data/latin \(copy)/latin | uniq | wc -l")
        let summary = try #require(try await host.succeed("test \(accepting)")["summary"])
        #expect(summary.contains("corrupted the symbolic links latin") == (targets == "2"))
    }

    @Test func lostMountFailsTheCheckAndExpiresNothing() async throws {
        try configure("retention: {daily: 1}")
        try await host.sh("mkdir data/volume; head -c 9000 /dev/urandom >data/value")
        let complete: String
        do {
            let disk = try SmallDisk(at: "\(home)/data/volume", size: "1m")
            defer { disk.remove() }
            try await host.sh("echo 1 >data/volume/file")
            complete = try await take("--init")
        }
        try await host.sh("mkdir -p data/volume/thumbnails; touch data/volume/lock")
        for _ in 1...2 { _ = try await take() }
        let judgement = try await judge()
        #expect(judgement.points.map(\.backup) == [complete])
        #expect(judgement.problems.joined().contains("the mount point \(home)/data/volume was empty"))
        try await host.sh("echo moved >data/volume/README")
        for _ in 1...2 { _ = try await take() }
        let later = try await judge()
        #expect(later.findings.map(\.id.rawValue) == ["data-not-backed-up:main\(home)/data/volume"])
        #expect(later.problems == [])
    }

    @Test func restoredFilesDoNotInheritTheACLOfTheirParent() async throws {
        try configure("every: 1d")
        _ = try await take("--init")
        let setfacl = """
            import os, struct
            entries = [(1, 7, -1), (2, 7, 700), (4, 5, -1), (16, 7, -1), (32, 0, -1)]
            os.setxattr(".", "system.posix_acl_default", struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *e) for e in entries))
            """
        try await host.sh("python3 -c '\(setfacl)'")
        try await host.succeed("restore --copy a")
        try await host.succeed("switch --copy a")
        #expect(try await !host.sh("ls -ld data data/value").contains("+"))
    }

    @Test func changedPathIsNamedAndMakesABackupDue() async throws {
        try configure("every: 1d")
        _ = try await take("--init")
        try await host.sh("cp -a data other")
        try host.configure("{files: {path: other, restic: \(repository("east"))}, take: {every: 1d}}")
        #expect(try await judge().findings.map(\.id.rawValue) == ["setting-differs:main.origin"])
        await host.fail("test", with: "is a backup of \(home)/data")
        _ = try await take("--if-due")
        #expect(try await host.succeed("take --if-due")["backup"] == nil)
    }

    @Test func dumpBringsItsRolesToANewServer() async throws {
        let disk = try SmallDisk(at: home, size: "1g")
        defer { disk.remove() }
        let bin = try await host.sh("ls -d /usr/lib/postgresql/*/bin | tail -1")
        let owner = "setpriv --reuid postgres --regid postgres --clear-groups"
        // It writes "$ 0,99", which the C locale reads as 99 dollars.
        try await host.sh("locale -a | grep -qx es_AR.utf8 || localedef --no-archive -i es_AR -f UTF-8 es_AR.UTF-8")
        let options = "-c listen_addresses= -k \(home) -c fsync=off -c lc_monetary=es_AR.UTF-8"
        let start = try host.scratch.script(
            "start",
            "\(owner) \(bin)/pg_ctl -D \(home)/pg -l \(home)/log -o '\(options)' start"
        )
        let stop = try host.scratch.script("stop", "\(owner) \(bin)/pg_ctl -D \(home)/pg stop")
        defer { _ = try? Program(stop) }
        let (create, psql) = ("\(owner) \(bin)/initdb -N -E UTF8 pg; \(start)", "psql -XAt -h $PWD -U postgres")
        try await host.sh(
            """
            chown postgres .; echo secret >password; echo host=$PWD user=postgres >dsn; \(create)
            \(psql) -c "CREATE ROLE app LOGIN PASSWORD 'x'" -c 'CREATE DATABASE shop OWNER app'
            \(psql) -U app shop -c 'CREATE TABLE orders AS SELECT generate_series(1, 100)'
            \(psql) shop -c 'CREATE TABLE signs AS SELECT chr(165) AS yen, 0.99::money AS price' -c 'ALTER DATABASE shop SET client_encoding = SJIS'
            \(psql) -c "ALTER DATABASE shop SET timezone = 'Asia/Tokyo'"
            \(psql) shop -c 'CREATE MATERIALIZED VIEW opening AS SELECT to_timestamp(0)::time'
            \(psql) shop -c "CREATE FUNCTION known(int) RETURNS bool LANGUAGE sql AS 'SELECT count(*) > 0 FROM public.orders'" \
                -c 'CREATE TABLE refunds (id int CHECK (known(id)))' -c 'INSERT INTO refunds SELECT generate_series(1, 2000)'
            \(psql) -c 'ALTER DATABASE shop SET default_transaction_read_only = on'
            """
        )
        try host.scratch.write(
            "agent.yaml",
            """
            controllers: []
            state_dir: state
            runtime_dir: run
            databases:
              main: {dsn_file: dsn, server: {application: shop, data: pg, programs: \(bin), start: [\(start)], stop: [\(stop)]}}
            backups:
              main:
                restic: \(repository("east"))
                restore: {replaces: main, database: shop, programs: \(bin), scratch: \(home)}
                take: {every: 10m}
            """
        )
        let name = try await take("--init")
        #expect(try await host.succeed("test")["comparison"] == "matches production")

        // pg_dump fails after it has written the schema.
        let file = try await host.sh("\(psql) shop -c \"SELECT pg_relation_filepath('orders')\"")
        try await host.sh("\(stop); rm pg/\(file); \(start)")
        await host.fail("take", with: "orders")

        try await host.sh("\(stop); rm -r pg state .holdfast-access-*; \(create)")
        #expect(try await host.succeed("restore")["backup"] == name)
        try await host.succeed("switch")
        #expect(try await host.sh("\(psql) -U app shop -c 'SELECT count(*) FROM orders'") == "100")
        #expect(try await host.sh("\(psql) shop -c 'SELECT ascii(yen), price::numeric FROM signs'") == "165|0.99")
        #expect(try await host.sh("\(psql) shop -c 'TABLE opening'") == "09:00:00")
    }
}
