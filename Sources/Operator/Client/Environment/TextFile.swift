import Cryptography
import FoundationEssentials
import YAML

/// Small files that an operator names.
package enum TextFile {
    /// Reads a whole file of at most 4 MiB, in UTF-8 or UTF-16.
    package static func read(_ path: String) throws(CommandFailure) -> String {
        do throws(CryptographyError) {
            let bytes = try PEMFile.read(path)
            guard let text = YAMLText.decode(bytes) else {
                throw CryptographyError(.malformed, "\(path) is not UTF-8 text: save it as UTF-8")
            }
            return text
        } catch {
            throw CommandFailure(.failed, error.message)
        }
    }

    /// Writes a whole file, replacing any existing one.
    package static func replace(_ path: String, with text: String, _ access: PEMFile.Access) throws(CommandFailure) {
        try CommandFailure.wrapping { () throws(CryptographyError) in try PEMFile.replace(path, text, access: access) }
    }

    package static func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path) }
}

extension TextFile {
    /// Reads a PEM file as text.
    package static func readPEM(_ path: String) throws(CryptographyError) -> String {
        String(decoding: try PEMFile.read(path), as: UTF8.self)
    }
}
