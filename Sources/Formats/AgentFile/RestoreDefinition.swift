import ConfigurationFile
import Domain

/// Where, and as which user, a backup of PostgreSQL is restored.
package struct RestoreDefinition: Hashable, Sendable, Codable {
    /// A directory with space for one restored copy; by default a private one in `/var/tmp`.
    package var scratch: ConfiguredPath?
    /// The directory of PostgreSQL's programs; by default the newest installed version.
    package var programs: ConfiguredPath?
    /// The user that reads the backups and runs the server. The superuser in the server has the same name.
    package var user: String?
    /// The database in which the queries run, and into which a dump that names none is loaded.
    package var database: String?
    /// The entry under `databases` that a switch replaces. Copies are then restored beside its data directory.
    package var replaces: DatabaseName?
    /// By default `required`.
    package var isolation: Isolation?

    /// Whether a dump may be loaded on a host that forbids namespaces, as containers and CI runners often do.
    package enum Isolation: String, Sendable, Codable {
        case required, preferred
    }

    package var superuser: String { user ?? "postgres" }
    package var queried: String { database ?? "postgres" }
}
