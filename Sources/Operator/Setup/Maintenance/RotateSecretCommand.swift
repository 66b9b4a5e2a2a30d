import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast rotate-secret`.
struct RotateSecretCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rotate-secret",
        abstract: "Replaces a secret on all hosts and in their bundles, without interrupting writes.",
        discussion: """
            It connects to the hosts by ssh as root. If SECRET is postgres, it generates and sets new passwords for \
            the PostgreSQL roles "holdfast" and "rejoin". Failovers are paused meanwhile.

            If SECRET is a file in /etc/holdfast, the command replaces it on every host that has it. If \
            controller.yaml refers to that file, the controllers are then restarted one at a time.

            If the command fails, fix the problem that it reports and run it again.
            """
    )

    @Argument(help: "postgres, or a file in /etc/holdfast, such as dns.key.") var secret: String
    @Option(help: ArgumentHelp("The file with the new secret.", valueName: "file")) var from: String?
    @Option(help: "With postgres: only the servers of this application.") var application: ApplicationID?
    @OptionGroup var options: MaintenanceOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        switch (secret == "postgres", from, application) {
        case (true, _?, _): throw ValidationError("the new passwords are generated: leave out --from")
        case (false, nil, _):
            throw ValidationError("name the file with the new \(secret) with --from, or write postgres")
        case (false, _, _?): throw ValidationError("--application is only for postgres: leave it out")
        case (true, nil, _), (false, _?, nil): break
        }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let file: SecretFile? = try from.map { path throws(CommandFailure) in try SecretFile(secret, from: path) }
        let job = try Maintenance("rotate-secret", options, output, environment)
        try await job.requireEveryHost()
        if let file {
            try await file.rotate(job)
        } else {
            for rotation in try PasswordRotation.all(of: application, in: job.directory) { try await rotation.run(job) }
        }
        let what: String = file == nil ? "the passwords are" : "\(secret) is"
        let message: String = "\(what) rotated. The bundles have changed: replace your copies of them"
        try output.confirm(OperatorAnswer(.done, message), in: environment)
    }
}
