import AWS
import Domain
import Host
import Ports
import Synchronization

/// Runs programs with the rights of a server's owner. They end with this process, so that they do not run beside those
/// of its next run.
struct OwnerPrograms: Sendable {
    let user: String
    /// How long each program may take.
    var limit = CommandLimits.day

    /// Runs the program to its end.
    ///
    /// - Parameters:
    ///   - arguments: the program and its arguments.
    ///   - environment: additional variables.
    ///   - input: its standard input.
    ///   - report: receives each line of its output.
    /// - Throws: ``PortError/Code/rejected`` with the reason that it printed when it fails.
    func run(
        _ arguments: [String],
        environment: [String: String] = [:],
        input: String = "",
        report: @escaping @Sendable (String) -> Void = { _ in }
    ) async throws(PortError) {
        let reason = Mutex(FailureReason())
        let (end, _) = await end(of: arguments, environment: environment, input: input) { line in
            reason.withLock { $0.read(line) }
            report(line)
        }
        guard end != .exited(0) else { return }
        let name = arguments[0].split(separator: "/").last ?? ""
        let text = reason.withLock { $0 }.text
        let message = text.isEmpty ? end.summary : text
        throw PortError(.rejected, message.hasPrefix("\(name): ") ? message : "\(name): \(message)")
    }

    /// How the program ends, and its last line.
    func end(
        of arguments: [String],
        environment: [String: String] = [:],
        input: String = "",
        report: @escaping @Sendable (String) -> Void = { _ in }
    ) async -> (CommandEnd, String) {
        let command = command(arguments, environment: environment, input: input)
        return await command.run(within: limit, onOutput: report)
    }

    /// The program, ready to run.
    func command(_ arguments: [String], environment: [String: String] = [:], input: String = "") -> Command {
        Command(
            Command.withoutSecrets + Command.endingWithThis + arguments,
            environment: environment.merging(Command.plainLocale) { own, _ in own },
            user: user,
            input: input
        )
    }
}

extension Command {
    /// Starts a program that ends with this process. It must come after a change of the user, which would undo the
    /// setting (prctl(2), `PR_SET_PDEATHSIG`).
    static let endingWithThis = ["setpriv", "--pdeathsig", "KILL", "--"]
    /// The environment for programs whose output is parsed.
    static let plainLocale = ["LC_ALL": "C", "TZ": "UTC"]
    /// Starts a program without the agent's keys to buckets: the owner of a server may let others read its environment.
    static let withoutSecrets = ["env"] + AWSCredentials.secretVariables.flatMap { ["-u", $0] }
}
