import Driver
import DNS
import Domain
import Host
import NIOPosix
import Ports
import Synchronization

extension LocalCheckRunner {
    /// Asks a name server for a record, and whether it has the primary's version of the zone.
    func probeNameServer(_ check: AssignedCheck) async -> Observation {
        guard let question = NameServerQuestion(check.with) else {
            return .notRun("the check names no server, no name, or a type of records that agents do not know")
        }
        let start = ContinuousClock.now
        let (outcome, summary) = await question.answer(within: check.timeout, knowing: serials)
        return Observation(outcome: outcome, summary: summary, took: ContinuousClock.now - start)
    }
}

/// The serials that the zones' primaries had at the last check.
final class KnownSerials: Sendable {
    private let serials = Mutex<[String: UInt32]>([:])

    /// - Returns: the previous serial; `nil` at the first check.
    fileprivate func replace(by serial: UInt32, of zone: DNSName, at primary: DNSServerAddress) -> UInt32? {
        serials.withLock { $0.updateValue(serial, forKey: "\(zone) \(primary)") }
    }
}

/// What a check wants to know of a name server.
private struct NameServerQuestion {
    let server: DNSServerAddress
    let name: DNSName
    let type: String
    /// Canonical; `nil` if any will do.
    let expected: Set<String>?
    let primary: DNSServerAddress?

    private static let types: [String: DNSTypeCode] = ["A": .a, "AAAA": .aaaa, "CNAME": .cname, "NS": .ns, "TXT": .txt]

    init?(_ parameters: Parameters) {
        let type = parameters["type"]?.scalarText ?? "A"
        guard let server = parameters["server"]?.scalarText.flatMap({ DNSServerAddress($0) }),
            let name = parameters["name"]?.scalarText.flatMap({ DNSName($0) }), Self.types[type] != nil
        else { return nil }
        self.server = server
        self.name = name
        self.type = type
        primary = parameters["primary"]?.scalarText.flatMap { DNSServerAddress($0) }
        if case .list(let values)? = parameters["values"] {
            expected = Set(values.compactMap(\.scalarText).map { Self.canonical($0, type) })
        } else {
            expected = nil
        }
    }

    private static func canonical(_ value: String, _ type: String) -> String {
        switch type {
        case "A", "AAAA": InternetAddress(value)?.description ?? value
        case "CNAME", "NS": DNSName(value)?.description ?? value
        default: value
        }
    }

    /// - Returns: the outcome, and one line for operators.
    func answer(within limit: Duration, knowing serials: KnownSerials) async -> (Observation.Outcome, String) {
        // The second half is for the versions.
        let limit = primary == nil ? limit : limit / 2
        let client = DNSClient(eventLoops: MultiThreadedEventLoopGroup.singleton, time: SystemTime(), timeout: limit)
        let records: [DNSRecord]
        switch await ask(client, for: name, Self.types[type] ?? .a, at: server) {
        case .failure(let failure): return (failure.outcome, failure.summary)
        case .success(let message): records = message.answers
        }
        let values = Set(records.filter { $0.type == Self.types[type] }.map(\.data.text))
        guard !values.isEmpty else { return (.failed, "\(server) has no \(type) record of \(name)") }
        let text = "\(name) \(type) \(values.sorted().joined(separator: ", "))"
        if let expected, expected != values {
            return (.failed, "\(server) answers \(text); expected \(expected.sorted().joined(separator: ", "))")
        }
        guard let primary else { return (.passed, text) }
        // An alias hides the version of its zone, which the name above it has.
        let isAlias = records.contains { $0.type == .cname && $0.name == name }
        let owner = isAlias ? DNSName(labels: Array(name.labels.dropFirst())) ?? name : name
        async let own = version(client, of: owner, at: server)
        async let newest = version(client, of: owner, at: primary)
        switch (await own, await newest) {
        case (.success(let own), .success(let newest)):
            // A secondary needs some seconds for each change. Serial numbers go round (RFC 1982).
            guard let older = serials.replace(by: newest, of: owner, at: primary), Int32(bitPattern: older &- own) > 0
            else { return (.passed, "\(text), serial \(own)") }
            return (.failed, "\(server) is behind: its zone has serial \(own), the primary's \(newest)")
        case (.failure(let failure), _): return (failure.outcome, failure.summary)
        // Nothing is wrong with the server that the check is about.
        case (_, .failure(let failure)): return (.passed, "warning: \(text); the primary: \(failure.summary)")
        }
    }

    private struct Failure: Error {
        var outcome: Observation.Outcome
        var summary: String
    }

    private func version(
        _ client: DNSClient,
        of name: DNSName,
        at server: DNSServerAddress
    ) async -> Result<UInt32, Failure> {
        await ask(client, for: name, .soa, at: server).flatMap { message in
            for record in message.answers + message.authorities {
                if case .startOfAuthority(let authority) = record.data { return .success(authority.serial) }
            }
            let summary = "\(server) does not return the serial of the zone of \(name)"
            return .failure(Failure(outcome: .failed, summary: summary))
        }
    }

    private func ask(
        _ client: DNSClient,
        for name: DNSName,
        _ type: DNSTypeCode,
        at server: DNSServerAddress
    ) async -> Result<DNSMessage, Failure> {
        let answer: Result<DNSReply, DNSExchangeFailure>
        do throws(PortError) {
            answer = try await client.answer(to: DNSQuestion(name: name, type: type), at: server, isRecursive: true)
        } catch {
            return .failure(Failure(outcome: .notRun, summary: error.message))
        }
        switch answer {
        case .failure(.notSent(let reason)):
            return .failure(Failure(outcome: .notRun, summary: "\(server) could not be asked: \(reason)"))
        case .failure(.noAnswer(let reason)):
            return .failure(Failure(outcome: .failed, summary: "\(server) gives no answer: \(reason)"))
        case .success(let reply):
            switch reply.message.responseCode {
            case .noError: return .success(reply.message)
            case .noSuchName: return .failure(Failure(outcome: .failed, summary: "\(server) has no name \(name)"))
            // It is alive, and may serve everyone else.
            case .refused:
                let remedy = "allow it to ask (BIND: allow-query)"
                return .failure(Failure(outcome: .notRun, summary: "\(server) refuses to answer this host: \(remedy)"))
            case let code:
                return .failure(Failure(outcome: .failed, summary: "\(server) answers \(code) for \(name)"))
            }
        }
    }
}

extension DNSRecordData {
    fileprivate var text: String {
        switch self {
        case .address(let address): address.description
        case .nameServer(let name), .alias(let name): name.description
        case .text(let strings): String(decoding: strings.joined(), as: UTF8.self)
        case .startOfAuthority, .signature, .opaque: ""
        }
    }
}
