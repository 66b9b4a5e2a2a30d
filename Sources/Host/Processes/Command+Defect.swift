import Glibc

extension Command {
    /// Why it cannot be started, as far as that is known beforehand; `nil` if nothing is wrong.
    package func defect(in environment: [String: String]) -> String? {
        if let user, Account(name: user) == nil { return "there is no user \(user) on this host" }
        guard let program = arguments.first, !program.isEmpty else { return "the command is empty" }
        // As a command finds it (execvp(3)).
        let path = environment["PATH"] ?? PreparedCommand.usualPath
        let files = program.contains("/") ? [program] : path.split(separator: ":").map { "\($0)/\(program)" }
        if let file = files.first(where: { access($0, X_OK) == 0 }) { return Script(path: file)?.defect }
        if let file = files.first(where: { access($0, F_OK) == 0 }) {
            return "\(file) is not executable: chmod +x \(file)"
        }
        // A file that the agent may not look at may exist.
        let isMissing = files.allSatisfy { access($0, F_OK) != 0 && errno == ENOENT }
        guard isMissing else { return nil }
        let words = program.split(separator: " ").map { "\"\($0)\"" }
        let remedy = words.count > 1 ? "; write each argument by itself: [\(words.joined(separator: ", "))]" : ""
        return "there is no program \(program)\(remedy)"
    }
}

/// A file that its first line gives to another program, `#!/bin/sh`.
private struct Script {
    private let path: String
    private let interpreter: String
    private let hasLineEndOfWindows: Bool

    /// `nil` for other files, and for one that the agent may not read.
    init?(path: String) {
        var start = [UInt8](repeating: 0, count: Self.longestLine)
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { return nil }
        defer { close(file) }
        let length = read(file, &start, start.count)
        guard length > 2, start[0] == UInt8(ascii: "#"), start[1] == UInt8(ascii: "!") else { return nil }
        let line = start[2..<length].prefix { $0 != UInt8(ascii: "\n") }
        let isBlank = { (byte: UInt8) in byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t") }
        self.path = path
        hasLineEndOfWindows = line.last == UInt8(ascii: "\r")
        interpreter = String(decoding: line.drop(while: isBlank).prefix { !isBlank($0) }, as: UTF8.self)
    }

    /// As much as Linux reads of it (execve(2)).
    private static let longestLine = 255

    var defect: String? {
        if hasLineEndOfWindows {
            return "\(path) has line ends of Windows, with which it cannot start: sed -i 's/\\r$//' \(path)"
        }
        guard access(interpreter, F_OK) != 0, errno == ENOENT else { return nil }
        return "\(path) cannot start: its first line names \(interpreter), which is not on this host"
    }
}
