import CLinux
import Domain
import Glibc

/// A process that was started here and is not reaped yet. Until then its id cannot be given to another one.
final class ChildProcess {
    /// Why a process could not be started.
    struct StartFailure: Error {
        let reason: String
    }

    let pid: pid_t
    /// Readable when the process has ended (pidfd_open(2)).
    let ended: Int32
    /// The read end of its output, non-blocking.
    let output: Int32
    /// Blocks the process until it is released.
    private let gate: Pipe?

    private init(pid: pid_t, ended: Int32, output: Int32, gate: Pipe?) {
        self.pid = pid
        self.ended = ended
        self.output = output
        self.gate = gate
    }

    deinit {
        close(ended)
        close(output)
    }

    /// Starts the command with its output on a pipe, default signals and a session of its own; it inherits nothing
    /// else. A held command has its process, but does nothing until it is released. If that never happens, it ends with
    /// this process.
    static func spawn(_ command: Command, isHeld: Bool) -> Result<ChildProcess, StartFailure> {
        let prepared: PreparedCommand
        switch PreparedCommand.prepare(command, isHeld: isHeld) {
        case .success(let command): prepared = command
        case .failure(let failure): return .failure(failure)
        }
        guard let output = Pipe() else {
            return .failure(StartFailure(reason: "a pipe cannot be created: \(errorText(errno))"))
        }
        guard let input = Pipe(), isHeld || input.fill(with: command.input) else {
            return .failure(StartFailure(reason: "its input does not fit into a pipe"))
        }
        // If our parent left SIGCHLD ignored, the kernel would discard the child's exit status.
        signal(SIGCHLD, SIG_DFL)
        var pid: pid_t = 0
        let error = prepared.spawn(&pid, input: input.readEnd, output: output.writeEnd, socket: command.socket)
        guard error == 0 else { return .failure(StartFailure(reason: errorText(error))) }
        let ended = holdfast_pidfd_open(pid)
        guard ended >= 0 else {
            // Without it, waiting for the end could not have a limit.
            let reason = "no pidfd: \(errorText(errno))"
            kill(-pid, SIGKILL)
            waitpid(pid, nil, 0)
            return .failure(StartFailure(reason: reason))
        }
        let gate = isHeld ? input : nil
        return .success(ChildProcess(pid: pid, ended: ended, output: output.takeReadEnd(), gate: gate))
    }

    /// Releases a held process.
    func releaseHold() {
        guard let gate else { return }
        giveUpPrivileges()
        _ = gate.fill(with: PreparedCommand.word)
    }

    /// The agent has priority when memory or processor time is short. A deploy must not inherit that: the kernel would
    /// kill the database in its place.
    private func giveUpPrivileges() {
        let one = Int32(PRIO_PROCESS.rawValue)
        if getpriority(one, id_t(pid)) < 0 { setpriority(one, id_t(pid), 0) }
        let score = "/proc/\(pid)/oom_score_adj"
        guard TextFile.read(score)?.hasPrefix("-") == true else { return }
        let file = open(score, O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { return }
        defer { close(file) }
        _ = write(file, "0", 1)
    }

    func signalGroup(_ signal: Int32) { ProcessTree.signal(session: pid, with: signal) }

    /// How it ended. Blocks until then.
    func status() -> CommandEnd {
        var info = siginfo_t()
        while waitid(P_PID, id_t(pid), &info, WEXITED | WNOWAIT) != 0, errno == EINTR {}
        let status = info._sifields._sigchld.si_status
        return info.si_code == Int32(CLD_EXITED) ? .exited(status) : .signalled(status)
    }

    /// If a background process still has the output open, gives it a reader that ends with it, not with this process.
    func discardLaterOutput() {
        var state = pollfd(fd: output, events: Int16(POLLIN), revents: 0)
        poll(&state, 1, 0)
        guard state.revents & Int16(POLLHUP) == 0 else { return }
        let null: Int32 = open("/dev/null", O_WRONLY | O_CLOEXEC)
        defer { close(null) }
        _ = fcntl(output, F_SETFL, 0)
        var shell: pid_t = 0
        let reader: [String] = ["/bin/sh", "-c", "exec 3<&0; cat <&3 &"]
        let environment: [String] = ["PATH=\(PreparedCommand.defaultPath)"]
        guard Spawn.start(&shell, reader, environment, in: "/", input: output, output: null, errors: null) == 0 else {
            return
        }
        while waitpid(shell, nil, 0) < 0, errno == EINTR {}
    }

    /// Releases the process id. Blocks until the process has ended.
    func reap() {
        while waitpid(pid, nil, 0) < 0, errno == EINTR {}
    }
}

/// The text of an error number.
package func errorText(_ number: Int32) -> String {
    var buffer = [CChar](repeating: 0, count: 256)
    strerror_r(number, &buffer, buffer.count)
    return String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
}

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
    func spawn(_ pid: inout pid_t, input: Int32, output: Int32, socket: Int32?) -> Int32 {
        func start(_ arguments: [String]) -> Int32 {
            Spawn.start(
                &pid,
                arguments,
                environment,
                in: "/",
                input: input,
                output: output,
                errors: output,
                socket: socket
            )
        }
        let error = start(arguments)
        // A script without `#!` runs in a shell, as it does by hand and where it is held or run as another user.
        return error == ENOEXEC ? start(["/bin/sh", "-c", #"exec "$@""#, "sh"] + arguments) : error
    }

    /// The agent's environment without the variables that are meant for the agent alone (sd_notify(3),
    /// sd_listen_fds(3)), and with those that a login sets: systemd gives no `HOME` to services of root.
    private static func inheritedEnvironment() -> [String: String] {
        var variables = ownAccount?.environment ?? [:]
        variables["PATH"] = defaultPath
        var next = environ
        while let line = next.pointee {
            let parts = String(cString: line).fields(separatedBy: "=", maxSplits: 1)
            // A secret input reaches only the steps that name it.
            if parts.count == 2, !ownVariables.contains(parts[0]), !parts[0].hasPrefix("HOLDFAST_INPUT_") {
                variables[parts[0]] = parts[1]
            }
            next += 1
        }
        return variables
    }

    private static let ownAccount = Account(id: geteuid())
    static let defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    private static let ownVariables: Set = [
        "NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "LISTEN_FDS", "LISTEN_PID", "LISTEN_FDNAMES",
    ]
}

package enum Spawn {
    /// Starts a program in a session of its own, with the usual signals and no other files than these. Its arguments begin with the
    /// program, a path or a name in `PATH`; the environment has `NAME=VALUE` each.
    ///
    /// - Returns: an error number, or 0 and the process id.
    package static func start(
        _ pid: inout pid_t,
        _ arguments: [String],
        _ environment: [String],
        in directory: String? = nil,
        input: Int32,
        output: Int32,
        errors: Int32,
        socket: Int32? = nil
    ) -> Int32 {
        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        var signals = sigset_t()
        sigfillset(&signals)
        posix_spawnattr_setsigdefault(&attributes, &signals)
        sigemptyset(&signals)
        posix_spawnattr_setsigmask(&attributes, &signals)
        posix_spawnattr_setflags(
            &attributes,
            holdfast_spawn_setsid | Int16(POSIX_SPAWN_SETSIGDEF) | Int16(POSIX_SPAWN_SETSIGMASK)
        )

        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        posix_spawn_file_actions_adddup2(&actions, input, 0)
        posix_spawn_file_actions_adddup2(&actions, output, 1)
        posix_spawn_file_actions_adddup2(&actions, errors, 2)
        if let socket { posix_spawn_file_actions_adddup2(&actions, socket, 3) }
        posix_spawn_file_actions_addclosefrom_np(&actions, socket == nil ? 3 : 4)
        if let directory { posix_spawn_file_actions_addchdir_np(&actions, directory) }

        var argv: [UnsafeMutablePointer<CChar>?] = arguments.map { strdup($0) } + [nil]
        var envp: [UnsafeMutablePointer<CChar>?] = environment.map { (line: String) in
            guard line.unicodeScalars.contains("\u{FFFD}") else { return strdup(line) }
            // An inherited value that is not UTF-8 keeps its bytes.
            var next: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?> = environ
            while let own = next.pointee {
                if String(cString: own) == line { return strdup(own) }
                next += 1
            }
            return strdup(line)
        }
        envp.append(nil)
        defer { for pointer in argv + envp { free(pointer) } }
        return posix_spawnp(&pid, arguments[0], &actions, &attributes, &argv, &envp)
    }
}

/// A pipe whose ends close automatically.
final class Pipe {
    private(set) var readEnd: Int32
    private(set) var writeEnd: Int32

    init?() {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { return nil }
        (readEnd, writeEnd) = (ends[0], ends[1])
        // Another thread may spawn between the two calls, but spawning closes all descriptors except the first three.
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    }

    deinit {
        if readEnd >= 0 { close(readEnd) }
        if writeEnd >= 0 { close(writeEnd) }
    }

    /// Writes the text for a later reader, and closes the end. Returns false if it does not fit, or there is no reader.
    func fill(with text: String) -> Bool {
        var text = text
        ignoreBrokenPipes()
        let isWritten = text.withUTF8 { bytes in
            bytes.count <= Command.maxInputSize
                && (bytes.isEmpty || write(writeEnd, bytes.baseAddress, bytes.count) == bytes.count)
        }
        closeWriteEnd()
        return isWritten
    }

    func closeWriteEnd() {
        close(writeEnd)
        writeEnd = -1
    }

    /// Writing to a pipe without a reader must not end this process, and none of its threads needs the signal.
    private func ignoreBrokenPipes() {
        var brokenPipe = sigset_t()
        sigemptyset(&brokenPipe)
        sigaddset(&brokenPipe, SIGPIPE)
        pthread_sigmask(SIG_BLOCK, &brokenPipe, nil)
    }

    /// Returns the read end, non-blocking.
    func takeReadEnd() -> Int32 {
        defer { readEnd = -1 }
        _ = fcntl(readEnd, F_SETFL, O_NONBLOCK)
        return readEnd
    }
}
