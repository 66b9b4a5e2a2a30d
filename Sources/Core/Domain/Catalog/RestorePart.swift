/// What a restore replaces, if that is less than a whole set of backups (safety contract, 3.7).
package enum RestorePart: Hashable, Codable, Sendable, RawRepresentable, CustomStringConvertible {
    /// A file or a directory, by its absolute path in production.
    case file(String)
    /// A table, as `[DATABASE.][SCHEMA.]TABLE`.
    case table(String)

    /// The parameter of a restore step. The controller sets it.
    package static let parameter: String = "part"
    /// Ends the name of its copy. An agent that would ignore the parameter, and replace everything, rejects such a name.
    package static let copySuffix: String = "+part"

    package init?(rawValue: String) {
        let name = String(rawValue.unicodeScalars.drop { $0 != ":" }.dropFirst())
        guard !name.isEmpty, let part = [Self.file(name), .table(name)].first(where: { $0.rawValue == rawValue })
        else { return nil }
        self = part
    }

    package var rawValue: String { "\(kind):\(name)" }
    package var description: String { "the \(kind) \(name)" }

    /// `file` or `table`, which is also the name of its option.
    package var kind: String {
        switch self {
        case .file: "file"
        case .table: "table"
        }
    }

    package var name: String {
        switch self {
        case .file(let name), .table(let name): name
        }
    }
}
