import DNS
import NIOCore
import PostgreSQL
import Testing

/// libpq gets addresses, since its own look-up of names has neither a limit nor a memory.
struct ServerAddressTests {
    private let resolver = HostResolver(nameServers: SystemNameServers(file: "/dev/null")) { host in
        guard host != "silent" else { return .failure(.init(message: "no answer", isOurs: true)) }
        let addresses = host == "both" ? ["2001:db8::1", "192.0.2.1"] : []
        let found = addresses.compactMap { try? SocketAddress(ipAddress: $0, port: 0) }
        return found.isEmpty ? .failure(.init(message: "no such name", isOurs: false)) : .success(found)
    }

    private func parameters(_ place: String) throws -> [String] {
        try ConnectionString(place).addresses(within: .seconds(600), by: resolver).map { "\($0.name)=\($0.value)" }
    }

    @Test func eachAddressOfAServerIsTried() throws {
        let both = ["host=both,both", "hostaddr=2001:db8::1,192.0.2.1", "port=5433,5433"]
        #expect(try parameters("host=both port=5433") == both)
        #expect(try parameters("host=silent,both port=1,5433") == both, "one server is enough")
    }

    @Test(arguments: [
        "host=192.0.2.1", "host=/run/postgresql", "host=localhost", "host=both hostaddr=192.0.2.7", "dbname=a",
    ])
    func whatHasAnAddressIsLeftAlone(place: String) throws { #expect(try parameters(place).isEmpty) }

    @Test func aSilentNameServerSaysNothingAboutTheDatabase() throws {
        let failure = #expect(throws: PostgresFailure.self) { try parameters("host=silent") }
        #expect(failure?.isOurs == true && failure?.message == "no answer")
    }
}
