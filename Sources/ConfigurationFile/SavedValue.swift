import YAML

/// A value that has a file of its own, such as a password or a connection string.
package enum SavedValue {
    /// As people meant it: editors end the line, and those of Windows put a mark before it or write UTF-16.
    package static func text(of file: some Collection<UInt8>) -> String {
        var text = (YAMLText.decode(file) ?? String(decoding: file, as: UTF8.self))[...]
        while text.last?.isNewline == true { text.removeLast() }
        return String(text)
    }
}
