import Foundation

/// A temporary directory that is removed when the test ends.
package final class Scratch: Sendable {
    package let path: String

    package init() throws {
        // In mixed case, a random path can look like a key, and is redacted.
        path = FileManager.default.temporaryDirectory.path + "/holdfast-\(UUID().uuidString.lowercased())"
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    package func file(_ name: String) -> String { "\(path)/\(name)" }

    package func text(_ name: String) -> String? { try? String(contentsOfFile: file(name), encoding: .utf8) }

    package func write(_ name: String, _ text: String) throws {
        try text.write(toFile: file(name), atomically: true, encoding: .utf8)
    }

    /// Writes a shell script and returns its path.
    package func script(_ name: String, _ text: String) throws -> String {
        try executable(name, "#!/bin/sh\n" + text + "\n")
    }

    /// Writes an executable file and returns its path.
    @discardableResult
    package func executable(_ name: String, _ text: String) throws -> String {
        // A child that another thread spawns may hold this process's files open, and then they cannot be executed (ETXTBSY).
        try write("\(name).text", text)
        _ = try Program(["/usr/bin/install", file("\(name).text"), file(name)])
        try remove("\(name).text")
        return file(name)
    }

    package func exists(_ name: String) -> Bool { FileManager.default.fileExists(atPath: file(name)) }

    package func remove(_ name: String) throws { try FileManager.default.removeItem(atPath: file(name)) }
}
