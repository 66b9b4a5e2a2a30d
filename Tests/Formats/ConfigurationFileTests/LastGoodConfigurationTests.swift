import ConfigurationFile
import Foundation
import Ports
import Testing

final class LastGoodConfigurationTests {
    private struct Example: Codable {
        var state: ConfiguredPath?
        var key: ConfiguredPath
    }

    private let root = NSTemporaryDirectory() + "holdfast-\(UUID().uuidString)"

    init() throws {
        for name in ["usual", "own"] {
            try FileManager.default.createDirectory(atPath: "\(root)/\(name)", withIntermediateDirectories: true)
        }
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    /// Starts as a program does; `nil` for a missing file.
    @discardableResult
    private func start(_ text: String?, name: String = "a.yaml") async throws -> (key: String, defect: String?) {
        let path = "\(root)/\(name)"
        try? FileManager.default.removeItem(atPath: path)
        try text?.write(toFile: path, atomically: false, encoding: .utf8)
        let lastGood = LastGoodConfiguration<Example>(
            of: path,
            directoryKey: "state",
            defaultDirectory: "\(root)/usual"
        )
        let choice = try await lastGood.choose { file, _ throws(PortError) in
            if file.key.path.hasSuffix("lost") { throw PortError(.rejected, "key: cannot be read") }
        }
        try lastGood.keep(choice, in: choice.value.state?.path ?? "\(root)/usual")
        return (choice.value.key.path, choice.rejection.map(lastGood.place))
    }

    @Test(
        arguments: [(nil, ""), ("", ":1"), ("key: ]", ":1"), ("key: b\nkye: c", ":2"), ("\nkey: lost", ":2")]
            as [(String?, String)]
    )
    func aBrokenFileIsReplacedByTheNewestGoodOne(text: String?, line: String) async throws {
        try await start("key: older")
        #expect(try await start("key: good").defect == nil)
        for _ in 1...2 {
            let started = try await start(text)
            #expect(started.key == "\(root)/good" && started.defect == "\(root)/a.yaml\(line)")
        }
    }

    @Test func whatAnEarlierReleaseAcceptedStartsAndIsReported() async throws {
        try await start("key: good")
        let copy = "\(root)/usual/last-good.yaml"
        try String(contentsOfFile: copy, encoding: .utf8).replacing("key: good", with: "key: ! good")
            .write(toFile: copy, atomically: false, encoding: .utf8)
        let started = try await start("key: ! good")
        #expect(started.key == "\(root)/good" && started.defect == "\(root)/a.yaml:1")
    }

    @Test func aFirstStartFailsAndSoDoesAnotherPath() async throws {
        await #expect(throws: PortError.self) { try await self.start("key: ]") }
        try await start("key: good")
        await #expect(throws: PortError.self) { try await self.start(nil, name: "b.yaml") }
    }

    @Test func aMovedStateDirectoryIsFoundAndTheOldOneForgotten() async throws {
        try await start("key: older")
        try await start("state: own\nkey: good")
        #expect(try await start("key: ]\nstate: own # moved").key == "\(root)/good")
        await #expect(throws: PortError.self) { try await self.start(nil) }
    }
}
