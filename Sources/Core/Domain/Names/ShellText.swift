/// Shell quoting.
package enum ShellText {
    /// Quotes the text only where necessary.
    package static func word(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { byte in
            byte >= 0x80 || Character(UnicodeScalar(byte)).isLetter || Character(UnicodeScalar(byte)).isNumber
                || "/._-+:@%".utf8.contains(byte)
        }
        return isPlain && !text.isEmpty ? text : "'\(text.escaping(["'": #"'\''"#]))'"
    }
}
