import ArgumentParser
import Client
import Cryptography
import Domain
import HTTPAPI
import OperatorAPI

/// `holdfast token`.
struct TokenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token",
        abstract: "Adds, lists and removes the tokens with which programs use the API.",
        discussion: """
            Give each program its own token: Holdfast records the token's name with each change that the program \
            makes.
            """,
        subcommands: [TokenListCommand.self, TokenAddCommand.self, TokenRemoveCommand.self],
        defaultSubcommand: TokenListCommand.self
    )
}

/// `holdfast token list`, and `holdfast token` alone.
private struct TokenListCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Lists tokens with their roles and expiry times.",
        discussion: """
            An expired token is listed until it is removed or added again.
            """
    )

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let (tokens, times) = (try await connection.cluster(in: environment).ask(.tokens), environment.times)
        var table = Table("TOKEN", "MAY", "ENDS", "ADDED")
        for token in tokens {
            table.add(
                StyledText(token.name.rawValue, .strong),
                StyledText(token.may.rawValue),
                StyledText(
                    times.both(token.until),
                    token.until - times.now < CertificateLifetime.warning ? .warning : .plain
                ),
                StyledText("by \(token.addedBy), \(times.relative(token.addedAt))", .faint)
            )
        }
        try output.show(
            tokens,
            in: environment,
            as: table.isEmpty ? [StyledText("there is no token", .faint)] : table.lines()
        )
    }
}

/// `holdfast token add`.
private struct TokenAddCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add",
        abstract: "Creates a token and prints it, once.",
        discussion: """
            With text output, only the token goes to standard output. Save it: the controllers keep only its hash, so \
            it cannot be shown again. To undo: holdfast token remove.
            """
    )

    @Argument(help: "Its name, for the journal.") var name: TokenName
    @Option(
        name: RoleName.option,
        help: ArgumentHelp(
            "What the token allows. look, answer and act are aliases of viewer, responder and admin.",
            valueName: "role"
        )
    )
    var role: RoleName
    @Option(name: .customLong("for"), help: "How long it is valid, for example 90d.") var duration: DurationArgument
    @Option(help: "The reason, for the journal.") var reason = "no reason given"
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard name.isWellFormed else { throw ValidationError.malformedName }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let token = Token()
        let request = OperatorCommand.addToken(
            name,
            digest: token.digest,
            may: role.role,
            lasts: duration.duration,
            reason: reason
        )
        let answer = try await connection.cluster(in: environment).send(request)
        try output.show(token.report(answer), in: environment, as: [StyledText(token.text)])
        if output.output == .text { environment.complain("note", "\(answer.message); it is not shown again", .faint) }
    }
}

/// `holdfast token remove`.
private struct TokenRemoveCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Revokes a token immediately.",
        discussion: """
            Any tokens that were created with the revoked token stay valid: holdfast token list shows who has added \
            each.
            """
    )

    @Argument(help: "Its name, as in holdfast token list.") var name: TokenName
    @Option(help: "The reason, for the journal.") var reason = "no reason given"
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .removeToken(name, reason: reason) }
}
