import Client
import Domain

/// The hosts of a cluster, reached as root over ssh. Commands that use it can be run again after a failure.
struct RemoteHosts: Sendable {
    private let environment: CommandEnvironment

    init(_ environment: CommandEnvironment) { self.environment = environment }

    /// - Returns: the script's output and errors.
    @discardableResult
    func run(_ script: String, on host: String) async throws(CommandFailure) -> [String] {
        let answer: HostAnswer = await environment.onHost(host, script)
        guard answer.hasSucceeded else {
            let output: String = answer.lines.filter { $0 != "<<<" }.suffix(5).joined(separator: "\n")
            throw CommandFailure(.failed, "on \(host): \(output)\nwhen that is repaired, run this command again")
        }
        return answer.lines
    }

    func attempt(_ script: String, on host: String) async -> HostAnswer { await environment.onHost(host, script) }

    /// A command's output, without ssh banners.
    func read(_ command: String, on host: String) async throws(CommandFailure) -> [String] {
        let lines: [String] = try await run("set -e\necho '<<<'\n\(command)\necho '>>>'", on: host)
        return Array(lines.drop { $0 != "<<<" }.dropFirst().prefix { $0 != ">>>" })
    }

    func wait(
        for what: String,
        _ longest: Duration = OutageTolerance.maxDuration,
        until condition: () async throws(CommandFailure) -> Bool
    ) async throws(CommandFailure) {
        let end: Instant = environment.time.now.instant + longest
        // A controller that has just been restarted does not answer at once.
        while (try? await condition()) != true {
            guard environment.time.now.instant < end else {
                throw CommandFailure(.failed, "timed out waiting for \(what)")
            }
            try await environment.wait(.milliseconds(500))
        }
    }
}
