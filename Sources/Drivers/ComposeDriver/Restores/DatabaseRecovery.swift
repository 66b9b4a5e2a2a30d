import BackupStorage
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// Makes what a backup has of one database a stopped server. That runs in the database's own image, with no network and
/// without the image's init scripts.
struct DatabaseRecovery: Sendable {
    /// Each table with its number of rows, and the differences from the dump's fingerprints.
    typealias Result = (counts: [String: UInt64], findings: [RecoveryFinding])

    let database: Database
    let image: String
    let copy: ApplicationCopy
    /// On this host. It may be missing.
    let log: Directory
    /// `nil` for the time of the backup.
    let end: Timestamp?
    let isIgnored: @Sendable (String) -> Bool
    private var docker: Docker { copy.site.docker }

    /// Loads a dump into a new directory.
    func load(from backup: StoredBackup, into fresh: Directory) async throws(PortError) -> Result {
        try DurableFile.createDirectory(fresh.path)
        try await BackupTool.run("chown", "--", database.owner, fresh.path)
        do throws(PortError) {
            return try await run(
                on: fresh,
                dump: try BackupStream(database.fileName, of: backup.backup, in: backup.restic)
            )
        } catch {
            throw PortError(
                error.code,
                "\(error.message); if the dump is at fault, load it by hand (see restore/compose-backups.md), and add \(database.service) to compose.cold_copy for future backups"
            )
        }
    }

    /// Applies the log to the restored files of a hot copy.
    func replay(on directory: Directory) async throws(PortError) -> Result {
        try database.require(directory)
        return try await run(on: directory, dump: nil)
    }

    private func run(on data: Directory, dump: BackupStream?) async throws(PortError) -> Result {
        try DurableFile.createDirectory(log.path)
        try await BackupTool.run("chown", "-hR", "--", database.owner, log.path)
        var arguments: [String] = ["run", "--detach", "--network=none", "--no-healthcheck", "--shm-size=1g"]
        arguments += ["--label=\(copy.label)", "--user=\(database.owner)", "--security-opt=label=disable"]
        for (source, target) in [(data, Self.data), (log, Self.log)] {
            arguments.append(
                #"--mount=type=bind,"source=\#(source.path.replacing("\"", with: "\"\""))",target=\#(target)"#
            )
        }
        // After a failure, the container is removed with the copy.
        let id: String = try await docker.run(arguments + ["--entrypoint=sleep", image, "86400"])
        let place: Place = docker.place(id, named: database.service)
        let result: Result
        if let dump, end == nil {
            result = try await load(dump, in: place)
        } else {
            guard let engine = database.engine.online, let json = try await docker.inspect("container", [id]).first
            else {
                throw PortError(.damaged, "it has no dump of \(database.service)")
            }
            var recovery = OnlineRecovery(
                settings: database.settings,
                log: Self.log,
                root: Container(json: json).root,
                context: copy.context
            )
            (recovery.dump, recovery.end, recovery.isIgnored) = (dump, end, isIgnored)
            result = try await engine.recover(Self.data, recovery, in: place)
        }
        try await docker.run(["rm", "--force", "--volumes", id])
        return result
    }

    private func load(_ dump: BackupStream, in place: Place) async throws(PortError) -> Result {
        let settings: [String] = database.settings
        if let type = database.engine.type as? any FingerprintingEngine.Type {
            return try await type.loadAndCompare(
                dump,
                into: Self.data,
                settings: settings,
                in: place,
                ignoring: isIgnored
            )
        }
        guard let type = database.engine.type as? any SurveyingEngine.Type,
            let expected = database.fingerprints.flatMap({ Fingerprints(text: $0) })
        else { return (try await database.engine.type.load(dump, into: Self.data, settings: settings, in: place), []) }
        let (counts, found) = try await type.loadAndSurvey(dump, into: Self.data, settings: settings, in: place)
        return (counts, expected.ignoring(prefix: "", isIgnored).findings(about: found, prefix: ""))
    }

    private static let data: String = "/holdfast"
    private static let log: String = "/holdfast-log"
}

extension Database {
    /// Joins what has been loaded with the restored files of the data directory.
    func merge(_ fresh: Directory, into directory: Directory) async throws(PortError) {
        try require(directory)
        // The backup has its directories, empty, and whatever appeared meanwhile.
        for entry in try replacedEntries(in: directory) { try await entry.remove() }
        for name in try fresh.entries() where !directory.appending(name).exists {
            try fresh.appending(name).rename(to: directory.appending(name))
        }
        try await fresh.remove()
    }

    /// A symbolic link could lead to production.
    fileprivate func require(_ directory: Directory) throws(PortError) {
        guard directory.isDirectory, Directory(resolving: directory.path) == directory else {
            throw PortError(.damaged, "it has no data directory for \(service)")
        }
    }
}
