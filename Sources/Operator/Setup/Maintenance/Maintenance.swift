import ArgumentParser
import Client
import Cryptography
import Domain
import OperatorAPI

/// Where the files of `holdfast init` are.
struct DirectoryOptions: ParsableArguments, Sendable {
    @Option(
        help: ArgumentHelp(
            "The directory created by holdfast init; by default this one, or the only one in it.",
            valueName: "directory"
        )
    )
    var dir: String?

    var directory: ClusterDirectory { ClusterDirectory(named: dir) }
}

/// The options of the commands that change the hosts of a running cluster.
struct ClusterOptions: ParsableArguments, Sendable {
    @OptionGroup var place: DirectoryOptions
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
}

/// The options of those that change every host.
struct MaintenanceOptions: ParsableArguments, Sendable {
    @Option(help: ArgumentHelp("A host that is lost, or was never set up. May be repeated.", valueName: "host"))
    var skip: [String] = []
    @OptionGroup var cluster: ClusterOptions
}

/// One run of such a command: the cluster, its directory and its hosts.
struct Maintenance: Sendable {
    let directory: ClusterDirectory
    let cluster: Cluster
    let remote: RemoteHosts
    let environment: CommandEnvironment
    /// For the journal. It begins with the command's name, by which a second run recognises the pause of the first.
    let reason: String
    private let command: String
    private let skipped: [String]
    private let isText: Bool

    init(_ command: String, _ options: MaintenanceOptions, _ output: OutputOptions, _ environment: CommandEnvironment)
        throws(CommandFailure)
    {
        try self.init(command, options.cluster, skipping: options.skip, output, environment)
    }

    init(
        _ command: String,
        _ options: ClusterOptions,
        skipping: [String],
        _ output: OutputOptions,
        _ environment: CommandEnvironment
    ) throws(CommandFailure) {
        try self.init(
            command,
            options.place.directory,
            options.connection,
            options.reason,
            output,
            environment,
            skipping: skipping
        )
    }

    init(
        _ command: String,
        _ directory: ClusterDirectory,
        _ connection: ConnectionOptions,
        _ reason: ReasonOptions,
        _ output: OutputOptions,
        _ environment: CommandEnvironment,
        skipping: [String] = []
    ) throws(CommandFailure) {
        (self.command, self.environment, self.directory) = ("holdfast \(command): ", environment, directory)
        (self.reason, skipped, isText) = (self.command + reason.reason, skipping, output.output == .text)
        try directory.requireOwnHosts()
        try directory.requireTrust(connection, environment)
        cluster = try connection.cluster(in: environment)
        remote = RemoteHosts(environment)
        let known: [String] = try directory.hosts().map(\.host)
        guard !known.isEmpty else {
            throw CommandFailure(.failed, "\(directory.path)/hosts has no bundles, so the cluster has no known hosts")
        }
        if let unknown = skipped.first(where: { !known.contains($0) }) {
            throw CommandFailure(.usage, "--skip \(unknown): name one of \(known.joined(separator: ", "))")
        }
    }

    func report(_ step: String) { if isText { environment.print(StyledText(step)) } }

    // MARK: Hosts

    /// The hosts to work on.
    func hosts() throws(CommandFailure) -> [HostModel] {
        try directory.hosts().filter { !skipped.contains($0.host) }
    }

    /// Runs a script in /etc/holdfast, with ``HostScript/maintenance``, and returns its output.
    @discardableResult
    func run(_ script: String, on host: String) async throws(CommandFailure) -> [String] {
        try await remote.read(HostScript.maintenance.running(["cd /etc/holdfast", script]), on: host)
    }

    /// Refuses to leave out a running agent or controller.
    func requireEveryHost() async throws(CommandFailure) {
        let serials: [String] = try hosts().flatMap { [$0.file("agent.crt"), $0.file("controller.crt")] }
            .compactMap { $0.flatMap { try? Certificate(pem: $0).serial.hex } }
        let covered: [String] = try directory.pki.index().certificates.filter { serials.contains($0.serial) }.map(
            \.name
        )
        let agents: [String] = try await cluster.ask(.agents).filter(\.isConnected).map(\.agent.rawValue)
        let controllers: [String] = try await cluster.ask(.controllers).controllers.filter(\.isThere).map(\.id.rawValue)
        guard let missing = (agents + controllers).first(where: { !covered.contains($0) }) else { return }
        throw CommandFailure(
            .refused,
            "\(missing) is running, but its host is skipped or has no bundle in \(directory.path)/hosts: leave out --skip, or restore the bundle"
        )
    }

    /// Returns when the next controller may be restarted.
    func restartController(on host: String) async throws(CommandFailure) {
        report("restarting the controller on \(host)")
        try await run("systemctl restart holdfast-controller", on: host)
        let address: String = "\(try HostAddress(host).inURL):\(ControllerTopology.port)"
        try await remote.wait(for: "the controller on \(host): journalctl -u holdfast-controller there says why") {
            () async throws(CommandFailure) in try await cluster.status(at: address).get().waitsFor.isEmpty
        }
    }

    // MARK: Pausing

    /// Pauses one application or all, and returns when their fences stay open without Holdfast.
    func pause(_ only: ApplicationID? = nil) async throws(CommandFailure) {
        for view in try await cluster.ask(.status).applications where only == nil || view.application == only {
            report("pausing \(view.application)")
            if view.failOpen?.pause == nil {
                _ = try await cluster.send(.pause(application: view.application, reason: reason, duration: nil))
            }
            try await cluster.awaitFences(of: view.application, paused: true, in: environment)
        }
    }

    /// Does the work during a pause. An application that an operator has paused stays paused.
    func whilePaused(_ only: ApplicationID? = nil, _ work: () async throws(CommandFailure) -> Void)
        async throws(CommandFailure)
    {
        try await pause(only)
        do throws(CommandFailure) {
            try await work()
            for view in try await cluster.ask(.status).applications
            where view.failOpen?.pause?.reason.hasPrefix(command) == true && (only == nil || view.application == only) {
                try await resume(view.application)
            }
        } catch {
            throw CommandFailure(
                error.outcome,
                "\(error.message)\nnothing fails over while holdfast status shows a pause"
            )
        }
    }

    /// Checks that failed because of the maintenance must not start a failover.
    private func resume(_ application: ApplicationID) async throws(CommandFailure) {
        report("resuming \(application)")
        try await remote.wait(for: "\(application) to recover: see holdfast status, then run this command again") {
            () async throws(CommandFailure) in
            let view: ApplicationView? = try await cluster.ask(.status).applications.first {
                $0.application == application
            }
            guard let active = view?.regions.first(where: { $0.region == view?.activeRegion }) else { return false }
            return [active.verdict, active.suspected].allSatisfy { $0 != .failed && $0 != .unreachable }
        }
        _ = try await cluster.send(.resume(application: application, reason: reason))
        try await cluster.awaitFences(of: application, paused: false, in: environment)
    }
}
