/// The descriptions in the OpenAPI document, which `deploy/dev/generate-api-docs` extracts from doc comments.
///
/// A path is `Type`, `Type.field`, `Type/case` or `Type/case.label`.
enum DocComments {
    private static let entries: [(path: String, text: String)] = extracted.split(separator: "\n").map { line in
        let path: Substring = line.prefix { $0 != " " }
        return (String(path), String(line[path.endIndex...].dropFirst()))
    }

    private static let texts: [String: String] = Dictionary(entries.filter { !$0.text.isEmpty }) { $1 }

    private static let cases: [String: [String]] = entries.reduce(into: [:]) { cases, entry in
        let parts: [String] = entry.path.split(separator: "/").map(String.init)
        if parts.count == 2, !parts[1].contains(".") { cases[parts[0], default: []].append(parts[1]) }
    }

    /// Fields that mean the same in many types, and so need no comment in each.
    private static let common: [String: String] = [
        "active": "The region in which the application is active.",
        "application": "The name of the application.",
        "attempt": "The number of the attempt, counted from 1.",
        "by": "The operator or token that did it.",
        "deduplicationKey": "Identifies the notification across retries.",
        "evidence": "The observations behind it, one line each.",
        "execution": "The ID of the execution.",
        "id": "The ID by which other objects and requests refer to it.",
        "incident": "The ID of the incident that it belongs to.",
        "isCompensation": "Whether the attempt undoes the step.",
        "reason": "The reason, as text for operators.",
        "source": "The region that the application leaves.",
        "target": "The region that the application moves to.",
        "uses": "Its kind, as listed in the plan reference.",
        "with": "The parameters of its kind, as listed in the plan reference.",
    ]

    static func path(of type: Any.Type) -> String {
        String(reflecting: type).split(separator: ".").dropFirst().joined(separator: ".")
    }

    static func text(at path: String) -> String? { texts[path] }

    /// The cases of an enum, as JSON spells them; empty for other types.
    static func cases(at path: String) -> [String] { cases[path] ?? [] }

    /// A field's own comment, or else the common meaning of its name, or else the comment of its type.
    static func text(ofField name: String, in path: String, typeText: String?) -> String? {
        let general: String? = common[name] ?? typeText
        guard let own = texts["\(path).\(name)"] else { return general }
        // Such a comment says when the field is left out, but not what it is.
        return own.hasPrefix("Absent ") ? general.map { "\($0) \(own)" } : own
    }
}
