import CDriverScripts
import Ports

/// The timelines of a stopped server.
///
/// Restores and standbys follow the highest timeline, and an archive takes each file name once. So data that goes into
/// production must be on a higher timeline than any before it.
struct Timelines {
    let data: String
    let owner: OwnerPrograms

    /// Makes the next promotion skip these timelines: it takes the first one without a history file (PostgreSQL 15,
    /// `findNewestTimeLine`). The files stay, because a standby requests each of them.
    func reserve(after own: Int, through newest: Int) async throws(PortError) {
        guard own < newest else { return }
        guard newest - own <= Self.maxSkipped else {
            throw PortError(
                .rejected,
                "the WAL archive has timeline \(newest), far beyond \(own): remove files of other clusters from it"
            )
        }
        let script = String(cString: script_abandon_timelines)
        try await owner.run(["sh", "-euc", script, "sh", data] + (own + 1...newest).map(WALArchive.history))
    }

    /// Keeps a restored server from archiving segments of earlier timelines: a duplicate would block its archiver.
    func markArchived(before timeline: Int) async throws(PortError) {
        try await owner.shell(String(cString: script_mark_archived), data, WALArchive.history(of: timeline))
    }

    /// Continues the server's WAL on a new timeline, in single-user mode, so that no client or archive sees it.
    func advance(_ control: ControlData, by postgres: String) async throws(PortError) {
        var settings = Self.settings(like: control).merging([
            "config_file": "/dev/null", "restore_command": "false", "recovery_target_timeline": "current",
            "recovery_end_command": "", "archive_cleanup_command": "", "hot_standby": "off", "shared_buffers": "128MB",
            "huge_pages": "off", "wal_keep_size": "1TB",
        ]) { $1 }
        settings["data_directory"] = data
        try await owner.shell(#"cd "$1"; rm -f postmaster.pid; : >recovery.signal"#, data)
        try await owner.run([postgres, "--single", "-D", data] + settings.asServerOptions + ["template1"])
    }

    /// Settings for a server outside production whose WAL standbys and the archive will get later. With `archive_mode`
    /// and no command, it keeps its segments until then.
    static func settings(like control: ControlData) -> [String: String] {
        control.loggedSettings.merging([
            "archive_mode": control.loggedSettings["wal_level"] == "minimal" ? "off" : "on",
            "max_replication_slots": "1000", "allow_in_place_tablespaces": "on", "wal_keep_size": "256MB",
        ]) { $1 }
    }

    /// More failovers and restores than any backup is kept for.
    private static let maxSkipped: Int = 10_000
}
