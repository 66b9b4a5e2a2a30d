import Driver
import Host
import PostgreSQL
import Testing

@testable import PostgresDriver

struct ClientCommandTests {
    @Test func secretsReachTheClientOutsideItsArguments() async throws {
        let place = try ConnectionString("host=db password=secret1 sslpassword='secret $2'")
        let client = try place.client(named: "main")
        let command = client.place.command([
            "sh", "-c", "echo $PGPASSWORD $PGSERVICE; cat $PGSERVICEFILE", client.connection,
        ])
        #expect(!command.arguments.joined().contains("secret"))
        let output: [UInt8] = try await BackupTool(command).output(atMost: 1000)
        #expect(String(decoding: output, as: UTF8.self) == "secret1 holdfast\n[holdfast]\nsslpassword=secret $2\n")
    }

    /// Otherwise a dump over the Unix socket would count as a client that bypasses the fence.
    @Test func theClientConnectsAsTheAgent() throws {
        let client = try ConnectionString("host=/run/postgresql application_name=shop").client(named: "main")
        #expect(client.connection == "application_name='holdfast' host='/run/postgresql'")
    }

    @Test func passphraseBesideAServiceIsRefused() throws {
        let place = try ConnectionString("service=shop sslpassword=secret")
        #expect(throws: PostgresFailure.self) { try place.client(named: "main") }
    }
}
