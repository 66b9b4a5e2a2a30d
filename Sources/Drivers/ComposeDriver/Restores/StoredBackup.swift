import BackupStorage
import Domain
import Driver
import FileDriver
import FoundationEssentials
import Host
import Ports

/// Reads one backup of an application from restic.
struct StoredBackup: Sendable {
    let restic: Restic
    let backup: ResticBackup

    func manifest() async throws(PortError) -> Manifest {
        let (reader, variables): (String, [String: String]) = try restic.reader(of: Manifest.fileName, in: backup)
        let command = Command(["sh", "-c", reader], environment: variables)
        let text: String = try await command.standardOutput(named: "restic dump", within: Docker.patience)
        guard let manifest = try? JSONDecoder().decode(Manifest.self, from: Data(text.utf8)),
            manifest.format <= Manifest.newestFormat
        else {
            throw PortError(.rejected, "\(backup.name) has a format that this version cannot read; upgrade Holdfast")
        }
        return manifest
    }

    /// - Returns: its ID, which depends on the engine's image store.
    func loadImage(_ id: String, into docker: Docker) async throws(PortError) -> String {
        let file: String = Manifest.fileName(ofImage: id)
        let tool: BackupTool = try BackupStream(file, of: backup, in: restic)
            .tool(
                into: ShellText.line(docker.command(["load", "--quiet"]).arguments),
                named: "loading \(file)",
                rejection: .rejected
            )
        let output = String(decoding: try await tool.output(atMost: 1 << 16), as: UTF8.self)
        // Its exit code is 0 even then.
        if output.contains("Error unpacking") { throw PortError(.rejected, "docker load: \(output.onOneLine)") }
        return output.firstMatch(of: #/image ID: (sha256:[0-9a-f]{64})/#).map { String($0.1) } ?? id
    }

    /// Restores some of a snapshot's paths below the target. This host's cache would hide damaged metadata.
    func extract(_ paths: [Directory], of snapshot: Manifest.Snapshot, into target: Directory, cache: Directory)
        async throws(PortError)
    {
        guard let part = backup.parts.first(where: { Set($0.paths) == Set(snapshot.paths.map(\.path)) }) else {
            throw PortError(.damaged, "it has no snapshot of \(snapshot.paths.map(\.path).excerpt())")
        }
        let filters: [String] = paths == snapshot.paths ? [] : paths.map { "--include=\($0.path.escapedForGlob)" }
        let command: Command = restic.command(
            ["restore", part.id, "--target=\(target)", "--cache-dir=\(cache)"] + filters
        )
        _ = try await BackupTool(command, errorCodes: [1: .rejected]).output(atMost: 0)
    }

    /// Restores the ``Manifest/spool`` below the target, and returns where that is.
    func extractSpool(of manifest: Manifest, into target: Directory) async throws(PortError) -> Directory {
        guard let spool = manifest.spool else { return target }
        try await extract(
            [spool],
            of: Manifest.Snapshot(paths: [spool]),
            into: target,
            cache: target.appending("cache")
        )
        return target.appending(spool.path)
    }

    /// Gives the extracted SQLite databases the content of their consistent copies, if the backup has any.
    func applySQLiteCopies(to tree: Directory, using scratch: Directory, cache: Directory) async throws(PortError) {
        for place in SQLiteCopies.places(in: backup) {
            try await extract([place], of: Manifest.Snapshot(paths: [place]), into: scratch, cache: cache)
            try await SQLiteCopies.apply(scratch.appending(place.path), to: tree)
        }
        try await scratch.remove()
    }

    /// The fact that has the project's name.
    static let projectKey: String = "compose"
}
