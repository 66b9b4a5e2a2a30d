import Domain
import Foundation
import OperatorAPI
import Testing

@testable import Client
@testable import HTTPAPI
@testable import OperatorFixtures
@testable import Setup

struct RoleNameTests {
    private static let names: [(String, OperatorRole)] = [
        ("viewer", .look), ("responder", .answer), ("admin", .act), ("look", .look), ("answer", .answer), ("act", .act),
    ]

    @Test(arguments: ["--role", "--may"])
    func certificatesStoreTheSameRoleUnderEitherName(option: String) async throws {
        let bench = try Bench()
        let directory = PKIDirectory(path: bench.path("roles"))
        #expect(await bench.run(["pki", "init", "--cluster", "acme", "--dir", directory.path]).code == 0)
        for (name, role) in Self.names {
            let run = await bench.run(["pki", "issue", "operator", name, option, name, "--dir", directory.path])
            #expect(run.code == 0, "\(run.error)")
            #expect(try directory.role(of: OperatorName(name)) == role)
        }
    }

    @Test(arguments: ["--role", "--may"])
    func tokenAddListsTheStandardNamesFirst(option: String) async throws {
        let run = await (try Bench()).run(["token", "add", "ci", option, "root", "--for", "1d"])
        let listed = run.error.split { !$0.isLetter }.map(String.init).filter { RoleName(rawValue: $0) != nil }
        #expect(run.code == 2 && Array(listed.prefix(6)) == Self.names.map(\.0), "\(run.error)")
    }

    @Test func theAPIAcceptsEitherNameOfARole() throws {
        let route = try #require(Route.all.first { $0.name == "addToken" })
        for (name, role) in Self.names {
            let work = try route.work(Input(texts: [:], body: ["name": "ci", "may": .text(name), "for": "1h"]))
            let sent: OperatorRole? = if case .addToken(_, _, let may, _, _) = work.command { may } else { nil }
            #expect(sent == role)
        }
    }
}
