import Foundation
import Testing

/// Expected output, to be reviewed in diffs; `REWRITE=1` regenerates it.
package struct Golden: Sendable {
    package let folder: URL

    package static let isRewritten = ProcessInfo.processInfo.environment["REWRITE"] == "1"

    /// The files in the folder of a source file, or below it.
    package init(beside source: String = #filePath, below folder: String = "") {
        self.folder = URL(filePath: source).deletingLastPathComponent().appending(path: folder)
    }

    /// The files in a folder of the checkout, such as `deploy/guide`.
    package init(in folder: String) { self.folder = repositoryFile(folder) }

    /// Checks the Markdown table that has this head, in a page whose other text is written by hand.
    package func check(table head: [String], _ rows: [[String]], in name: String) throws {
        let table = ([head, head.map { _ in "---" }] + rows).map { Substring("| \($0.joined(separator: " | ")) |") }
        var page = try String(contentsOf: folder.appending(path: name), encoding: .utf8).lines
        let start = try #require(page.firstIndex(of: table[0]), "\(name) has no table that begins with \(table[0])")
        page.replaceSubrange(start..<start + page[start...].prefix { $0.hasPrefix("|") }.count, with: table)
        try check(page.joined(separator: "\n"), against: name)
    }

    package func check(_ text: String, against name: String) throws {
        let file = folder.appending(path: name)
        if Self.isRewritten { try text.write(to: file, atomically: true, encoding: .utf8) }
        let expected = try String(contentsOf: file, encoding: .utf8)
        guard text != expected else { return }
        let (old, new) = (expected.lines, text.lines)
        let line =
            zip(old, new).enumerated().first { $0.element.0 != $0.element.1 }?.offset ?? min(old.count, new.count)
        Issue.record(
            """
            \(name):\(line + 1): run with REWRITE=1 and review the difference
            was: \(old.dropFirst(line).first ?? "the end")
            is:  \(new.dropFirst(line).first ?? "the end")
            """
        )
    }
}

extension String {
    fileprivate var lines: [Substring] { split(separator: "\n", omittingEmptySubsequences: false) }
}
