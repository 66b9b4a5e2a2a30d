import BackupStorage
import DatabaseKinds
import Domain
import Driver
import DumpDriver
import Host
import Ports
import PostgresEngine
import TestSupport
import Testing

@testable import MongoDBDriver
@testable import MySQLDriver

/// Every engine probes, dumps, loads and counts, on the host and in a container.
@Suite(.serialized) struct EngineContractTests {
    private static let names: [String] = DatabaseKinds.engines.map { $0.name }
        .filter { $0 != MongoDBServer.name || TestedMongoDB.isInstalled }

    @Test(arguments: names, [false, true])
    func dumpLoadsIntoAnEqualServer(name: String, isContainer: Bool) async throws {
        let type = try #require(DatabaseKinds.engines.first { $0.name == name })
        let tested = try #require(TestedEngine.all[name], "add \(name) to TestedEngine")
        let (source, target) = (try await TestedPlace(isContainer), try await TestedPlace(isContainer))
        defer { for site in [source, target] { site.remove() } }
        try await source.place.patient.script("set -e; cd \(source.home); \(tested.start(isContainer))")
        let server = isContainer ? try await type.init(in: source.place) : tested.onHost(source.place, source.home)

        guard case .exact(let settings) = try await server.probe(data: "\(source.home)/data") else {
            Issue.record("a plain server has an obstacle")
            return
        }
        let counts = try await server.count()
        #expect(counts[tested.table] == 3)

        // A saver may give up, and run the program again.
        let file = source.host.scratch.file("dump")
        let record = try await server.dump { program async throws(PortError) in
            var command = program
            let line = ShellText.line(program.arguments)
            command.arguments = ["sh", "-c", "\(line) 2>/dev/null | head -c 1 >/dev/null; \(line) >\(file)"]
            _ = try await BackupTool(command).output(atMost: 0)
        }
        #expect(record.isConsistent)

        let data = "\(target.home)/data"
        try await target.place.run(["mkdir", "-m", "700", data])
        #expect(
            try await type.load(BackupStream(path: file), into: data, settings: settings, in: target.place) == counts
        )
        #expect(try await target.place.script(#"grep -ls "$1/[d]ata" /proc/[0-9]*/cmdline || :"#, target.home).isEmpty)

        await #expect(throws: PortError.self, "the failure of the saver") {
            try await server.dump { _ throws(PortError) in throw PortError(.unavailable, "the storage is gone") }
        }
    }
}

/// A server with one table of three rows.
private struct TestedEngine {
    let table: String
    /// A script that creates it in `data`, and writes `pid`. In a container, it listens where an official image does.
    let start: @Sendable (_ isContainer: Bool) -> String
    /// Given the place, and the directory in which it was started.
    let onHost: @Sendable (Place, String) -> any DumpEngine

    static let all: [String: TestedEngine] = [
        "postgres": TestedEngine(table: "shop.public.kept") { isContainer in
            """
            export PGHOST=\(isContainer ? "/run/postgresql" : "$PWD") PGUSER=postgres
            initdb -N -U postgres -A trust data >log
            pg_ctl -s -D data -l log -o "-k $PGHOST -c listen_addresses= -c fsync=off" start; head -1 data/postmaster.pid >pid
            psql -qc 'CREATE DATABASE shop' -c '\\connect shop' -c 'CREATE TABLE kept AS SELECT generate_series(1, 3)'
            """
        } onHost: { place, home in
            PostgresEngine(at: place.preparing("export PGHOST=\(home) PGUSER=postgres"))
        },
        "mysql": TestedEngine(table: "shop.kept") { isContainer in
            """
            server="--no-defaults --datadir=$PWD/data --tmpdir=$PWD --innodb-log-file-size=8M --innodb-buffer-pool-size=16M"
            socket=--socket=\(isContainer ? "/run/mysqld" : "$PWD")/mysqld.sock
            mariadb-install-db $server --skip-test-db --skip-name-resolve --auth-root-authentication-method=normal >log
            setsid timeout 600 mariadbd $server $socket --pid-file=$PWD/pid --skip-networking >log 2>&1 &
            until mariadb --no-defaults $socket -uroot -e 'DO 0' 2>/dev/null; do kill -0 $!; sleep 0.05; done
            mariadb --no-defaults $socket -uroot -e 'CREATE DATABASE shop; USE shop; CREATE TABLE kept SELECT * FROM seq_1_to_3'
            """
        } onHost: { place, home in
            let login = ["--no-defaults", "--user=root", "--socket=\(home)/mysqld.sock"]
            return MySQLServer(place: place, flavor: .init(isMariaDB: true), login: login)
        },
        "mongodb": TestedEngine(table: "shop.kept") { isContainer in
            let shell = { TestedMongoDB.run($0, at: isContainer ? "127.0.0.1" : TestedMongoDB.uri) }
            return """
                mkdir data sockets
                setsid timeout 600 mongod --dbpath=$PWD/data --unixSocketPrefix=$PWD/sockets --pidfilepath=$PWD/pid \
                    --bind_ip=\(isContainer ? "127.0.0.1" : "$PWD/sockets/m.sock") >log 2>&1 &
                until \(shell("")) >/dev/null 2>&1; do kill -0 $!; sleep 0.05; done
                \(shell("shop.kept.insertMany([{}, {}, {}])"))
                """
        } onHost: { place, home in
            MongoDBServer(at: place, address: "\(home)/sockets/m.sock")
        },
    ]
}

/// A directory of the host, or namespaces that share no processes, network, `/tmp` or `/run` with it.
private struct TestedPlace {
    let host: RestoreHost
    let place: Place
    /// The directory of its user, as its programs see it.
    let home: String

    init(_ isContainer: Bool) async throws {
        host = try RestoreHost()
        home = isContainer ? "/tmp/home" : host.scratch.file("home")
        let path = try await host.sh("ls -d /usr/lib/postgresql/*/bin | tail -1") + ":/usr/bin:/bin"
        let user = [
            "setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "env", "-i", "--chdir=/", "HOME=\(home)",
        ]
        guard isContainer else {
            try await host.sh("chmod 755 .; install -d -o nobody home")
            var own = Place(named: "host", launcher: user + ["PATH=\(path):\(TestedMongoDB.programs)"])
            own.environment["TMPDIR"] = home
            place = own
            return
        }
        let entry = """
            mount -t tmpfs run /run; mkdir -m 777 /run/postgresql /run/mysqld /run/mongodb; ip link set lo up
            [ ! -d "$0" ] || mount --bind "$0/.." /run/mongodb
            mount -t tmpfs tmp /tmp; install -d -o nobody \(home); echo >&3; exec sleep 600
            """
        let pid = try await host.sh(
            """
            mkfifo started
            setsid unshare --mount --net --pid --kill-child --mount-proc sh -ec '\(entry)' \(TestedMongoDB.programs) >log 2>&1 3>started &
            read -r _ <started; echo $! >holder; cat /proc/$!/task/$!/children
            """
        )
        let entering = ["nsenter", "--target=\(pid)", "--mount", "--net", "--pid"]
        place = Place(named: "container", launcher: entering + user + ["PATH=\(path):/run/mongodb/bin"])
    }

    func remove() {
        let script = """
            cd "$0"; [ ! -e holder ] || { kill -KILL $(cat holder); exit; }
            pid=$(cat home/pid) && kill $pid && while grep -qs . /proc/$pid/cmdline; do sleep 0.05; done
            """
        _ = try? Program("sh", "-c", script, host.scratch.path)
    }
}
