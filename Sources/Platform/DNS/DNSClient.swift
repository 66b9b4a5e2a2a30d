import Domain
import NIOCore
import Ports

/// Sends DNS queries and updates, each with a fresh ID and source port.
package struct DNSClient: Sendable {
    private let eventLoops: any EventLoopGroup
    package let time: any TimeSource
    /// The timeout for one query or update, including retries.
    package let timeout: Duration

    /// Datagrams get lost; three lost in a row mean that the network is broken.
    private static let datagramTries = 3

    package init(eventLoops: any EventLoopGroup, time: any TimeSource, timeout: Duration) {
        self.eventLoops = eventLoops
        self.time = time
        self.timeout = timeout
    }

    /// Queries over UDP, and again over TCP if the answer does not fit.
    ///
    /// - Parameters:
    ///   - question: the question.
    ///   - server: the server to query.
    ///   - key: signs the question; only signed answers are trusted then.
    /// - Returns: the server's answer, with any response code.
    /// - Throws: ``PortError`` `.unavailable` when there is none, `.rejected` for what cannot be sent.
    package func ask(
        _ question: DNSQuestion,
        at server: DNSServerAddress,
        key: TSIGKey?
    ) async throws(PortError) -> DNSReply {
        switch try await answer(to: question, at: server, key: key) {
        case .success(let reply): return reply
        case .failure(let failure):
            throw PortError(.unavailable, "DNS server \(server) gives no answer: \(failure.reason)")
        }
    }

    /// Queries like ``ask(_:at:key:)``, for callers that must know whether the question was sent at all.
    ///
    /// - Parameters:
    ///   - question: the question.
    ///   - server: the server to query.
    ///   - key: signs the question; only signed answers are trusted then.
    ///   - isRecursive: whether a resolver is to find the answer elsewhere.
    /// - Returns: the server's answer, with any response code, or why there is none.
    /// - Throws: ``PortError`` `.rejected` for what cannot be sent.
    package func answer(
        to question: DNSQuestion,
        at server: DNSServerAddress,
        key: TSIGKey? = nil,
        isRecursive: Bool = false
    ) async throws(PortError) -> Result<DNSReply, DNSExchangeFailure> {
        let start = NIODeadline.now()
        var last = DNSExchangeFailure.notSent("there was no time to ask")
        var message = DNSMessage(.query, question)
        message.recursionDesired = isRecursive
        for attempt in 0..<Self.datagramTries where !Task.isCancelled {
            let deadline = start + TimeAmount(timeout * (attempt + 1) / Self.datagramTries)
            guard deadline > .now() else { continue }
            message.id = DNSMessage.unguessableID
            let request = try request(message, key)
            do throws(DNSExchangeFailure) {
                let reply = try await exchange(request, at: server, over: .datagram, until: deadline, attempt)
                guard reply.message.isTruncated else { return .success(reply) }
                let end = start + TimeAmount(timeout)
                do throws(DNSExchangeFailure) {
                    return .success(try await exchange(request, at: server, over: .stream, until: end, attempt))
                } catch {
                    // The server is up, but the network path blocks long responses.
                    last = .notSent("the answer is too long for UDP, and over TCP: \(error.reason)")
                }
            } catch {
                last = error
            }
        }
        return .failure(last)
    }

    /// The numeric addresses of a server; never empty.
    ///
    /// - Throws: ``PortError`` `.unavailable` if its name cannot be resolved.
    package func addresses(of server: DNSServerAddress) async throws(PortError) -> [DNSServerAddress] {
        do {
            return try await HostResolver.shared
                .resolve(server.host, port: 0, on: eventLoops.next(), timeLimit: timeout / 12, within: timeout).get()
                .compactMap(\.ipAddress).map(server.at)
        } catch {
            throw PortError(.unavailable, "DNS server \(server) cannot be asked: \(DNSExchangeFailure.reason(error))")
        }
    }

    /// Sends an update over TCP, once.
    ///
    /// - Returns: the server's answer, with any response code.
    /// - Throws: ``PortError`` `.unavailable` when it was certainly not sent, `.rejected` when it never can be, `.outcomeUnknown`
    ///   when no answer that can be trusted came after it was.
    package func update(
        _ update: DNSMessage,
        at server: DNSServerAddress,
        key: TSIGKey
    ) async throws(PortError) -> DNSReply {
        let request = try request(update, key)
        do throws(DNSExchangeFailure) {
            return try await exchange(request, at: server, over: .stream, until: .now() + TimeAmount(timeout))
        } catch {
            switch error {
            case .notSent(let reason):
                throw PortError(
                    .unavailable,
                    "DNS server \(server) was not reached over TCP, which updates need; nothing was sent: \(reason)"
                )
            case .noAnswer(let reason):
                throw PortError(
                    .outcomeUnknown,
                    "DNS server \(server) did not confirm the update of \(update.subject), it may have been done: \(reason)"
                )
            }
        }
    }

    /// Makes the request for an update and does not send it.
    ///
    /// - Throws: ``PortError`` `.rejected` when it is longer than a message may be.
    package func requireThatItFits(_ update: DNSMessage, key: TSIGKey) throws(PortError) {
        _ = try request(update, key)
    }

    private func exchange(
        _ request: DNSRequest,
        at server: DNSServerAddress,
        over transport: DNSSocket.Transport,
        until deadline: NIODeadline,
        _ attempt: Int = 0
    ) async throws(DNSExchangeFailure) -> DNSReply {
        let socket = DNSSocket(
            loop: eventLoops.next(),
            time: time,
            transport: transport,
            deadline: deadline,
            attempt: attempt
        )
        return try await socket.exchange(request, at: server)
    }

    private func request(_ message: DNSMessage, _ key: TSIGKey?) throws(PortError) -> DNSRequest {
        do {
            return try DNSRequest(message, key: key, at: time.now.wall.wholeSeconds)
        } catch {
            throw PortError(
                .rejected,
                "the DNS message about \(message.subject) cannot be made, nothing was sent: \(error)"
            )
        }
    }
}

extension Timestamp {
    /// Seconds since 1970, as signatures carry them.
    package var wholeSeconds: UInt64 { UInt64(max(0, milliseconds) / 1000) }
}

/// Where a DNS server listens: an address or a name, and a port.
package struct DNSServerAddress: Hashable, Sendable, CustomStringConvertible {
    package private(set) var host: String
    package let port: UInt16

    private static let defaultPort: UInt16 = 53

    /// Parses an address; `nil` for anything else.
    package init?(_ text: String) {
        guard let place = HostAndPort(text) else { return nil }
        host = place.host
        port = place.port ?? Self.defaultPort
    }

    /// The same port at another address.
    package func at(_ address: String) -> DNSServerAddress {
        var server: DNSServerAddress = self
        server.host = address
        return server
    }

    package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}

/// A request as it is sent, and what an answer to it is.
struct DNSRequest: Sendable {
    enum Judgement {
        case reply(DNSReply)
        /// Not an answer to this request, or not one that can be trusted, and why.
        case other(String)
    }

    let bytes: [UInt8]
    private let message: DNSMessage
    private let key: TSIGKey?
    private let code: [UInt8]

    /// - Parameters:
    ///   - message: a request whose id is hard to guess.
    ///   - key: signs the request; the answer is then trusted only as far as it is signed too.
    ///   - seconds: now, in seconds since 1970.
    /// - Throws: ``DNSFormatError`` for a message that is too long, or an error of the system's libcrypto.
    init(_ message: DNSMessage, key: TSIGKey?, at seconds: UInt64) throws {
        self.message = message
        self.key = key
        if let key {
            let signed = try key.sign(message, at: seconds)
            (bytes, code) = (signed.bytes, signed.code)
        } else {
            (bytes, code) = (try message.encoded(), [])
        }
    }

    /// Whether the octets answer this request.
    func judge(_ bytes: [UInt8], at seconds: UInt64) -> Judgement {
        do {
            let answer = try DNSMessage(decoding: bytes)
            guard answer.isResponse, answer.id == message.id, answer.opcode == message.opcode, hasOurQuestion(answer)
            else { return .other("what came is not the answer to this request") }
            guard let key else { return .reply(DNSReply(message: answer, signature: nil, isSigned: false)) }
            switch try key.verify(bytes, answering: code, at: seconds) {
            case .valid(let record): return .reply(DNSReply(message: answer, signature: record, isSigned: true))
            case .unsigned(let record):
                guard Self.mayBeUnsigned(answer.responseCode) else {
                    return .other("the answer \(answer.responseCode) is not signed")
                }
                return .reply(DNSReply(message: answer, signature: record, isSigned: false))
            case .invalid(let reason): return .other("the answer cannot be trusted: \(reason)")
            }
        } catch {
            return .other("the answer is not a valid DNS message: \(error)")
        }
    }

    /// Answers to updates, and errors, may leave the question out (RFC 2136, 3.8).
    private func hasOurQuestion(_ answer: DNSMessage) -> Bool {
        if answer.questions.isEmpty { return message.opcode == .update || answer.responseCode != .noError }
        return answer.questions == message.questions
    }

    /// The codes of a server that could not read the request or does not accept its signature, so that nothing was done.
    private static func mayBeUnsigned(_ code: DNSResponseCode) -> Bool {
        switch code {
        case .formatError, .serverFailure, .notImplemented, .refused, .notAuthoritative, .notInZone: true
        case _: false
        }
    }
}

/// An answer that belongs to its request.
package struct DNSReply: Hashable, Sendable {
    package let message: DNSMessage
    /// The answer's signature record, also where the server put no code into it.
    package let signature: TSIGRecord?
    /// Whether the server proved that it knows the key.
    package let isSigned: Bool
}
