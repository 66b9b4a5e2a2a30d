/// The name of a scenario's input.
package struct InputID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A value that an operator gives when starting a scenario. Steps read it as `{{inputs.NAME}}`.
package struct ScenarioInput: Hashable, Codable, Sendable {
    package enum ValueType: String, Hashable, Codable, Sendable, CaseIterable {
        case text
        case number
        case boolean
        case duration
        case time
    }

    package var id: InputID
    /// The type of its value.
    package var type: ValueType
    /// What the operator should enter.
    package var summary: String?
    /// The value if none is given; `nil` if the input is required.
    package var defaultValue: String?
    /// The only values allowed; `nil` for any of its type.
    package var choices: [String]?
    /// Whether its value is kept in memory only, and hidden in what hooks print.
    package var isSecret: Bool?

    package init(id: InputID, type: ValueType = .text, defaultValue: String? = nil, choices: [String]? = nil) {
        self.id = id
        self.type = type
        self.defaultValue = defaultValue
        self.choices = choices
    }

    /// Stands for a value in a suggested command. It is never accepted as one.
    package static let placeholder: String = "…"
    /// Stands for the value of a secret input in all that is shown or stored.
    package static let secretMark: String = "<secret>"
    /// The agent protocol's limit for a hook parameter is above this. Session tokens are long, and a terminal cuts a line at 4,095.
    private var maxBytes: Int { isSecret == true ? 4000 : 500 }

    /// The environment variable from which `holdfast` reads it if it is secret.
    package var variable: String { "HOLDFAST_INPUT_" + id.rawValue.uppercased().escaping(["-": "_"]) }

    /// Completes the sentence "it must be".
    package var rule: String {
        if let choices { return "one of \(choices.joined(separator: ", "))" }
        return switch type {
        case .text: "one line of at most \(maxBytes) bytes"
        case .number: "a whole number"
        case .boolean: "true or false"
        case .duration: "a duration such as 90s or 1h30m"
        case .time: "a time with its zone, such as 2026-12-20T02:00:00Z"
        }
    }

    /// The value in its canonical form; `nil` if it breaks the ``rule``.
    package func normalised(_ value: String) -> String? {
        guard value != Self.placeholder, value.utf8.count <= maxBytes, choices?.contains(value) != false,
            !value.unicodeScalars.contains(where: { $0.properties.generalCategory == .control })
        else { return nil }
        return switch type {
        case .text: value
        case .number: Int64(value).map { String($0) }
        case .boolean: Bool(value.lowercased()).map { String($0) }
        case .duration: Duration(text: value)?.text
        case .time: Timestamp(written: value)?.description
        }
    }
}

/// Everything that is wrong with the given inputs.
package struct InvalidInputs: Error, Hashable {
    package var message: String
}

extension [ScenarioInput] {
    /// Validates the given values, and fills in the defaults.
    package func values(from given: [String: String]) throws(InvalidInputs) -> [String: String] {
        let names: [String] = map(\.id.rawValue)
        var problems: [String] = given.keys.sorted().filter { !names.contains($0) }.map { name in
            "there is no input \(name): \(names.isEmpty ? "remove it" : name.remedy(among: names))"
        }
        var values: [String: String] = [:]
        for input in self {
            let name = input.id.rawValue
            // An empty value is usually an unset shell variable, which must not silently select the default.
            guard let value = given[name] ?? input.defaultValue, !value.isEmpty || input.defaultValue == "" else {
                let meaning = input.summary.map { " (\($0))" } ?? ""
                let remedy: String =
                    input.isSecret == true
                    ? "it is secret, so set \(input.variable), or run the command in a terminal"
                    : "add --input \(name)=VALUE"
                problems.append("the input \(name)\(meaning) needs a value: \(remedy)")
                continue
            }
            values[name] = input.normalised(value)
            if values[name] == nil { problems.append("the input \(name) must be \(input.rule)") }
        }
        guard problems.isEmpty else { throw InvalidInputs(message: problems.joined(separator: "; ")) }
        return values
    }

    /// Inputs that are not secret are journalled, and appear in reports.
    package func requireNoPassword(in given: [String: String]) throws(InvalidInputs) {
        guard let name = withoutSecrets(given).filter(\.value.hasPassword).keys.min() else { return }
        throw InvalidInputs(
            message: "the input \(name) contains a password, which would be in the journal and the report: "
                + "leave it out, or add secret: true to that input in the plan"
        )
    }

    package var secrets: [ScenarioInput] { filter { $0.isSecret == true } }

    /// The given values that may be stored and shown.
    package func withoutSecrets(_ given: [String: String]) -> [String: String] {
        given.filter { name, _ in !contains { $0.isSecret == true && $0.id.rawValue == name } }
    }

    /// Like ``values(from:)``, but secret inputs are neither required nor returned.
    package func publicValues(from given: [String: String]) throws(InvalidInputs) -> [String: String] {
        try filter { $0.isSecret != true }.values(from: withoutSecrets(given))
    }

    /// The options that a command needs for the required inputs, each after a space.
    package var requiredOptions: String {
        filter { $0.defaultValue == nil && $0.isSecret != true }.map {
            " --input \($0.id)=\(ScenarioInput.placeholder)"
        }.joined()
    }
}

extension String {
    /// As in a URL, or in the settings of a connection string.
    fileprivate var hasPassword: Bool {
        contains(#/://[^/@:\s]*:[^/\s]+@|(?i:password|pwd)\s*=\s*[^\s;&]/#)
    }
}
