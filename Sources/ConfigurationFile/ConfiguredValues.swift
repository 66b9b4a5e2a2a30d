import FoundationEssentials
import Glibc

/// A path as people write it in a configuration: a relative one starts at the directory of that file, wherever the program was
/// started.
package struct ConfiguredPath: Hashable, Sendable, Codable, CustomStringConvertible {
    /// Where it leads.
    package var path: String

    package init(_ path: String) { self.path = path }

    /// A file in the directory of another one.
    package init(_ name: String, beside file: String) { path = "\(Self.directory(of: file))/\(name)" }

    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        guard !text.isEmpty else {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: "the path is empty; write one")
        }
        self.init(text, in: decoder)
    }

    /// - Parameters:
    ///   - text: the path as it is written.
    ///   - decoder: what reads the file.
    init(_ text: String, in decoder: any Decoder) {
        let directory = Self.directory.flatMap { decoder.userInfo[$0] as? String }
        path = text.hasPrefix("/") ? text : directory.map { "\($0)/\(text.trimmingPrefix("./"))" } ?? text
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(path)
    }

    package var description: String { path }

    var exists: Bool { access(path, F_OK) == 0 }

    /// Tells a decoder which file it reads.
    static func userInfo(ofFile path: String) -> [CodingUserInfoKey: String] {
        directory.map { [$0: directory(of: path)] } ?? [:]
    }

    /// From the root on: what reads the path may have been started elsewhere, as hooks are.
    private static func directory(of file: String) -> String {
        let path = file.hasPrefix("/") ? file : URL(filePath: file).path
        return path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
    }

    private static let directory = CodingUserInfoKey(rawValue: "holdfast.directory")
}
