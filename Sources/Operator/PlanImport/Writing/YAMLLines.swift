import PlanFile

// YAML with comments, for people to edit.
extension [String] {
    var indented: [String] { map { $0.isEmpty ? "" : "  " + $0 } }
    var commented: [String] { map { $0.isEmpty ? "#" : "# " + $0 } }

    /// These lines under a key; nothing if there are none.
    func under(_ key: String) -> [String] { isEmpty ? [] : ["\(YAMLScalar.text(key)):"] + indented }

    /// These lines as the text of a key; nothing if they are blank.
    func text(of key: String) -> [String] {
        let margin: Int = filter { !$0.stripped.isEmpty }.map { $0.prefix { $0 == " " }.count }.min() ?? 0
        let lines: [String] = stripped.map { $0.stripped.isEmpty ? "" : String($0.dropFirst(margin)) }
        guard let first = lines.first else { return [] }
        if lines.count == 1, !first.contains(where: "\"\\".contains) {
            return ["\(key): \(YAMLScalar.text(first.stripped))"]
        }
        return ["\(key): |\(first.first?.isWhitespace == true ? "2" : "")-"] + lines.indented
    }
}
