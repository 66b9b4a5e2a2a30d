import CLinux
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
    /// Holds the process until it gets a word.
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
        var pid: pid_t = 0
        let error = prepared.spawn(&pid, input: input.readEnd, output: output.writeEnd)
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
    func letGo() {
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

    func signalGroup(_ signal: Int32) { kill(-pid, signal) }

    /// How it ended. Blocks until then.
    func status() -> CommandEnd {
        var info = siginfo_t()
        while waitid(P_PID, id_t(pid), &info, WEXITED | WNOWAIT) != 0, errno == EINTR {}
        let status = info._sifields._sigchld.si_status
        return info.si_code == Int32(CLD_EXITED) ? .exited(status) : .signalled(status)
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
