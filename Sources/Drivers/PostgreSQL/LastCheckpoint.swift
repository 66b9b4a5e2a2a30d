/// The checkpoint in a server's control file. On a standby it is one that its source has made.
package struct LastCheckpoint: Sendable {
    /// The server has every write from before that long ago.
    package let age: Duration?

    package init(of place: String, within limit: Duration) throws(PostgresFailure) {
        let query: String = "SELECT extract(epoch FROM now() - checkpoint_time) AS age FROM pg_control_checkpoint()"
        let connection = try PostgresConnection(place, until: .now + limit)
        age = try connection.simpleQuery(query).first?.number("age").map { Duration.seconds($0) }
    }
}
