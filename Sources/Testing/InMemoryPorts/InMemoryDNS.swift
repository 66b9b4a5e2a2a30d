import Domain
import Ports
import Synchronization

/// Makes the providers of DNS groups out of zones in memory, by the group's `with: {zone: …}`.
package struct InMemoryDNS: DNSProviderFactory {
    private let providers: [DNSName: InMemoryDNSProvider]

    package init(_ providers: [InMemoryDNSProvider]) {
        self.providers = Dictionary(providers.map { ($0.zone.name, $0) }, uniquingKeysWith: { first, _ in first })
    }

    package func provider(for group: DNSGroup) throws(PortError) -> any DNSProvider {
        let zone = group.with["zone"]?.scalarText ?? ""
        guard let provider = DNSName(zone).flatMap({ providers[$0] }) else {
            throw PortError(.rejected, "dns.\(group.id): there is no zone \"\(zone)\" in memory")
        }
        return provider
    }
}

/// A DNS provider in memory: it answers at once, by the rules of ``DNSZoneModel``, and fails only when a test tells it to.
package final class InMemoryDNSProvider: DNSProvider {
    private struct State {
        var primary: DNSZoneModel
        /// The answers of servers that do not follow the primary; `nil` for one that does not answer.
        var stale: [String: DNSZoneModel?] = [:]
        var faults: [DNSOperation: [DNSFault]] = [:]
    }

    /// The authoritative servers, in the order the plan lists them.
    package let servers: [String]
    private let state: Mutex<State>

    package init(_ zone: DNSZoneModel, servers: [String] = ["ns1"]) {
        self.servers = servers
        state = Mutex(State(primary: zone))
    }

    // MARK: - Test controls

    /// The zone as the primary has it.
    package var zone: DNSZoneModel { state.withLock { $0.primary } }

    /// Edits the zone by hand.
    package func edit(_ change: (inout DNSZoneModel) -> Void) { state.withLock { change(&$0.primary) } }

    /// The server keeps serving the current records until it catches up.
    package func hold(_ server: String) { state.withLock { $0.stale[server] = .some($0.primary) } }

    /// The server does not answer any more.
    package func stop(_ server: String) { state.withLock { $0.stale[server] = .some(nil) } }

    /// The server answers, and shows what the primary has.
    package func catchUp(_ server: String) { state.withLock { $0.stale[server] = nil } }

    /// Makes the next operation of this kind fail. Several faults of one kind affect one operation each, in order.
    package func fail(next operation: DNSOperation, with fault: DNSFault) {
        state.withLock { $0.faults[operation, default: []].append(fault) }
    }

    // MARK: - DNSProvider

    package func read(_ records: [DNSRecordKey]) async throws(PortError) -> [DNSRecordSnapshot] {
        try perform(.read) { zone throws(PortError) in try zone.read(records) }
    }

    package func neighbours(of records: [DNSRecordKey]) async throws(PortError) -> [DNSNeighbour] {
        state.withLock { $0.primary.neighbours(of: records) }
    }

    package func replace(_ changes: [DNSChange]) async throws(PortError) {
        try perform(.replace) { zone throws(PortError) in try zone.replace(changes) }
    }

    package func clockSkew() async throws(PortError) -> Duration { .zero }

    package func answers(for record: DNSRecordKey) async -> [DNSServerAnswer] {
        state.withLock { state in
            servers.map { server in
                guard let zone = state.stale[server] ?? state.primary else {
                    let silence = PortError(.unavailable, "DNS server \(server) does not answer: a test says so")
                    return DNSServerAnswer(server: server, result: .failure(silence))
                }
                do throws(PortError) {
                    return DNSServerAnswer(server: server, result: .success(try zone.read([record]).flatMap(\.values)))
                } catch {
                    return DNSServerAnswer(server: server, result: .failure(error))
                }
            }
        }
    }

    private func perform<Answer: Sendable>(
        _ operation: DNSOperation,
        _ body: (inout DNSZoneModel) throws(PortError) -> Answer
    ) throws(PortError) -> Answer {
        let result: Result<Answer, PortError> = state.withLock { state in
            var waiting = state.faults[operation] ?? []
            let fault = waiting.isEmpty ? nil : waiting.removeFirst()
            state.faults[operation] = waiting
            if let fault, fault != .outcomeUnknownAfterEffect { return .failure(fault.error(of: operation)) }
            do throws(PortError) {
                let answer = try body(&state.primary)
                return fault.map { .failure($0.error(of: operation)) } ?? .success(answer)
            } catch {
                return .failure(error)
            }
        }
        return try result.get()
    }
}

/// The operations of a DNS provider; a test names the one that is to fail.
package enum DNSOperation: String, Hashable, Sendable, CaseIterable {
    case read
    case replace
}

/// A way in which an operation of the in-memory provider fails.
package enum DNSFault: Hashable, Sendable, CaseIterable {
    /// The primary is unavailable. Nothing happens, and the caller knows.
    case unavailable
    /// The message is lost. Nothing happens, but the caller cannot know.
    case outcomeUnknownBeforeEffect
    /// The answer is lost. It happens, but the caller cannot know.
    case outcomeUnknownAfterEffect

    func error(of operation: DNSOperation) -> PortError {
        switch self {
        case .unavailable: PortError(.unavailable, "the primary did not take \(operation.rawValue): a test says so")
        case .outcomeUnknownBeforeEffect, .outcomeUnknownAfterEffect:
            PortError(.outcomeUnknown, "the primary did not answer \(operation.rawValue): a test says so")
        }
    }
}
