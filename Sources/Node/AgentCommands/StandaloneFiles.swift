import AgentFile
import Domain
import Driver
import FileDriver
import FoundationEssentials
import Host
import Ports

/// The files of a standalone plan. Built-in steps are other processes, so this is stored beside their configuration.
package struct StandaloneFiles: Codable {
    private let plan: String
    private let commands: String
    private let state: String
    /// The files with the URLs of its alerts and heartbeat, where they are outside its directory.
    private let urls: [String]?
    /// The recovery sheet, if `holdfast recover` could use one.
    private let sheet: String?

    package init(plan: String, commands: String, state: String, urls: [String] = [], sheet: String? = nil) {
        self.sheet = sheet
        (self.plan, self.commands, self.state, self.urls) = (plan, commands, state, urls.isEmpty ? nil : urls)
    }

    /// `nil` for the configuration of a real agent.
    init?(beside configuration: String) {
        guard let json = FileManager.default.contents(atPath: Self.path(beside: configuration)),
            let files = try? JSONDecoder().decode(Self.self, from: json)
        else { return nil }
        self = files
    }

    package static func path(beside configuration: String) -> String { "\(configuration).standalone" }

    /// Has the ``commandsFingerprint`` from which the configuration was generated.
    package static func fingerprintPath(beside configuration: String) -> String { "\(configuration).source" }

    package var commandsFingerprint: String? { Self.text(of: commands).map { String($0.fingerprint) } }

    /// An outdated retention would delete backups that the operator has just decided to keep.
    func requireCurrent(_ configuration: String) throws(PortError) {
        guard let current = commandsFingerprint, let used = Self.text(of: Self.fingerprintPath(beside: configuration)),
            current != used
        else { return }
        let root: String = ShellText.word(URL(filePath: state).deletingLastPathComponent().path)
        let remedy: String = "first run: holdfast ready \(ShellText.word(plan)) --state-dir \(root)"
        throw PortError(.rejected, "\(commands) has changed since \(configuration) was generated; \(remedy)")
    }

    /// Opens the repository as a blank server would: with the recovery sheet alone, and without the variables of a shell.
    func testSheet(environment: [String: String]) async throws(PortError) {
        guard let sheet, let text = Self.text(of: sheet) else { return }
        let remedy: String = "if the repository or a key has changed, correct \(sheet), and replace your copies of it"
        // An earlier repository may still open. The location of pgBackRest's is not in the commands file.
        if let location = text.firstMatch(of: #/(?m)^repository: "(.+)"$/#)?.1, let settings = Self.text(of: commands),
            !settings.contains("pgbackrest:"), !settings.contains(location)
        {
            throw PortError(.rejected, "the recovery sheet names no repository of \(commands); \(remedy)")
        }
        let inherited: [String] = (["PATH", "LD_LIBRARY_PATH", "HOME"] + ComposeDefinition.dockerVariables).compactMap {
            name in
            environment[name].map { "\(name)=\($0)" }
        }
        let program: String =
            (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")) ?? "holdfast"
        let command = Command(["env", "-i"] + inherited + [program, "recover", sheet, "--dry-run"])
        do throws(PortError) { _ = try await BackupTool(command, named: "holdfast recover").output(atMost: 0) } catch {
            throw PortError(error.code, "the recovery sheet does not work: \(error.message); \(remedy)")
        }
    }

    private static func text(of path: String) -> String? {
        FileManager.default.contents(atPath: path).map { String(decoding: $0, as: UTF8.self) }
    }

    var protectedPaths: [ProtectedPath] {
        [
            ProtectedPath(
                plan,
                "the plan",
                remedy: "move it elsewhere with its commands file and .holdfast",
                isPlanFile: true
            ),
            ProtectedPath(commands, "the commands file", isPlanFile: true),
            ProtectedPath(state, "the journal", remedy: "move it elsewhere and pass --state-dir"),
        ] + (urls ?? []).map { ProtectedPath($0, "a URL of the plan", isPlanFile: true) }
    }
}
