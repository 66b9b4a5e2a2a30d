import Domain
import Host
import Ports
import PostgreSQL

/// Finds out which members replay what a primary writes now. A diverged member can be ahead of it, and Patroni reports
/// that one as healthy, so neither a position nor a state is proof.
struct FollowerProbe {
    private struct Track {
        /// The end of a write that the primary made when the member had no more WAL than the primary.
        var awaited: LogPosition?
        var follows: Bool = false
        var progress: String?
        var progressedAt: Instant = SystemTime().instant
        var state: String = "unknown"
    }

    private let api: PatroniAPI
    private var tracks: [String: Track] = [:]

    init(asking api: PatroniAPI) { self.api = api }

    /// - Returns: the members that are not yet known to follow.
    mutating func sample(_ members: [PatroniAPI.Member], behind primary: ConnectionString) async throws(PortError)
        -> [PatroniAPI.Member]
    {
        var statuses: [String: PatroniAPI.Status] = [:]
        for member in members where !follows(member.name) { statuses[member.name] = try? await api.status(of: member) }
        let (before, after): (LogPosition, LogPosition)
        do throws(PostgresFailure) {
            before = try ReplicationSource(at: primary, within: PatroniMember.timeLimit).end
            _ = try ServerState(of: primary.text, writes: true, within: PatroniMember.timeLimit)
            after = try ReplicationSource(at: primary, within: PatroniMember.timeLimit).end
        } catch {
            throw PortError(.unavailable, "the source: \(error.message)")
        }
        for member in members where !follows(member.name) {
            let status: PatroniAPI.Status? = statuses[member.name]
            var track: Track = tracks[member.name] ?? Track()
            if let replayed = status?.replayed, replayed <= before {
                track.follows = track.awaited.map { replayed >= $0 } ?? false
                track.awaited = track.awaited ?? (after > before ? after : nil)
            } else {
                track.awaited = nil
            }
            track.state = status?.state ?? "unknown"
            tracks[member.name] = track
            note(status?.replayed?.description, of: member.name)
        }
        return members.filter { !follows($0.name) }
    }

    func follows(_ name: String) -> Bool { tracks[name]?.follows == true }

    func isStarting(_ name: String) -> Bool { tracks[name]?.state == "starting" }

    /// A change of this text shows that the member is getting somewhere.
    mutating func note(_ progress: String?, of name: String) {
        guard let progress, progress != tracks[name]?.progress else { return }
        tracks[name]?.progress = progress
        tracks[name]?.progressedAt = SystemTime().instant
    }

    /// Gives the member its time again, after a repair or while one runs.
    mutating func restart(_ name: String) { tracks[name] = Track() }

    /// A server that is starting shows no progress, and may have much WAL to replay.
    func isStuck(_ name: String, for patience: Duration) -> Bool {
        guard let track = tracks[name], !track.follows, track.state != "creating replica" else { return false }
        return SystemTime().instant - track.progressedAt > (track.state == "starting" ? patience * 4 : patience)
    }
}
