/// Where a standalone run starts a hook.
package enum HookLocation: Hashable, Sendable {
    case local(directory: String)
    case remote(SSHDestination)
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

    /// Whether one of its parameters contains a secret.
    func reveals(_ secrets: SecretMask, in variables: [String: String]) -> Bool {
        resolved(by: variables) != resolved(by: variables.mapValues { secrets.hide(in: $0) })
    }

    private func filled(by parameter: (String) -> String?) -> String? {
        let result: String = text.replacing(/\{\{ *parameters\.([^{} ]+) *\}\}/) {
            parameter(String($0.1)) ?? String($0.0)
        }
        return result.wholeMatch(of: /[A-Za-z0-9_][A-Za-z0-9_.@:\/\[\]-]*/) == nil ? nil : result
    }
}
