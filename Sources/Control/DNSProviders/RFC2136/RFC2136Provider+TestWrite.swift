import DNS
import Domain
import Ports
import Synchronization

// Proves that the primary can store a change (safety contract, 3.4). A server that cannot write its journal still accepts
// every update that changes nothing.
extension RFC2136Provider {
    func testWrite(_ changes: [DNSChange], isBeforeMove: Bool) async throws(PortError) {
        guard let token = changes.first?.token else { return }
        let records: [DNSRecordKey] = changes.map(\.expected.key)
        guard isBeforeMove || testWrites.isDue(records, in: settings, at: time.now.instant) else { return }
        do throws(PortError) {
            let updates: [DNSUpdate] = try await testUpdates(of: records, under: token)
            for update in updates {
                let reply: DNSReply = try await send(update.message)
                if let error = failure(of: reply, "a test write to the plan's records and their tokens") { throw error }
            }
            if !updates.isEmpty { testWrites.noteSuccess(records, in: settings, at: time.now.instant) }
        } catch {
            testWrites.noteFailure(records)
            throw error
        }
    }

    /// Updates that change one TTL by a second, and no value. There are none for records that are not the application's.
    private func testUpdates(of records: [DNSRecordKey], under token: DNSToken) async throws(PortError) -> [DNSUpdate] {
        let present: [DNSRecordSnapshot]
        do throws(PortError) {
            present = try await read(records).filter { record in
                record.token.map { DNSToken($0)?.application == token.application } ?? token.isStandalone
            }
        } catch {
            // Drift detection and adoption report records that cannot be managed.
            guard error.code == .rejected else { throw error }
            return []
        }
        let unchanged = try DNSUpdate(keeping: present, in: settings.zone)
        if let own = present.first(where: { $0.token != nil }) {
            let name: DNSName = try DNSRecordSetID(own.key, in: settings.zone).tokenName
            let ttl: UInt32 = try await recordSet(name, .txt, at: settings.server, key: key).ttl ?? 0
            // Nothing depends on a token's TTL, so it alternates. A second update would delay the NOTIFY of the move.
            return [unchanged.settingTTL(ttl ^ 1, of: name, .txt)]
        }
        // A standalone plan has no token before its first move.
        guard let record = present.first(where: { !$0.values.isEmpty }) else { return [] }
        let id = try DNSRecordSetID(record.key, in: settings.zone)
        let ttl: UInt32 = try DNSUpdate.seconds(record.ttl ?? .zero, of: id.name)
        return [ttl ^ 1, ttl].map { unchanged.settingTTL($0, of: id.name, id.type) }
    }
}

/// Limits the periodic test writes to each zone, across all applications: each one raises the serial, and causes transfers.
final class TestWriteSchedule: Sendable {
    private struct Zone: Hashable {
        let server: DNSServerAddress
        let name: DNSName

        init(_ settings: RFC2136Settings) { (server, name) = (settings.server, settings.zone) }
    }

    private static let interval: Duration = .seconds(900)

    /// Both are bounded by the zones and groups that plans name.
    private let lastWrites: Mutex<[Zone: Instant]> = Mutex([:])
    private let failingGroups: Mutex<Set<[DNSRecordKey]>> = Mutex([])

    /// A group whose write has failed is tested every time, so that its obstacle lasts exactly until the repair.
    func isDue(_ group: [DNSRecordKey], in settings: RFC2136Settings, at now: Instant) -> Bool {
        guard let last = lastWrites.withLock({ $0[Zone(settings)] }) else { return true }
        return now - last >= Self.interval || failingGroups.withLock { $0.contains(group) }
    }

    func noteSuccess(_ group: [DNSRecordKey], in settings: RFC2136Settings, at now: Instant) {
        lastWrites.withLock { $0[Zone(settings)] = now }
        failingGroups.withLock { _ = $0.remove(group) }
    }

    func noteFailure(_ group: [DNSRecordKey]) { failingGroups.withLock { _ = $0.insert(group) } }
}
