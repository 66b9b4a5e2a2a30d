import Cryptography
import Domain
import OperatorAPI
import Ports

/// Why a command failed, with the corresponding exit code.
package struct CommandFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// Its raw value is the exit code (handbook, 4.2).
    package let outcome: OperatorAnswer.Outcome
    /// One line: what is wrong, and what to do.
    package var message: String
    /// What the controller sent along with its refusal.
    package var view: OperatorView?
    /// Whether the output is already complete, so that scripts do not get a second JSON object.
    package var isShown = false
    /// Distinctions that the HTTP API makes but exit codes do not.
    package var detail: Detail?

    package enum Detail: Hashable, Sendable {
        case unknownName
        case call(CallRefusal)
        /// The command may have been executed.
        case inDoubt
        /// It would cost more than the caller has seen.
        case changed
    }

    package init(_ outcome: OperatorAnswer.Outcome, _ message: String, view: OperatorView? = nil) {
        self.outcome = outcome
        self.message = message
        self.view = view
    }

    init(_ answer: OperatorAnswer) {
        self.init(answer.outcome, answer.unknownName ?? answer.message, view: answer.body)
        detail = answer.refusal.map(Detail.call) ?? answer.unknownName.map { _ in .unknownName }
    }

    /// Maps the failure of a port.
    package init(_ error: PortError) {
        let outcome: OperatorAnswer.Outcome =
            switch error.code {
            case .unavailable: .noQuorumOrLeader
            case .conditionFailed: .refused
            case .outcomeUnknown, .rejected, .damaged: .failed
            }
        self.init(outcome, error.message)
        if error.code == .outcomeUnknown { detail = .inDoubt }
    }

    package var description: String { message }

    /// The same, for a command whose output is complete.
    package var alreadyShown: CommandFailure {
        var failure: CommandFailure = self
        failure.isShown = true
        return failure
    }

    /// The controllers do not know this application.
    static func unknown(_ application: ApplicationID, among known: [ApplicationID]) -> CommandFailure {
        CommandFailure(.usage, CommandName.application(application).complaint(among: known.map(\.rawValue)))
    }

    package static let otherVersion = CommandFailure(
        .failed,
        "the controller gave an unexpected answer: upgrade the older of the two (see operate/upgrading.md)"
    )

    /// The user interrupted the command.
    package static let interrupted = CommandFailure(
        .failed,
        "stopped; commands that were sent continue, see holdfast status"
    )
}

extension CommandFailure {
    /// Runs `body`, and rethrows a cryptography error as a command failure.
    package static func wrapping<Result>(_ body: () throws(CryptographyError) -> Result) throws(CommandFailure)
        -> Result
    {
        do { return try body() } catch { throw CommandFailure(.failed, error.message) }
    }
}
