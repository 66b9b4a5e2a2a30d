import Domain
import Glibc
import Host
import Ports
import PostgreSQL

// The server's source, and whether it may take writes, also after later starts.
extension ServerFiles {
    /// Whether it takes no writes, not even after a restart.
    var isReadOnly: Bool {
        get async throws(PortError) {
            guard try exists(signal) else { return false }
            if ServerProcesses(data: data).isEmpty { return true }
            return try await control().isStandby
        }
    }

    /// Whether the server may take writes when it is started, or was started already.
    var mayWrite: Bool {
        get async throws(PortError) {
            guard try exists(controlFile), try !exists(mark) else { return false }
            return try await !isReadOnly
        }
    }

    /// Whether nothing was written here since it followed another server, or was copied from one.
    func isStandby(_ control: ControlData) throws(PortError) -> Bool {
        guard try hasEndedAsStandby(control) else { return false }
        return try isUnchangedStandby
    }

    /// Whether it took no writes when it stopped. A copy that was never started has a file that says so.
    func hasEndedAsStandby(_ control: ControlData) throws(PortError) -> Bool {
        if control.isStandby { return true }
        return try exists("\(data)/backup_label")
    }

    /// Whether it starts as a standby, and not because a primary was fenced: a promotion removes the signal file.
    var isUnchangedStandby: Bool {
        get throws(PortError) {
            guard try exists(signal) else { return false }
            let settings = try settings
            return settings.fence == nil || settings.wasFencedAsStandby
        }
    }

    /// Whether it is marked as fenced, and starts like that.
    var isFenced: Bool {
        get throws(PortError) {
            guard try exists(signal) else { return false }
            return try fence != nil
        }
    }

    /// Why it was fenced; `nil` where it was not.
    var fence: String? { get throws(PortError) { try settings.fence } }

    /// Makes the server read-only from its next start on.
    func fence(because reason: String) async throws(PortError) {
        // The settings come first: when it starts as a standby, it must follow no server.
        try await change { $0.fence(because: reason) }
        try await replace(signal, with: "")
    }

    /// Stores that a fenced server was a standby before.
    func noteStandby() async throws(PortError) { try await change { $0.noteStandby() } }

    /// Removes the fence from the settings of a server that takes writes now.
    func unfence() async throws(PortError) {
        // In this order, for the same reason.
        try await programs.run(["rm", "-f", signal])
        try await change { $0.unfence() }
        try await reload()
    }

    /// Makes a standby follow that server, now and after restarts.
    func follow(_ source: ConnectionString) async throws(PortError) {
        try await change { $0.follow(source) }
        try await reload()
    }

    /// Takes back the settings that would keep a standby from following its source for good, from its next start on.
    ///
    /// - Returns: whether there were any.
    func dropRecoveryTargets() async throws(PortError) -> Bool {
        var isChanged = false
        for (name, value) in SystemSettings.recoveryTargets.map({ ($0, "") }) + [("recovery_target_timeline", "latest")]
        {
            guard let own = await setting(name), own != value else { continue }
            try await change { $0.set(name, to: value) }
            tell("\(name) is \(own) here, with which it would not follow: set it to '\(value)'")
            isChanged = true
        }
        return isChanged
    }

    /// Where a rebuilt server finds what `ALTER SYSTEM` had set before. The file of now has come from the source.
    static let earlierSettings = "postgresql.auto.conf.before-rejoin"

    /// Gives a rebuilt server its own addresses and names again.
    func restoreSettingsOfHost() async throws(PortError) {
        let file = "\(data)/\(Self.earlierSettings)"
        guard let earlier = TextFile.read(file) else { return }
        try await change { $0.keepHost(of: SystemSettings(earlier)) }
        try await programs.run(["rm", file])
    }

    /// Makes a standby use no replication slot, even if other files name one.
    func leaveSlot() async throws(PortError) {
        try await change { $0.set("primary_slot_name", to: "") }
        try await reload()
    }

    /// Raises the settings from the next start on that are lower than a standby's may be: it would not start, or apply
    /// nothing.
    ///
    /// - Parameter least: what its source has.
    /// - Returns: those, with both values.
    /// - Throws: ``PortError/Code/rejected`` where the settings cannot be changed, or the start command overrides them.
    @discardableResult
    func raiseSettings(to least: [String: Int]) async throws(PortError) -> [String] {
        var raised: [String] = []
        for (name, least) in least.sorted(by: { $0.key < $1.key }) {
            guard let own = await setting(name).flatMap({ Int($0) }), own < least else { continue }
            try await requireRaisable([name: least])
            try await change { $0.set(name, to: "\(least)") }
            tell("\(name) is \(own) here, and \(least) at the source: raising it")
            raised.append("\(name) from \(own) to \(least)")
        }
        return raised
    }

    /// - Throws: ``PortError/Code/rejected`` where the command that starts the server sets one of them lower: that counts
    ///   more than any file.
    func requireRaisable(_ settings: [String: Int]) async throws(PortError) {
        for (name, least) in settings.sorted(by: { $0.key < $1.key }) {
            guard let own = await setting(name, besides: "\(name)=\(least)").flatMap({ Int($0) }), own < least else {
                continue
            }
            throw PortError(
                .rejected,
                "\(name) is \(own) here, and \(least) at the source: raise it in the command that starts the server"
            )
        }
    }

    private func reload() async throws(PortError) {
        guard try await isRunning() else { return }
        try await programs.run([program("pg_ctl"), "-D", data, "reload"])
    }

    private func change(_ work: (inout SystemSettings) -> Void) async throws(PortError) {
        var changed = try settings
        work(&changed)
        guard try changed != settings else { return }
        try await replace(settingsFile, with: changed.text)
    }

    private var settings: SystemSettings {
        get throws(PortError) {
            guard let text = TextFile.read(settingsFile) else {
                guard errno == ENOENT else {
                    throw PortError(.rejected, "\(settingsFile) cannot be read: \(errorText(errno))")
                }
                return SystemSettings("")
            }
            return SystemSettings(text)
        }
    }

    /// After a crash at any moment the file is the old one or the new one.
    func replace(_ path: String, with text: String) async throws(PortError) {
        try await programs.run(["sh", "-c", Self.replacement, "sh", path], input: text)
    }

    private static let replacement = """
        umask 077 && cat >"$1.new" && sync "$1.new" && mv -T "$1.new" "$1" && sync "${1%/*}"
        """

    var settingsFile: String { "\(data)/postgresql.auto.conf" }
    /// A server with this file starts as a standby (PostgreSQL 15, 27.2.2).
    private var signal: String { "\(data)/standby.signal" }
}
