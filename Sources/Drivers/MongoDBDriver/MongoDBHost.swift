import BackupStorage
import ConfigurationFile
import Domain
import Driver
import DumpDriver
import FileDriver
import FoundationEssentials
import Host
import Ports

/// MongoDB on this host: a standalone server, or a member of a replica set.
///
/// The details of a dump are the server's `layout` and `compatibility`, the `members` of its set, and its ``DumpMoment``.
/// Those of a copy describe production at the time of its restore, if that was running.
struct MongoDBHost: DumpedServer {
    let site: ServerSite
    let address: String
    private let definition: MongoDBDefinition
    private let restored: MongoDBCopy

    static let advice = ServerAdvice(
        address: "address",
        login: "username and password_file",
        replica: "restore on the primary"
    )

    init(_ definition: MongoDBDefinition, at site: ServerSite) {
        restored = MongoDBCopy(
            at: site.place,
            data: site.places.restored.path,
            work: site.work.path,
            owner: site.control.owner
        )
        (self.definition, self.site, address) = (definition, site, definition.address)
    }

    var copy: PrivateServer { restored.process }

    private var moment: DumpMoment { site.details["moment"].flatMap { DumpMoment(rawValue: $0) } ?? .unknown }

    static func details(of server: MongoDBServer.Description) -> [String: String] {
        [
            "layout": server.layout.joined(separator: " "), "members": server.members.joined(separator: " "),
            "compatibility": server.compatibility,
        ].compactMapValues(\.self)
    }

    // MARK: Production

    private func production() throws(PortError) -> MongoDBServer { try definition.client(at: site.place) }

    func missingProgram() async throws(PortError) -> String? { try await restored.client.missingProgram() }

    func state() async throws(PortError) -> ServerState { try await observe().state }

    /// `nil` unless it is up.
    private func runningServer() async throws(PortError) -> MongoDBServer.Description? { try await observe().server }

    /// Each question starts a shell, which takes up to a second.
    private func observe() async throws(PortError) -> (state: ServerState, server: MongoDBServer.Description?) {
        let data: Directory = site.places.production
        var client: MongoDBServer = try production()
        if site.isInUse(data) == false { client.connectTimeout = 500 }
        switch try await client.describe() {
        case .failure(let failure) where failure.stage == .connecting: return (.down, nil)
        case .failure(let failure):
            guard site.isInUse(data) != false else { throw mismatch }
            return (.refusesLogin(failure.message), nil)
        case .success(let server):
            guard site.isInUse(data) != false, TextFile.read("\(data)/mongod.lock")?.trimmed == "\(server.pid)" else {
                throw mismatch
            }
            return (.up, server)
        }
    }

    /// It could be one member of several.
    func accessDefect() async -> String? {
        guard (try? await state()) == .down else { return nil }
        return
            "the server on \(site.places.production) does not answer at \(address); stop it, or set \(site.setting).address"
    }

    func isReplica() async throws(PortError) -> Bool {
        guard let server = try await runningServer() else {
            try await requireProduction()
            throw PortError(.unavailable, "the server at \(address) has only just started")
        }
        return !server.isWritable && server.members.count > 1
    }

    func dump(_ save: DumpSaver) async throws(PortError) -> DumpRecord { try await production().dump(save) }

    // MARK: The copy

    func load(_ dump: BackupStream) async throws(PortError) -> [String: String] {
        let details: [String: String] = details(updatedBy: try? await runningServer())
        let layout: [String] = details["layout"]?.split(separator: " ").map { String($0) } ?? []
        let options: [String] = layout.filter { !site.control.options.contains($0) } + site.control.options
        try await restored.load(dump, options: options, moment: moment, compatibility: details["compatibility"])
        return details
    }

    /// A query is `DATABASE.COLLECTION`, and optionally a filter in JSON. It passes if a document matches.
    func verify(_ query: String) async throws(PortError) {
        guard let parts = query.wholeMatch(of: #/(?s)([^.\s]+)\.([^\s{]+)\s*(\{.*\})?/#) else {
            throw site.place.refusal(
                #"write DATABASE.COLLECTION and optionally a filter, such as shop.orders {"paid": true}"#
            )
        }
        let body: String = """
            const command = {find: argument[1], filter: JSON.parse(argument[2]), projection: {_id: 1}, limit: 1};
            return run(server.getDB(argument[0]), command).cursor.firstBatch.length > 0;
            """
        let argument: [String] = [parts.1, parts.2, parts.3 ?? "{}"].map { String($0) }
        let isFound: Bool = try await restored.client.ask(body, argument: argument)
        if !isFound { throw site.place.refusal("no document matches") }
    }

    func findings(_ request: RestoreRequest, _ context: StepContext) async throws(PortError) -> [RecoveryFinding] {
        let server: MongoDBServer.Description? = try? await runningServer()
        var lost: [String] = server?.parameters ?? []
        if let wanted = details(updatedBy: server)["compatibility"],
            try await restored.client.description().compatibility != wanted
        {
            lost.append("featureCompatibilityVersion")
        }
        return try await differences(request, context) + inconsistency
            + lost.map {
                RecoveryFinding(
                    .settingDiffers,
                    $0,
                    "the restored server lacks production's \($0)",
                    remedy: "set it again after a switch"
                )
            }
    }

    private func differences(_ request: RestoreRequest, _ context: StepContext) async throws(PortError)
        -> [RecoveryFinding]
    {
        guard let expected = try await copy.recordedFingerprints() else { return [] }
        let found: Fingerprints = try await restored.client.fingerprints()
        let (all, compared): (Int, Int) = (
            found.entries.count { $0.kind == .rows }, expected.entries.count { $0.kind == .rows }
        )
        context.print("compared the documents of \(compared) of \(all) collections with the fingerprints of the dump")
        return expected.ignoring(prefix: "", request.ignores).findings(about: found, prefix: "").bounded.map {
            var finding: RecoveryFinding = $0
            finding.remedy = "a dump does not bring it back as it was: change it, or install newer database tools"
            return finding
        }
    }

    private var inconsistency: [RecoveryFinding] {
        let remedy: String = "make the server a replica set, for which one member is enough, and dump it with --oplog"
        switch moment {
        case .oplog, .idle: return []
        case .busy:
            let evidence: String =
                "the server took writes during this dump, which may have some of them and lack earlier ones"
            return [RecoveryFinding(.valuesAltered, "mongodb.oplog", evidence, remedy: remedy)]
        case .unknown:
            let evidence: String = "without an oplog, nothing shows that this archive is complete, or of one moment"
            return [RecoveryFinding(.rowsOmitted, "mongodb.archive", evidence, remedy: remedy)]
        }
    }

    var connection: [String] { ["mongosh", restored.client.uri] }

    // MARK: Both

    func profile(of side: ServerSide) async throws(PortError) -> DataProfile {
        let time: Timestamp = SystemTime().wall
        let counts: [String: UInt64?] = try await reach(side).collections()
        return DataProfile(at: time, counting: "rows", counts.mapValues { DataProfile.Item(count: $0) })
    }

    func databases(of side: ServerSide) async throws(PortError) -> [String] {
        try await reach(side).ask("return ownDatabases();")
    }

    func accounts(of side: ServerSide) async throws(PortError) -> [String: String] {
        try await reach(side).ask(
            """
            const keys = {}, users = admin.getCollection('system.users').find().toArray();
            for (const user of users) {
                const all = user.credentials || {};
                keys[user.user + '@' + user.db] = (all['SCRAM-SHA-256'] || all['SCRAM-SHA-1'] || {storedKey: ''}).storedKey;
            }
            return keys;
            """
        )
    }

    // MARK: The switch

    /// The other members would keep their data, and one of them would become the primary.
    func exchangeObstacle() async throws(PortError) -> String? {
        let server: MongoDBServer.Description? = try await runningServer()
        let members: [Substring] = details(updatedBy: server)["members"]?.split(separator: " ") ?? []
        if members.count > 1 {
            return
                "its replica set has \(members.count) members, and a switch replaces only this one; remove the others with rs.remove(), and add them again afterwards"
        }
        guard let server else { return nil }
        let data: Directory = site.places.production
        let inner: String? = server.files.first { path in
            [Directory(resolving: path), Directory(normalizing: path)].contains { $0 != data && data.contains($0) }
        }
        return server.obstacle ?? inner.map { "the server needs \($0), which a copy lacks; move it out of \(data)" }
    }

    /// A dump lacks the configuration of the set. It is initiated again only if it is known to have had no other member.
    func resume(_ context: StepContext) async throws(PortError) {
        let server: MongoDBServer = try production()
        try await context.wait(.server, within: .seconds(120)) { () async throws(PortError) -> String? in
            let now: MongoDBServer.Description = try await server.description()
            if now.isWritable || now.members.count > 1 { return nil }
            let body: String = """
                const stored = {find: 'system.replset', readConcern: {level: 'local'}};
                if (run(server.getDB('local'), stored).cursor.firstBatch.length > 0) return true;
                if (argument.length !== 1) return false;
                const options = run(admin, {getCmdLineOpts: 1}).parsed.replication;
                const config = {_id: options.replSetName || options.replSet, members: [{_id: 0, host: argument[0]}]};
                // On another host, the member has another address.
                try { run(admin, {replSetInitiate: config}); } catch (error) { run(admin, {replSetInitiate: {}}); }
                return true;
                """
            let members: [String] = site.details["members"]?.split(separator: " ").map { String($0) } ?? []
            if now.members.isEmpty, try await !server.ask(body, argument: members) as Bool {
                throw site.place.refusal(
                    "the restored server takes no writes yet; make sure that no other member of its replica set is running, run rs.initiate() on it, and retry"
                )
            }
            return "waiting for the server at \(address) to become the primary"
        }
    }

    private func reach(_ side: ServerSide) async throws(PortError) -> MongoDBServer {
        guard side == .copy else { return try production() }
        if site.isInUse(site.places.restored) != true { try await restored.start() }
        return restored.client
    }

    /// A server that is down, or whose set is not initiated, says nothing about its members.
    private func details(updatedBy server: MongoDBServer.Description?) -> [String: String] {
        guard let server else { return site.details }
        var details: [String: String] = Self.details(of: server)
        if server.isReplicated, server.members.isEmpty { details["members"] = nil }
        return site.details.merging(details) { $1 }
    }
}
