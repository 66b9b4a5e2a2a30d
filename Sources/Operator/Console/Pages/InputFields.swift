import Domain
import Reports

/// The form fields for the inputs of a scenario or a question.
enum InputFields {
    private static let prefix: String = "input."
    private static let secretPrefix: String = "secret."

    /// The inputs among the fields of a request, without the secret ones.
    static func values(in fields: [String: String]) -> [String: String] { values(in: fields, after: prefix) }

    /// They are only ever posted, and appear in no link or page.
    static func secrets(in fields: [String: String]) -> [String: String] { values(in: fields, after: secretPrefix) }

    private static func values(in fields: [String: String], after prefix: String) -> [String: String] {
        let own = fields.filter { $0.key.hasPrefix(prefix) }.map { (String($0.dropFirst(prefix.count)), $1) }
        return Dictionary(own) { $1 }
    }

    static func encoded(_ values: [String: String]) -> [(String, String)] {
        values.sorted(by: <).map { (prefix + $0, $1) }
    }

    static func hidden(_ values: [String: String]) -> [HTML] {
        encoded(values).map { #"<input type="hidden" name="\#(text: $0)" value="\#(text: $1)">"# }
    }

    static func editable(_ inputs: [ScenarioInput], values: [String: String] = [:]) -> [HTML] {
        inputs.map { input in
            let value: String = values[input.id.rawValue] ?? input.defaultValue ?? ""
            let isFreeText: Bool = input.type == .text && input.choices == nil
            let hint: String = [input.summary, isFreeText ? nil : input.rule].compactMap(\.self).joined(separator: "; ")
            guard input.isSecret != true else {
                return """
                    <label>\(text: input.id)<span class="soft">\(text: hint)</span><input name="\(text: secretPrefix)\(text: input.id)" \
                    value="" type="password" autocomplete="off" required></label>
                    """
            }
            return """
                <label>\(text: input.id)<span class="soft">\(text: hint)</span><input name="\(text: prefix)\(text: input.id)" \
                value="\(text: value)" autocomplete="off"\(" required", if: input.defaultValue != "")></label>
                """
        }
    }

    /// The browser submits the form only when every item is ticked.
    static func checklist(_ items: [String]) -> [HTML] {
        items.map { #"<label class="tick"><input type="checkbox" required>\#(text: $0)</label>"# }
    }
}
