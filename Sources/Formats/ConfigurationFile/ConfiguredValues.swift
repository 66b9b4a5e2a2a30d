import Domain
import FoundationEssentials
import Glibc
import YAML

/// A path in a configuration: a relative one starts at the directory of that file, wherever the program was started.
package struct ConfiguredPath: Hashable, Sendable, Codable, CustomStringConvertible {
    /// The resolved path.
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

    /// An absolute path: its reader may run in another working directory, as hooks do.
    private static func directory(of file: String) -> String {
        let path = file.hasPrefix("/") ? file : URL(filePath: file).path
        return path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
    }

    private static let directory = CodingUserInfoKey(rawValue: "holdfast.directory")
}

/// A program and its arguments in a configuration. The program is resolved like any other path there or, without a
/// slash, looked up in `PATH`.
package struct ConfiguredCommand: Hashable, Sendable, Codable, ExpressibleByArrayLiteral {
    package var words: [String]

    package init(_ words: [String]) { self.words = words }

    package init(arrayLiteral words: String...) { self.words = words }

    package init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if let text = try? value.decode(String.self), text.contains(where: \.isWhitespace) {
            let words = text.split(whereSeparator: \.isWhitespace).map { "\"\($0)\"" }.joined(separator: ", ")
            let message = "write each argument separately: [\(words)]"
            throw DecodingError.dataCorrupted(.init(codingPath: decoder.codingPath, debugDescription: message))
        }
        words = try value.decode([String].self)
        guard let program = words.first, program.contains("/") else { return }
        words[0] = ConfiguredPath(program, in: decoder).path
    }

    package func encode(to encoder: any Encoder) throws { try words.encode(to: encoder) }
}

/// A duration in a configuration: `500ms`, `2s`, `1h30m`.
package struct ConfiguredDuration: Hashable, Sendable, Codable {
    package var value: Duration

    package init(_ value: Duration) { self.value = value }

    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        guard let duration = Duration(text: text) else {
            throw DecodingError.dataCorruptedError(
                in: container,
                debugDescription: "\(text) is not a duration; write 500ms, 2s or 1h30m"
            )
        }
        value = duration
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(value.text)
    }
}

/// An enumerated configuration value; any other is rejected with a message that lists the choices.
package protocol ConfiguredChoice: RawRepresentable, CaseIterable, Codable where RawValue == String {}

extension ConfiguredChoice {
    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        guard let choice = Self(rawValue: text) else {
            throw DecodingError.dataCorruptedError(
                in: container,
                debugDescription: "\(text) is invalid; \(text.remedy(among: Self.allCases.map(\.rawValue)))"
            )
        }
        self = choice
    }
}

/// A value that has a file of its own, such as a password or a connection string.
package enum SavedValue {
    /// The value without editor artefacts: a trailing newline or, on Windows, a byte-order mark or UTF-16 encoding.
    package static func text(of file: some Collection<UInt8>) -> String {
        var text = (YAMLText.decode(file) ?? String(decoding: file, as: UTF8.self))[...]
        while text.last?.isNewline == true { text.removeLast() }
        return String(text)
    }
}
