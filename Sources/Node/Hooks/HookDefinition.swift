import ConfigurationFile
import Domain

/// A command that agent.yaml allows controllers to run (handbook, 4.3).
package struct HookDefinition: Hashable, Sendable, Codable {
    package var command: ConfiguredCommand
    /// The user that it runs as; the agent's own if `nil`.
    package var user: String?
    /// The longest time that it may take; a request can only shorten it.
    package var timeout: ConfiguredDuration?
    /// Finds out the result of an interrupted run: exit code 0 means "it took effect", 1 "it did not", any other
    /// "unknown". It gets the environment of the run and must change nothing.
    package var inspect: ConfiguredCommand?
    /// The time between SIGTERM and SIGKILL for the hook's processes.
    var stopGrace: ConfiguredDuration?
    /// The shell script that ``command`` runs, if the file has one in its place.
    var run: String?
    /// Where it starts; only agent.yaml has this key.
    package var directory: ConfiguredPath?
    /// Set by standalone runs; agent.yaml has no key for it.
    package var location: HookLocation?

    private enum CodingKeys: String, CodingKey {
        case command, run, user, timeout, inspect, directory
        case stopGrace = "stop_grace"
    }

    package var maxRun: Duration { timeout?.value ?? .seconds(60) }
    var grace: Duration { stopGrace?.value ?? .seconds(5) }
}

extension HookDefinition {
    package init(from decoder: any Decoder) throws {
        let keys: KeyedDecodingContainer<CodingKeys> = try decoder.container(keyedBy: CodingKeys.self)
        let script: String? = try keys.decodeIfPresent(String.self, forKey: .run)
        if script != nil, keys.contains(.command) {
            throw DecodingError.dataCorruptedError(
                forKey: .run,
                in: keys,
                debugDescription: "write either command or run"
            )
        }
        self.init(
            command: try script.map { ["bash", "--norc", "-euo", "pipefail", "-c", $0] }
                ?? keys.decode(ConfiguredCommand.self, forKey: .command),
            user: try keys.decodeIfPresent(String.self, forKey: .user),
            timeout: try keys.decodeIfPresent(ConfiguredDuration.self, forKey: .timeout),
            inspect: try keys.decodeIfPresent(ConfiguredCommand.self, forKey: .inspect),
            stopGrace: try keys.decodeIfPresent(ConfiguredDuration.self, forKey: .stopGrace),
            run: script,
            directory: try keys.decodeIfPresent(ConfiguredPath.self, forKey: .directory)
        )
    }

    /// Where it starts on this host; `nil` for the root directory, and for a remote hook.
    var localDirectory: String? {
        if case .local(let path) = location { return directory?.path ?? path }
        return directory?.path
    }
}

/// The environment of a hook's command: the contents of the request, each name with `HOLDFAST_` before it.
package enum HookEnvironment {
    /// Bytes of `NAME=VALUE` with its terminator (`MAX_ARG_STRLEN` in execve(2)).
    static let maxVariableSize: Int = 128 << 10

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
            guard !value.utf8.contains(0), variable.utf8.count + value.utf8.count + 2 <= maxVariableSize else {
                let defect: String =
                    value.utf8.contains(0) ? "contains a NUL byte" : "is longer than \(maxVariableSize >> 10) KiB"
                let message: String = "parameter \(name) of hook \(hook) \(defect); \(HookValues.sizeRemedy)"
                return .failure(Refusal(.malformed, message))
            }
        }
        return .success(variables)
    }

    /// `replica-lag` becomes `HOLDFAST_REPLICA_LAG`; `nil` for names that cannot become variables.
    static func variable(for name: String) -> String? {
        let bytes = name.utf8.map { $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: ".") ? UInt8(ascii: "_") : $0 }
        let text = String(decoding: bytes, as: UTF8.self).uppercased()
        let isVariable = text.utf8.allSatisfy {
            (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0)
                || $0 == UInt8(ascii: "_")
        }
        return isVariable && !text.isEmpty ? "HOLDFAST_\(text)" : nil
    }
}
