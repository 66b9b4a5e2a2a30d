import AgentFile
import ArgumentParser
import ConfigurationFile
import Domain
import Driver
import Host
import Ports
import Program

struct BackupTakeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "take",
        abstract: "Takes a backup, copies it to the other repositories, and applies retention."
    )

    @OptionGroup var options: BackupOptions

    @Flag(name: .customLong("init"), help: "First create the repositories that do not exist.")
    var createsRepositories: Bool = false

    @Flag(help: "Take a backup only if one is due according to take.every.")
    var ifDue: Bool = false

    @Flag(name: .customLong("log"), help: "Only archive the server's log, as take.log_every does.")
    var isLogOnly: Bool = false

    @Flag(help: "Continue the backups of another host or cluster, because this host now has the production data.")
    var takeOver: Bool = false

    @Option(
        help: ArgumentHelp(
            "With --take-over: the host whose data this one has got by replication, and not by a restore.",
            valueName: "host"
        )
    )
    var replicaOf: String?

    func validate() throws {
        if replicaOf != nil, !takeOver { throw ValidationError("--replica-of needs --take-over") }
        guard isLogOnly, createsRepositories || ifDue || takeOver else { return }
        throw ValidationError("--log takes no backup; remove --init, --if-due and --take-over")
    }

    func run() async throws {
        if stepParameter(BackupUpkeep.Key.expiresOnly) == "true" {
            return try await options.expire(isDryRun: stepParameter(BackupUpkeep.Key.preview) == "true")
        }
        let (driver, context, _) = try options.load()
        // Steps and the timer have just generated it.
        if context.settings["execution"] == nil {
            try StandaloneFiles(beside: options.config)?.requireCurrent(options.config)
        }
        var request = TakeWorkflow.Options()
        (request.isScheduled, request.createsRepositories) = (ifDue, createsRepositories)
        if takeOver { request.takeover = replicaOf.map { .ofReplica(host: $0) } ?? .ofSameData }
        (request.isLogOnly, request.isFinal) = (isLogOnly, try preparesMove(context))
        try await unlessStopped { [request, authorities = options.authorities] in
            try await context.run {
                let workflow = try TakeWorkflow(of: driver, context: context, authorities: authorities)
                async let _ = request.isScheduled ? () : workflow.reportProgress()
                try await workflow.run(request)
            }
        }
    }

    /// Whether a Compose application is about to leave this region. A rehearsal has a source too, but moves nothing.
    private func preparesMove(_ context: StepContext) throws(PortError) -> Bool {
        guard context.origin?.isInPlace == false, context.settings["kind"] == "manual" else { return false }
        return try AgentConfiguration.read(options.config) { (file: AgentConfiguration) throws(PortError) -> Bool in
            guard !file.own.controllers.isEmpty, try file.backupDefinitions[options.backup]?.compose != nil else {
                return false
            }
            let agent: CertifiedAgent = try file.certificates(beside: options.config)
                .agent(file.own.id, of: file.own.region, in: file.own.cluster)
            return agent.region.rawValue == context.settings["source"]
        }
    }
}

struct BackupExpireCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "expire",
        abstract: "Deletes the backups that Holdfast has taken and take.retention no longer keeps."
    )

    @OptionGroup var options: BackupOptions

    @Flag(help: "Only show which backups would be deleted, and why the others are kept.")
    var dryRun: Bool = false

    func run() async throws {
        try StandaloneFiles(beside: options.config)?.requireCurrent(options.config)
        try await options.expire(isDryRun: dryRun)
    }
}

extension BackupOptions {
    fileprivate func expire(isDryRun: Bool) async throws {
        let (driver, context, _) = try load()
        try await unlessStopped { [authorities] in
            try await context.run {
                try await TakeWorkflow(of: driver, context: context, authorities: authorities).expire(
                    isDryRun: isDryRun
                )
            }
        }
    }

    /// Fingerprints of the CAs that the agent trusts; none for a standalone plan.
    fileprivate var authorities: [String] {
        let path: String? = try? AgentConfiguration.read(config) {
            (file: AgentConfiguration) throws(PortError) -> String in
            file.certificates(beside: config).trust.path
        }
        let text: String = path.flatMap { TextFile.read($0) } ?? ""
        return text.matches(of: #/BEGIN CERTIFICATE-----([^-]+)/#).prefix(4).map {
            String(String($0.1.filter { !$0.isWhitespace }).fingerprint, radix: 36)
        }
    }
}
