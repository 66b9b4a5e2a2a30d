import Foundation
import TestSupport
import Testing

/// Shell scripts for a MongoDB in `data`. It takes further options from the file `options`.
enum TestedMongoDB {
    static let programs: String = repositoryFile(".build/mongodb/bin").path
    static let isInstalled: Bool = FileManager.default.fileExists(atPath: "\(programs)/mongod")

    static let uri: String = #""mongodb://$(echo $PWD/sockets/m.sock | sed s,/,%2F,g)/?directConnection=true""#
    static let read: String = "print(shop.shown.findOne().value)"

    static let start: String = """
        grep -qsF "$PWD" /proc/$(cat pid 2>/dev/null || echo 0)/cmdline && exit
        setsid timeout 600 sh -c 'echo $$ >pid; exec "$@"' sh setpriv --reuid nobody --regid nogroup --clear-groups mongod \
            --dbpath=$PWD/data --unixSocketPrefix=$PWD/sockets $(cat options || echo --bind_ip=$PWD/sockets/m.sock) >log 2>&1 &
        until \(run("")) >/dev/null 2>&1; do kill -0 $! || { cat log; exit 1; }; sleep 0.05; done
        """

    static func settings(in directory: String, adding keys: String = "") -> String {
        "{\(keys)address: \(directory)/sockets/m.sock, data: data, user: nobody, stop: [\(directory)/stop], start: [\(directory)/start]}"
    }

    /// The script must not contain a single quote.
    static func run(_ script: String, at uri: String = uri) -> String {
        "mongo --quiet \(uri) $(cat login 2>/dev/null) --eval 'const shop = db.getSiblingDB(\"shop\"); \(script); quit()'"
    }
}

/// What the contract suites do not cover: taking dumps, logins, replica sets, and the guards of a switch.
@Suite(.enabled(if: TestedMongoDB.isInstalled, "MongoDB is not installed, because there is no micromamba"))
struct MongoDBTests {
    @Test func takenDumpReplacesAReplicaSetThatThenTakesWrites() async throws {
        try await withTakingHost { host in
            let password: String = #" a$b"c: #d\"#
            try await js(
                #"db.getSiblingDB("admin").createUser({user: "boss", pwd: " a$b\"c: #d\\", roles: ["root"]})"#,
                on: host
            )
            try await js(
                #"db.getSiblingDB("admin").createUser({user: "test", pwd: "test", roles: ["root"]})"#,
                on: host
            )
            try host.scratch.write("secret", "\(password)\n")
            try await host.sh("echo -u test -p test --authenticationDatabase admin >login")
            try await replicate(host, options: "--keyFile=$PWD/key")
            await host.fail("take --init", with: "cannot log in")
            try configure(host, adding: "username: boss, password_file: secret, ")
            try await js(Self.awkwardData, on: host)
            try await host.succeed("take --init")
            #expect(
                try await host.succeed(#"test --query 'shop.old {"n": "text"}' --query shop.expired"#)["rehearsal"]
                    == "passed"
            )

            try await js(
                #"shop.kept.updateOne({}, {$set: {value: "bad"}}); db.getSiblingDB("new").c.insertOne({})"#,
                on: host
            )
            await host.fail("restore --copy a", with: "would remove the database new")
            try await js(#"db.getSiblingDB("new").dropDatabase()"#, on: host)
            try await host.succeed("restore --copy a")
            // The copy has the older password, without which its set cannot be initiated.
            try await js(#"db.getSiblingDB("admin").changeUserPassword("boss", "newer")"#, on: host)
            try await host.sh("mv secret older; echo newer >secret")
            await host.fail("switch --copy a", with: "cannot log in")
            try await host.sh("cp older secret")
            try await host.succeed("switch --copy a")
            #expect(try await js(TestedMongoDB.read, on: host) == "good")
            #expect(
                try await js("print(shop.kept.insertOne({}).acknowledged, rs.conf().members.length)", on: host)
                    == "true 1"
            )
            let features: String =
                "db.adminCommand({getParameter: 1, featureCompatibilityVersion: 1}).featureCompatibilityVersion"
            #expect(try await js("print(\(features).version)", on: host) == "7.0")
            try await host.sh("echo newer >secret")
            try await host.succeed("undo --copy a")
            try await js(#"db.getSiblingDB("admin").changeUserPassword("boss", " a$b\"c: #d\\")"#, on: host)
            try await host.sh("cp older secret")
            #expect(try await js(TestedMongoDB.read, on: host) == "bad")

            try await host.succeed("discard --copy a --delete-kept")
            try await host.succeed("take")
            try await host.succeed("restore --copy a")
            try await js(#"rs.add({host: "127.0.0.1:1", priority: 0, votes: 0})"#, on: host)
            await host.fail("switch --copy a", with: "its replica set has 2 members")
            try await host.succeed("discard --copy a")
            try await host.succeed("take")
            try await host.sh("./stop")
            await host.fail(
                "restore --copy b",
                ["HOLDFAST_PRECEDES_SWITCH": "true"],
                with: "its replica set has 2 members"
            )
        }
    }

    @Test func initFindsHowToRestartAServerWithoutAUnit() async throws {
        try await TestedSource.mongodb.withHost { host in
            let holdfast: String = #""$(dirname "$(readlink /proc/$PPID/exe)")/holdfast""#
            let server: String = "--engine mongodb --engine-setting address=$PWD/sockets/m.sock"
            try await host.sh(TestedSource.mongodb.write("good"))
            try await host.sh(
                "RESTIC_CACHE_DIR=$PWD/cache \(holdfast) init --repository $PWD/backups --allow-local --backup-only \(server)"
            )
            #expect(try await host.sh("\(holdfast) drill run shop.yaml weekly").contains("passed"))
            try await host.sh(
                "\(TestedSource.mongodb.write("bad")); \(holdfast) run shop.yaml restore; cp data/mongod.lock pid"
            )
            #expect(try await js(TestedMongoDB.read, on: host) == "good")
            #expect(try await host.sh("stat -c %U /proc/$(cat pid)") == "nobody")
        }
    }

    @Test func writesDuringAStandaloneDumpFailItsDrill() async throws {
        try await withTakingHost { host in
            try await host.succeed("take --init")
            try await host.succeed("test")
            let dumper: String = "\(TestedMongoDB.programs)/mongodump"
            let write: String = "cd \(host.scratch.path); \(TestedMongoDB.run("shop.kept.insertOne({})"))"
            try await host.sh("mkdir bin")
            _ = try host.scratch.script("bin/mongodump", "\(dumper) \"$@\"; { \(write); } >&2")
            try await host.succeed("take", ["PATH": "\(host.scratch.path)/bin:\(RestoreHost.path)"])
            await host.fail("test", with: "values-altered:mongodb.oplog")
            try await js("shop.kept.createIndex({value: 1})", on: host)
            let change: String = write.replacing("insertOne({})", with: "hideIndex({value: 1})")
            _ = try host.scratch.script("bin/mongodump", "\(dumper) \"$@\"; { \(change); } >&2")
            await host.fail(
                "take",
                ["PATH": "\(host.scratch.path)/bin:\(RestoreHost.path)"],
                with: "altered during the dump"
            )
        }
    }

    /// On a replica set, the dump and its fingerprints are taken while documents change.
    @Test(arguments: [false, true]) func fingerprintsShowWhatALoadChanges(isReplicated: Bool) async throws {
        try await withTakingHost { host in
            if isReplicated { try await replicate(host, options: "") }
            try await js(
                """
                shop.items.insertMany([{n: 1, tags: ["a"]}, {n: NumberLong(2)}]); shop.items.createIndex({n: 1}, {unique: true});
                shop.createCollection("ring", {capped: true, size: 4096}); shop.ring.insertOne({})
                """,
                on: host
            )
            let writer: String = TestedMongoDB.run(
                #"while (!shop.done.findOne()) { shop.busy.insertOne({}); shop.busy.updateOne({}, {$inc: {n: 1}}); sleep(1); }"#
            )
            if isReplicated {
                try await js("shop.busy.insertOne({})", on: host)
                try await host.sh("setsid \(try host.scratch.script("writer", writer)) >/dev/null 2>&1 &")
            }
            try await host.succeed("take --init")
            try await js("shop.done.insertOne({})", on: host)
            try await host.sh("./stop")
            let count: Int = isReplicated ? 4 : 3
            #expect(try await host.succeed("test").text.contains("documents of \(count) of \(count) collections"))

            let change: String = TestedMongoDB.run(
                #"shop.kept.updateOne({}, {$set: {value: "x"}}); shop.items.dropIndexes(); shop.shown.drop()"#,
                at: #""${1#--uri=}""#
            )
            try await host.sh("mkdir bin")
            _ = try host.scratch.script(
                "bin/mongorestore",
                "\(TestedMongoDB.programs)/mongorestore \"$@\" && \(change)"
            )
            let drill = await host.attempt("test", ["PATH": "\(host.scratch.path)/bin:\(RestoreHost.path)"])
            for name in ["values-altered:shop.kept", "values-altered:shop.items", "data-missing:shop.shown"] {
                #expect(drill.end != .exited(0) && drill.text.contains(name), "\(drill.text)")
            }
        }
    }

    @Test func archiveOfAnotherJobIsProvenOnlyByItsOplog() async throws {
        try await TestedSource.mongodb.withHost { given in
            var host: RestoreHost = given
            host.overrides = ""
            let dump: String = "mongodump --quiet --uri=\(TestedMongoDB.uri) --archive=backups/1.archive"
            try await host.sh("\(dump) --db=shop")
            await host.fail("test", with: "not of the whole server")
            try await host.sh(dump)
            await host.fail("test", with: "rows-omitted:mongodb.archive")
            try await replicate(host, options: "--logpath=$PWD/data/journal/log")
            try await host.sh("rm backups/*; \(dump) --oplog")
            await host.fail("test", with: "the server needs")
            try await host.sh("./stop; sed -i 's/--logpath=[^ ]*//' options; ./start")
            try await js("while (!db.isMaster().ismaster) sleep(50)", on: host)
            try await host.succeed("test")
            // As after a failure, it ends properly with its last collection.
            let cut: String =
                #"d = open("backups/1.archive", "rb").read(); end = d.rindex(b"\x08EOF\0\1", 0, -40) + 24"#
            try await host.sh(
                #"python3 -c '\#(cut); open("backups/1.archive", "wb").write(d[:end])'; touch -d '-1 hour' backups/*"#
            )
            #expect(try await host.judge().problems.first?.contains("it is truncated") == true)
        }
    }

    @Test func serverOnAnotherDirectoryIsNeitherDumpedNorReplaced() async throws {
        try await withTakingHost { host in
            try await host.sh("install -d -o nobody other; sed -i 's/data: data/data: other/' agent.yaml")
            await host.fail("take --init", with: "does not use")
            try configure(host)
            try await host.succeed("take --init")
            try await host.succeed("restore --copy a")
            try await host.sh("sed -i 's/m.sock/other.sock/' agent.yaml")
            await host.fail("switch --copy a", with: "does not answer at")
        }
    }

    private func withTakingHost(_ test: (RestoreHost) async throws -> Void) async throws {
        try await TestedSource.mongodb.withHost { given in
            var host: RestoreHost = given
            host.overrides = ""
            try await host.sh("echo secret > password")
            try configure(host)
            try await test(host)
        }
    }

    private func configure(_ host: RestoreHost, adding keys: String = "") throws {
        let path: String = host.scratch.path
        try host.configure(
            """
            {mongodb: \(TestedMongoDB.settings(in: path, adding: keys)), take: {}, restic: {repository: \(path)/backups, \
            password_file: password, environment: {RESTIC_CACHE_DIR: \(path)/cache}}}
            """
        )
    }

    private func replicate(_ host: RestoreHost, options: String) async throws {
        let port: String = try await host.sh(
            #"python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'"#
        )
        try await host.sh(
            """
            ./stop; openssl rand -hex 32 | install -o nobody -m 600 /dev/stdin key
            echo --bind_ip=127.0.0.1,$PWD/sockets/m.sock --port=\(port) --replSet=shop \(options) \
                --setParameter=ttlMonitorEnabled=false --setParameter=shutdownTimeoutMillisForSignaledShutdown=0 >options
            ./start
            """
        )
        try await js(
            #"rs.initiate({_id: "shop", members: [{_id: 0, host: "127.0.0.1:\#(port)"}]}); while (!db.isMaster().ismaster) sleep(50)"#,
            on: host
        )
    }

    @discardableResult
    private func js(_ script: String, on host: RestoreHost) async throws -> String {
        try await host.sh(TestedMongoDB.run(script))
    }

    /// Settings that are not the default, a document that is older than its validator, one that has expired, and a time series.
    private static let awkwardData: String = """
        db.adminCommand({setDefaultRWConcern: 1, defaultReadConcern: {level: "majority"}});
        db.adminCommand({setFeatureCompatibilityVersion: "7.0", confirm: true});
        shop.kept.updateOne({}, {$set: {value: "good"}});
        shop.old.insertOne({n: "text"}); shop.runCommand({collMod: "old", validator: {n: {$type: "int"}}});
        shop.expired.insertOne({at: new Date(0)}); shop.expired.createIndex({at: 1}, {expireAfterSeconds: 1});
        shop.createCollection("series", {timeseries: {timeField: "at"}}); shop.series.insertOne({at: new Date()})
        """
}
