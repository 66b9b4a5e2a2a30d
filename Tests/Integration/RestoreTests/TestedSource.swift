import Foundation
import TestSupport

/// A backup source for the contract suite. Its production, in `data`, holds one value. The properties are shell scripts.
enum TestedSource: CaseIterable {
    case tar, restic, mariadb, mongodb
    /// MariaDB behind the example program.
    case command

    /// ``MongoDBTests`` shows a notice if that one is missing.
    static var installed: [TestedSource] { allCases.filter { $0 != .mongodb || TestedMongoDB.isInstalled } }

    /// Runs the test on a host whose production is empty.
    func withHost(_ test: (RestoreHost) async throws -> Void) async throws {
        var host = try RestoreHost()
        let disk = try SmallDisk(at: host.scratch.path, size: "1g")
        defer { disk.remove() }
        try host.configure(definition(in: host.scratch.path))
        let enter: String = "cd \(host.scratch.path)\n"
        _ = try host.scratch.script("start", enter + (self == .mongodb ? TestedMongoDB.start : Self.startServer))
        let stop: String = try host.scratch.script("stop", enter + Self.stopServers)
        defer { _ = try? Program(stop, "pid data.*/pid") }
        try await host.sh("mkdir backups; \(setUp)")
        host.overrides = overrides
        try await test(host)
    }

    var read: String {
        if self == .mongodb { return TestedMongoDB.run(TestedMongoDB.read) }
        return isDatabase ? "\(Self.client) -e 'SELECT value FROM shop.shown'" : "cat data/value"
    }

    func read(at connection: String) -> String {
        if self == .mongodb {
            return TestedMongoDB.run(TestedMongoDB.read, at: String(connection.dropFirst("mongosh ".count)))
        }
        return isDatabase ? "\(connection) -Ne 'SELECT value FROM shown'" : "cat \(connection)/value"
    }

    func write(_ value: String) -> String {
        if self == .mongodb { return TestedMongoDB.run(#"shop.kept.updateOne({}, {$set: {value: "\#(value)"}})"#) }
        return isDatabase
            ? "\(Self.client) -e \"UPDATE shop.kept SET value = '\(value)'\"" : "echo \(value) > data/value"
    }

    /// A backup at noon UTC on that day of January 2020.
    func backUp(day: Int) -> String {
        let date: String = "touch -d 2020-01-0\(day)T12:00:00Z backups/\(day).*"
        let dump: String = "mysqldump --no-defaults --socket=$PWD/socket --all-databases --single-transaction"
        return switch self {
        case .tar: "tar -czf backups/\(day).tar.gz -C data .; \(date)"
        case .restic: "TZ=Asia/Kolkata \(Self.resticCommand) backup --time '2020-01-0\(day) 17:30:00' $PWD/data"
        case .mongodb:
            "mongodump --quiet --uri=\(TestedMongoDB.uri) --gzip --archive=backups/\(day).archive.gz; \(date)"
        case .mariadb, .command: "\(dump) | gzip -1 > backups/\(day).sql.gz; \(date)"
        }
    }

    /// Damages the backup of the second day, without changing its time.
    var damage: String {
        self == .restic
            ? "rm $(ls -S backups/data/*/* | head -n 1)"
            : "truncate -s -100 backups/2.*; touch -d 2020-01-02T12:00:00Z backups/2.*"
    }

    var passingQuery: String { self == .mongodb ? "shop.shown" : isDatabase ? "SELECT count(*) FROM shown" : "val*" }
    var failingQuery: String {
        self == .mongodb
            ? #"shop.shown {"value": 0}"# : isDatabase ? "SELECT count(*) FROM shown WHERE false" : "missing"
    }

    /// What its dumps need to be accepted.
    var overrides: String { self == .mongodb ? " --override rows-omitted:mongodb.archive" : "" }

    /// The settings for the server of ``mariadb``.
    static func mysql(in directory: String) -> String {
        """
        {database: shop, socket: socket, data: data, stop: [\(directory)/stop], start: [\(directory)/start], \
        server_options: [\(small.replacing(" ", with: ", "))]}
        """
    }

    private var isDatabase: Bool { self == .mariadb || self == .command }

    private func definition(in directory: String) -> String {
        let example: URL = repositoryFile("deploy/examples/mysql-dumps")
        return switch self {
        case .tar: "{files: {path: data, tar: {directory: backups}}}"
        case .restic:
            """
            {files: {path: data, restic: {repository: \(directory)/backups, password_file: password, \
            environment: {RESTIC_CACHE_DIR: \(directory)/cache}}}}
            """
        case .mariadb: "{directory: backups, mysql: \(Self.mysql(in: directory))}"
        case .mongodb: "{directory: backups, mongodb: \(TestedMongoDB.settings(in: directory))}"
        case .command:
            """
            {command: {run: ["\(example.path)"], environment: {DUMPS: \(directory)/backups, DATADIR: \(directory)/data, \
            DATABASE: shop, STOP: \(directory)/stop, START: \(directory)/start, SERVER_OPTIONS: "\(Self.small)"}}}
            """
        }
    }

    private var setUp: String {
        let files: String = "install -d -o nobody -m 750 data; head -c 100000 /dev/urandom > data/large"
        return switch self {
        case .tar: files
        case .restic: "\(files); echo secret > password; \(Self.resticCommand) init"
        case .mongodb:
            """
            install -d -o nobody -m 750 data sockets; ./start
            \(TestedMongoDB.run(#"shop.kept.insertOne({value: ""}); shop.createView("shown", "kept", [])"#))
            """
        case .mariadb, .command:
            """
            mariadb-install-db \(Self.server) --skip-test-db --skip-name-resolve; ./start
            \(Self.client) -e "CREATE DATABASE shop; CREATE TABLE shop.kept (value text); INSERT shop.kept VALUES ('');
                CREATE USER app@localhost; GRANT ALL ON shop.* TO app@localhost;
                CREATE DEFINER = app@localhost VIEW shop.shown AS SELECT value FROM shop.kept"
            """
        }
    }

    private static let resticCommand: String = "restic --repo backups --password-file password --no-cache"
    static let client: String = "mariadb --no-defaults --socket=$PWD/socket --user=root -N"
    private static let small: String = "--innodb-log-file-size=8M --innodb-buffer-pool-size=16M"
    private static let server: String = "--no-defaults --user=mysql --datadir=$PWD/data --tmpdir=$PWD \(small)"
    private static let startServer: String = """
        [ -e pid ] && exit
        setsid timeout 600 mariadbd \(server) --socket=$PWD/socket --pid-file=$PWD/pid --skip-networking >log 2>&1 &
        until \(client) -e 'DO 0' 2>/dev/null; do kill -0 $! || { cat log; exit 1; }; sleep 0.05; done
        """
    private static let stopServers: String = """
        for pid in $(cat ${1:-pid} 2>/dev/null); do
            grep -qsF "$PWD" /proc/$pid/cmdline && kill $pid
            while grep -qsF "$PWD" /proc/$pid/cmdline; do sleep 0.05; done
        done
        """
}
