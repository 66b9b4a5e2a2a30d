import DNS
import Domain
import Ports

extension RFC2136Provider {
    package func read(_ records: [DNSRecordKey]) async throws(PortError) -> [DNSRecordSnapshot] {
        let results = await inParallel(records) { key in await snapshotResult(of: key) }
        var snapshots: [DNSRecordSnapshot] = []
        for result in results { snapshots.append(try result.get()) }
        return snapshots
    }

    private func snapshotResult(of key: DNSRecordKey) async -> Result<DNSRecordSnapshot, PortError> {
        do throws(PortError) { return .success(try await snapshot(of: key)) } catch { return .failure(error) }
    }

    private func snapshot(of key: DNSRecordKey) async throws(PortError) -> DNSRecordSnapshot {
        let id = try DNSRecordSetID(key, in: settings.zone)
        var token = try await recordSet(id.tokenName, .txt, at: settings.server, key: self.key)
        if token.text.flatMap({ DNSToken($0) }) == nil { token = await withoutWildcard(token, id.tokenName, .txt) }
        var records = try await recordSet(id.name, id.type, at: settings.server, key: self.key)
        // With a record below it the name exists, and no wildcard answers for it (RFC 4592, 2.2.2).
        if token.isEmpty { records = await withoutWildcard(records, id.name, id.type) }
        if let error = token.aliasError(id.tokenName, at: settings.server) { throw error }
        if let error = records.aliasError(id.name, at: settings.server) { throw error }
        return DNSRecordSnapshot(
            key: key,
            values: records.values,
            ttl: records.ttl.map { .seconds(Int64($0)) },
            token: token.text
        )
    }

    /// The part of an answer that is in the zone: a wildcard answers for names that do not exist, but satisfies no
    /// prerequisite of an update.
    ///
    /// If the server does not say, the answer is taken as is; a change that expects a nonexistent record is rejected,
    /// never applied.
    private func withoutWildcard(_ answer: DNSRecordSet, _ name: DNSName, _ type: DNSTypeCode) async -> DNSRecordSet {
        guard !answer.isEmpty, await holds([], name, type) == true else { return answer }
        return DNSRecordSet([])
    }

    /// Whether the primary's zone has exactly these records; `nil` if the server does not say.
    private func holds(_ values: [DNSRecordData], _ name: DNSName, _ type: DNSTypeCode) async -> Bool? {
        let update = DNSUpdate(requiring: values, of: name, type, in: settings.zone)
        guard let reply = try? await client.update(update.message, at: settings.server, key: key) else { return nil }
        return switch reply.message.responseCode {
        case .noError: true
        case .noSuchName, .nameExists, .recordSetExists, .noSuchRecordSet: false
        case _: nil
        }
    }

    /// Records that the primary answers but stores in another spelling, each as it should be stored. PowerDNS compares
    /// the prerequisites of an update as text, with the spelling in its database.
    func misspelt(_ expected: [DNSRecordSnapshot]) async -> [String] {
        guard let standing = try? await read(expected.map(\.key)) else { return [] }
        let unchanged = zip(expected, standing).filter { ($0.values, $0.token) == ($1.values, $1.token) }.map(\.0)
        // Sequentially: a server rejects an update while its database is busy with another.
        var misspelt: [String] = []
        for snapshot in unchanged { misspelt += await self.misspelt(snapshot) }
        return misspelt
    }

    private func misspelt(_ snapshot: DNSRecordSnapshot) async -> [String] {
        guard let id = try? DNSRecordSetID(snapshot.key, in: settings.zone),
            let data = try? id.data(of: snapshot.values)
        else { return [] }
        var misspelt: [String] = []
        if !data.isEmpty, await holds(data, id.name, id.type) == false {
            // Databases have names without the final dot.
            let values = snapshot.values.map { id.type == .cname ? String($0.dropLast()) : $0 }
            misspelt.append("\(id) \(values.joined(separator: ", "))")
        }
        if let token = snapshot.token.map({ DNSTokenText(text: $0) }),
            await holds(token.strings.map(DNSRecordData.text), id.tokenName, .txt) == false
        {
            misspelt.append("\(id.tokenName) TXT \(token.quoted)")
        }
        return misspelt
    }

    /// The server's records of a name and a type. An uncertain answer is an error, never an empty set.
    func recordSet(
        _ name: DNSName,
        _ type: DNSTypeCode,
        at server: DNSServerAddress,
        key: TSIGKey?,
        transient: PortError.Code = .unavailable
    ) async throws(PortError) -> DNSRecordSet {
        let reply = try await client.ask(DNSQuestion(name: name, type: type), at: server, key: key)
        if let error = failure(of: reply, "the question for \(name)", at: server, transient: transient) { throw error }
        guard reply.message.isAuthoritative else {
            throw PortError(
                .rejected,
                "DNS server \(server) is not authoritative for \(name); correct the plan's servers"
            )
        }
        let records = reply.message.answers.filter { $0.name == name && $0.recordClass == .internet }
        var set = DNSRecordSet(records.filter { $0.type == type })
        if type != .cname { set.aliasInstead = DNSRecordSet(records.filter { $0.type == .cname }).values.first }
        return set
    }
}

/// The records of one name and one type, as they came.
struct DNSRecordSet {
    /// Canonical and sorted; excludes TXT data.
    var values: [String] = []
    var texts: [[[UInt8]]] = []
    var nameServers: [DNSName] = []
    var serial: UInt32?
    /// The target of a CNAME that was returned instead of the queried type.
    var aliasInstead: String?
    /// Seconds.
    var ttl: UInt32?

    init(_ records: [DNSRecord]) {
        ttl = records.map(\.ttl).min()
        for record in records {
            switch record.data {
            case .address(let address): values.append(address.description)
            case .alias(let name): values.append(name.description)
            case .text(let strings): texts.append(strings)
            case .nameServer(let name): nameServers.append(name)
            case .startOfAuthority(let authority): serial = authority.serial
            case .signature, .opaque: continue
            }
        }
        values.sort()
    }

    var isEmpty: Bool { values.isEmpty && texts.isEmpty && aliasInstead == nil }
    var text: String? { texts.isEmpty ? nil : DNSTokenText(strings: texts).text }

    func aliasError(_ name: DNSName, at server: DNSServerAddress) -> PortError? {
        aliasInstead.map { target in
            let record = "\(name) is a CNAME of \(target) at DNS server \(server)"
            return PortError(.rejected, "\(record), and a CNAME must stand alone: delete that record, then try again")
        }
    }
}

// Finds unmanaged records at the names that the plan manages.
extension RFC2136Provider {
    /// The types by which clients find a server.
    private static let leadingTypes: [DNSTypeCode] = [.a, .aaaa, .https, .svcb]

    package func neighbours(of records: [DNSRecordKey]) async throws(PortError) -> [DNSNeighbour] {
        var managed: [DNSName: Set<DNSTypeCode>] = [:]
        for record in records {
            let id = try DNSRecordSetID(record, in: settings.zone)
            managed[id.name, default: []].insert(id.type)
        }
        // No other record can coexist with a CNAME.
        let questions = managed.filter { !$0.value.contains(.cname) }.flatMap { name, types in
            Self.leadingTypes.filter { !types.contains($0) }.map { DNSQuestion(name: name, type: $0) }
        }
        var found: [DNSNeighbour] = []
        for (question, answer) in zip(questions, await inParallel(questions, { await self.values(answering: $0) })) {
            // A service binding that targets a managed name follows that name.
            let values = try answer.get().filter { value in DNSName(value).map { managed[$0] == nil } ?? true }
            guard !values.isEmpty else { continue }
            found.append(DNSNeighbour(name: "\(question.name)", type: "\(question.type)", values: values))
        }
        return found.sorted { $0.description < $1.description }
    }

    private func values(answering question: DNSQuestion) async -> Result<[String], PortError> {
        do throws(PortError) {
            let reply = try await client.ask(question, at: settings.server, key: key)
            if let error = failure(of: reply, "the question for \(question.name)") { throw error }
            let records = reply.message.answers.filter { $0.name == question.name && $0.type == question.type }
            return .success(Set(records.flatMap { $0.data.places(of: question.name) }).sorted())
        } catch {
            return .failure(error)
        }
    }

    /// What prevents a name from becoming a CNAME, which cannot coexist with other records.
    func obstacle(toAliasesOf changes: [DNSChange]) async -> String? {
        for change in changes where change.expected.key.type == .cname && change.expected.values.isEmpty {
            guard let name = DNSName(change.expected.key.name) else { continue }
            for type in Self.leadingTypes {
                let answer = await values(answering: DNSQuestion(name: name, type: type))
                guard let values = try? answer.get(), !values.isEmpty else { continue }
                let record = "\(name) has the record \(type) \(values.joined(separator: ", "))"
                return "\(record), and a CNAME must stand alone: delete that record, then try again"
            }
        }
        return nil
    }
}

extension DNSRecordData {
    /// The targets that it sends clients to, other than the name itself.
    fileprivate func places(of name: DNSName) -> [String] {
        switch self {
        case .address(let address): return [address.description]
        case .opaque(let bytes):
            guard let service = DNSServiceBinding(bytes) else { return [] }
            let host = service.host == name ? nil : service.host
            return [host?.description].compactMap { $0 } + service.hints.map(\.description)
        case .nameServer, .alias, .startOfAuthority, .text, .signature: return []
        }
    }
}
