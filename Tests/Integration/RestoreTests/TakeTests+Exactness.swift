import Host
import TestSupport
import Testing

@testable import Driver

/// A restored directory equals its backup, and its SQLite databases are consistent.
extension TakeTests {
    /// Runs the script before or after each restic whose arguments match the pattern.
    private func intercept(_ pattern: String, before: String = ":", after: String = ":") throws {
        _ = try host.scratch.script(
            "bin/restic",
            """
            case "$*" in \(pattern)) ;; *) exec /usr/bin/restic "$@";; esac
            for word; do case $word in --target=*) copy=${word#--target=}\(home)/data;; esac; done
            (cd \(home); \(before)) >/dev/null; /usr/bin/restic "$@" || exit; cd \(home); \(after)
            """
        )
    }

    @Test func databasesComeBackWholeWhateverResticHasRead() async throws {
        try configure("every: 1d")
        let (deep, keep): (String, String) = ("data/a/b/c/d/app", "-cmd '.dbconfig no_ckpt_on_close on'")
        try await host.sh(
            """
            mkdir -p data/a/b/c/d; sqlite3 \(keep) \(deep) 'PRAGMA journal_mode = wal; CREATE TABLE t AS SELECT 1 AS a'
            chown daemon:bin \(deep)*; chmod 2640 \(deep); ln \(deep) data/alias
            python3 -c 'import os; os.setxattr("\(deep)", "user.note", b"kept")'
            """
        )
        // restic reads a torn file, and the application creates another database meanwhile.
        let tear: String = "echo torn | dd of=\(deep) bs=1 seek=100 conv=notrunc status=none"
        let create: String = "sqlite3 data/new.db 'CREATE TABLE t (a)'"
        try intercept(
            "backup*\\ \(home)/data\\ *",
            before: "\(tear); \(create)",
            after: "sqlite3 data/new.db 'INSERT INTO t VALUES (2)'"
        )
        let name: String = try await take("--init")
        #expect(try host.copies == [])
        func expectWhole(_ copy: String) async throws {
            let files: String = "cd \(copy); ls a/b/c/d; stat -c '%U:%G %a %h' alias"
            let attribute: String = #"python3 -c 'import os; print(os.getxattr("alias", "user.note").decode())'"#
            let rows: String = "sqlite3 a/b/c/d/app 'SELECT a FROM t'; sqlite3 new.db 'SELECT a FROM t'"
            #expect(
                try await host.sh("{ \(files); \(attribute); \(rows); } | xargs") == "app daemon:bin 2640 2 kept 1 2"
            )
        }
        try await host.succeed("test")
        try await expectWhole(try #require(try await host.succeed("restore")["connection"]))

        // As in the guide.
        try host.scratch.write(
            "by-hand",
            #"""
            for id in $(\#(restic("east")) snapshots --json --tag holdfast-data,backup=\#(name) | grep -oP '"short_id":"\K\w+'); do
                \#(restic("east")) restore $id --target restored
            done
            for copies in restored\#(home)/data.holdfast-*@_sqlite*; do
                find "$copies" -type f -printf '%P\0' | while IFS= read -rd '' path; do
                    file=restored/$path
                    [ ! -f "$file" ] || { cat "$copies/$path" >"$file" && rm -f "$file"-{wal,shm,journal}; }
                done
            done
            """#
        )
        try await host.sh("bash -e by-hand")
        try await expectWhole("restored\(home)/data")
    }

    @Test func corruptDatabaseIsBackedUpAndFailsTheDrill() async throws {
        try configure("every: 1d")
        try await host.sh(
            "sqlite3 data/app.db 'CREATE TABLE t (a)'; echo damage | dd of=data/app.db bs=4096 seek=1 conv=notrunc"
        )
        _ = try await take("--init")
        await host.fail("test", with: "--override values-altered:main/app.db")
        let copy = try #require(try await host.succeed("restore --override values-altered:main/app.db")["connection"])
        try await host.sh("diff -r data \(copy)")
    }

    @Test func writtenDatabaseWithoutACopyIsAFinding() async throws {
        try configure("every: 1d")
        // An encrypted database has no header, but its WAL has.
        try intercept(
            "backup*",
            after: #"head -c 4096 /dev/urandom >data/app.db; printf '\067\177\006\202' >data/app.db-wal"#
        )
        _ = try await take("--init")
        #expect(try await judge().findings.map(\.id.rawValue) == ["values-altered:main/app.db"])
        await host.fail("restore --copy a", with: "--override values-altered:main/app.db")
    }

    @Test func copiesNeedRoomButDoNotCountAsData() async throws {
        try await host.sh("mkdir disk")
        let disk = try SmallDisk(at: "\(home)/disk", size: "4m")
        defer { disk.remove() }
        try await host.sh("mkdir disk/data disk/state; ln -s disk/state state")
        try await host.sh("sqlite3 disk/data/app.db 'CREATE TABLE t AS SELECT randomblob(1000000)'")
        try host.configure("{files: {path: disk/data, restic: \(repository("east"))}, take: {}}")
        _ = try await take("--init")
        let size: UInt64 = try #require(UInt64(try await host.sh("stat -c %s disk/data/app.db")))
        #expect(try await judge().points.map(\.bytes) == [Restic.size(files: 1, bytes: size)])
        try await host.sh("head -c 2200000 /dev/zero >disk/filler")
        await host.fail("take", with: "consistent copies of the SQLite databases app.db need")
    }

    @Test func eachDifferenceFromTheBackupIsAFinding() async throws {
        try host.configure("{files: {path: data, restic: \(repository("east"))}, take: {}, ignore: [cache]}")
        try await host.sh("cd data; mkdir cache gone more; touch cache/1 gone/1 mode owner size type; ln -s a link")
        _ = try await take("--init")
        let damage: String =
            "cd $copy; rm -r cache/1 gone type; chmod u+s mode; chgrp 7 owner; echo >size; mkdir type; ln -sfn b link; touch more/1"
        try intercept("*restore*", after: damage)
        let names: [String] = [
            "data-missing:main/gone", "values-altered:main/link", "values-altered:main/more",
            "values-altered:main/size",
            "values-altered:main/type", "attributes-lost:main/mode", "attributes-lost:main/owner",
        ]
        await host.fail("test", with: "--override \(names.joined(separator: ",")),")
    }

    @Test(arguments: [1, 2]) func generatedTreeIsRestoredExactlyOrTheDrillFails(seed: Int) async throws {
        try configure("")
        try host.scratch.write("tree.py", Self.treeTool)
        try await host.sh("python3 tree.py create data \(seed)")
        let original: String = try await host.sh("python3 tree.py digest data")
        _ = try await take("--init")
        try await host.sh("mv data lost")
        let copy = try #require(try await host.succeed("restore")["connection"])
        #expect(try await host.sh("python3 tree.py digest \(copy)") == original)
        try await host.succeed("test")
        for fault in 1...4 {
            try intercept("*restore*", after: "python3 tree.py damage $copy \(seed * 4 + fault)")
            await host.fail("test", with: "--override ")
        }
    }

    private static let treeTool: String = #"""
        import hashlib, os, random, sqlite3, stat, sys
        action, top = sys.argv[1], os.fsencode(sys.argv[2])
        random.seed(int((sys.argv + ["0"])[3]))
        PIECES = [b"a", b" ", b"\n", b"\\", b'"', b"{", b"}", b"*", b"?", b"%41", b"#", b"-wal", b".db", b"\xe4", b"\xf6", b"\xe2\x82",
                  "\u00e4".encode(), "a\u0308".encode(), "\ufffd".encode(), "\U0001f600".encode(), b"\x01", b"x" * 80]
        def entries():
            return sorted(os.path.join(path, name) for path, dirs, files in os.walk(top) for name in dirs + files)
        if action == "create":
            directories, files = [top], []
            for _ in range(400):
                path = os.path.join(random.choice(directories), b"".join(random.choices(PIECES, k=random.randint(1, 3))))
                if os.path.lexists(path) or len(path) > 1500: continue
                kind = random.choice(["dir", "file", "file", "sparse", "link", "hard", "fifo", "sqlite"])
                if kind == "dir": os.mkdir(path); directories.append(path)
                elif kind == "link": os.symlink(random.choice(["..", "gone", "a\nb", "\u00e4", '"}']), path)
                elif kind == "hard" and files: os.link(random.choice(files), path)
                elif kind == "fifo": os.mkfifo(path)
                elif kind == "sqlite":
                    db = sqlite3.connect("new.db")
                    db.executescript(f"""PRAGMA synchronous = off; PRAGMA page_size = {random.choice([512, 4096, 65536])};
                        PRAGMA journal_mode = {random.choice(["wal", "delete"])}; CREATE TABLE t AS SELECT {random.random()}""")
                    db.close()
                    os.rename("new.db", path)
                else:
                    with open(path, "wb") as file:
                        if kind == "sparse": file.seek(200_000)
                        file.write(random.randbytes(random.choice([0, 1, 512, 5000])))
                    files.append(path)
                os.lchown(path, random.choice([0, 1, 70_000]), random.choice([0, 2, 70_001]))
                if kind != "link": os.chmod(path, random.randrange(0o10000))
            # SQLite would take these for journals.
            for path in entries():
                if path.endswith(b"-wal") and os.path.lexists(path[:-4]) and os.path.isfile(path): os.unlink(path)
        elif action == "digest":
            digest = hashlib.sha256()
            for path in entries():
                s = os.lstat(path)
                content = open(path, "rb").read() if stat.S_ISREG(s.st_mode) else stat.S_ISLNK(s.st_mode) and os.readlink(path)
                digest.update(repr((path[len(top):], s.st_mode, s.st_uid, s.st_gid, s.st_nlink, s.st_mtime_ns, content)).encode())
            print(digest.hexdigest())
        else:
            path = random.choice([path for path in entries() if stat.S_ISREG(os.lstat(path).st_mode)])
            [os.unlink, lambda p: os.chown(p, 5, -1), lambda p: os.chmod(p, os.stat(p).st_mode ^ 0o2000),
             lambda p: os.truncate(p, os.stat(p).st_size + 1)][int(sys.argv[3]) % 4](path)
        """#
}
