import PlanFile

/// YAML in flow style, for the generated plans and agent settings. It quotes as every other writer of YAML does.
enum FlowYAML {
    static func quoted(_ text: String) -> String { YAMLScalar.quoted(text) }

    static func list(_ words: [String]) -> String { "[\(words.map(quoted).joined(separator: ", "))]" }

    /// `others` are entries that are YAML already.
    static func mapping(_ values: [String: String] = [:], adding others: [String] = []) -> String {
        let pairs: [String] = values.sorted { $0.key < $1.key }.map { "\($0.key): \(quoted($0.value))" }
        return "{\((pairs + others).joined(separator: ", "))}"
    }

    /// One line of a runbook.
    static func step(_ id: String, _ kind: String, with parameters: String, needs: [String] = [], more: [String] = [])
        -> String
    {
        var entries: [String] = ["id: \(id)", "uses: \(kind)", "with: {\(parameters)}"]
        if !needs.isEmpty { entries.append("needs: [\(needs.joined(separator: ", "))]") }
        return "      - \(mapping(adding: entries + more))"
    }
}
