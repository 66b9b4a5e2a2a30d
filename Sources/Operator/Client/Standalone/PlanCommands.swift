import Domain

/// Writes command lines for a plan file and its journal.
package struct PlanCommands: Sendable {
    /// As the operator has typed it.
    package let file: String
    package let stateDirectory: String?

    package init(file: String, stateDirectory: String?) { (self.file, self.stateDirectory) = (file, stateDirectory) }

    /// `holdfast` with these arguments, and the options that lead to this plan and journal.
    package func line(_ words: [String]) -> String {
        // Without a path or an extension, an argument would be taken for the name of an application.
        let isClear: Bool = !file.hasPrefix("-") && (file.contains("/") || Self.hasExtension(file))
        let path: String = isClear ? file : "./\(file)"
        var words: [String] = words
        if let index = words.dropFirst().firstIndex(of: file) {
            words[index] = path
        } else {
            words += ["--plan", path]
        }
        if let directory = stateDirectory {
            words += ["--state-dir", directory.hasPrefix("-") ? "./\(directory)" : directory]
        }
        return (["holdfast"] + words).map(ShellText.word).joined(separator: " ")
    }

    package static func hasExtension(_ name: String) -> Bool {
        [".yaml", ".yml", ".json"].contains(where: name.hasSuffix)
    }

    /// The equivalent of a cluster's command, given without `holdfast`; `nil` if there is none.
    package func equivalent(of words: [String]) -> String? {
        switch (words.first ?? "", words.dropFirst().first ?? "") {
        case ("status", _), ("ready", _), ("map", _), ("recovery-points", _): line([words[0], file])
        case ("explain", _), ("agents", ""), ("objectives", _): line(["map", file])
        case ("drill", "run"): line(["drill", "run", file] + words.dropFirst(3))
        case ("drill", "list"), ("executions", "show"), ("report", _): line(words)
        case ("executions", "abort"), ("executions", "undo"):
            Self.withReason(line(Array(words.prefix(3))) + " --reason …")
        case _: nil
        }
    }

    /// A controller's remedy for this plan; `nil` if only a cluster has its command.
    package func equivalent(of remedy: Remedy) -> Remedy? {
        let words: [String] = (remedy.command ?? "").split(separator: " ").map(String.init)
        guard let program = words.first, program.hasPrefix("holdfast") else { return remedy }
        guard program == "holdfast", let command = equivalent(of: Array(words.dropFirst())) else { return nil }
        var own: Remedy = remedy
        own.command = command
        return own
    }

    /// Fills in the reason, so that the line can be pasted as is.
    package static func withReason(_ line: String) -> String {
        line.replacing("--reason …", with: "--reason 'as advised'")
    }
}
