import Domain

/// Why a standby gets nothing from its source, as another process of its host finds it out by the same way.
package struct StoppedStream: Hashable, Sendable {
    /// One line; `nil` if nothing is found.
    package let cause: String?

    /// Tries the standby's own connection to its source, if it has heard nothing for some seconds. It is `nil` if the
    /// server streams, is not a standby, takes its WAL from an archive only, or cannot be asked.
    ///
    /// - Parameters:
    ///   - place: the connection string of the standby.
    ///   - limit: how long each of the two servers may take.
    package init?(at place: String, within limit: Duration) {
        guard case .standby(let standby)? = try? ReplicationState(of: place, within: limit), standby.isQuiet else {
            return nil
        }
        guard let source = try? ServerState.answer(to: Self.sourceQuery, by: place, within: limit),
            !source.isEmpty
        else { return nil }
        cause = Self.cause(at: source, of: standby, within: limit)
        // A source that no one writes to is quiet too.
        guard cause != nil || !standby.isReceiving else { return nil }
    }

    private static func cause(at source: String, of standby: ReplicationState.Standby, within limit: Duration)
        -> String?
    {
        let host = (try? ConnectionString(source))?.host.map { " \($0)" } ?? ""
        do throws(PostgresFailure) {
            let connection = try PostgresConnection(source, until: .now + limit, replicates: true)
            // PostgreSQL 15, 55.4; earlier versions refuse it. Names of slots need no escapes.
            guard let slot = standby.neededSlot,
                let row = try? connection.ask("READ_REPLICATION_SLOT \"\(slot)\"").first, row.text("slot_type") == nil
            else { return nil }
            return
                "its source lacks replication slot \(slot): run SELECT pg_create_physical_replication_slot('\(slot)') there\(host.isEmpty ? "" : ", on\(host)")"
        } catch {
            switch error.kind {
            case .late: return "its source\(host) does not answer: the link is down, or a firewall drops it"
            case .unusable, .unfit: return nil
            case .unreachable, .notAsked, .refused:
                // A refusal says nothing about a standby that is in, and the server may have a password in a file that only its owner finds.
                let isOurs = standby.isReceiving && error.kind != .unreachable || error.message.contains("fe_sendauth")
                return isOurs ? nil : "its source\(host) cannot be used: \(error.message)"
            }
        }
    }

    /// Only members of `pg_read_all_settings` get a row.
    private static let sourceQuery = "SELECT setting FROM pg_settings WHERE name = 'primary_conninfo'"
}

extension ReplicationState.Standby {
    /// Whether it has heard nothing of its source for longer than agents leave that without a write.
    package var isQuiet: Bool {
        !isReceiving || receiver.map { $0.heardAgo.map { $0 > .seconds(10) } ?? true } ?? false
    }
}
