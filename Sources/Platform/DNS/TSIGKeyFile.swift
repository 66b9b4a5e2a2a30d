import Cryptography
import Domain

/// Reads a key from a file as BIND's `tsig-keygen` writes it: `key "name" { algorithm hmac-sha256; secret "…"; };`
package struct TSIGKeyFile {
    private var tokens: [TSIGKeyFileToken]
    private let path: String
    private var position = 0

    /// - Parameters:
    ///   - text: the content of the file.
    ///   - path: its name, for errors.
    /// - Returns: the one key in it.
    /// - Throws: ``TSIGKeyFileError`` that names the line.
    package static func key(in text: String, path: String) throws(TSIGKeyFileError) -> TSIGKey {
        var file = TSIGKeyFile(tokens: try TSIGKeyFileToken.tokens(of: text, path: path), path: path)
        let key = try file.key()
        if let more = file.next {
            throw file.error(at: more.line, "there must be one key in the file and nothing else")
        }
        return key
    }

    private init(tokens: [TSIGKeyFileToken], path: String) {
        self.tokens = tokens
        self.path = path
    }

    private mutating func key() throws(TSIGKeyFileError) -> TSIGKey {
        let line = next?.line ?? 1
        try expect("key")
        let name = try word("the key's name")
        guard let keyName = DNSName(name.text) else {
            throw error(at: name.line, "\"\(name.text)\" is not a name a key can have")
        }
        try expect("{")
        var algorithm: TSIGAlgorithm?
        var secret: Secret?
        while let token = next, !token.isMark("}") {
            switch try word("algorithm or secret").text {
            case "algorithm": algorithm = try readAlgorithm()
            case "secret": secret = try readSecret()
            case let other: throw error(at: token.line, "\"\(other)\" is not expected here, only algorithm and secret")
            }
            try expect(";")
        }
        try expect("}")
        try expect(";")
        guard let algorithm else { throw error(at: line, "key \(name.text) has no algorithm") }
        guard let secret else { throw error(at: line, "key \(name.text) has no secret") }
        return TSIGKey(name: keyName, algorithm: algorithm, secret: secret)
    }

    private mutating func readAlgorithm() throws(TSIGKeyFileError) -> TSIGAlgorithm {
        let token = try word("an algorithm")
        let known = TSIGAlgorithm.allCases.map(\.rawValue)
        guard let algorithm = TSIGAlgorithm(rawValue: token.text.lowercased()) else {
            throw error(
                at: token.line,
                "algorithm \(token.text) is not supported, only \(known.joined(separator: ", "))"
            )
        }
        return algorithm
    }

    /// The secret's text is never in an error.
    private mutating func readSecret() throws(TSIGKeyFileError) -> Secret {
        let token = try word("a secret")
        guard let bytes = Base64.decode(token.text), !bytes.isEmpty else {
            throw error(at: token.line, "the secret is not base64")
        }
        return Secret(bytes)
    }
}

extension TSIGKeyFile {
    private var next: TSIGKeyFileToken? { position < tokens.count ? tokens[position] : nil }

    private mutating func expect(_ text: String) throws(TSIGKeyFileError) {
        guard let token = next else {
            throw error(at: tokens.last?.line ?? 1, "\"\(text)\" is missing at the end of the file")
        }
        guard token.text == text else { throw error(at: token.line, "\"\(text)\" is missing before \"\(token.text)\"") }
        position += 1
    }

    private mutating func word(_ what: String) throws(TSIGKeyFileError) -> TSIGKeyFileToken {
        guard let token = next, !token.isMark else {
            throw error(at: next?.line ?? tokens.last?.line ?? 1, "\(what) is missing")
        }
        position += 1
        return token
    }

    private func error(at line: Int, _ message: String) -> TSIGKeyFileError {
        TSIGKeyFileError("\(path):\(line): \(message)")
    }
}

/// A key file that cannot be used: where and why.
package struct TSIGKeyFileError: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String
    init(_ description: String) { self.description = description }
}

/// A word, a quoted text or a mark (`{`, `}`, `;`) of a key file, with its line.
struct TSIGKeyFileToken {
    var text: String
    var line: Int
    var isMark = false

    func isMark(_ mark: String) -> Bool { isMark && text == mark }

    /// Takes a text apart; comments of the three kinds of `named.conf` are left out.
    static func tokens(of text: String, path: String) throws(TSIGKeyFileError) -> [TSIGKeyFileToken] {
        var tokens: [TSIGKeyFileToken] = []
        var rest = Substring(text)
        var line = 1
        while let character = rest.first {
            if character.isNewline { line += 1 }
            if character.isWhitespace {
                rest.removeFirst()
            } else if character == "#" || rest.hasPrefix("//") {
                rest = rest.drop { !$0.isNewline }
            } else if rest.hasPrefix("/*") {
                try rest.skipComment(&line, path)
            } else if character == "\"" {
                tokens.append(TSIGKeyFileToken(text: try rest.takeQuoted(line, path), line: line))
            } else if marks.contains(character) {
                tokens.append(TSIGKeyFileToken(text: String(rest.removeFirst()), line: line, isMark: true))
            } else {
                let word = rest.prefix { !$0.isWhitespace && !marks.contains($0) && $0 != "\"" }
                tokens.append(TSIGKeyFileToken(text: String(word), line: line))
                rest = rest[word.endIndex...]
            }
        }
        return tokens
    }

    private static let marks: Set<Character> = ["{", "}", ";"]
}

extension Substring {
    fileprivate mutating func skipComment(_ line: inout Int, _ path: String) throws(TSIGKeyFileError) {
        let first = line
        while !hasPrefix("*/") {
            guard let character = popFirst() else {
                throw TSIGKeyFileError("\(path):\(first): the comment does not end")
            }
            if character.isNewline { line += 1 }
        }
        removeFirst(2)
    }

    fileprivate mutating func takeQuoted(_ line: Int, _ path: String) throws(TSIGKeyFileError) -> String {
        let quoted = dropFirst().prefix { $0 != "\"" && !$0.isNewline }
        guard quoted.endIndex < endIndex, self[quoted.endIndex] == "\"" else {
            throw TSIGKeyFileError("\(path):\(line): the closing quotation mark is missing")
        }
        self = self[index(after: quoted.endIndex)...]
        return String(quoted)
    }
}
