/// Words for a shell.
package enum ShellText {
    /// As a person would write it: in quotes only where it needs them.
    package static func word(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { byte in
            byte >= 0x80 || Character(UnicodeScalar(byte)).isLetter || Character(UnicodeScalar(byte)).isNumber
                || "/._-+:@%".utf8.contains(byte)
        }
        return isPlain && !text.isEmpty ? text : "'\(text.escaping(["'": #"'\''"#]))'"
    }
}
