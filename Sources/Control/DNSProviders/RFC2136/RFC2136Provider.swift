import ProviderSettings
import DNS
import Domain
import NIOCore
import Ports

/// Changes records at any primary that understands dynamic updates: BIND, Knot, PowerDNS and others (RFC 2136, RFC 8945).
package struct RFC2136Provider: DNSProvider {
    let settings: RFC2136Settings
    let key: TSIGKey
    let client: DNSClient
    let time: any TimeSource
    let polls = NameServerPollCache()
    var testWrites = TestWriteSchedule()
    private var limiter = UpdateLimiter()

    package init(settings: RFC2136Settings, key: TSIGKey, eventLoops: any EventLoopGroup, time: any TimeSource) {
        self.settings = settings
        self.key = key
        self.time = time
        client = DNSClient(eventLoops: eventLoops, time: time, timeout: settings.timeout)
    }

    /// - Throws: ``PortError`` `.rejected` that names the parameter, or the file and line.
    init(for group: DNSGroup, limiter: UpdateLimiter, eventLoops: any EventLoopGroup, time: any TimeSource)
        throws(PortError)
    {
        let settings = try RFC2136Settings(group.with, of: "dns.\(group.id)")
        let text = String(decoding: try SmallFile.contents(settings.keyFile), as: UTF8.self)
        do throws(TSIGKeyFileError) {
            let key = try TSIGKeyFile.key(in: text, path: settings.keyFile)
            self.init(settings: settings, key: key, eventLoops: eventLoops, time: time)
            self.limiter = limiter
        } catch {
            throw PortError(.rejected, error.description)
        }
    }

    package func replace(_ changes: [DNSChange]) async throws(PortError) {
        let update = try DNSUpdate(of: changes, in: settings.zone)
        if changes.contains(where: { $0.expected.token == nil }) { try requireThatTheyCanMove(changes) }
        let reply: DNSReply = try await send(update.message)
        guard let error = failure(of: reply, "the update of \(update.subject)") else {
            return testWrites.noteSuccess(changes.map(\.expected.key), in: settings, at: time.now.instant)
        }
        if reply.message.responseCode == .nameExists, let obstacle = await obstacle(toAliasesOf: changes) {
            throw PortError(error.code, obstacle)
        }
        guard reply.message.responseCode == .noSuchRecordSet else { throw error }
        let misspelt = await misspelt(changes.map(\.expected))
        guard !misspelt.isEmpty else { throw error }
        throw PortError(
            error.code,
            "DNS server \(settings.server) answers these records, but stores them in another spelling, which it compares "
                + "as text; store them as \(misspelt.joined(separator: "; "))"
        )
    }

    func send(_ update: DNSMessage) async throws(PortError) -> DNSReply {
        try await limiter.run(at: settings.server) { () async throws(PortError) in
            try await client.update(update, at: settings.server, key: key)
        }
    }

    /// A failover update is larger than an adoption, since its prerequisites include tokens. An oversized one must be
    /// detected now, not during a region outage.
    func requireThatTheyCanMove(_ changes: [DNSChange]) throws(PortError) {
        let moves = changes.map { change in
            var change = change
            (change.expected.values, change.expected.token) = (change.values, change.token.description)
            return change
        }
        do throws(PortError) {
            try client.requireThatItFits(try DNSUpdate(of: moves, in: settings.zone).message, key: key)
        } catch {
            throw PortError(
                error.code,
                "\(changes.count) records cannot move at once: \(error.message); make most of the names CNAMEs of one that moves, "
                    + "and leave them out of the plan"
            )
        }
    }

    /// How far the server's clock is ahead of this machine's, to the second. Beyond 300 s the server refuses every update.
    ///
    /// - Throws: ``PortError`` `.unavailable` without an answer, `.rejected` when the server does not know the key.
    package func clockSkew() async throws(PortError) -> Duration {
        let reply = try await client.ask(DNSQuestion(name: settings.zone, type: .soa), at: settings.server, key: key)
        guard reply.isSigned, let server = reply.signature?.serverTime else {
            throw failure(of: reply, "a signed question about \(settings.zone)", transient: .rejected)
                ?? PortError(.rejected, "DNS server \(settings.server) does not report its time")
        }
        return skew(server)
    }

    /// How far a server's time is ahead of this machine's.
    func skew(_ server: UInt64) -> Duration { .seconds(Int64(clamping: server) - Int64(time.now.wall.wholeSeconds)) }

    /// The error for an unsuccessful response.
    ///
    /// A rejection caused by the server's current state or configuration can clear without a plan change: a zone that
    /// is frozen for an edit or still loading, a key that is being replaced, a clock that is being corrected. An error
    /// in the message itself cannot.
    ///
    /// - Parameters:
    ///   - reply: the answer.
    ///   - what: the request, for error messages.
    ///   - server: the server that answers, if not the primary.
    ///   - transient: the code for a transient rejection; `.rejected` for callers that do not distinguish.
    /// - Returns: `nil` for a success.
    func failure(
        of reply: DNSReply,
        _ what: String,
        at server: DNSServerAddress? = nil,
        transient: PortError.Code = .unavailable
    ) -> PortError? {
        let code = reply.message.responseCode
        let message = "DNS server \(server ?? settings.server) answers \(code) to \(what)"
        switch code {
        case .noError: return nil
        case .noSuchName where reply.message.opcode == .query: return nil
        case .noSuchName, .nameExists, .recordSetExists, .noSuchRecordSet:
            let why = "a record or token is no longer what was read; nothing was written"
            return PortError(.conditionFailed, "\(message): \(why)")
        case .serverFailure where reply.message.opcode == .update:
            return PortError(.unavailable, "\(message); see the server's log: often it cannot write the zone's journal")
        case .serverFailure: return PortError(.unavailable, "\(message); see the server's log")
        case .notAuthoritative: return PortError(transient, "\(message): \(notAuthoritative(reply))")
        case .refused:
            let why = "allow it to key \(key.name) in the server's configuration, or thaw the zone if it is frozen"
            return PortError(transient, "\(message): \(why)")
        case .notInZone: return PortError(.rejected, "\(message): a name is outside the zone")
        case .formatError, .notImplemented:
            return PortError(.rejected, "\(message): it does not support this kind of message")
        case _: return PortError(.rejected, message)
        }
    }

    /// NOTAUTH has two meanings: the zone is not the server's, or it does not accept the signature (RFC 8945, 5.2).
    private func notAuthoritative(_ reply: DNSReply) -> String {
        guard let signature = reply.signature, signature.error != .noError else {
            return "it is not the primary of \(settings.zone), or does not accept key \(key.name)"
        }
        switch signature.error {
        case .badKey:
            return "BADKEY, it does not know key \(key.name) with \(key.algorithm.rawValue); check \(settings.keyFile)"
        case .badSignature: return "BADSIG, its secret for key \(key.name) is another one; check \(settings.keyFile)"
        case .badTime: return "BADTIME, \(clockReport(signature)); synchronise both clocks"
        case let other: return "\(other)"
        }
    }

    private func clockReport(_ signature: TSIGRecord) -> String {
        guard let server = signature.serverTime else { return "the clocks are more than \(TSIGKey.fudge) s apart" }
        let skew = skew(server)
        return skew < .zero
            ? "its clock is \((.zero - skew).roundedText) behind this machine's"
            : "its clock is \(skew.roundedText) ahead of this machine's"
    }
}

/// The settings of the `rfc2136` provider, from the plan's `with:`.
package struct RFC2136Settings: Hashable, Sendable {
    /// The primary: the only server that is read before a change, and written to.
    package let server: DNSServerAddress
    package let zone: DNSName
    /// The file with the TSIG key.
    package let keyFile: String
    /// The servers that must answer the new value before a change counts as done; `nil` for those of the zone.
    package let authoritative: [DNSServerAddress]?
    /// The timeout for one query or update.
    package let timeout: Duration

    private static let defaultTimeout = Duration.seconds(3)

    /// - Parameters:
    ///   - parameters: the plan's `with:`.
    ///   - place: what they belong to, for errors.
    /// - Throws: ``PortError`` `.rejected` that names the parameter.
    package init(_ parameters: Parameters, of place: String) throws(PortError) {
        let parameters = try ProviderParameters(parameters, of: DNSProviderKind.rfc2136, place)
        func text(_ name: String) throws(PortError) -> String {
            guard let text = try parameters.text(name) else { throw parameters.wrong(name, "is missing") }
            return text
        }
        server = try Self.address(try text("server"), "\(place): with.server")
        guard let zone = DNSName(try text("zone")), zone != .root else {
            throw PortError(.rejected, "\(place): with.zone is not a domain name")
        }
        self.zone = zone
        keyFile = try text("key_file")
        authoritative = try Self.addresses(parameters["authoritative"], "\(place): with.authoritative")
        timeout = try parameters.timeout(usually: Self.defaultTimeout)
    }

    static func addresses(_ parameter: Parameter?, _ place: String) throws(PortError) -> [DNSServerAddress]? {
        guard let parameter else { return nil }
        guard case .list(let items) = parameter, !items.isEmpty else {
            throw PortError(.rejected, "\(place) must be a list of servers, host:port each")
        }
        var addresses: [DNSServerAddress] = []
        for item in items { addresses.append(try address(item.scalarText ?? "", place)) }
        return addresses
    }

    private static func address(_ text: String, _ place: String) throws(PortError) -> DNSServerAddress {
        guard let address = DNSServerAddress(text) else {
            throw PortError(.rejected, "\(place): \"\(text)\" is not a server, write host:port")
        }
        return address
    }
}
