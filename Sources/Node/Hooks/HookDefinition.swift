import ConfigurationFile
import Domain
import Host

/// A command that agent.yaml allows controllers to run (handbook, 4.3).
package struct HookDefinition: Hashable, Sendable, Codable {
    package var command: ConfiguredCommand
    /// The user that it runs as; the agent's own if `nil`.
    package var user: String?
    /// The longest time that it may take; a request can only shorten it.
    var timeout: ConfiguredDuration?
    /// Finds out the result of an interrupted run: exit code 0 means "it took effect", 1 "it did not", any other
    /// "unknown". It gets the environment of the run and must change nothing.
    var inspect: ConfiguredCommand?
    /// The time between SIGTERM and SIGKILL for the hook's processes.
    var stopGrace: ConfiguredDuration?

    private enum CodingKeys: String, CodingKey {
        case command, user, timeout, inspect
        case stopGrace = "stop_grace"
    }

    package var maxRun: Duration { timeout?.value ?? .seconds(60) }
    var grace: Duration { stopGrace?.value ?? .seconds(5) }
}

extension HookDefinition {
    package func finding(named name: HookName, in environment: [String: String]) -> SetupFinding {
        defect(in: environment).map { .error("hooks.\(name): \($0)") }
            ?? .ok("hooks.\(name): \(command.words.joined(separator: " "))")
    }

    /// Why it would fail if it ran now, as far as that is known; `nil` if nothing is wrong.
    package func defect(in environment: [String: String]) -> String? {
        [command, inspect].lazy.compactMap { $0.flatMap { Command($0.words, user: user).defect(in: environment) } }
            .first
    }
}

/// The environment of a hook's command: the contents of the request, each name with `HOLDFAST_` before it.
package enum HookEnvironment {
    /// - Returns: the variables, or why the request's parameters cannot be variables.
    static func variables(for request: HookRequest) -> Result<[String: String], Refusal> {
        let variables = [
            "HOLDFAST_APPLICATION": "\(request.application)", "HOLDFAST_ATTEMPT": "\(request.key.attempt)",
            "HOLDFAST_EPOCH": "\(request.epoch)", "HOLDFAST_EXECUTION": "\(request.key.execution)",
            "HOLDFAST_HOOK": "\(request.hook)", "HOLDFAST_STEP": "\(request.key.step)",
            "HOLDFAST_TERM": "\(request.term)",
        ]
        return merge(request.parameters, into: variables, of: request.hook)
    }

    /// Adds the user-defined parameters.
    package static func merge(
        _ parameters: [String: String],
        into variables: [String: String],
        of hook: HookName
    ) -> Result<[String: String], Refusal> {
        var variables = variables
        for (name, value) in parameters.sorted(by: { $0.key < $1.key }) {
            guard let variable = variable(for: name), variables.updateValue(value, forKey: variable) == nil else {
                let message = "parameter \(name) of hook \(hook) has a name that is invalid or taken: rename it"
                return .failure(Refusal(.malformed, message))
            }
        }
        return .success(variables)
    }

    /// `replica-lag` becomes `HOLDFAST_REPLICA_LAG`; `nil` for names that cannot become variables.
    private static func variable(for name: String) -> String? {
        let bytes = name.utf8.map { $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: ".") ? UInt8(ascii: "_") : $0 }
        let text = String(decoding: bytes, as: UTF8.self).uppercased()
        let isVariable = text.utf8.allSatisfy {
            (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0)
                || $0 == UInt8(ascii: "_")
        }
        return isVariable && !text.isEmpty ? "HOLDFAST_\(text)" : nil
    }
}
