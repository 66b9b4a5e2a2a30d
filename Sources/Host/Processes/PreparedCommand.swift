import Glibc

/// A command in the form that posix_spawn(3) takes: complete arguments and environment, with setpriv(1) to change the
/// user.
///
/// posix_spawn cannot change the user, and fork(2) from a process with threads is not safe; setpriv of util-linux, which is
/// on every Debian, changes it and then becomes the command, with the same process id.
struct PreparedCommand {
    private let arguments: [String]
    private let environment: [String]

    /// A held command does nothing before it has read ``word``, and reads nothing else.
    static func prepare(_ command: Command, isHeld: Bool) -> Result<PreparedCommand, ChildProcess.StartFailure> {
        var environment = inheritedEnvironment()
        var arguments = command.arguments
        guard let program = arguments.first, !program.isEmpty else {
            return .failure(ChildProcess.StartFailure(reason: "the command is empty"))
        }
        if let user = command.user {
            guard let account = Account(name: user) else {
                return .failure(ChildProcess.StartFailure(reason: "there is no user \(user) on this host"))
            }
            environment.merge(account.environment) { $1 }
            if account.id != geteuid() { arguments = account.setpriv + arguments }
        }
        environment.merge(command.environment) { $1 }
        if isHeld { arguments = gate + arguments }
        let lines = environment.map { "\($0)=\($1)" }.sorted()
        guard (arguments + lines).allSatisfy({ !$0.utf8.contains(0) }) else {
            return .failure(ChildProcess.StartFailure(reason: "an argument or a parameter contains a zero byte"))
        }
        return .success(PreparedCommand(arguments: arguments, environment: lines))
    }

    /// Releases a held command: a shell waits for this word, and then becomes the command.
    static let word = "go\n"
    private static let gate = ["/bin/sh", "-c", #"read -r word && exec "$@" </dev/null"#, "sh"]

    /// Starts the program; returns an error number or 0.
    func spawn(_ pid: inout pid_t, input: Int32, output: Int32) -> Int32 {
        func start(_ arguments: [String]) -> Int32 {
            Spawn.start(&pid, arguments, environment, in: "/", input: input, output: output, errors: output)
        }
        let error = start(arguments)
        // A script without `#!` runs in a shell, as it does by hand and where it is held or run as another user.
        return error == ENOEXEC ? start(["/bin/sh", "-c", #"exec "$@""#, "sh"] + arguments) : error
    }

    /// The agent's environment without the variables that are meant for the agent alone (sd_notify(3),
    /// sd_listen_fds(3)), and with those that a login sets: systemd gives no `HOME` to services of root.
    private static func inheritedEnvironment() -> [String: String] {
        var variables = ownAccount?.environment ?? [:]
        variables["PATH"] = usualPath
        var next = environ
        while let line = next.pointee {
            let parts = String(cString: line).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            if parts.count == 2, !ownVariables.contains(String(parts[0])) {
                variables[String(parts[0])] = String(parts[1])
            }
            next += 1
        }
        return variables
    }

    private static let ownAccount = Account(id: geteuid())
    static let usualPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    private static let ownVariables: Set = [
        "NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "LISTEN_FDS", "LISTEN_PID", "LISTEN_FDNAMES",
    ]
}
