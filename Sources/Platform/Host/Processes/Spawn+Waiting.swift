import FoundationEssentials
import Glibc
import Ports

// Unlike a ``CommandRun``, these programs keep this process's environment, directory and mount namespace, and have no
// time limit. Both calls block their thread.
extension Spawn {
    /// Runs a program to its end. The input is at most ``Command/maxInputSize`` bytes.
    ///
    /// - Returns: its exit code, or the signal that killed it, and the last MiB of its standard output and error.
    /// - Throws: ``PortError`` `.unavailable` with the reason why it could not be started.
    package static func run(_ arguments: [String], input: String) throws(PortError) -> (status: Int32, output: String) {
        guard let source = Pipe(), let sink = Pipe() else { throw PortError(.unavailable, errorText(errno)) }
        guard source.fill(with: input) else { throw PortError(.unavailable, "its input does not fit into a pipe") }
        let pid: pid_t = try launch(arguments, input: source.readEnd, output: sink.writeEnd)
        sink.closeWriteEnd()
        defer { withExtendedLifetime((source, sink)) {} }
        var output: [UInt8] = []
        var piece: [UInt8] = [UInt8](repeating: 0, count: 16_384)
        while case let count = read(sink.readEnd, &piece, piece.count), count != 0 {
            guard count > 0 || errno == EINTR else { break }
            output += piece.prefix(max(count, 0))
            output.removeFirst(max(output.count - maxOutputSize, 0))
        }
        return (status(of: pid), String(decoding: output, as: UTF8.self))
    }

    /// Runs a program without input or output, so that it can outlive this process. Failures are ignored.
    package static func runSilently(_ arguments: [String]) {
        let null: Int32 = open("/dev/null", O_RDWR | O_CLOEXEC)
        defer { close(null) }
        if let pid = try? launch(arguments, input: null, output: null) { _ = status(of: pid) }
    }

    private static let maxOutputSize: Int = 1 << 20

    private static func launch(_ arguments: [String], input: Int32, output: Int32) throws(PortError) -> pid_t {
        var pid: pid_t = 0
        let environment: [String] = ProcessInfo.processInfo.environment.map { "\($0)=\($1)" }
        let error: Int32 = start(&pid, arguments, environment, input: input, output: output, errors: output)
        guard error == 0 else { throw PortError(.unavailable, errorText(error)) }
        return pid
    }

    /// -1 if it cannot be determined.
    private static func status(of pid: pid_t) -> Int32 {
        var info: siginfo_t = siginfo_t()
        while waitid(P_PID, id_t(pid), &info, WEXITED) != 0 {
            guard errno == EINTR else { return -1 }
        }
        return info._sifields._sigchld.si_status
    }
}
