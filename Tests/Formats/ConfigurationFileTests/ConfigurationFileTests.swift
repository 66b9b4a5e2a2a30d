import Domain
import Foundation
import Ports
import Testing

@testable import ConfigurationFile

struct ConfigurationFileTests {
    /// Shaped as the programs' own files are.
    private struct Example: Codable {
        var cluster: String
        var tls: CertificateSection
        var etcd: EtcdSection?
        var window: ConfiguredDuration?
        var fences: [String: [String: String]]?
        var ports: [UInt16]?
        var kind: Kind?
        var run: ConfiguredCommand?
    }

    private enum Kind: String, ConfiguredChoice {
        case command, nftables
    }

    private static let tls = "tls: {certificate: a.crt, key: a.key, trust: ca.crt"

    private func read(
        _ text: String,
        unknownKeys: ConfigurationFile.UnknownKeys = .refused,
        encoding: String.Encoding = .utf8
    ) throws -> Example {
        let path = try file(text, encoding: encoding)
        defer { try? FileManager.default.removeItem(atPath: path) }
        return try ConfigurationFile.read(Example.self, from: path, unknownKeys: unknownKeys)
    }

    private func file(_ text: String, encoding: String.Encoding = .utf8) throws -> String {
        let path = NSTemporaryDirectory() + "holdfast-\(UUID().uuidString).yaml"
        try text.write(toFile: path, atomically: true, encoding: encoding)
        return path
    }

    @Test func validFileIsReadCompletely() throws {
        let text =
            "cluster: demo\n\(Self.tls), revocation_list: crl.pem}\nwindow: 90s\nfences: {printapp: {kind: nftables}}\n"
        let file = try read(text)
        #expect(file.window?.value == .seconds(90))
        #expect(file.fences == ["printapp": ["kind": "nftables"]])
    }

    /// As editors of Windows save it.
    @Test func aFileWithAByteOrderMarkIsRead() throws {
        let text = "cluster: größe\n\(Self.tls)}\n"
        #expect(try read(text, encoding: .utf16).cluster == "größe")
        #expect(try read("\u{FEFF}\(text)").cluster == "größe")
    }

    @Test func aRelativePathStartsAtTheDirectoryOfTheFile() throws {
        let tls = try read("cluster: demo\n\(Self.tls), revocation_list: /etc/crl.pem}\n").tls
        let directory = URL(filePath: NSTemporaryDirectory())
        #expect(URL(filePath: try #require(tls.certificate).path) == directory.appending(path: "a.crt"))
        #expect(tls.revocationList?.path == "/etc/crl.pem")
        // Programs that are started elsewhere get it too.
        let here = FileManager.default.currentDirectoryPath
        #expect(ConfiguredPath.userInfo(ofFile: "agent.yaml").values.first == here)
        #expect(ConfiguredPath.userInfo(ofFile: "./more/agent.yaml").values.first == "\(here)/more")
    }

    @Test(arguments: [
        (["./go.sh", "./x"], ["/etc/holdfast/go.sh", "./x"]), (["bin/go"], ["/etc/holdfast/bin/go"]),
        (["/opt/go"], ["/opt/go"]), (["go"], ["go"]), ([], []),
    ])
    func aCommandIsAPathOfTheFileOrANameInPATH(written: [String], meant: [String]) throws {
        let decoder = JSONDecoder()
        decoder.userInfo = ConfiguredPath.userInfo(ofFile: "/etc/holdfast/agent.yaml")
        let command = try decoder.decode(ConfiguredCommand.self, from: JSONEncoder().encode(written))
        #expect(command.words == meant)
    }

    @Test func aCommandOfOneWordNeedsNoList() throws {
        #expect(try read("cluster: demo\n\(Self.tls)}\nrun: touch\n").run?.words == ["touch"])
    }

    @Test(arguments: [
        ("[80, 8_080, 0x1f90, 0o755, 0755, +5, 0]", [80, 8080, 8080, 493, 493, 5, 0]), ("[]", []), ("&a [1]", [1]),
        ("80", [80]),
    ])
    func numbersAreReadAsYAMLSpellsThem(written: String, ports: [UInt16]) throws {
        #expect(try read("cluster: 12\n\(Self.tls)}\nports: \(written)\n").ports == ports)
    }

    @Test(arguments: ["[\"80\"]", "[-1]", "[8.0]", "[0x]", "[1 0]", "[~]", "[[80]]"])
    func valueThatIsNotANumberIsRefused(written: String) {
        let error = #expect(throws: PortError.self) { try read("cluster: 12\n\(Self.tls)}\nports: \(written)\n") }
        #expect(
            error?.message.contains(":3: error: ports[0] must be a whole number") == true,
            "\(error?.message ?? "")"
        )
    }

    @Test func tagsAreIgnoredWithAWarning() throws {
        let path = try file("cluster: !secret demo\n\(Self.tls)}\n")
        defer { try? FileManager.default.removeItem(atPath: path) }
        #expect(try ConfigurationFile.read(Example.self, from: path).cluster == "demo")
        #expect(ConfigurationFile.warnings(in: path).count == 1)
    }

    /// Fences are closed by such a read.
    @Test func aPitfallIsRefusedExceptInAPartialRead() throws {
        let text = "cluster: demo\n\(Self.tls)}\nports: ! 8\n"
        #expect(throws: PortError.self) { try read(text) }
        #expect(try read(text, unknownKeys: .ignored).ports == [8])
    }

    @Test(arguments: ["", "# a: 1\n", "---\n# a: 1\n"])
    func aFileOfCommentsMayCountAsEmpty(text: String) throws {
        #expect(try ConfigurationFile.decode([String: Int].self, from: text, as: "a", ifEmpty: [:]).isEmpty)
    }

    @Test func aLargeFileAndAnEndlessDeviceAreRefused() throws {
        let path = try file("12345")
        defer { try? FileManager.default.removeItem(atPath: path) }
        #expect(try ConfigurationFile.bytes(of: path, atMost: 5).count == 5)
        for path in [path, "/dev/zero"] {
            let error = #expect(throws: PortError.self) { try ConfigurationFile.bytes(of: path, atMost: 4) }
            #expect(error?.message.contains("is larger than 4 bytes") == true)
        }
    }

    @Test func aKeyWithoutAValueIsLeftOut() throws {
        #expect(try read("cluster: demo\n\(Self.tls)}\nwindow:\n").window == nil)
    }

    @Test(arguments: [
        ("cluster: demo\n\(Self.tls)}\nwindoww: 90s\n", #":3: error: unknown key "windoww"; did you mean "window"?"#),
        (
            "cluster: demo\n\(Self.tls), revocation_lst: crl.pem}\n",
            #":2: error: unknown key "revocation_lst" in tls; did you mean "revocation_list"?"#
        ),
        ("\(Self.tls)}\ncluser: demo\n", #":2: error: unknown key "cluser"; did you mean "cluster"?"#),
        (
            "cluster: demo\n\(Self.tls)}\netcd: {endpoint: [a]}\n",
            #":3: error: unknown key "endpoint" in etcd; did you mean "endpoints"?"#
        ),
        (
            "cluster: demo\n\(Self.tls)}\ncolour: red\n",
            #":3: error: unknown key "colour"; write one of cluster, tls, etcd, window, fences, ports, kind"#
        ),
    ])
    func unknownKeyIsRefusedWithItsLineAndTheRightOne(text: String, message: String) {
        let error = #expect(throws: PortError.self) { try read(text) }
        #expect(error?.message.contains(message) == true, "\(error?.message ?? "nothing")")
    }

    @Test func unknownKeysCanBeIgnored() throws {
        #expect(try read("cluster: demo\n\(Self.tls)}\nwindoww: 90s\n", unknownKeys: .ignored).cluster == "demo")
    }

    @Test(arguments: [
        ("\(Self.tls)}\n", ".yaml:1: error: cluster is missing"),
        ("cluster: demo\n\(Self.tls)}\netcd:\n  user: a\n", ".yaml:3: error: etcd.endpoints is missing"),
        ("", ".yaml:1: error: the file must be keys with values (key: value)"),
        (
            "cluster: demo\n\(Self.tls)}\nwindow: soon\n",
            ".yaml:3: error: window: soon is not a duration; write 500ms, 2s or 1h30m"
        ),
        ("cluster: [demo]\n\(Self.tls)}\n", ".yaml:1: error: cluster must be one value"),
        ("cluster: demo\n\(Self.tls)}\nports: {a: 80}\n", ".yaml:3: error: ports must be a list ([one, two])"),
        (
            "cluster: demo\n\(Self.tls)}\nports:\n  - 80\n  - 99999\n",
            ".yaml:5: error: ports[1] must be a whole number from 0 to 65535"
        ),
        (
            "cluster: demo\n\(Self.tls)}\nkind: iptables\n",
            ".yaml:3: error: kind: iptables is invalid; did you mean \"nftables\"?"
        ),
        (
            "cluster: demo\n\(Self.tls)}\nrun: systemctl stop shop\n",
            ".yaml:3: error: run: write each argument separately: [\"systemctl\", \"stop\", \"shop\"]"
        ),
        ("cluster: demo\n\(Self.tls)}\nwindow: [1\n", ".yaml:3:9: error: not YAML: a comma or a ] is missing"),
        ("cluster: demo\ncluster: two\n\(Self.tls)}\n", "cluster is here more than once"),
    ])
    func invalidValueIsReportedWithItsLineAndKey(text: String, message: String) {
        let error = #expect(throws: PortError.self) { try read(text) }
        #expect(error?.message.contains(message) == true, "\(error?.message ?? "nothing")")
    }

    @Test(arguments: [
        ("fences.shop.ports: name them", ":4: error: fences.shop.ports: name them"),
        ("fences.web.v2.ports[1]: is taken", ":7: error: fences.web.v2.ports[1]: is taken"),
        ("fences.web: is taken", ":5: error: fences.web: is taken"),
        ("fences.none: is missing", ":2: error: fences.none: is missing"),
    ])
    func aMistakeThatIsFoundLaterGetsTheLineOfItsKey(message: String, located: String) throws {
        let path = try file("cluster: a\nfences:\n  shop:\n    ports: []\n  web: {}\n  web.v2:\n    ports: [1]\n")
        defer { try? FileManager.default.removeItem(atPath: path) }
        #expect(ConfigurationFile.located(PortError(.rejected, message), in: path).message == path + located)
    }

    @Test func aFailureThatIsNoMistakeOfTheFileStaysAsItIs() throws {
        let path = try file("cluster: a\n")
        defer { try? FileManager.default.removeItem(atPath: path) }
        for message in ["cluster a has no quorum", "region: is missing"] {
            #expect(ConfigurationFile.located(PortError(.unavailable, message), in: path).message == message)
        }
    }
}
