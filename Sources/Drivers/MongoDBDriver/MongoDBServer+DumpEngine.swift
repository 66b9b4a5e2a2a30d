import BackupStorage
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

extension MongoDBServer: SurveyingEngine {
    package static let name: String = "mongodb"
    package static let title: String = "MongoDB"
    package static let serverPrograms: [String] = ["mongod"]
    package static let dumpSuffix: String = "archive"

    /// It does not change its working directory.
    package static func dataDirectory(of server: ServerProcess) -> String? {
        server.openFiles.first { $0.hasSuffix("/mongod.lock") }.map { Directory(path: $0).parent.path }
    }

    package static func linkedFiles(of server: ServerProcess) -> [String] {
        server.openFiles.filter { $0.hasSuffix(".wt") || $0.contains("/WiredTigerLog.") }
    }

    /// With `directoryPerDB`, any directory may be a database.
    package static func replaces(_ entry: Directory) -> Bool {
        let name: String = entry.path.lastPathPart
        return entry.isDirectory && !name.hasPrefix(".") || name.hasSuffix(".wt") || name.hasPrefix("WiredTiger")
            || ["mongod.lock", "storage.bson"].contains(name)
    }

    package init(in container: Place) {
        let finding: String = """
            export HOLDFAST_MONGODB_USER="$MONGO_INITDB_ROOT_USERNAME" HOLDFAST_MONGODB_PASSWORD="$MONGO_INITDB_ROOT_PASSWORD"
            [ -z "$MONGO_INITDB_ROOT_USERNAME_FILE" ] || HOLDFAST_MONGODB_USER=$(cat "$MONGO_INITDB_ROOT_USERNAME_FILE")
            [ -z "$MONGO_INITDB_ROOT_PASSWORD_FILE" ] || HOLDFAST_MONGODB_PASSWORD=$(cat "$MONGO_INITDB_ROOT_PASSWORD_FILE")
            """
        self.init(at: container.preparing(finding), address: MongoDBDefinition.usualAddress)
    }

    package func probe(data: String) async throws(PortError) -> DumpProbe {
        if let program = try await missingProgram() { return .obstacle("the image has no \(program)") }
        let server: Description = try await description()
        // On the host's network, another server may have the port.
        guard try await place.script(#"cat "$1/mongod.lock""#, data) == "\(server.pid)" else {
            return .obstacle("it does not listen at \(MongoDBDefinition.usualAddress)")
        }
        if let obstacle = server.obstacle { return .obstacle(obstacle) }
        if server.isReplicated { return .obstacle("a dump lacks the configuration of its replica set") }
        guard server.version.hasPrefix("\(server.compatibility ?? "").") else {
            return .obstacle("a dump lacks its featureCompatibilityVersion")
        }
        _ = try await writes()
        return .exact(settings: server.layout)
    }

    /// A replica set's oplog makes the dump that of one moment. A standalone server has nothing of the kind.
    package func dump(_ save: DumpSaver) async throws(PortError) -> DumpRecord {
        let server: Description = try await description()
        if let obstacle = server.obstacle {
            throw place.refusal("a dump would not bring this server back, because \(obstacle)")
        }
        let (before, defined): ([String: UInt64], [String: Set<String>]) = (try await writes(), try await definitions())
        let described: [Fingerprints.Entry] = try await schema()
        let documents: [Fingerprints.Entry]
        do throws(PortError) {
            documents = try await dump(save, withOplog: server.isReplicated)
        } catch {
            guard error.message.contains("Failed: ") else { throw error }
            let remedy: String =
                "change the object that it names, or take the backup while nothing runs $out, renames a collection or migrates"
            throw PortError(error.code, "\(error.message); \(remedy)")
        }
        // mongorestore cannot replay every such change.
        if let name = try await definitions().filter({ defined[$0]?.isSubset(of: $1) == false }).keys.min() {
            throw place.refusal("\(name) or one of its indexes was altered during the dump; take the backup again")
        }
        let isConsistent: Bool = server.isReplicated ? true : try await writes() == before
        var facts: [String: String] = MongoDBHost.details(of: server)
        facts[Self.name] = server.version
        facts["moment"] = (server.isReplicated ? DumpMoment.oplog : isConsistent ? .idle : .busy).rawValue
        var record = DumpRecord(facts: facts, isConsistent: isConsistent)
        // No snapshot covers definitions.
        let stable: Set<Fingerprints.Entry> = Set(described).intersection(try await schema())
        let names: Set<String> = Set(stable.map(\.name))
        record.fingerprints = Fingerprints(stable + documents.filter { isConsistent && names.contains($0.name) })
        return record
    }

    /// Returns the fingerprints of documents: those at the end of the oplog, or else those read during the dump.
    private func dump(_ save: DumpSaver, withOplog: Bool) async throws(PortError) -> [Fingerprints.Entry] {
        guard withOplog else {
            async let documents: [Fingerprints.Entry]? = try? documents(at: .idle)
            try await save(tool("mongodump", ["--archive"]))
            return await documents ?? []
        }
        let program: Command = tool("mongodump", ["--archive", "--oplog"])
        // The server keeps a snapshot for only five minutes, so this does not wait for the saver.
        return try await DumpOutput.save(by: save, environment: place.environment) { output async throws(PortError) in
            guard let end = Self.endOfOplog(in: try await output.run(program, returningLast: 1024)) else { return [] }
            return (try? await documents(at: end)) ?? []
        }
    }

    package func count() async throws(PortError) -> [String: UInt64] {
        try await collections().compactMapValues(\.self)
    }

    package static func load(_ dump: BackupStream, into data: String, settings: [String], in container: Place)
        async throws(PortError) -> [String: UInt64]
    {
        try await load(dump, into: data, settings: settings, in: container, surveying: false).counts
    }

    package static func loadAndSurvey(_ dump: BackupStream, into data: String, settings: [String], in container: Place)
        async throws(PortError) -> (counts: [String: UInt64], fingerprints: Fingerprints)
    {
        try await load(dump, into: data, settings: settings, in: container, surveying: true)
    }

    private static func load(
        _ dump: BackupStream,
        into data: String,
        settings: [String],
        in container: Place,
        surveying: Bool
    ) async throws(PortError) -> (counts: [String: UInt64], fingerprints: Fingerprints) {
        let copy = MongoDBCopy(at: container, data: data, work: "\(container.scratch)/holdfast", owner: nil)
        try await copy.load(dump, options: settings, moment: .idle)
        let counts: [String: UInt64] = try await copy.client.count()
        let fingerprints: Fingerprints = surveying ? try await copy.client.fingerprints() : Fingerprints()
        try await copy.process.stop()
        return (counts, fingerprints)
    }

    func description() async throws(PortError) -> Description {
        switch try await describe() {
        case .success(let description): return description
        case .failure(let failure): throw place.refusal(failure.message)
        }
    }

    /// The options and the indexes of each collection. One that is dropped meanwhile is left out.
    private func definitions() async throws(PortError) -> [String: Set<String>] {
        try await patient.ask(
            """
            const all = {};
            for (const name of ownDatabases()) {
                const database = server.getDB(name), collections = database.getCollectionInfos();
                for (const one of collections) {
                    if (one.type === 'view' || one.name.startsWith('system.')) continue;
                    const parts = [JSON.stringify(one.options)];
                    try {
                        for (const index of run(database, {listIndexes: one.name}).cursor.firstBatch) parts.push(JSON.stringify(index));
                    } catch (error) { continue; }
                    all[name + '.' + one.name] = parts;
                }
            }
            return all;
            """
        )
    }

    /// The writes to each collection since the server started. It fails unless the login sees all databases.
    private func writes() async throws(PortError) -> [String: UInt64] {
        try await ask(
            """
            const own = ownDatabases(), totals = run(admin, {top: 1}).totals, counts = {};
            for (const name of Object.keys(totals)) {
                const count = own.includes(name.split('.')[0]) && totals[name].writeLock ? Number(totals[name].writeLock.count) : 0;
                if (count > 0) counts[name] = count;
            }
            return counts;
            """
        )
    }
}

/// Why a dump shows the data of one moment, or why not. Backups store it.
enum DumpMoment: String {
    case oplog
    /// A standalone server took no write during it.
    case idle
    case busy
    /// Another job has taken it, without an oplog.
    case unknown
}

/// The private server into which a dump is loaded. It is standalone, and needs no login.
struct MongoDBCopy: Sendable {
    let process: PrivateServer
    let client: MongoDBServer
    /// `nil` in a container.
    private let owner: String?

    init(at place: Place, data: String, work: String, owner: String?) {
        let anonymous: Place = place.preparing("unset HOLDFAST_MONGODB_USER HOLDFAST_MONGODB_PASSWORD")
        process = PrivateServer(at: anonymous, data: data, work: work, dataOption: "--dbpath")
        (client, self.owner) = (MongoDBServer(at: anonymous, address: "\(work)/run/m.sock"), owner)
    }

    /// Documents with a TTL index must not expire before they are compared. Its cache must leave production its memory.
    func start() async throws(PortError) {
        let sizesCache: Bool = try await process.options().contains { $0.hasPrefix("--wiredTigerCacheSize") }
        let fixed: [String] = [
            "--bind_ip=\(process.runDirectory)/m.sock", "--unixSocketPrefix=\(process.runDirectory)",
            "--setParameter=ttlMonitorEnabled=false", "--setParameter=diagnosticDataCollectionEnabled=false",
        ]
        let launcher: [String] = owner.flatMap { Account(name: $0) }?.launcher ?? []
        try await process.start(
            launcher + ["mongod"],
            adding: fixed + (sizesCache ? [] : ["--wiredTigerCacheSizeGB=1"]),
            probe: client.probe
        )
    }

    /// Documents may be older than their validator.
    func load(_ dump: BackupStream, options: [String], moment: DumpMoment, compatibility: String? = nil)
        async throws(PortError)
    {
        try await process.create(options: options, owner: owner)
        try await start()
        // Since 7.1, it builds no index with less than 500 MB free; the restore watches the disk itself. A compatibility
        // version that it does not support stays a finding.
        let preparation: String = """
            try { run(admin, {setParameter: 1, indexBuildMinAvailableDiskSpaceMB: 0}); } catch (error) {}
            if (argument.length === 0) return true;
            const command = {setFeatureCompatibilityVersion: argument[0]};
            if (parseInt(run(admin, {buildInfo: 1}).version) >= 7) command.confirm = true;
            return !!run(admin, command).ok;
            """
        let _: Result<Bool, MongoDBServer.Failure> = try await client.attempt(
            preparation,
            argument: [compatibility].compactMap(\.self)
        )
        var flags: [String] = ["--archive", "--bypassDocumentValidation"]
        // A document that is deleted and inserted again during a dump is in it twice. Only duplicates are ever skipped.
        if moment == .idle { flags.append("--stopOnError") }
        if moment == .oplog { flags.append("--oplogReplay") }
        let program: Command = client.tool("mongorestore", flags)
        do throws(PortError) {
            try await dump.run(ShellText.line(program.arguments), named: "\(process.place.name): mongorestore")
        } catch {
            guard error.message.contains("Failed: ") else { throw error }
            throw PortError(error.code, "\(error.message); choose another backup, or install newer database tools")
        }
        let _: Bool = try await client.ask("return !!run(admin, {fsync: 1}).ok;")
    }
}
