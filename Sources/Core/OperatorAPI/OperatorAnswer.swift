import Domain

/// A controller's answer to an operator: the outcome, one line of text, and the requested data.
package struct OperatorAnswer: Hashable, Codable, Sendable {
    /// The raw values are the exit codes of the command line (handbook, 4.2).
    package enum Outcome: Int, Hashable, Codable, Sendable {
        case done = 0
        case failed = 1
        case usage = 2
        /// Refused by a safety rule.
        case refused = 3
        case noQuorumOrLeader = 4
    }

    package var outcome: Outcome
    /// One line. For anything but `done`: what is wrong and what to do.
    package var message: String
    package var body: OperatorView?
    /// Where the leader is, from a controller that does not lead and knows.
    package var leader: String?
    /// Which name in a refused command is wrong, and which was probably meant. This line is shown in place of
    /// ``message``. `nil` if all names are right.
    package var unknownName: String?
    /// `nil` if the call was admitted and the command itself was evaluated.
    package var refusal: CallRefusal?

    package init(_ outcome: Outcome, _ message: String, body: OperatorView? = nil, leader: String? = nil) {
        self.outcome = outcome
        self.message = message
        self.body = body
        self.leader = leader
    }

    package init(refusal: CallRefusal, _ message: String) {
        self.init(.refused, message)
        self.refusal = refusal
    }
}

/// What `--output json` prints for a mutating command, and for every failure.
package struct ActionReport: Encodable {
    private let outcome: String
    private let message: String
    private let view: UnwrappedView?

    package init(outcome: OperatorAnswer.Outcome, message: String, view: OperatorView?) {
        self.outcome = outcome.name
        self.message = message
        self.view = view.map(UnwrappedView.init)
    }
}

/// A view without the envelope that says which one it is: the caller knows.
package struct UnwrappedView: Encodable {
    private let view: OperatorView

    package init(_ view: OperatorView) { self.view = view }

    package func encode(to encoder: any Encoder) throws { try view.content.encode(to: encoder) }
}

extension OperatorAnswer.Outcome {
    /// Its name in the output of `--output json`.
    fileprivate var name: String {
        switch self {
        case .done: "done"
        case .failed: "failed"
        case .usage: "usage"
        case .refused: "refused"
        case .noQuorumOrLeader: "noQuorumOrLeader"
        }
    }
}
