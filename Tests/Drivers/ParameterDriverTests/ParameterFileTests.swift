import ConfigurationFile
import Foundation
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import Host
@testable import HostFixtures
@testable import ParameterDriver

/// What an application reads is changed as a whole, and stays readable for it.
struct ParameterFileTests {
    private let scratch: Scratch
    private var path: String { scratch.file("host") }
    private var parameter: ParameterDefinition { ParameterDefinition(file: ConfiguredPath(path)) }

    init() async throws { scratch = try Scratch() }

    @Test func fileKeepsItsMode() async throws {
        try Data("10.1.0.5\n".utf8).write(to: URL(fileURLWithPath: path))
        chmod(path, 0o640)
        #expect(try await !parameter.place.has("10.1.0.6"))
        try await parameter.set(to: "10.1.0.6")
        #expect(TextFile.read(path) == "10.1.0.6\n")
        #expect(try await parameter.place.has("10.1.0.6"))
        let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
        #expect(mode == 0o640)
    }

    @Test func parallelStepsLoseNoUpdate() async throws {
        let keys = (1...4).map { "K\($0)" }
        try scratch.write("host", keys.map { "\($0)=old\n" }.joined())
        try await withThrowingDiscardingTaskGroup { group in
            for file in keys.map({ ParameterFile(path: path, key: $0) }) {
                group.addTask { try await file.set(to: "new") }
            }
        }
        #expect(TextFile.read(path) == keys.map { "\($0)=new\n" }.joined())
    }

    /// Write access to the directory gives no access to other files.
    @Test func aPlantedLinkIsNotFollowed() async throws {
        try scratch.write("other", "kept")
        try Data("10.1.0.5\n".utf8).write(to: URL(fileURLWithPath: path))
        try FileManager.default.createSymbolicLink(
            atPath: "\(path).new",
            withDestinationPath: scratch.file("other")
        )
        try await parameter.set(to: "10.1.0.6")
        #expect(TextFile.read(path) == "10.1.0.6\n" && TextFile.read(scratch.file("other")) == "kept")
    }

    /// By a slip in its name, or before the application was there.
    @Test func nothingIsWrittenWhereNoApplicationReads() async throws {
        let refusal = await #expect(throws: PortError.self) { try await parameter.set(to: "10.1.0.6") }
        #expect(refusal?.message.contains("create it once") == true)
        await #expect(throws: PortError.self) { try await parameter.place.has("10.1.0.6") }
        #expect(!FileManager.default.fileExists(atPath: path))
    }

    @Test(arguments: ["10.1.0.6\nuser=somebody", ""])
    func valueMustBeOneLine(value: String) async throws {
        try Data("10.1.0.5\n".utf8).write(to: URL(fileURLWithPath: path))
        await #expect(throws: PortError.self) { try await parameter.set(to: value) }
        #expect(TextFile.read(path) == "10.1.0.5\n")
    }

    private func settings(_ key: String) -> ParameterDefinition {
        ParameterDefinition(file: ConfiguredPath(path), key: key)
    }

    @Test(arguments: [
        "K=(\na\n)\n", "K = [\n\"a\",\n]\n", "[s]\nK = a\n  b\n", "M=\"x\nK=in\ny\"\nK=a\n", "K = <<EOT\na\nEOT\n",
        "a {\n K = \"a\"\n}\nb {\n K = \"b\"\n}\n",
    ])
    func settingsThatSpanLinesOrBlocksAreLeftAlone(text: String) async throws {
        try scratch.write("host", text)
        await #expect(throws: PortError.self) { try await settings("K").set(to: "new") }
        #expect(TextFile.read(path) == text)
    }

    @Test func aSettingAfterAValueOfSeveralLinesIsSet() async throws {
        try scratch.write("host", "M=\"x\ny\"\nK=a\n")
        try await settings("K").set(to: "new")
        #expect(TextFile.read(path) == "M=\"x\ny\"\nK=new\n")
    }

    @Test func quotesAreFoundBesideCombiningMarks() async throws {
        try scratch.write("host", "A='\u{301} b\u{600}' # kept\n")
        try await settings("A").set(to: "c d")
        #expect(scratch.text("host") == "A='c d' # kept\n")
    }

    @Test func onlyTheNamedSettingOfAFileChanges() async throws {
        let file = """
            # printapp\r
            SECRET=do-not-lose-me
            DB_HOST_OLD=1
            export DB_HOST="10.1.0.5"  # the primary
            DB_HOST = 10.1.0.5\r
            URL='postgres://a b'
            """
        try scratch.write("host", file)
        try await settings("DB_HOST").set(to: "10.2.0.5")
        #expect(scratch.text("host") == file.replacing("10.1.0.5", with: "10.2.0.5"))
        #expect(try await settings("DB_HOST").place.has("10.2.0.5"))
        #expect(try await !settings("DB_HOST").place.has("10.1.0.5"))
        try await settings("URL").set(to: "postgres://c d")
        #expect(scratch.text("host")?.hasSuffix("URL='postgres://c d'") == true)
    }

    @Test(arguments: [
        ("A=1\nB=2\n", nil, "3", "several lines"), ("DB_HOST=1\n", nil, "3", "key: DB_HOST"),
        ("A=1\n", "B", "3", "no line B=…"), ("A=1\n", "A", "3 4", "quotes"), ("A=\"1\"\n", "A", "$3", "quotes"),
        ("A=\"1\\\"2\"\n", "A", "3", "on one line"), ("A=\"1\n2\"\n", "A", "3", "on one line"),
        ("A=1\n", "A", "\u{600};id", "quotes"), ("A='1'\n", "A", "3'\u{301}", "quotes"),
        ("A='1'\n", "A", "it's", "double quotes"), ("A='1'\n", "A", "it's $3", "this value alone"),
    ])
    func changeThatWouldDamageTheFileIsRefused(file: String, key: String?, value: String, message: String) async throws
    {
        try scratch.write("host", file)
        let parameter = ParameterDefinition(file: ConfiguredPath(path), key: key)
        let refusal = await #expect(throws: PortError.self) { try await parameter.set(to: value) }
        #expect(refusal?.message.contains(message) == true, "\(refusal?.message ?? "")")
        #expect(scratch.text("host") == file)
    }

    @Test(arguments: [
        ("[main]\nK = 1\n[cache] ; second\nK = 2\n", 4), ("K=1\r\n[[a]]\r\nK=1\r\n", 3), ("export K=1 P=x\n", 1),
        ("K=1; export K\n", 1), ("K=\"1\" P=\"x\"\n", 1), ("K= P=x\n", 1), ("K=1&&run\n", 1), ("K=1\\\n2\n", 1),
    ])
    func anAmbiguousSettingIsRefusedInThePreflightToo(file: String, line: Int) async throws {
        try scratch.write("host", file)
        #expect(settings("K").place.defect()?.hasPrefix("\(path):\(line): ") == true)
        await #expect(throws: PortError.self) { try await settings("K").set(to: "new") }
        #expect(scratch.text("host") == file)
    }

    @Test(
        arguments: ["[a]\nP=1\n[b]\nK=@\nK=@\n[c]\n", "K=@ # kept\n", "K=@ # kept\r\n", "K=@\r\n"],
        ["", "a?b=1&c=2"]
    )
    func everythingAroundTheValueIsKept(file: String, old: String) async throws {
        try scratch.write("host", file.replacing("@", with: old))
        try await settings("K").set(to: "new")
        #expect(scratch.text("host") == file.replacing("@", with: "new"))
    }

    @Test func anotherEncodingIsNamedAsTheCause() throws {
        try Data([0x4B, 0x3D, 0xE4]).write(to: URL(fileURLWithPath: path))
        #expect(settings("K").place.defect()?.contains("not UTF-8") == true)
    }

    /// Users often keep configuration in one place for several programs.
    @Test func otherNamesOfTheFileShowTheNewValue() async throws {
        try scratch.write("host", "a-long-name.acme.example\n")
        try FileManager.default.linkItem(atPath: path, toPath: scratch.file("hard"))
        try FileManager.default.createSymbolicLink(atPath: scratch.file("soft"), withDestinationPath: "host")
        let soft = ParameterDefinition(file: ConfiguredPath(scratch.file("soft")))
        try await soft.set(to: "10.1.0.6")
        #expect(scratch.text("host") == "10.1.0.6\n" && scratch.text("hard") == "10.1.0.6\n")
        #expect(scratch.text("soft") == "10.1.0.6\n" && !scratch.exists("host.new"))
        let kind = try FileManager.default.attributesOfItem(atPath: scratch.file("soft"))[.type] as? FileAttributeType
        #expect(kind == .typeSymbolicLink)
    }

    /// A label of SELinux is such an attribute.
    @Test func theFileKeepsItsSecurityAttributes() async throws {
        try scratch.write("host", "10.1.0.5\n")
        let call = "import os, sys; os.setxattr(sys.argv[1], 'security.holdfast', b'label')"
        await sh([python, "-c", call, path])
        try await parameter.set(to: "10.1.0.6")
        let question = "import os, sys; print(os.getxattr(sys.argv[1], 'security.holdfast').decode())"
        #expect(await sh([python, "-c", question, path]) == "label")
    }
}
