import Foundation

/// A program that a test runs. It ends with the test process, even if that crashes.
package final class ServerProcess: Sendable {
    private let process: Process
    private let input = Pipe()

    package struct Failure: Error, CustomStringConvertible {
        package let description: String

        package init(description: String) { self.description = description }
    }

    /// Starts a server. A shell beside it waits for the end of its own input, then ends the server by its pid.
    package init(_ path: String, _ arguments: [String], log: URL) throws {
        process = Process()
        process.executableURL = URL(filePath: "/bin/sh")
        process.arguments =
            [
                "-c",
                #"exec 2>/dev/null; log=$1; shift; "$@" </dev/null >"$log" 2>&1 & pid=$!; cat >/dev/null; kill -KILL $pid; wait $pid"#,
                "sh", log.path, path,
            ] + arguments
        process.standardInput = input
        try process.run()
    }

    package func stop() {
        try? input.fileHandleForWriting.close()
        process.waitUntilExit()
    }

    /// Runs a program to its end.
    package static func output(_ path: String, _ arguments: [String]) throws -> String {
        let process = Process()
        let output = Pipe()
        process.executableURL = URL(filePath: path)
        process.arguments = arguments
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = output
        process.standardError = FileHandle.nullDevice
        try process.run()
        let data = try output.fileHandleForReading.readToEnd() ?? Data()
        process.waitUntilExit()
        return String(decoding: data, as: UTF8.self)
    }
}
