import Domain
import Driver
import Glibc
import Host
import Ports
import Synchronization

/// Bytes that programs read through a pipe, once. They never pass this process's memory as a whole, or the disk.
package struct BackupStream: Sendable {
    /// Writes the bytes to a socket.
    package typealias Sender = @Sendable (Int32) async throws(BackupFault) -> Void

    /// Set if they begin as a file of this host.
    private var path: String?
    /// Set if they begin at a socket.
    private var socket: Int32?
    /// Bash commands, each of which reads the one before it.
    private var stages: [String] = []
    /// Only the first stage needs them, and they may be secret.
    private var environment: [String: String] = [:]

    package init(path: String) { self.path = path }

    /// A part of a backup that Holdfast has taken.
    package init(_ file: String, of backup: ResticBackup, in restic: Restic) throws(PortError) {
        let (reader, variables): (String, [String: String]) = try restic.reader(of: file, in: backup)
        (stages, environment) = ([reader], variables)
    }

    /// The output of a Bash command.
    package init(printedBy command: String) { stages = [command] }

    private init(socket: Int32) { self.socket = socket }

    /// The path of the file, if a program can read it directly, and so seek in it.
    package var plainFile: String? { stages.isEmpty ? path : nil }

    /// What these Bash commands make of it, one after another.
    package func filtered(by commands: [String]) -> BackupStream {
        var stream: BackupStream = self
        stream.stages += commands
        return stream
    }

    /// Runs a Bash command on it. `rejection` is the code of the error if a program rejects its input: one that is missing
    /// or was killed says nothing about the bytes.
    package func tool(
        into sink: String,
        named name: String,
        rejection: PortError.Code,
        within limit: Duration = CommandLimits.day,
        environment shared: [String: String] = [:]
    ) -> BackupTool {
        let hiding: String = ShellText.line(["unset"] + environment.keys.filter { $0 != "PATH" })
        let commands: [String] = (stages + [sink]).enumerated().map { "( \($0 > 0 ? "\(hiding); " : "")\($1)\n)" }
        // A closed pipe (141) follows from the failure of a later stage.
        let script: String = """
            \(path == nil ? "" : #"exec <"$1" || exit 126"#)\(socket == nil ? "" : "exec <&3 3<&-")
            \(commands.joined(separator: " | "))
            for code in "${PIPESTATUS[@]}"; do
                case $code in 0) ;; 141) : "${status:=1}" ;; *) [ "$code" -lt 126 ] || exit "$code"; status=$code ;; esac
            done
            exit "${status:-0}"
            """
        var command = Command(["bash", "-o", "pipefail", "-c", script, "bash", path ?? ""])
        (command.environment, command.socket) = (environment.merging(shared) { $1 }, socket)
        command.environment["LC_ALL"] = "C"
        let codes: [Int32: PortError.Code] = Dictionary(uniqueKeysWithValues: (1..<126).map { ($0, rejection) })
        return BackupTool(command, named: name, within: limit, errorCodes: codes)
    }

    /// Runs a Bash command on it, whose output matters only if it fails.
    package func run(_ sink: String, named name: String) async throws(PortError) {
        _ = try await tool(into: sink, named: name, rejection: .rejected).output(atMost: 0)
    }

    /// Gives a command the undecoded bytes: as the file that an added argument names, or else as descriptor 3.
    func attach(to command: inout Command) {
        if let path { command.arguments.append(path) }
        command.socket = socket
    }

    /// Text of any length, for the standard input of a program.
    package static func open<Value>(text: String, _ work: (BackupStream) async throws(PortError) -> Value)
        async throws(PortError) -> Value
    {
        try await open({ _ = await write(Array(text.utf8), to: $0) }, work)
    }

    /// If the sender fails before the work has ended, that is the error: the work has seen only a part of the bytes.
    static func open<Value>(_ send: @escaping Sender, _ work: (BackupStream) async throws(PortError) -> Value)
        async throws(PortError) -> Value
    {
        var ends: [Int32] = [0, 0]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw PortError(.unavailable, "a socket cannot be created: \(errorText(errno))")
        }
        let (near, far): (Int32, Int32) = (ends[0], ends[1])
        defer { for end in ends { close(end) } }
        let failure = SenderFailure()
        let result: Result<Value, PortError> = await withTaskGroup(of: Void.self) { group in
            group.addTask {
                do throws(BackupFault) { try await send(near) } catch { failure.fault.withLock { $0 = error } }
                shutdown(near, Int32(SHUT_WR))
            }
            var result: Result<Value, PortError>
            do throws(PortError) { result = .success(try await work(BackupStream(socket: far))) } catch {
                result = .failure(error)
            }
            if let fault = failure.fault.withLock({ $0 }) { result = .failure(PortError(.unavailable, fault.message)) }
            shutdown(far, Int32(SHUT_RDWR))
            group.cancelAll()
            return result
        }
        return try result.get()
    }

    /// Returns `false` if the reader has gone.
    static func write(_ bytes: [UInt8], to socket: Int32) async -> Bool {
        await DedicatedThread.run {
            var rest: ArraySlice<UInt8> = bytes[...]
            while !rest.isEmpty {
                let count: Int = rest.withUnsafeBytes { send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
                guard count >= 0 || errno == EINTR else { return false }
                rest = rest.dropFirst(max(count, 0))
            }
            return true
        }
    }
}

private final class SenderFailure: Sendable {
    let fault: Mutex<BackupFault?> = Mutex(nil)
}
