import AgentState
import ArgumentParser
import Driver
import FoundationEssentials
import Glibc
import Ports

/// The output of steps.
package enum StepOutput {
    /// Each line is written at once, because it is waited for. Without a reader it is dropped.
    package static func say(_ line: String) {
        var text = (line.hasPrefix("::") ? line : StepCommands.completing(line)) + "\n"
        text.withUTF8 { _ = write(STDOUT_FILENO, $0.baseAddress, $0.count) }
    }
}

extension StepContext {
    /// For the step that this process runs. It finishes, and cleans up, even when its output is no longer read.
    static func ofProcess(_ subject: String, settings: [String: String] = [:], in directories: AgentDirectories)
        -> StepContext
    {
        signal(SIGPIPE, SIG_IGN)
        return StepContext(
            subject,
            settings: settings,
            environment: ProcessInfo.processInfo.environment,
            directories: directories,
            print: StepOutput.say
        )
    }
}

/// An option of every step that an agent carries out by itself: whether it is done already.
struct InspectOption: ParsableArguments {
    @Flag(help: "Only report whether the step is done: exit code 0 if it is, 1 if it is not, 3 if that is unknown.")
    var inspect = false

    /// Prints the answer, or why there is none, and ends the program with it.
    func end(_ isDone: () async throws -> Bool?) async throws -> Never {
        guard let isDone = try await unknownOnFailure(isDone) else { throw Self.unknown }
        StepOutput.say(isDone ? "it is done" : "it is not done")
        throw ExitCode(isDone ? 0 : 1)
    }

    /// An ordinary failure exits with 1, which an inspection's caller would read as "not done".
    func unknownOnFailure<Value>(_ work: () async throws -> Value) async throws -> Value {
        do { return try await work() } catch let error as PortError where inspect {
            StepOutput.say(error.message)
            throw Self.unknown
        }
    }

    private static let unknown = ExitCode(3)
}
