import AgentState
import ArgumentParser
import ConfigurationFile
import Domain
import Driver
import FileDriver
import Ports
import TLS

/// holdfast-agent files: the built-in hook for replicated directories, and their repair.
struct FilesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "files",
        abstract: "Promotes and repairs this host's copies of replicated directories.",
        subcommands: [FilesPromoteCommand.self, FilesAcceptCommand.self]
    )
}

struct DirectoryOptions: ParsableArguments {
    @Argument(help: "The name of the directory in the configuration file.")
    var directory: DirectoryName

    @Option(help: "The configuration file.")
    var config: String = AgentConfiguration.defaultPath

    func read() throws(PortError) -> (file: AgentConfiguration, replica: Replica) {
        let (file, replicas): (AgentConfiguration, [Replica]) = try AgentConfiguration.read(config) {
            file throws(PortError) in
            (file, try RoleResources(file).replicas)
        }
        guard let replica = replicas.first(where: { $0.name == directory }) else {
            throw PortError(
                .rejected,
                "\(config) defines no directory \(directory); write a name from its section directories"
            )
        }
        return (file, replica)
    }
}

struct FilesPromoteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "promote",
        abstract: "Makes this host's copy of a directory the replication source, as a failover does.",
        discussion:
            "It does not first fetch the latest changes from the old source, so they may be lost. If this region is still a standby, the agent turns the directory back into a replica."
    )

    @OptionGroup var options: DirectoryOptions
    @OptionGroup var question: InspectOption

    func run() async throws { try await question.unknownOnFailure(runOrInspect) }

    private func runOrInspect() async throws {
        let (file, replica): (AgentConfiguration, Replica) = try options.read()
        let (application, directories): (ApplicationID, AgentDirectories) = (
            replica.definition.application, file.fencing.directories
        )
        let context: StepContext = .ofProcess(replica.name.rawValue, in: directories)
        let origin: HookOrigin? = context.origin
        guard origin?.application ?? application == application else {
            throw PortError(.rejected, "the directory \(replica.name) belongs to \(application); correct the step")
        }
        let epoch: Epoch = try origin?.epoch ?? directories.highestEpoch(of: application)
        let isFinal: Bool = context.settings["final_pass"] == "true" && origin?.isRollback == false
        if question.inspect {
            try await question.end { try await replica.isPromoted(in: epoch, afterFinalPass: isFinal) }
        }
        try await context.run {
            if isFinal, let source = context.settings["source"] {
                try await promote(replica, in: epoch, afterPassFrom: RegionID(source), by: file, context)
            } else {
                if let omitted = try await replica.omitted() { context.print("warning: \(omitted)") }
                try await replica.promote(in: epoch)
            }
        }
        context.print("\(replica.definition.path) is the source in epoch \(epoch)")
    }

    /// The source refuses until its jobs have stopped, which may take its `jobs_stop_timeout`.
    private func promote(
        _ replica: Replica,
        in epoch: Epoch,
        afterPassFrom source: RegionID,
        by file: AgentConfiguration,
        _ context: StepContext
    ) async throws {
        let certificates: CertificateFiles = file.certificates(beside: options.config)
        let agent: CertifiedAgent = try certificates.agent(file.own.id, of: file.own.region, in: file.own.cluster)
        let tls = ReloadableTLS(try TLSContext(certificates.mutualTLS))
        let identity = ReplicationIdentity(cluster: agent.cluster, region: agent.region, tls: tls)
        try await context.retrying(pace: .server, within: .seconds(100)) { () async throws(PortError) in
            do { try await replica.promote(in: epoch, afterPassFrom: (source, identity)) } catch {
                let isTransient: Bool = (error as? PortError)?.code ?? .unavailable == .unavailable
                throw PortError(isTransient ? .unavailable : .rejected, "no final pass from \(source): \(error)")
            }
        }
    }
}

struct FilesAcceptCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "accept",
        abstract: "Resumes replication after a directory was emptied, replaced or unmounted on purpose.",
        discussion: """
            In the active region, the directory's present contents are replicated from now on. On a standby, the \
            directory is copied afresh from the active region, and local files that differ are saved in \
            .holdfast/diverged.
            """
    )

    @OptionGroup var options: DirectoryOptions

    func run() async throws {
        let replica: Replica = try options.read().replica
        let path: ConfiguredPath = replica.definition.path
        StepOutput.say(
            try await replica.accept()
                ? "\(path) is the source again, as it is now"
                : "\(path) follows the active region from the next pass; files that differ are kept in \(path)/.holdfast/diverged"
        )
    }
}

extension DirectoryName: ExpressibleByArgument {}
