/// What a restore replaces, if that is less than a whole set of backups (safety contract, 3.7).
package enum RestorePart: Hashable, Codable, Sendable, RawRepresentable, CustomStringConvertible {
    /// A file or a directory, by its absolute path in production.
    case file(String)
    /// A table, as `[DATABASE.][SCHEMA.]TABLE`.
    case table(String)
    /// A service of a Compose project, with its data and its image.
    case service(String)

    /// The parameter of a restore step. The controller sets it.
    package static let parameter: String = "part"
    /// Ends the name of its copy. An agent that would ignore the parameter, and replace everything, rejects such a name.
    package static let copySuffix: String = "+part"

    package init?(rawValue: String) {
        let name = String(rawValue.unicodeScalars.drop { $0 != ":" }.dropFirst())
        guard !name.isEmpty,
            let part = [Self.file(name), .table(name), .service(name)].first(where: { $0.rawValue == rawValue })
        else { return nil }
        self = part
    }

    package var rawValue: String { "\(kind):\(name)" }
    package var description: String { "the \(kind) \(name)" }

    /// `file`, `table` or `service`, which is also the name of its option.
    package var kind: String {
        switch self {
        case .file: "file"
        case .table: "table"
        case .service: "service"
        }
    }

    /// Whether the whole backup is loaded for it, and so can be queried and compared with production.
    package var loadsWholeBackup: Bool { if case .file = self { false } else { true } }

    package var name: String {
        switch self {
        case .file(let name), .table(let name), .service(let name): name
        }
    }
}
