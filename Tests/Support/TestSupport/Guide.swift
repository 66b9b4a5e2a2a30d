import Foundation

/// The pages for operators, README.md among them.
package struct Guide {
    /// A page's prose and its code blocks, separately.
    package struct Page: Sendable {
        package let file: URL
        package private(set) var text = ""
        package private(set) var code = ""

        init(_ file: URL) throws {
            self.file = file
            var isCode = false
            for line in try String(contentsOf: file, encoding: .utf8).split(separator: "\n") {
                if line.drop(while: \.isWhitespace).hasPrefix("```") {
                    isCode.toggle()
                } else if isCode {
                    code += line + "\n"
                } else {
                    text += line + "\n"
                }
            }
        }
    }

    package let pages: [Page]

    package init() throws {
        let folder = repositoryFile("deploy/guide")
        // The reference of commands has synopses, which cannot be typed.
        let names = try FileManager.default.subpathsOfDirectory(atPath: folder.path)
            .filter { $0.hasSuffix(".md") && $0 != "reference/cli.md" }
        pages = try ([repositoryFile("README.md")] + names.map { folder.appending(path: $0) }).map { try Page($0) }
    }

    /// The arguments of each command line that the guide shows of a program.
    package func commands(of program: String) -> [[String]] {
        pages.flatMap { page in
            page.code.replacing("\\\n", with: " ").split(separator: "\n")
                .map { Self.words(of: $0) }.filter { $0.first == program }.map { Array($0.dropFirst()) }
        }
    }

    /// As a shell takes a line apart, up to a comment, a pipe or a redirection.
    private static func words(of line: Substring) -> [String] {
        let words = line.matches(of: /"([^"]*)"|'([^']*)'|[^\s"']+/).map { match in
            String(match.1 ?? match.2 ?? match.0)
        }
        return Array(words.prefix { !["#", "|", ">", "&&", ";"].contains($0) })
    }
}
