import Domain
import Host

/// Where a standalone run starts a hook.
package enum HookLocation: Hashable, Sendable {
    case local(directory: String)
    case remote(SSHDestination)

    func arguments(running words: [String], with variables: [String: String]) -> [String] {
        switch self {
        case .local(let directory): return ["sh", "-c", #"cd "$0" && exec "$@""#, directory] + words
        case .remote(let destination):
            guard let host = destination.resolved(by: variables) else {
                let message: String = "ssh: \(destination.text) gives no valid host; check the step's parameters"
                return ["sh", "-c", #"printf '%s\n' "$0"; exit 64"#, message]
            }
            return ["sh", "-c", Self.connection, host, Self.remoteScript(words, variables)]
        }
    }

    /// Whether ssh has ended without the command's exit code. The command may then still be running.
    func hasLostResult(_ end: CommandEnd) -> Bool {
        guard case .remote = self else { return false }
        return switch end {
        case .exited(let code): code == 255
        case .signalled, .stopped: true
        case .timedOut, .notStarted, .leftBehind: false
        }
    }

    /// ssh exits with 255 both for an unreachable host and for a lost connection, so a probe comes first. The script is
    /// sent as input, because the login shell may not be a POSIX one.
    private static let connection: String = """
        options='-T -o BatchMode=yes -o ConnectTimeout=10 -o ServerAliveInterval=10'
        ssh $options -- "$0" true || exit 69
        exec ssh $options -- "$0" sh <<SCRIPT
        $1
        SCRIPT
        """

    /// The braces keep a truncated script from running. A command outlives its connection, so a PID file keeps a retry
    /// or an inspection from running beside it.
    private static func remoteScript(_ words: [String], _ variables: [String: String]) -> String {
        let exports: [String] = variables.sorted(by: <).map { "export \($0)=\(ShellText.word($1))" }
        return """
            {
            \(exports.joined(separator: "\n"))
            file=~/.holdfast-$HOLDFAST_APPLICATION-${HOLDFAST_STEP:-$$}.pid
            if [ -s "$file" ] && kill -0 "$(cat "$file")" 2>/dev/null; then
                echo "an earlier attempt is still running: wait for the process in $file, or end it"
                exit 75
            fi
            echo $$ 2>/dev/null >"$file"
            \(words.map(ShellText.word).joined(separator: " ")) </dev/null
            code=$?
            rm -f "$file"
            exit $((code == 255 ? 254 : code))
            }
            """
    }
}

/// A destination of ssh(1). A part of it may come from the step, as in `root@{{parameters.host}}`.
package struct SSHDestination: Hashable, Sendable, Codable {
    let text: String

    package init(from decoder: any Decoder) throws {
        let value: any SingleValueDecodingContainer = try decoder.singleValueContainer()
        text = try value.decode(String.self)
        guard filled(by: { _ in "host" }) != nil else {
            let message: String =
                "write user@host, ssh://user@host:port, or user@{{parameters.NAME}}; other options belong in ~/.ssh/config"
            throw DecodingError.dataCorruptedError(in: value, debugDescription: message)
        }
    }

    package func encode(to encoder: any Encoder) throws { try text.encode(to: encoder) }

    /// `nil` if a parameter is missing, or the result is not a destination.
    func resolved(by variables: [String: String]) -> String? {
        filled { HookEnvironment.variable(for: $0).flatMap { variables[$0] } }
    }

    private func filled(by parameter: (String) -> String?) -> String? {
        let result: String = text.replacing(/\{\{ *parameters\.([^{} ]+) *\}\}/) {
            parameter(String($0.1)) ?? String($0.0)
        }
        return result.wholeMatch(of: /[A-Za-z0-9_][A-Za-z0-9_.@:\/\[\]-]*/) == nil ? nil : result
    }
}
