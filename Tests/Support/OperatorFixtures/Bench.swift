import Cryptography
import Domain
import Foundation
import Ports

@testable import CLI
@testable import Client

/// Runs the CLI in a fake environment. Only files are real, in a temporary directory.
final class Bench: Sendable {
    struct Run: Sendable {
        var code: Int32
        var output: String
        var error: String
    }

    let folder = NSTemporaryDirectory() + "holdfast-cli-\(UUID().uuidString)"
    private let links: [FakeController]
    /// Reachable only by a client that has their addresses.
    private let others: [FakeController]
    private let journal: any StoppedJournal
    private let backups: any Backups
    private let hosts: CommandEnvironment.OnHost
    private let environment: [String: String]
    private let terminal: @Sendable () -> FakeTerminal

    init(
        _ links: [FakeController] = [],
        others: [FakeController] = [],
        journal: any StoppedJournal = NoJournal(),
        backups: any Backups = NoBackups(),
        hosts: @escaping CommandEnvironment.OnHost = { _, _ in
            HostAnswer(hasSucceeded: false, lines: ["no route to host"])
        },
        environment: [String: String] = [:],
        terminal: @escaping @Sendable () -> FakeTerminal = { FakeTerminal() }
    ) throws {
        self.links = links
        self.others = others
        self.journal = journal
        self.backups = backups
        self.hosts = hosts
        self.environment = environment
        self.terminal = terminal
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
    }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    func path(_ name: String) -> String { "\(folder)/\(name)" }

    func write(_ text: String, to name: String) throws {
        try text.write(toFile: path(name), atomically: true, encoding: .utf8)
    }

    /// By default without any file of configuration.
    func run(_ arguments: [String], time: any TimeSource = FakeTime(), configuration: String? = nil) async -> Run {
        let terminal = terminal()
        var environment = commandEnvironment(time, terminal)
        if let configuration { environment.variables["HOLDFAST_CONFIG"] = configuration }
        let tool = CommandLineTool(environment) { _, _, _ throws(PortError) in
            throw PortError(.rejected, "no engine")
        }
        let code = await tool.run(arguments)
        return Run(code: code, output: terminal.output, error: terminal.error)
    }

    /// What a command finds around it.
    func commandEnvironment(_ time: any TimeSource, _ terminal: FakeTerminal) -> CommandEnvironment {
        let (links, others, journal) = (links, others, journal)
        return CommandEnvironment(
            variables: environment,
            time: time,
            terminal: terminal,
            connect: { settings in
                let reported = others.filter { settings.controllers.contains($0.address) }
                return reported.isEmpty ? links : reported
            },
            openJournal: { _ in journal },
            backups: backups,
            onHost: hosts,
            desktop: Desktop(serve: { place, _ in place.port }, open: { _ in })
        )
    }

    /// Runs as the operator ann, of the cluster `test`.
    func runAsOperator(_ arguments: [String], time: any TimeSource = FakeTime()) async throws -> Run {
        try makeOperator()
        return await run(arguments, time: time, configuration: path("config.yaml"))
    }

    private func makeOperator() throws {
        guard !FileManager.default.fileExists(atPath: path("config.yaml")) else { return }
        func validity(days: Int64) -> Validity {
            Validity(notBefore: FakeTime.start + .seconds(-60), notAfter: FakeTime.start + .seconds(86_400 * days))
        }
        let made = try CertificateAuthority.create(name: "test", validity: validity(days: 400))
        let authority = try CertificateAuthority(certificatePEM: made.certificatePEM, keyPEM: made.keyPEM)
        let names = AlternativeNames(uris: ["spiffe://test/operator/ann"])
        let ann = try authority.issue(CertificateRequest(name: "ann", names: names, validity: validity(days: 300)))
        try PEMFile.create(path("ann.crt"), ann.certificatePEM, access: .everyone)
        try write(
            "cluster: test\ncontrollers: [\"a:7420\"]\ncertificate: ann.crt\nkey: ann.key\ntrust: ca.crt\n",
            to: "config.yaml"
        )
    }
}

/// There is none.
struct NoBackups: Backups {
    func create(_ path: String, cluster: String, _ head: BackupHead) throws(PortError) -> any BackupSink {
        throw PortError(.unavailable, "there is no room")
    }

    func verify(_ path: String) throws(PortError) -> BackupCheck { throw PortError(.rejected, "there is no \(path)") }

    func restore(_ request: RestoreRequest) async throws(PortError) -> RestoreReport {
        throw PortError(.rejected, "there is no \(request.file)")
    }
}

extension NoBackups {
    func breakGlass(_ request: BreakGlassRequest) async throws(PortError) -> RestoreReport {
        throw PortError(.conditionFailed, "there is a quorum")
    }
}

struct NoJournal: StoppedJournal {
    func verify(_ progress: (JournalPosition) throws(PortError) -> Void) throws(PortError) -> JournalCheck {
        throw PortError(.unavailable, "there is no journal")
    }

    func export(to path: String) throws(PortError) -> JournalCheck {
        throw PortError(.unavailable, "there is no journal")
    }

    func lock(ownedBy controller: ControllerID) -> (any LockedStore)? { nil }

    func seed(from path: String, of controller: ControllerID) throws(PortError) -> JournalPosition {
        throw PortError(.unavailable, "there is no journal")
    }

    func verifyContinuation(inEtcdOf configuration: String) async throws(PortError) -> JournalPosition {
        throw PortError(.unavailable, "there is no journal")
    }
}
