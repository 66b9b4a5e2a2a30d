/// Finds the lines that explain a failure in the output of a command. They are for display only; no decision depends on
/// them.
///
/// The last line alone rarely does: npm ends with the path of its log, make with a line number, ansible with a table.
package struct FailureReason {
    private var lines: [String] = []

    package init() {}

    package mutating func read(_ line: String) {
        guard !line.trimmed.isEmpty else { return }
        lines.append(line)
        if lines.count > 2 * Self.maxLines { lines.removeFirst(Self.maxLines) }
    }

    /// Lines that mention an error, and the last meaningful one; empty if nothing was printed.
    package var text: String {
        let all = lines.map(Line.init).filter { !$0.text.isEmpty }
        let telling = all.filter { !$0.isAboutTool }
        var chosen: [String] = []
        var length = 0
        for (place, line) in telling.reversed().enumerated() where place == 0 || line.mentionsError {
            let text = String(line.text.prefix(Self.maxLineLength))
            guard !chosen.contains(text) else { continue }
            length += text.count + Self.separator.count
            guard chosen.isEmpty || length <= Self.maxTextLength, chosen.count < Self.maxChosen else { break }
            chosen.append(text)
        }
        return chosen.isEmpty ? all.last?.text ?? "" : chosen.reversed().joined(separator: Self.separator)
    }

    private static let separator = " | "
    private static let maxLines = 100
    private static let maxChosen = 5
    private static let maxLineLength = 240
    /// As much as a page can show.
    private static let maxTextLength = 500
}

extension FailureReason {
    /// A line without the marks that tools put before it.
    private struct Line {
        let text: String
        /// Lines about the tool itself: where its log is, how it was called, that an earlier step failed.
        let isAboutTool: Bool
        let mentionsError: Bool

        init(_ line: String) {
            // docker build: "#8 1.234 "; terraform and pip: boxes.
            let bare = line.replacing(#/^\s*(#\d+ )?(\d+\.\d+ )?[\s│╷╵╰─×]*/#, with: "")
            let unmarked = bare.replacing(#/^(npm (ERR!|error)|\[ERROR\])\s*/#, with: "")
            text = unmarked.trimmed
            isAboutTool = Self.isNoise(text) || unmarked != bare && Self.isNoiseAfterMark(text)
            // terraform explains an error in sentences, and indents places in files.
            mentionsError = unmarked != bare || line.starts(with: #/│ [^\s│]/#) || Self.mentionsError(text)
        }

        private static func isNoise(_ text: String) -> Bool {
            // The command that npm runs, a shell's `set -x`, frames and rules, make, ansible's table, docker's excerpt, pip.
            text.starts(with: #/(>|\++) /#) || !text.contains(where: { $0.isLetter || $0.isNumber })
                || text.starts(
                    with: #/make(\[\d+\])?: (\*\*\* \[.*\] Error \d+|Entering|Leaving|Target .* not remade)/#
                )
                || text.starts(with: #/PLAY RECAP|NO MORE HOSTS LEFT|\S+ +: ok=\d+ /#)
                || text.starts(with: #/\d+ \||Dockerfile:\d+|\[[^\]]*\d\/\d+\] |View build details/#)
                || text.contains(#/did not complete successfully: exit code/#)
                // What PostgreSQL's programs clean up after an error.
                || text.starts(with: #/pg_\w+: (removing|changes to) /#)
                || text.starts(with: #/note: This |hint: See above|\[notice\]|\[end of output\]/#)
        }

        /// Lines that npm and Maven mark like the error itself.
        private static func isNoiseAfterMark(_ text: String) -> Bool {
            text.starts(with: #/(code|errno|path|command|workspace|location|signal|syscall) /#)
                || text.contains(
                    #/A complete log of this run|^\[Help \d+\] |^To see the full stack trace|^Re-run Maven/#
                )
                || text.contains(#/^For more information about the errors|^After correcting the problems|^mvn <args>/#)
        }

        private static func mentionsError(_ text: String) -> Bool {
            let words = #/error|fatal|fail|denied|refused|cannot|can't|could not|unable|not found|no such|exception/#
            let more = #/invalid|missing|time(d )? ?out|unreachable|no space|killed|panic|undefined|unknown|forbidden/#
            let none = #/\b(0|no) (errors?|fail\w*)|\b(errors?|fail\w*)( ?[=:] ?)0\b/#
            return (text.contains(words.ignoresCase()) || text.contains(more.ignoresCase()))
                && !text.contains(none.ignoresCase())
        }
    }
}
