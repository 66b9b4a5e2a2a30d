import DumpDriver
import MongoDBDriver
import MySQLDriver
import PostgresEngine

/// The only place that names the kinds of databases that are backed up with dumps.
package enum DatabaseKinds {
    package static let all: [any DatabaseKind.Type] = [MySQLDefinition.self, MongoDBDefinition.self]

    /// Those that Compose applications are searched for. On a host, PostgreSQL has a driver of its own.
    package static let engines: [any DumpEngine.Type] = [PostgresEngine.self] + all.map { $0.engine }
}
