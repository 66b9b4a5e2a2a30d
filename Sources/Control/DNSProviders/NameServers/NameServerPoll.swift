import DNS
import Domain
import Ports
import Synchronization

/// Queries all name servers of a zone, for the length of one step or one preflight (safety contract, 3.4).
///
/// A server that was lost with its region must not delay a failover, and a lost datagram must not hide a stale server.
/// So a server gets three overlapping queries in a third of the timeout, and is left out for a while if it answers none.
/// A server that has answered before gets the whole timeout as well.
final class NameServerPoll: Sendable {
    /// It throws `.unavailable` if the server does not answer, and ends early when it is cancelled.
    typealias Query<Value> = @Sendable (DNSServerAddress, AuthoritativeServer) async throws(PortError) -> Value
    typealias Answer<Value> = (server: AuthoritativeServer, result: Result<Value, PortError>)

    private enum Contact {
        case answered
        case silent(PortError, until: Instant)
    }

    let servers: [AuthoritativeServer]
    private let time: any TimeSource
    private let timeout: Duration
    private let contacts: Mutex<[AuthoritativeServer: Contact]> = Mutex([:])

    private static let overlappingQueries: Int = 3
    /// Thirteen name servers, as many as the root zone has, with two addresses each.
    private static let maxConcurrentServers: Int = 26

    init(_ servers: [AuthoritativeServer], time: any TimeSource, timeout: Duration) {
        (self.servers, self.time, self.timeout) = (servers, time, timeout)
    }

    func answers(to query: @escaping Query<[String]>) async -> [DNSServerAnswer] {
        await ask(query).map { DNSServerAnswer(server: $0.server.description, result: $0.result) }
    }

    /// The answers in the order of the servers.
    func ask<Value: Sendable>(_ query: @escaping Query<Value>) async -> [Answer<Value>] {
        let answers: [Answer<Value>] = await inParallel(servers, atMost: Self.maxConcurrentServers) { server in
            (server: server, result: await self.result(of: query, at: server))
        }
        let reached: [AuthoritativeServer] = answers.filter { $0.result.silence == nil }.map(\.server)
        // The fault may be this host's, so none of them may be left out when it is over.
        if reached.isEmpty { contacts.withLock { $0 = [:] } }
        // A host with only IPv4, or only IPv6, reaches a dual-stack server at its other address.
        return answers.filter { server, _ in
            reached.contains { $0.isIPv6 == server.isIPv6 } || !reached.contains { $0.name == server.name }
        }
    }

    private func result<Value: Sendable>(of query: @escaping Query<Value>, at server: AuthoritativeServer) async
        -> Result<Value, PortError>
    {
        let attempt: @Sendable () async -> Result<Value, PortError> = {
            do throws(PortError) {
                return .success(try await query(server.address.get(), server))
            } catch {
                return .failure(error)
            }
        }
        guard servers.count > 1 else { return await attempt() }
        let contact: Contact? = contacts.withLock { $0[server] }
        if case .silent(let error, let until) = contact, time.now.instant < until { return .failure(error) }
        var result: Result<Value, PortError> = await race(attempt, at: server)
        if case .answered = contact, result.silence != nil { result = await attempt() }
        let next: Contact = result.silence.map { .silent($0, until: time.now.instant + timeout * 2) } ?? .answered
        contacts.withLock { $0[server] = next }
        return result
    }

    private func race<Value: Sendable>(
        _ attempt: @escaping @Sendable () async -> Result<Value, PortError>,
        at server: AuthoritativeServer
    ) async -> Result<Value, PortError> {
        let (start, limit): (Instant, Duration) = (time.now.instant, timeout / 3)
        return await withTaskGroup(of: Result<Value, PortError>?.self) { [time] group in
            group.addTask { await attempt() }
            for number in 1..<Self.overlappingQueries {
                let due: Instant = start + limit * number / (Self.overlappingQueries + 1)
                group.addTask {
                    guard (try? await time.sleep(until: due)) != nil else { return nil }
                    return await attempt()
                }
            }
            group.addTask {
                try? await time.sleep(until: start + limit)
                return nil
            }
            var first: Result<Value, PortError>? = await group.next().flatMap(\.self)
            group.cancelAll()
            // A query that was waiting for a signed answer returns the unsigned one now.
            for await case let late? in group where late.silence == nil { first = first ?? late }
            return first ?? .failure(PortError(.unavailable, "DNS server \(server) gives no answer in time"))
        }
    }
}

extension Result where Failure == PortError {
    /// The error of a server that gave no usable answer; `nil` if it gave one.
    var silence: PortError? {
        guard case .failure(let error) = self, error.code == .unavailable else { return nil }
        return error
    }
}

/// Keeps a provider's poll, so that it finds the servers only once.
final class NameServerPollCache: Sendable {
    private let stored: Mutex<NameServerPoll?> = Mutex(nil)

    func poll(orMake make: () async throws(PortError) -> NameServerPoll) async throws(PortError) -> NameServerPoll {
        if let known = stored.withLock({ $0 }) { return known }
        let made: NameServerPoll = try await make()
        // Without any address the step could never end, so the names are looked up again.
        if made.servers.contains(where: { $0.host != nil }) { stored.withLock { $0 = made } }
        return made
    }
}
