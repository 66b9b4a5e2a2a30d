import Domain
import DumpDriver
import FoundationEssentials
import Host
import Ports

/// One running `mongod`, and the programs that reach it: the database tools, and `mongosh` or its predecessor `mongo`.
///
/// Its place has the login in `HOLDFAST_MONGODB_USER` and `HOLDFAST_MONGODB_PASSWORD`, so that no argument shows it.
package struct MongoDBServer: Sendable {
    /// Why a script has no result.
    struct Failure: Decodable {
        enum Stage: String, Decodable { case connecting, loggingIn, running }

        let stage: Stage
        let message: String
    }

    /// What the server says about itself.
    struct Description: Decodable {
        let version: String
        /// Its `featureCompatibilityVersion`, which decides whether it can be downgraded; `nil` while it cannot say.
        let compatibility: String?
        let pid: Int
        /// Whether it was started as a member of a replica set.
        let isReplicated: Bool
        /// The addresses of the members; empty until the set is initiated.
        let members: [String]
        let isWritable: Bool
        /// The options that decide where it puts its files.
        let layout: [String]
        /// The keys, certificates and directories that it needs in order to start.
        let files: [String]
        /// The cluster parameters that are set. No dump has them.
        let parameters: [String]
        /// Why no dump brings it back.
        let obstacle: String?
    }

    private struct Answer<Value: Decodable>: Decodable {
        let value: Value?
        let failure: Failure?
    }

    var place: Place
    /// Without a login.
    let uri: String
    /// How long `mongosh` tries to connect, in milliseconds. It also waits that long for a server that is down.
    var connectTimeout: Int = 10_000

    /// `address` is `HOST:PORT` or the path of a socket. `options` is the query of a connection string.
    init(at place: Place, address: String, options: String? = nil) {
        let host: String = address.escaping(["%": "%25", "/": "%2F", "@": "%40", "?": "%3F", "#": "%23", " ": "%20"])
        (self.place, uri) = (place, "mongodb://\(host)/?directConnection=true\(options.map { "&\($0)" } ?? "")")
    }

    /// For work whose duration grows with the data.
    var patient: MongoDBServer {
        var server: MongoDBServer = self
        server.place = place.patient
        return server
    }

    /// The first program that its place lacks.
    func missingProgram() async throws(PortError) -> String? {
        let missing: [String] = try await place.missing(["mongod", "mongodump", "mongorestore", "mongosh", "mongo"])
        return missing.first { $0 != "mongo" && ($0 != "mongosh" || missing.contains("mongo")) }
    }

    /// A database tool. It reads the password from a file, which is a here-document.
    func tool(_ name: String, _ options: [String]) -> Command {
        let script: String = """
            [ -n "$HOLDFAST_MONGODB_USER" ] || exec "$@"
            exec "$@" --username="$HOLDFAST_MONGODB_USER" --authenticationDatabase=admin --config=/dev/fd/3 3<<END
            password: |2-
              $HOLDFAST_MONGODB_PASSWORD
            END
            """
        return place.command(["sh", "-c", script, "sh", name, "--uri=\(uri)"] + options)
    }

    /// Runs the body of a JavaScript function. It has `server`, `admin`, `run(database, command)`, `ownDatabases()`, and
    /// the `argument`, which it gets as data.
    func attempt<Value: Decodable>(_ body: String, argument: [String] = [])
        async throws(PortError) -> Result<Value, Failure>
    {
        let lines: [Substring] = try await place.run(shell(running: body, argument)).split(
            separator: "\n"
        )
        let json = Data((lines.last { $0.hasPrefix(Self.mark) } ?? "").dropFirst(Self.mark.count).utf8)
        let answer: Answer<Value>? = try? JSONDecoder().decode(Answer<Value>.self, from: json)
        if let failure = answer?.failure { return .failure(failure) }
        guard let value = answer?.value else {
            throw PortError(.unavailable, "\(place.name): the MongoDB shell has not answered")
        }
        return .success(value)
    }

    /// - Throws: ``PortError/Code/rejected`` if the script fails.
    func ask<Value: Decodable>(_ body: String, argument: [String] = [])
        async throws(PortError) -> Value
    {
        switch try await attempt(body, argument: argument) as Result<Value, Failure> {
        case .success(let value): return value
        case .failure(let failure): throw place.refusal(failure.message)
        }
    }

    func describe() async throws(PortError) -> Result<Description, Failure> {
        try await attempt(
            """
            const hello = run(admin, {isMaster: 1}), status = run(admin, {serverStatus: 1});
            const options = run(admin, {getCmdLineOpts: 1}).parsed, storage = options.storage || {};
            const layout = storage.directoryPerDB ? ['--directoryperdb'] : [];
            if (((storage.wiredTiger || {}).engineConfig || {}).directoryForIndexes) layout.push('--wiredTigerDirectoryForIndexes');
            let obstacle = null;
            if (hello.msg === 'isdbgrid' || options.sharding) obstacle = 'it is part of a sharded cluster';
            else if (status.storageEngine.name !== 'wiredTiger') obstacle = 'its storage engine is not WiredTiger';
            else if ((options.security || {}).enableEncryption) obstacle = 'it is encrypted at rest';
            const tls = (options.net || {}).tls || (options.net || {}).ssl || {}, log = (options.systemLog || {}).path || '';
            const files = [options.config, (options.security || {}).keyFile, tls.certificateKeyFile, tls.PEMKeyFile, tls.CAFile,
                tls.CRLFile, tls.clusterFile, tls.clusterCAFile, log.replace(/[^\\/]*$/, '')].filter(Boolean);
            const features = hello.ismaster && !obstacle ? run(admin, {getParameter: 1, featureCompatibilityVersion: 1}) : {};
            const members = [], parameters = [], query = {find: 'clusterParameters', readConcern: {level: 'local'}};
            if (hello.ismaster && !obstacle) for (const one of run(server.getDB('config'), query).cursor.firstBatch) parameters.push(one._id);
            if (hello.setName) for (const member of run(admin, {replSetGetConfig: 1}).config.members) members.push(member.host);
            return {version: status.version, pid: Number(status.pid), isReplicated: !!(hello.setName || hello.isreplicaset),
                members: members, isWritable: !!hello.ismaster, layout: layout, files: files, obstacle: obstacle,
                parameters: parameters, compatibility: (features.featureCompatibilityVersion || {}).version};
            """
        )
    }

    /// The documents of each collection up to a limit, and `nil` for each view.
    func collections() async throws(PortError) -> [String: UInt64?] {
        try await ask(
            """
            const counts = {}, pipeline = [{$limit: \(Self.maxCountedRows)}, {$count: 'n'}];
            for (const name of ownDatabases()) {
                const database = server.getDB(name), collections = database.getCollectionInfos();
                for (const one of collections) {
                    if (one.name.startsWith('system.')) continue;
                    if (one.type === 'view') { counts[name + '.' + one.name + ' (view)'] = null; continue; }
                    const rows = run(database, {aggregate: one.name, pipeline: pipeline, cursor: {}}).cursor.firstBatch;
                    counts[name + '.' + one.name] = rows.length ? Number(rows[0].n) : 0;
                }
            }
            return counts;
            """
        )
    }

    /// A shell command that succeeds once the server answers.
    var probe: String { "\(ShellText.line(shell(running: "return true;", []))) | grep -qF '\(Self.mark){\"value'" }

    /// The script has only what both shells understand. `mongosh` cannot wait for the server inside a callback.
    private func shell(running body: String, _ argument: [String]) -> [String] {
        let data = String(decoding: (try? JSONEncoder().encode([uri] + argument)) ?? Data(), as: UTF8.self)
        let script: String = """
            const given = \(data), argument = given.slice(1), isLegacy = typeof _getEnv === 'function';
            let server, admin, answer, stage = 'connecting';
            function run(database, command) {
                const reply = database.runCommand(command);
                if (!reply.ok) throw new Error(reply.errmsg);
                return reply;
            }
            function ownDatabases() {
                const names = [];
                // Without the last option, it silently omits what the login cannot read.
                for (const one of run(admin, {listDatabases: 1, nameOnly: true, authorizedDatabases: false}).databases) {
                    if (!['admin', 'config', 'local'].includes(one.name)) names.push(one.name);
                }
                return names;
            }
            function body() {
            \(body)
            }
            try {
                server = new Mongo(given[0] + (isLegacy ? '' : '&serverSelectionTimeoutMS=\(connectTimeout)'));
                if (isLegacy) server.setSecondaryOk();
                admin = server.getDB('admin');
                stage = 'loggingIn';
                const user = isLegacy ? _getEnv('HOLDFAST_MONGODB_USER') : process.env.HOLDFAST_MONGODB_USER;
                const password = isLegacy ? _getEnv('HOLDFAST_MONGODB_PASSWORD') : process.env.HOLDFAST_MONGODB_PASSWORD;
                if (user && !admin.auth(user, password)) throw new Error('Authentication failed');
                stage = 'running';
                answer = {value: body()};
            } catch (error) {
                answer = {failure: {stage: stage, message: String(error.message || error)}};
            }
            print('\(Self.mark)' + JSON.stringify(answer));
            quit();
            """
        let choice: String = #"exec "$(command -v mongosh || command -v mongo)" --nodb --norc --quiet --eval "$1""#
        return ["sh", "-c", choice, "sh", script]
    }

    private static let mark: String = "holdfast="
}

extension MongoDBServer.Failure: Error {}
