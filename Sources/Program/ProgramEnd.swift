import ArgumentParser
import Glibc

extension AsyncParsableCommand {
    /// Runs the program with its arguments, reports a failure in one line, and ends with the exit code for it
    /// (handbook, 4.2). Code that throws an exit code has printed everything already.
    package static func runToTheEnd() async -> Never {
        do {
            var command = try parseAsRoot()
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
            let text = isUsage ? fullMessage(for: error) : "error: \(message(for: error))"
            StandardError.write(text)
            Glibc.exit(isUsage ? 2 : 1)
        }
    }
}
