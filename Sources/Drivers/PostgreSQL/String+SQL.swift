import Domain

extension String {
    /// As a string constant. The session must have `standard_conforming_strings`, which is the default.
    package var sqlLiteral: String { "'\(escaping(["'": "''"]))'" }
    package var sqlIdentifier: String { "\"\(escaping(["\"": "\"\""]))\"" }
}
