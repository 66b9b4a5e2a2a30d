import CDriverScripts
import Glibc
import Host
import Ports
import Synchronization

/// A server on a copy of data, for as long as it is queried.
struct ScratchServer: Sendable {
    /// PostgreSQL's own program, with the place of the data.
    let command: Command

    /// Starts it, waits until it has applied the WAL and accepts connections, does the work, and stops it.
    ///
    /// - Throws: the server's message where it does not start.
    func run<Value: Sendable>(
        _ work: @Sendable () async throws(PortError) -> Value
    ) async throws(PortError) -> Value {
        let server = CommandRun(command, limits: ScratchPrograms.limits)
        let (log, isOpen) = (StartupLog(), OneShot<Bool>())
        async let end = withTaskCancellationHandler {
            let end = await server.run(output: { if log.take($0) { isOpen.fulfil(true) } })
            isOpen.fulfil(false)
            return end
        } onCancel: {
            server.stop()
        }
        guard await isOpen.value else {
            let end = await end
            throw PortError(.rejected, "the server on the copy: \(log.problem ?? end.summary)")
        }
        let result: Result<Value, PortError>
        do throws(PortError) { result = .success(try await work()) } catch { result = .failure(error) }
        server.stop()
        _ = await end
        return try result.get()
    }
}

/// What a server logs while it starts.
private final class StartupLog: Sendable {
    private let state = Mutex((lines: LineCutter(), problem: String?.none))

    /// The last reason that it gave for its end.
    var problem: String? { state.withLock { $0.problem } }

    /// Consumes a piece of the server log. Returns whether the server accepts connections.
    func take(_ piece: ArraySlice<UInt8>) -> Bool {
        state.withLock { state in
            let lines = state.lines.cut(piece)
            for line in lines where line.hasPrefix("FATAL: ") || line.hasPrefix("PANIC: ") {
                state.problem = line.drop { $0 != " " }.trimmed
            }
            // A standby accepts "read-only connections".
            return lines.contains { $0.contains("database system is ready to accept ") }
        }
    }
}

/// Runs programs that can write to one directory only and have no network.
///
/// A restored server must not change anything of its original, which may run on the same host. The WAL contains the
/// paths of tablespaces, and applying it first removes what is at these paths (PostgreSQL 15, `tablespace.c`). So the
/// kernel shows every other file system read-only, and no network.
struct ScratchPrograms: Sendable {
    let directory: String
    let user: String
    /// Whether production waits for them.
    var isUrgent: Bool = false
    /// If not, only the permissions of the user confine them.
    var isIsolated: Bool = true
    /// Parts of `directory` that they see at other paths, and can write to there.
    var grafts: [Graft] = []

    typealias Graft = (directory: String, path: String)

    /// Whether the kernel lets this process isolate programs.
    static var areNamespacesAllowed: Bool {
        get async { await end(of: Command(unshare(asRoot: geteuid() == 0) + ["--net", "true"])).0 != .exited(1) }
    }

    /// An ordinary user may mount only in a user namespace (user_namespaces(7)).
    private static func unshare(asRoot: Bool) -> [String] {
        ["unshare", "--mount"] + (asRoot ? [] : ["--map-current-user", "--keep-caps"])
    }

    /// The command that runs a program in this way, in the directory; it ends with this process. `hasNetwork` is for a
    /// backup tool that reads from another host.
    ///
    /// - Throws: ``PortError/Code/rejected`` if there is no such user.
    func command(_ arguments: [String], hasNetwork: Bool = false) throws(PortError) -> Command {
        guard let account = Account(name: user) else {
            throw PortError(.rejected, "there is no user \(user) on this host")
        }
        let environment = account.environment.merging(Command.plainLocale) { $1 }
        // Root must not mount anything at a path that the user has chosen.
        let isRoot: Bool = geteuid() == 0 && grafts.isEmpty
        let change: [String] = account.id == geteuid() ? [] : account.setpriv
        let namespaces: [String] = (isRoot ? [] : change) + Self.unshare(asRoot: isRoot) + (hasNetwork ? [] : ["--net"])
        let priority: [String] = isUrgent ? Self.ordinary : Self.modest
        let entry: [String] = isIsolated ? namespaces + Self.enclosed : ["env", "--chdir"]
        let mounts: [String] = grafts.flatMap {
            ["sh", "-c", String(cString: script_graft), "sh", $0.directory, $0.path]
        }
        let enclosed: [String] = Command.withoutSecrets + priority + entry + [directory] + mounts
        let unprivileged: [String] =
            change.isEmpty || isIsolated && !isRoot ? ["setpriv", "--inh-caps=-all", "--"] : change
        return Command(enclosed + unprivileged + Command.endingWithThis + arguments, environment: environment)
    }

    /// Runs a program to its end, or until the task is cancelled.
    ///
    /// - Throws: ``PortError/Code/rejected`` with its last output line when it fails.
    func run(_ arguments: [String], hasNetwork: Bool = false) async throws(PortError) {
        let (end, lastLine) = await Self.end(of: try command(arguments, hasNetwork: hasNetwork))
        guard end != .exited(0) else { return }
        throw PortError(.rejected, lastLine.isEmpty ? "\(arguments[0]): \(end.summary)" : lastLine)
    }

    /// How a program ends, by itself or because the task is cancelled.
    static func end(of command: Command) async -> (CommandEnd, String) {
        let run = CommandRun(command, limits: limits)
        return await withTaskCancellationHandler {
            let tail = OutputTail(size: 65_536)
            let end: CommandEnd = await run.run(output: { tail.append($0) })
            return (end, summary(of: tail.lines))
        } onCancel: {
            run.stop()
        }
    }

    /// The last lines, each from its beginning. A server's error is followed by its statement, which may be long.
    static func summary(of output: [String]) -> String {
        let lines: [String] = output.filter { !$0.isEmpty }
        let start: Int = lines.lastIndex { $0.contains("ERROR: ") } ?? max(lines.count - 4, 0)
        let rest: ArraySlice<String> = lines[start...]
        let statement: [String] = rest.dropFirst(4).filter { $0.hasPrefix("Command was: ") }
        return (Array(rest.prefix(4)) + statement.prefix(1)).map { $0.shortened(to: 300) }.joined(separator: " | ")
    }

    /// A server needs time to end its processes.
    static let limits = CommandLimits(
        timeout: CommandLimits.day,
        grace: .seconds(30),
        starting: CommandLimits.slowStartTimeout
    )

    private static let enclosed = [
        "--propagation", "private", "--", "sh", "-c", String(cString: script_enclose), "sh",
    ]
    /// The agent has priority over everything else on its host; these programs have the lowest.
    private static let modest = ["choom", "-n", "1000", "--", "nice", "-n", "19", "ionice", "-c", "3"]
    /// They must not inherit the agent's protection from the OOM killer.
    static let ordinary: [String] = ["choom", "-n", "500", "--"]
}
