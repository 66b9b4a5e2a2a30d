import Domain
import Driver
import Ports
import PostgreSQL

/// Moves `synchronous_standby_names` from an old primary to the new one, once the old one is its standby.
///
/// With two servers the setting cannot be on both: a promoted server has no standby, so its commits would hang.
struct SynchronousHandover {
    private let context: StepContext
    private let files: ServerFiles
    /// The server's value as a primary, before a rewind or a copy replaces its settings; `nil` if a fence hides it.
    private let earlier: String?

    /// - Returns: `nil` where there are more servers, which can all have the setting.
    init?(_ operation: ServerOperation) async {
        guard (try? operation.others())?.servers.count == 1 else { return nil }
        let files: ServerFiles = operation.files()
        if (try? files.isUnchangedStandby) == true {
            earlier = ""
        } else if var settings = try? files.settings, settings.fencesClients {
            settings.unfenceClients()
            earlier = settings.value(of: SynchronousReplication.setting)
        } else {
            earlier = await files.setting(SynchronousReplication.setting)
        }
        (context, self.files) = (operation.context, files)
    }

    /// Call it when the server follows the primary. What fails here is reported as a finding later.
    func complete(to primary: ReplicationSource) async throws(PortError) {
        let present: String = await files.setting(SynchronousReplication.setting) ?? ""
        let names: String = earlier ?? present
        guard !names.isEmpty || !present.isEmpty else { return }
        let isOn: Bool
        do throws(PostgresFailure) { isOn = try await turnOn(at: primary, ifListedIn: names) } catch {
            return context.summarize("replication is no longer synchronous: \(error.message)")
        }
        if isOn, !present.isEmpty { try await files.apply { $0.set(SynchronousReplication.setting, to: "") } }
    }

    /// - Returns: whether it is on.
    private func turnOn(at primary: ReplicationSource, ifListedIn names: String) async throws(PostgresFailure) -> Bool {
        try await context.poll(.server, within: Self.maxCatchUp) { () async throws(PostgresFailure) -> Polled<Bool> in
            let state = try SynchronousReplication(at: primary.place.text, within: ServerOperation.timeLimit)
            if state.isOn, !state.isFenced { return .done(true) }
            // Commits may have waited for another reader, such as a local pg_receivewal.
            guard state.wasListed(in: names) else { return .done(false) }
            guard state.mayChange else { throw PostgresFailure(.unfit, Self.missingRights) }
            guard !state.isFenced, let standby = state.standby else {
                return .pending("waiting for this server to catch up, to make replication synchronous")
            }
            try state.turnOn(for: standby)
            context.print("made replication synchronous on the source, as it was on this server")
            return .done(true)
        }
    }

    private static let maxCatchUp: Duration = .seconds(120)
    private static let missingRights: String = """
        set synchronous_standby_names on the primary; for later moves, GRANT ALTER SYSTEM ON PARAMETER \
        synchronous_standby_names, EXECUTE ON FUNCTION pg_reload_conf() and pg_read_all_stats to the role of source_dsn_file
        """
}
