import Domain

/// Recognises secrets, and texts that look like one.
package enum SecretText {
    package static func isPrivateKey(_ text: String) -> Bool { text.contains("PRIVATE KEY-----") }

    /// AWS: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_identifiers.html, "Unique identifiers".
    package static func isCloudKey(_ text: String) -> Bool {
        words(of: text).contains { ($0.hasPrefix("AKIA") || $0.hasPrefix("ASIA")) && $0.count == 20 }
    }

    /// Whether the name of the parameter says that its value is a secret. A file, a path or a variable is not one.
    static func isName(ofSecret path: PlanPath) -> Bool {
        path.parts.drop { $0 != .name("with") }.contains { part in
            switch part {
            case .index, .item: return false
            case .name(let name):
                return isName(ofSecret: name)
            }
        }
    }

    /// Whether the query of a URL has a secret in it: `?token=…`.
    static func isInQuery(of url: String) -> Bool {
        guard url.contains("://"), let query = url.fields(separatedBy: "?", maxSplits: 1).dropFirst().first else {
            return false
        }
        return query.fields(separatedBy: "&").contains { item in
            let parts = item.fields(separatedBy: "=", maxSplits: 1)
            return parts.count == 2 && !parts[1].isEmpty && isName(ofSecret: parts[0]) && !isLookUp(parts[1])
        }
    }

    package static func isName(ofSecret name: String) -> Bool {
        let words = name.lowercased().split { !$0.isLetter }.map(String.init)
        let isKey = words.last == "key" && !keyOwners.isDisjoint(with: words)
        return (isKey || !secretWords.isDisjoint(with: words)) && placeWords.isDisjoint(with: words)
    }

    /// Whether the value is not in the plan but looked up when it runs.
    static func isLookUp(_ text: String) -> Bool { (try? Template(text))?.onlyPath != nil }

    /// Whether a word of the text is long and as mixed as keys are. Human-written words, even joined ones, change
    /// between upper case, lower case and digits much more seldom than the 6 in 10 of random base64. Hexadecimal is not
    /// judged: digests and commits, which plans may well name, look no different.
    package static func looksRandom(_ text: String) -> Bool {
        words(of: text).contains { word in
            let classes = word.utf8.map(Class.init)
            guard word.count >= minKeyLength, Set(classes).count == 3 else { return false }
            let changes = zip(classes, classes.dropFirst()).count { $0 != $1 }
            return changes * 100 >= (word.count - 1) * minChangesPercent
        }
    }

    private enum Class {
        case upper, lower, digit

        init(_ byte: UInt8) { self = byte.isDigit ? .digit : byte.isUppercase ? .upper : .lower }
    }

    private static func words(of text: String) -> [Substring] {
        text.split { character in
            character.asciiValue.map { !$0.isLetter && !$0.isDigit } ?? true
        }
    }

    private static let secretWords: Set<String> = [
        "secret", "password", "passwd", "passphrase", "token", "credential", "credentials", "apikey",
    ]
    /// `api_key` is a secret; `key` alone may be the name of an object.
    private static let keyOwners: Set<String> = ["api", "access", "secret", "private", "signing", "auth"]
    private static let placeWords: Set<String> = ["file", "path", "dir", "env", "name", "url"]
    private static let minKeyLength = 20
    private static let minChangesPercent = 40
}
