import AgentFile
import Client
import Domain
import FoundationEssentials

/// The pgBackRest repository of a lost server, as a new one reaches it with only its location and password.
package struct RecoveredArchive: Sendable {
    private struct Stanza: Decodable {
        struct Backup: Decodable {
            struct Times: Decodable { let start: UInt32 }

            let timestamp: Times
            let annotation: [String: String]?
        }

        let backup: [Backup]
    }

    private let location: String
    private let password: String
    private let storage: PgBackRestStorage
    private let stanzas: [Stanza]

    /// - Throws: why it cannot be read.
    package init(at location: String, password: String, in environment: CommandEnvironment) async throws(CommandFailure)
    {
        let host: any StandaloneHost = try environment.requireHost()
        let tool: FoundDatabase = try await FoundDatabase.call(["describe_pgbackrest"], of: .archiving, on: host)
        let context = PgBackRestStorage.Context(
            minorVersion: tool["version"].joined().firstMatch(of: #/ 2\.(\d+)/#).flatMap { Int($0.1) } ?? 0,
            home: tool["home"].joined(),
            variables: environment.variables,
            savedKey: ""
        )
        var storage: PgBackRestStorage
        do throws(ArchivingObstacle) { storage = try PgBackRestStorage(location, context) } catch {
            throw CommandFailure(.failed, error.text)
        }
        do throws(CommandFailure) { stanzas = try await Self.read(storage, password, on: host) } catch {
            guard let moved = storage.redirected(by: error.message) else { throw error }
            storage = moved
            stanzas = try await Self.read(moved, password, on: host)
        }
        (self.location, self.password, self.storage) = (location, password, storage)
    }

    /// The answer is in a file, because a week of plans is too long for a script's output.
    private static func read(_ storage: PgBackRestStorage, _ password: String, on host: any StandaloneHost)
        async throws(CommandFailure) -> [Stanza]
    {
        let answer: FoundDatabase = try await FoundDatabase.call(
            ["list_stanzas"] + variables(storage, password),
            of: .archiving,
            on: host
        )
        let file: String = answer["file"].joined()
        defer { try? FileManager.default.removeItem(atPath: file) }
        let stanzas: [Stanza]? = FileManager.default.contents(atPath: file).flatMap {
            try? JSONDecoder().decode([Stanza].self, from: $0)
        }
        guard let stanzas, stanzas.contains(where: { !$0.backup.isEmpty }) else {
            throw CommandFailure(.failed, "it finds no backup there; check the location and the password")
        }
        return stanzas
    }

    /// As the newest backup of each stanza describes them.
    package var applications: [StoredApplication] {
        get throws(CommandFailure) {
            let found: [StoredApplication] = stanzas.compactMap { stanza in
                // An interrupted backup has no author. The plan of an earlier one than the newest is obsolete.
                let complete: [Stanza.Backup] = stanza.backup.filter { $0.annotation?["holdfast-author"] != nil }
                let starts: [Timestamp] = complete.map { Timestamp(milliseconds: Int64($0.timestamp.start) * 1000) }
                guard let text = complete.last?.annotation?[StoredPlan.annotation],
                    let files = Data(base64Encoded: text).flatMap(StoredPlan.files), let oldest = starts.min(),
                    let newest = starts.max()
                else { return nil }
                return StoredApplication(backup: nil, period: oldest...newest, planFiles: files)
            }
            guard !found.isEmpty else {
                throw CommandFailure(.failed, "no backup has a plan; copy yours here, and use holdfast run")
            }
            return found
        }
    }

    /// `nil` if it has none, or if it cannot be read: a recovery does not need it.
    package func journal(of application: ApplicationID, on host: any StandaloneHost) async -> Data? {
        let words: [String] =
            ["fetch_object", StoredJournal.object(of: application.rawValue)] + Self.variables(storage, password)
        guard let file = try? await FoundDatabase.call(words, of: .archiving, on: host)["file"].joined() else {
            return nil
        }
        defer { try? FileManager.default.removeItem(atPath: file) }
        return FileManager.default.contents(atPath: file).flatMap { StoredJournal.split(Array($0)).database }
    }

    private static func variables(_ storage: PgBackRestStorage, _ password: String) -> [String] {
        PgBackRestStorage.variables(
            for: storage.options.merging(["cipher-type": "aes-256-cbc", "cipher-pass": password]) { $1 }
        )
    }

    /// Writes the configuration for the new, empty server, as `holdfast init` would.
    func configure(_ server: ArchivingServer, for paths: StandalonePaths, stanza: String) async throws(CommandFailure) {
        let heading: String = PgBackRestConfiguration.heading(plan: paths.plan, location: location)
        let file: String = PgBackRestConfiguration.file(of: stanza)
        let isInstalled: Bool = try PgBackRestConfiguration.exists(
            at: file,
            headed: heading,
            data: server.data,
            password: password,
            remedy: "move it away"
        )
        if let directory = storage.directory {
            try await server.call("adopt_repository", directory, PgBackRestStorage.folder)
        }
        guard !isInstalled else { return }
        let configuration = PgBackRestConfiguration(
            stanza: stanza,
            server: server,
            storage: storage.options,
            password: password
        )
        try await server.call("install_configuration", file, "\(heading)\n\(configuration.text)")
    }
}
