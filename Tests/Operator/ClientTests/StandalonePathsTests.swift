import Client
import Domain
import Foundation
import Testing

struct StandalonePathsTests {
    @Test(
        arguments: [([], "yaml"), (["yml"], "yml"), (["yaml"], "yaml"), (["yaml", "yml"], "yaml")]
            as [([String], String)]
    )
    func theCommandsFileMayHaveEitherExtension(present: [String], chosen: String) throws {
        let root = NSTemporaryDirectory() + "holdfast-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: root) }
        for name in present {
            try "".write(toFile: "\(root)/shop.commands.\(name)", atomically: false, encoding: .utf8)
        }
        let paths = StandalonePaths(plan: "\(root)/shop.yml", application: "shop", stateDirectory: nil)
        #expect(paths.commands.hasSuffix("/shop.commands.\(chosen)"))
        #expect((paths.commandsConflict != nil) == (present.count == 2))
    }
}
