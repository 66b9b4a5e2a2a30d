/// What an operator does about a problem.
package struct Remedy: Hashable, Codable, Sendable {
    /// The command line; `nil` where no single command does it.
    package var command: String?
    /// The agent on whose host the command runs; `nil` for wherever `holdfast` is set up.
    package var host: AgentID?
    /// What to do, or what comes before the command; `nil` where the command says it all.
    package var explanation: String?
    /// What the command changes, where its name does not say.
    package var effect: String?
    /// Whether it repairs the problem, and does not only show more of it.
    package var isRepair: Bool

    /// A read-only command that shows more.
    package static func inspect(_ command: String) -> Remedy { Remedy(command: command, isRepair: false) }

    package static func run(
        _ command: String,
        onHostOf host: AgentID? = nil,
        explanation: String? = nil,
        effect: String? = nil
    ) -> Remedy {
        Remedy(command: command, host: host, explanation: explanation, effect: effect, isRepair: true)
    }

    /// A change that the operator makes by hand.
    package static func manual(_ explanation: String) -> Remedy { Remedy(explanation: explanation, isRepair: true) }

    /// The text that precedes the command.
    package var introduction: String? { explanation ?? host.map { "on the host of \($0)" } }

    /// In one line.
    package var text: String { [introduction, command].compactMap(\.self).joined(separator: ": ") }
}
