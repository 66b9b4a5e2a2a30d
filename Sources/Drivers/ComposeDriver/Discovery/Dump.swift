import BackupStorage
import DatabaseKinds
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// A database that is backed up with the dump program of its own image. Backups store it: only add optional fields.
struct Dump: Codable, Sendable {
    /// Stored by its name.
    struct Engine: Codable, Sendable {
        let type: any DumpEngine.Type

        init?(program: String) {
            guard let type = DatabaseKinds.engines.first(where: { $0.serverPrograms.contains(program) }) else {
                return nil
            }
            self.type = type
        }

        init(from decoder: any Decoder) throws {
            let name = try String(from: decoder)
            guard let type = DatabaseKinds.engines.first(where: { $0.name == name }) else {
                throw DecodingError.dataCorrupted(
                    .init(codingPath: decoder.codingPath, debugDescription: "unknown engine")
                )
            }
            self.type = type
        }

        func encode(to encoder: any Encoder) throws { try type.name.encode(to: encoder) }

        func server(in container: Container, _ docker: Docker) async throws(PortError) -> any DumpEngine {
            try await type.init(in: docker.place(container.id, named: container.service))
        }
    }

    let service: String
    let engine: Engine
    /// The data directory on the host.
    let data: Directory
    /// Of that directory, as UID:GID.
    let owner: String
    /// What a new server must be initialised with.
    let settings: [String]
    /// As text, if the dump does not carry them itself.
    var fingerprints: String?

    var fileName: String { "\(service).\(engine.type.dumpSuffix)" }

    /// The entries of a data directory that the dump replaces. The others, such as configuration files and
    /// certificates, are backed up as files.
    func replacedEntries(in directory: Directory) throws(PortError) -> [Directory] {
        try directory.entries().map(directory.appending).filter { engine.type.replaces($0) }
    }

    /// Each table with its number of rows, and the differences from the dump's fingerprints.
    typealias Loaded = (counts: [String: UInt64], findings: [RecoveryFinding])

    /// Loads it into a new directory, with no network and without the image's init scripts.
    func load(
        into fresh: Directory,
        image: String,
        from backup: StoredBackup,
        _ docker: Docker,
        label: String,
        ignoring isIgnored: (String) -> Bool
    ) async throws(PortError) -> Loaded {
        try DurableFile.createDirectory(fresh.path)
        try await BackupTool.run("chown", "--", owner, fresh.path)
        var arguments: [String] = [
            "run", "--detach", "--network=none", "--no-healthcheck", "--shm-size=1g",
        ]
        arguments += ["--label=\(label)", "--user=\(owner)", "--security-opt=label=disable"]
        arguments += [#"--mount=type=bind,"source=\#(fresh.path.replacing("\"", with: "\"\""))",target=/holdfast"#]
        // After a failure, the container is removed with the copy.
        let id: String = try await docker.run(arguments + ["--entrypoint=sleep", image, "86400"])
        do throws(PortError) {
            let dump = try BackupStream(fileName, of: backup.backup, in: backup.restic)
            let place: Place = docker.place(id, named: service)
            let loaded: Loaded
            if let type = engine.type as? any FingerprintingEngine.Type {
                loaded = try await type.loadAndCompare(
                    dump,
                    into: "/holdfast",
                    settings: settings,
                    in: place,
                    ignoring: isIgnored
                )
            } else if let type = engine.type as? any SurveyingEngine.Type,
                let expected = fingerprints.flatMap({ Fingerprints(text: $0) })
            {
                let (counts, found) = try await type.loadAndSurvey(
                    dump,
                    into: "/holdfast",
                    settings: settings,
                    in: place
                )
                loaded = (counts, expected.ignoring(prefix: "", isIgnored).findings(about: found, prefix: ""))
            } else {
                loaded = (try await engine.type.load(dump, into: "/holdfast", settings: settings, in: place), [])
            }
            try await docker.run(["rm", "--force", "--volumes", id])
            return loaded
        } catch {
            throw PortError(
                error.code,
                "\(error.message); if the dump is at fault, load it by hand (see restore/compose-backups.md), and add \(service) to compose.cold_copy for future backups"
            )
        }
    }

    /// Joins what has been loaded with the restored files of the data directory.
    func merge(_ fresh: Directory, into directory: Directory) async throws(PortError) {
        guard directory.isDirectory, Directory(resolving: directory.path) == directory else {
            throw PortError(.damaged, "it has no data directory for \(service)")
        }
        // The backup has its directories, empty, and whatever appeared meanwhile.
        for entry in try replacedEntries(in: directory) { try await entry.remove() }
        for name in try fresh.entries() where !directory.appending(name).exists {
            try fresh.appending(name).rename(to: directory.appending(name))
        }
        try await fresh.remove()
    }
}
