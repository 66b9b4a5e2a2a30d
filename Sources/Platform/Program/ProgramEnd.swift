import ArgumentParser
import CommandSyntax
import Glibc
import Logging
import Ports
import UnixSignals

extension AsyncParsableCommand {
    /// Runs the program with its arguments, reports a failure in one line, and ends with the exit code for it
    /// (handbook, 4.2). Code that throws an exit code has printed everything already. `completing` edits the
    /// message of a failure.
    package static func runToTheEnd(_ arguments: [String]? = nil, completing: @Sendable (String) -> String = { $0 })
        async -> Never
    {
        do {
            var command = try parseAsRoot(arguments)
            let words: [String] = arguments ?? Array(CommandLine.arguments.dropFirst())
            try CommandSyntax(of: words, in: self)?.checkOptions(in: words)
            if var program = command as? any AsyncParsableCommand {
                try await program.run()
            } else {
                // Help, which ends with a throw of its own.
                try command.run()
            }
            Glibc.exit(0)
        } catch let code as ExitCode {
            Glibc.exit(code.rawValue)
        } catch {
            let code = exitCode(for: error)
            guard !code.isSuccess else {
                print(fullMessage(for: error))
                Glibc.exit(0)
            }
            let isUsage = code == .validationFailure
            let text = isUsage ? fullMessage(for: error) : "error: \(completing(message(for: error)))"
            StandardError.write(text)
            Glibc.exit(isUsage ? 2 : 1)
        }
    }
}

/// Runs a program until SIGTERM or SIGINT; SIGHUP reloads its files.
///
/// - Parameters:
///   - run: ends when it is cancelled, or throws what ends the program.
///   - stop: what is done first when the program is to stop, while `run` goes on. A second signal ends it early.
///   - reload: what SIGHUP does. What it throws is logged, and the program goes on as before.
///   - logger: gets a line for each reload.
/// - Throws: what `run` throws.
package func untilStopped(
    run: @escaping @Sendable () async throws -> Void,
    stop: @escaping @Sendable () async -> Void = {},
    reload: @escaping @Sendable () async throws -> Void,
    logger: Logger
) async throws {
    let signals = await UnixSignalsSequence(trapping: [.sigterm, .sigint, .sighup])
    let (stopRequests, requestStop) = AsyncStream.makeStream(of: Void.self)
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
            do { try await run() } catch is CancellationError {}
        }
        group.addTask {
            for await _ in stopRequests { return await stop() }
        }
        group.addTask {
            var isStopping = false
            // The sequence can be iterated only once.
            for await signal in signals {
                guard signal == .sighup else {
                    if isStopping { return }
                    isStopping = true
                    requestStop.yield()
                    continue
                }
                do {
                    try await reload()
                    logger.notice("certificates reloaded")
                } catch {
                    logger.error("not reloaded", metadata: ["reason": "\(error)"])
                }
            }
        }
        try await group.next()
        group.cancelAll()
    }
}

/// Does work that ends by itself. SIGTERM or SIGINT cancels it, and it is waited for: it may have to clean up.
///
/// - Parameter work: what is done.
/// - Throws: what the work throws, or ``PortError/Code/rejected`` when it was cancelled.
package func unlessStopped(_ work: @escaping @Sendable () async throws -> Void) async throws {
    let signals = await UnixSignalsSequence(trapping: [.sigterm, .sigint])
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask(operation: work)
        group.addTask {
            for await _ in signals { throw PortError(.rejected, "it was stopped by a signal") }
        }
        try await group.next()
        group.cancelAll()
    }
}
