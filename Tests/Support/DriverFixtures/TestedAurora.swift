import Domain
import Driver
import DriverFactory
import Foundation
import MockAWS
import TestSupport

@testable import AgentFile
@testable import PostgresFixtures

/// A global database of the stand-in, in front of two real servers. The primary is in us-east-1.
final class TestedAurora {
    let east: PostgresServer
    let west: PostgresServer
    let name = "orders-\(UUID().uuidString.prefix(8).lowercased())"
    private let aws: LocalAWS
    private let scratch: Scratch

    init(on aws: LocalAWS) throws {
        self.aws = aws
        scratch = try Scratch()
        east = try PostgresServer()
        try east.execute(
            "CREATE TABLE orders (number int)",
            "INSERT INTO orders VALUES (1)",
            "CREATE ROLE monitor LOGIN"
        )
        west = try PostgresServer(following: east)
        let keys = "aws_access_key_id = \(aws.accessKey)\naws_secret_access_key = \(aws.secretKey)\n"
        try scratch.write("credentials", "[default]\n\(keys)")
        let servers = [("us-east-1", east), ("us-west-2", west)].map { region, server in
            [
                "region": region, "programs": PostgresServer.programs ?? "", "data": server.directory,
                "dsn": server.place(), "peer_dsn": server.place(),
            ]
        }
        try control("CREATE", String(decoding: try JSONEncoder().encode(servers), as: UTF8.self))
    }

    @discardableResult
    func control(_ words: String...) throws -> String { try aws.controlAurora(name, words) }

    /// It logs in without privileges, to the region's own server unless `place` names another.
    func driver(in region: String = "us-west-2", at place: String? = nil, cluster: String? = nil) throws
        -> any DatabaseDriver
    {
        let text = """
            {"dsn_env": "DSN", "aurora": {"global_cluster": "\(name.uppercased())", "cluster": "\(cluster ?? "\(name)-\(region)")",
             "region": "\(region)", "endpoint": "\(aws.endpoint)", "credentials_file": "\(scratch.file("credentials"))"}}
            """
        let own = (region == "us-east-1" ? east : west).place(user: "monitor")
        return try JSONDecoder().decode(DatabaseDefinition.self, from: Data(text.utf8))
            .makeDriver(named: "main", environment: ["DSN": place ?? own])
    }
}
