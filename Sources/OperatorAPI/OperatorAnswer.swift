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

    package init(_ outcome: Outcome, _ message: String, body: OperatorView? = nil, leader: String? = nil) {
        self.outcome = outcome
        self.message = message
        self.body = body
        self.leader = leader
    }
}
