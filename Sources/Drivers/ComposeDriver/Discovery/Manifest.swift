import AgentFile
import Domain
import FileDriver

/// What one backup of an application contains. Backups store it as `application.json`: only add optional fields.
struct Manifest: Codable, Sendable {
    /// A mount or a configuration file.
    struct Store: Codable, Sendable {
        enum Omission: String, Codable, Sendable {
            case excluded, holdfast, temporary
            /// Such as /etc/localtime, without which a service still runs.
            case hostFile
            /// A socket, a device or a system directory.
            case hostAccess
        }

        let label: String
        let path: Directory
        let isDirectory: Bool
        var omission: Omission?
    }

    /// The paths on one file system.
    struct Snapshot: Codable, Sendable {
        let paths: [Directory]
        var bytes: UInt64 = 0
    }

    /// A check, with where it led at the time of the backup.
    struct Page: Codable, Sendable {
        let check: ComposeDefinition.Check
        let service: String
        let port: Int
        /// Whether production passed it then. Only such a page can show a fault of the restore.
        var hasPassed: Bool = true
    }

    var format: Int = Self.newestFormat
    let architecture: String
    var deployment: Deployment
    var stores: [Store] = []
    var snapshots: [Snapshot] = []
    /// Neither backed up nor replaced.
    var omitted: [Directory] = []
    var dumps: [Database] = []
    /// The databases whose files are copied while they run, and repaired by their log.
    var hotCopies: [Database]?
    /// Why a database is frozen or stopped, and copied instead, by service.
    var coldCopies: [String: String] = [:]
    /// The text of a standalone plan and of its commands file, by path.
    var planFiles: [String: String] = [:]
    var warnings: [String] = []
    var exposure: Exposure?
    /// The files that are SQLite databases, or were at an earlier backup: damage can destroy their header.
    var sqliteFiles: [Directory]?
    /// The part that has the last changes to each of the ``roots``, and the log of each database.
    var spool: Directory?
    /// `nil` in the first format.
    var pages: [Page]?
    /// What to pull instead of each image that could not be saved, by ID.
    var missingImages: [String: String]?

    var savedStores: [Store] { stores.filter { $0.omission == nil } }
    var images: [String] { (deployment.services.map(\.image) + (deployment.otherImages ?? [:]).values.sorted()).unique }
    var databases: [Database] { dumps + (hotCopies ?? []) }
    var roots: [Directory] { snapshots.flatMap(\.paths) }

    /// Whether the service can change what the backup has.
    func hasData(_ service: Deployment.Service) -> Bool {
        service.mounts.contains { !$0.isReadOnly && store(of: $0)?.omission == nil }
    }

    /// These are below the ``spool``.
    static func layers(ofRoot index: Int) -> String { "changes/\(index)" }
    static func log(of service: String) -> String { "log/\(service)" }

    func store(of mount: Deployment.Mount) -> Store? { stores.first { $0.path == mount.source } }

    /// A directory outside the project that it only reads, such as /etc/letsencrypt. A restore must not roll that back.
    func isMaintainedByHost(_ store: Store) -> Bool {
        let mounts: [Deployment.Mount] = deployment.allMounts.map(\.mount).filter { $0.source == store.path }
        return store.isDirectory && !deployment.directory.contains(store.path)
            && mounts.allSatisfy { $0.isReadOnly && $0.volume == nil }
    }

    static func fileName(ofImage id: String) -> String { "image-\(id.trimmingPrefix("sha256:").prefix(24)).tar" }

    static let fileName: String = "application.json"
    static let newestFormat: Int = 2
}
