import AgentFile
import Driver
import Glibc
import Host
import Ports
import PostgreSQL

/// Exchanges a server's data directory with a restored one, by two renames.
///
/// What the copy's directory contains shows how far an earlier run has come:
///
/// | `data` | `original` | In production |
/// | --- | --- | --- |
/// | yes | no | the original |
/// | yes | yes | nothing: between the renames of a switch or an undo |
/// | no | yes | the copy |
///
/// A host without data has an empty `original`.
struct DirectorySwitch {
    let copy: CopyDirectory
    let server: ReplacedServer
    /// The ``identity(of:)`` of the copy's data directory.
    let identity: String?

    private var files: ServerFiles { server.files }
    private var original: String { "\(copy.path)/original" }

    var hasBegun: Bool { get throws(PortError) { try files.exists(original) } }
    var hasOriginalData: Bool { get throws(PortError) { try files.exists("\(original)/PG_VERSION") } }

    /// The inode, which survives renames and reboots.
    static func identity(of directory: String) -> String? {
        var status = stat()
        return stat(directory, &status) == 0 ? "\(status.st_ino)" : nil
    }

    /// - Parameter archived: reads the newest timeline in the WAL archive; 0 if there is none.
    /// - Returns: the outputs of the step.
    /// - Throws: why the copy is not in production.
    func run(archived: () async throws(PortError) -> Int) async throws(PortError) -> [String: String] {
        if try files.exists(copy.data) {
            try await server.production.requireOwnData()
            try await files.requireMovable()
            try server.requireMayBecomePrimary()
            if try !hasBegun { try await retireOriginal(archived: try await archived()) }
            try await files.context.mutate(installCopy)
        } else if try await !files.isRunning(), try !files.exists(files.signal) {
            // Another server may have been promoted since the interruption.
            try server.requireMayBecomePrimary()
        }
        try requireInProduction()
        guard try !files.exists(files.signal) else {
            throw PortError(
                .rejected,
                "the restored server was fenced or made a standby after the switch: see holdfast status"
            )
        }
        try await server.start()
        let control: ControlData = try await server.readResult(files.control)
        var outputs = ["timeline": "\(control.timeline)"]
        if try hasBegun, try !files.names(in: original).isEmpty { outputs["kept"] = original }
        return outputs
    }

    private func retireOriginal(archived: Int) async throws(PortError) {
        let restored = try await copy.control()
        let present = try? await files.control()
        let newest = max(archived, present?.system == restored.system ? present?.timeline ?? 0 : 0)
        // A copy that returns after a failed undo owns its timeline in the archive.
        let isAccepted = try files.exists(copy.switchMark)
        guard isAccepted || restored.timeline > newest else {
            throw PortError(
                .rejected,
                "timeline \(newest) has begun since this copy was restored, and their WAL would collide: restore again"
            )
        }
        try await copy.stop()
        if isAccepted {
            try await advance(files.files(of: ServerFiles.Kept(place: copy.data)), beyond: newest)
        } else {
            try await Timelines(data: copy.data, owner: copy.owner).markArchived(before: restored.timeline)
        }
        try await files.replace(copy.switchMark, with: "")
        try await server.stop()
        // It may have been fenced meanwhile.
        try server.requireMayBecomePrimary()
        try await adoptConfiguration()
    }

    private func installCopy() async throws(PortError) {
        if try !hasBegun {
            if try files.exists(files.data) {
                try await move(files.data, to: original)
            } else {
                try await copy.owner.run(["mkdir", "-m", "700", original])
            }
        }
        try await copy.stop()
        try await move(copy.data, to: files.data)
    }

    /// Gives the copy this host's configuration. What the host lacks comes from the backup.
    private func adoptConfiguration() async throws(PortError) {
        if try files.exists(files.data) { try await files.copyOwnFiles(to: copy.data) }
        let hasData = try server.production.hasData
        var settings = hasData ? try files.settings : SystemSettings(TextFile.read(copy.savedSettings) ?? "")
        // Writes that the split-brain guard has blocked on this host stay blocked.
        if !hasData || settings.fence != nil { settings.unfence() }
        settings.endRecovery()
        try await files.replace("\(copy.data)/postgresql.auto.conf", with: settings.text)
    }

    /// Like ``run(archived:)``, in the other direction.
    func undo(archived: () async -> Int) async throws(PortError) -> [String: String] {
        if try hasBegun {
            try await server.production.requireOwnData()
            try server.requireMayBecomePrimary()
            if try !files.exists(copy.data) { try await retireCopy(archived: await archived()) }
        }
        try await files.context.mutate(reinstallOriginal)
        // A refused switch has not stopped the server.
        if try files.exists(copy.switchMark), try server.production.hasData {
            if try await !files.isRunning(), try await files.mayWrite { try server.requireMayBecomePrimary() }
            try await server.start()
        }
        return ["kept": copy.data]
    }

    private func reinstallOriginal() async throws(PortError) {
        if try hasBegun {
            if try !files.exists(copy.data) { try await move(files.data, to: copy.data) }
            try await move(original, to: files.data)
        }
        guard try files.exists(copy.data) else {
            throw PortError(
                .rejected,
                "\(original) was discarded, so the switch cannot be undone: restore a backup instead"
            )
        }
        // With production's settings, the kept copy would archive its WAL when an operator starts it.
        try await copy.owner.shell(
            #"[ ! -e "$1" ] || mv "$1" "$2""#,
            "\(copy.data)/postgresql.auto.conf",
            copy.savedSettings
        )
    }

    private func retireCopy(archived: Int) async throws(PortError) {
        try requireInProduction()
        // Before production stops: the original may be too damaged to start.
        let old = files.files(of: ServerFiles.Kept(place: original))
        if try !files.names(in: original).isEmpty {
            guard try files.exists(old.controlFile) else {
                throw PortError(
                    .rejected,
                    "\(old.controlFile) is missing, so the original cannot start: restore a backup instead"
                )
            }
            let present = try? await files.control()
            if try await old.control().system == present?.system || present == nil {
                try await advance(old, beyond: max(archived, present?.timeline ?? 0))
            }
        }
        try await server.stop()
        try server.requireMayBecomePrimary()
    }

    /// A standby stays as it is, and a fenced server gets its timeline when it is unfenced.
    private func advance(_ kept: ServerFiles, beyond newest: Int) async throws(PortError) {
        let data = kept.data
        try await ServerProcesses(data: data).end()
        let control = try await kept.control()
        guard try files.exists("\(data)/recovery.signal") || control.timeline < newest, try !kept.isUnchangedStandby
        else { return }
        let timelines = Timelines(data: data, owner: copy.owner)
        try await timelines.reserve(after: control.timeline, through: newest)
        guard try !kept.isFenced else { return }
        try await kept.change { $0.endRecovery() }
        try await timelines.advance(control, by: files.program("postgres"))
    }

    /// Deletes whichever of the two is not in production.
    func discard() async throws(PortError) {
        if try files.exists(copy.data), try hasBegun {
            throw PortError(.rejected, "a switch to this copy was interrupted: repeat or undo it first")
        }
        try await ServerProcesses(data: original).end()
        try files.context.beginDeletion()
        if try hasBegun {
            let elsewhere = files.links(in: original).joined(separator: ", ")
            if !elsewhere.isEmpty { copy.print("the original also has files in \(elsewhere): remove them yourself") }
            // Half a directory must never be taken for a whole one.
            try await move(original, to: "\(copy.path)/discarded")
        } else if try files.exists(copy.data) {
            try await ServerProcesses(data: copy.data).end()
            try await copy.owner.shell(#"rm -f "$1"; mv -T "$2" "$2.discarded""#, copy.switchMark, copy.data)
        }
        guard try files.exists(copy.switchMark), try files.exists(copy.tablespaces) else {
            return try await copy.remove()
        }
        try await copy.owner.run(["rm", "-rf", "\(copy.path)/discarded"])
        copy.print("\(copy.tablespaces) stays: it has the tablespaces of the restored server")
    }

    private func requireInProduction() throws(PortError) {
        guard identity == nil || Self.identity(of: files.data) != identity else { return }
        let remedy = "undo the later switch first, or restore again"
        throw PortError(.rejected, "the copy is neither in \(copy.data) nor in \(files.data): \(remedy)")
    }

    /// A supervisor may have started the server again just before.
    private func move(_ directory: String, to place: String) async throws(PortError) {
        try await files.move(directory, to: place)
        if place != files.data { try await ServerProcesses(data: place).end() }
        try await copy.owner.run(["sync", "--file-system", copy.path])
    }
}
