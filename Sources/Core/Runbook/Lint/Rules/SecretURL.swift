import Domain

/// Recognises webhook URLs that are credentials themselves, as those of PagerDuty, Teams, Mattermost and Discord are.
package enum SecretURL {
    /// Whether the path or the query seems to contain a key. Unlike elsewhere in a plan, hexadecimal counts: the URL of a webhook
    /// has no use for a digest or a commit.
    package static func containsKey(_ url: String) -> Bool {
        let afterScheme = url.fields(separatedBy: "/", maxSplits: 2).last ?? ""
        let target = afterScheme.dropFirstScalars(afterScheme.prefix(before: "/?").unicodeScalars.count)
        let uuid = /[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}/.matchingSemantics(.unicodeScalar)
        return SecretText.isInQuery(of: url) || target.contains(uuid)
            || target.utf8.split { !$0.isLetter && !$0.isDigit }.contains { isKey(Array($0)) }
    }

    /// A long word that changes between digits and letters, or between the cases, more often than `prodAlertsForShop2024` does.
    private static func isKey(_ word: [UInt8]) -> Bool {
        guard word.count >= minKeyLength else { return false }
        let pairs = zip(word, word.dropFirst())
        return word.allSatisfy { Character(UnicodeScalar($0)).isHexDigit }
            || pairs.count { $0.isDigit != $1.isDigit } >= 3
            || pairs.count { $0.isUppercase != $1.isUppercase } * 3 > word.count
    }

    private static let minKeyLength = 16
}
