import Domain

/// The servers that may still hold a write permission from a ``PostgresFence``. Its address may point to another server
/// by now, and a server that has restarted counts as a new one.
struct OutstandingPermissions {
    /// When the last write that each server may accept has ended. The key is `nil` where the response was lost.
    private var ends: [Int64?: Instant] = [:]

    mutating func record(on server: Int64?, until end: Instant, now: Instant) {
        ends[server] = max(ends[server] ?? end, end)
        ends = ends.filter { now < $0.value }
    }

    mutating func revoke(on server: Int64) { ends[server] = nil }

    /// Whether closing the fence on this server ends all of them.
    func areOnly(on server: Int64) -> Bool { ends.keys.allSatisfy { $0 == server } }
}
