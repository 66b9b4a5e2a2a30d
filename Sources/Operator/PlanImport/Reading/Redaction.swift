import Domain
import Runbook

/// The lines of a document without secrets, since a plan is journalled and shown, and without characters that YAML forbids.
struct Redaction {
    static let mark: String = "<redacted>"

    private(set) var lines: [String] = []
    /// Counted from 1.
    private(set) var redacted: [Int] = []

    init(_ text: String) {
        var isInKey: Bool = false
        for raw in text.replacing("\r\n", with: "\n").escaping(["\r": "\n", "\u{FEFF}": ""]).fields(separatedBy: "\n") {
            let line = String(
                String.UnicodeScalarView(raw.unicodeScalars.map { Self.isPrintable($0) ? $0 : " " })
            )
            var safe: String = line
            if SecretText.isPrivateKey(line) {
                isInKey = !line.contains("-END ")
                safe = line.replacing(/(?:-----(?:BEGIN|END) [A-Z ]{0,20})?PRIVATE KEY-----.*/, with: Self.mark)
            } else if isInKey,
                let body = line.wholeMatch(of: /([\s>]*)(?:[A-Za-z0-9+\/=]+|(?:Proc-Type|DEK-Info):.*)\s*/)
            {
                safe = body.1 + Self.mark
            } else if !line.stripped.isEmpty {
                isInKey = false
            }
            safe = Self.withoutCredentials(safe)
            lines.append(safe)
            if safe != line { redacted.append(lines.count) }
        }
    }

    private static func isPrintable(_ scalar: Unicode.Scalar) -> Bool {
        scalar == "\t"
            || ![.control, .lineSeparator, .paragraphSeparator].contains(scalar.properties.generalCategory)
                && !scalar.properties.isNoncharacterCodePoint && !scalar.properties.isBidiControl
    }

    private static func withoutCredentials(_ line: String) -> String {
        var line: String = line
        if SecretText.isCloudKey(line) { line.replace(/A[KS]IA[A-Za-z0-9]{16}/, with: mark) }
        // Elsewhere, a random word is more likely the ID of a resource or of a linked document.
        if SecretText.looksRandom(line), Phrase(line).has(credentials) {
            line.replace(/[A-Za-z0-9]{20,}/) { SecretText.looksRandom(String($0.0)) ? mark : String($0.0) }
        }
        if line.contains("@") { line.replace(/(:\/\/[^\s:\/@]*:)[^\s$<{\/@][^\s\/]*@/) { "\($0.1)\(mark)@" } }
        guard line.contains("="), Phrase(line).has(credentials) else { return line }
        return line.replacing(
            /(?i)((?:password|passwd|_pwd|passphrase|token|_secret|(?:api|access|secret)_?key)=)(?:"[^"$<{`]+"|'[^'$<{]+'|[^\s"'$<{`&][^\s"'`&;]*)/
        ) {
            "\($0.1)\(mark)"
        }
    }

    private static let credentials: Terms =
        "pass* pgpassword pwd token secret key apikey bearer authorization hooks webhook*"
}
