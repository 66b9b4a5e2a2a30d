import Foundation
import TestSupport
import Testing

@testable import CLI
@testable import Client

/// Operators follow the guide literally.
struct GuideTests {
    private let guide: Guide

    init() throws { guide = try Guide() }

    @Test func everyLinkLeadsSomewhere() throws {
        for page in guide.pages {
            for link in page.text.matches(of: /\]\(([^)\s]+)\)/).map({ String($0.1) }) where !link.contains("://") {
                let parts = link.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
                let file =
                    parts[0].isEmpty
                    ? page.file : page.file.deletingLastPathComponent().appending(path: String(parts[0])).standardized
                #expect(FileManager.default.fileExists(atPath: file.path), "\(page.file.lastPathComponent): \(link)")
                guard parts.count == 2, let target = guide.pages.first(where: { $0.file.path == file.path }) else {
                    continue
                }
                #expect(target.anchors.contains(String(parts[1])), "\(page.file.lastPathComponent): \(link)")
            }
        }
    }

    @Test func everyCommandLineParses() throws {
        let commands = guide.commands(of: "holdfast")
        #expect(commands.count > 20)
        for arguments in commands {
            #expect(throws: Never.self, "holdfast \(arguments)") { try HoldfastCommand.parseAsRoot(arguments) }
        }
    }
}
