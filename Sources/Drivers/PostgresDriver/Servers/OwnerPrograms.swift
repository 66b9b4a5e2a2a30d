import AWS
import Domain
import Glibc
import Host
import Ports
import Synchronization

/// Runs programs with the rights of a server's owner. They end with this process, so that they do not run beside those
/// of its next run.
struct OwnerPrograms: Sendable {
    let user: String
    /// How long each program may take.
    var limit = CommandLimits.day
    /// Added to the environment of each.
    var variables: [String: String] = [:]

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

    /// Runs the program to its end, and returns its output.
    func lines(of arguments: [String], input: String = "") async throws(PortError) -> [String] {
        let output = Mutex<[String]>([])
        try await run(arguments, input: input) { line in
            output.withLock { if $0.count <= Self.maxLines { $0.append(line) } }
        }
        let lines = output.withLock { $0 }
        guard lines.count <= Self.maxLines else {
            throw PortError(.rejected, "\(arguments[0]) prints more than \(Self.maxLines) lines")
        }
        return lines
    }

    /// Runs a script that stops at its first error. Values reach it only as arguments.
    func shell(_ script: String, _ arguments: String...) async throws(PortError) {
        try await run(["sh", "-euc", script, "sh"] + arguments)
    }

    /// How a script ends, and its last line.
    func end(ofScript script: String, _ arguments: String...) async -> (CommandEnd, String) {
        await end(of: ["sh", "-c", script, "sh"] + arguments)
    }

    /// Creates a file, and opens it for this process. The owner could put a link in its path, so it must be the owner's.
    func createFile(_ path: String) async throws(PortError) -> Int32 {
        try await shell(#"set -C; : >"$1""#, path)
        let descriptor: Int32 = open(path, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else { throw PortError(.rejected, "\(path) cannot be opened: \(errorText(errno))") }
        var status = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG,
            status.st_uid == Account(name: user)?.id
        else {
            close(descriptor)
            throw PortError(.rejected, "\(path) has been replaced by something other than a file of \(user)")
        }
        return descriptor
    }

    /// The longest output is a list of a server's databases.
    static let maxLines: Int = 20_000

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
        let all: [String: String] = environment.merging(variables) { own, _ in own }
            .merging(Command.plainLocale) { own, _ in own }
        // Each program in the chain costs milliseconds, and a restore runs hundreds of commands.
        let hasSecrets: Bool = AWSCredentials.secretVariables.contains { getenv($0) != nil || all[$0] != nil }
        let hiding: [String] = hasSecrets ? Command.withoutSecrets : []
        guard let account = Account(name: user), account.id != geteuid() else {
            return Command(hiding + Command.endingWithThis + arguments, environment: all, user: user, input: input)
        }
        // setpriv changes the user first.
        let launcher: [String] = account.setpriv.dropLast() + Command.endingWithThis.dropFirst()
        return Command(
            hiding + launcher + arguments,
            environment: account.environment.merging(all) { $1 },
            input: input
        )
    }
}

// PostgreSQL's own programs, which are in `directory`.
extension OwnerPrograms {
    func control(of data: String, by directory: String) async throws(PortError) -> ControlData {
        guard let control = ControlData(try await lines(of: ["\(directory)/pg_controldata", "-D", data])) else {
            throw PortError(.rejected, "the output of pg_controldata for \(data) is incomplete or unknown")
        }
        return control
    }

    /// Their major version, such as 15; `nil` if that is unknown.
    func version(in directory: String) async -> Int? {
        let (_, message) = await end(of: ["\(directory)/pg_controldata", "--version"])
        return Self.majorVersion(in: message)
    }

    /// Reads `pg_controldata (PostgreSQL) 15.14 (Debian 15.14-0+deb12u1)`.
    static func majorVersion(in message: String) -> Int? {
        message.firstMatch(of: #/\(PostgreSQL\) (\d+)/#).flatMap { Int($0.1) }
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
