import DatabaseKinds
import Domain
import DumpDriver
import FileDriver
import Ports

/// A database that keeps running during a backup, and is saved with the programs of its own image. Backups store it: only
/// add optional fields.
struct Database: Codable, Sendable {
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

        var online: (any OnlineEngine.Type)? { type as? any OnlineEngine.Type }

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

}
