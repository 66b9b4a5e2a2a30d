import Domain
import PostgreSQL

/// Clients of one server that were seen to bypass the fence of its ports.
struct Bypasses: Sendable {
    /// Sessions that have the same fix.
    struct Path: Hashable, Comparable, Sendable {
        let role: String
        let database: String
        /// `nil` for the Unix socket.
        let address: InternetAddress?

        init(_ session: ClientSession) {
            (role, database, address) = (session.role, session.database, session.endpoint?.address)
        }

        static func < (left: Path, right: Path) -> Bool {
            (left.database, left.role, left.address?.description ?? "")
                < (right.database, right.role, right.address?.description ?? "")
        }
    }

    /// What was seen on a path.
    struct Observations: Hashable, Sendable {
        let first: Instant
        fileprivate(set) var last: Instant
        fileprivate(set) var program = ""
        /// Only superusers with PostgreSQL's own tools were seen.
        fileprivate var isAdministration = true
        fileprivate var writes: Set<String> = []
        /// A session was in a transaction that had written.
        fileprivate(set) var hasWritten = false

        /// A backup or a DBA's terminal is no application. A job that repeatedly writes with psql is.
        var isClient: Bool { !isAdministration || writes.count >= Bypasses.writesOfJob }

        /// Samples miss short sessions, so a path that has been in use for longer is remembered for longer.
        fileprivate var forgottenAt: Instant { last + min(max(last - first, .seconds(30)), .seconds(300)) }
    }

    private(set) var paths: [Path: Observations] = [:]

    /// Records the sessions that bypass the fence at the moment.
    mutating func note(_ sessions: [ClientSession], at now: Instant) {
        paths = paths.filter { $0.value.forgottenAt > now }
        for session in sessions where paths.count < Self.maxPaths || paths[Path(session)] != nil {
            var seen = paths[Path(session)] ?? Observations(first: now, last: now)
            seen.last = now
            if !session.isAdministration || seen.isAdministration { seen.program = session.program }
            seen.isAdministration = seen.isAdministration && session.isAdministration
            seen.hasWritten = seen.hasWritten || session.transaction != nil
            if let write = session.write, seen.writes.count < Self.writesOfJob { seen.writes.insert(write) }
            paths[Path(session)] = seen
        }
    }

    private static let writesOfJob = 3
    /// One is enough to block a failover; more are only informational.
    private static let maxPaths = 1000
}
