import Domain

/// Finds credentials in what users write: the values of a plan, and the documents that plans are imported from.
///
/// Unlike the redaction of logs, it keeps whatever only stands for a secret, such as `$PASSWORD`, `<token>` or the path of
/// a file, because the text must remain usable.
package enum SecretDetector {
    package static let mark: String = "<redacted>"

    static func findsSecret(in text: String) -> Bool {
        let lines: [String] = text.fields(separatedBy: "\n")
        return redacted(lines: lines) != lines
    }

    /// The same lines, with ``mark`` in place of each secret.
    package static func redacted(lines: [String]) -> [String] {
        var program: String?
        return withoutSecretCells(withoutPrivateKeys(lines)).map { line in
            defer { if !line.hasSuffix("\\") { program = nil } }
            return SecretScanner(line).redacted(continuing: &program)
        }
    }

    private static func withoutPrivateKeys(_ lines: [String]) -> [String] {
        var isInKey: Bool = false
        return lines.map { line -> String in
            if SecretText.isPrivateKey(line) {
                isInKey = !line.contains("-END ")
                return line.replacing(/(?:-----(?:BEGIN|END) [A-Z ]{0,20})?PRIVATE KEY-----.*/, with: mark)
            }
            if isInKey, let body = line.wholeMatch(of: /([\s>]*)(?:[A-Za-z0-9+\/=]+|(?:Proc-Type|DEK-Info):.*)\s*/) {
                return "\(body.1)\(mark)"
            }
            isInKey = isInKey && line.allSatisfy(\.isWhitespace)
            return line
        }
    }

    /// In a table, the label of a secret is the header of its column, or the cell before it.
    private static func withoutSecretCells(_ lines: [String]) -> [String] {
        var columns: Set<Int> = []
        return lines.indices.map { row -> String in
            guard lines[row].contains(anyOf: "|") else {
                columns = []
                return lines[row]
            }
            var cells: [String] = lines[row].fields(separatedBy: "|")
            let labels: Set<Int> = Set(cells.indices.filter { SecretWords.isLabel(cells[$0]) })
            let isHeader: Bool =
                row + 1 < lines.count && lines[row + 1].contains(anyOf: "-")
                && lines[row + 1].allSatisfy { "|-: ".contains($0) }
            // Without the closing bar, it may be a shell pipeline.
            let isRow: Bool = cells.last?.allSatisfy(\.isWhitespace) == true
            for index in cells.indices where columns.contains(index) || isRow && labels.contains(index - 1) {
                let value: String = cells[index].trimming { $0.isWhitespace || "`*".contains($0) }
                let word: String = value.prefix(before: " `")
                if SecretWords.isCredential(word, isSetApart: !isHeader && word == value) {
                    cells[index].replace(word, with: mark)
                }
            }
            if isHeader { columns = labels }
            return cells.joined(separator: "|")
        }
    }
}

/// The words that announce a secret, and those that only stand for one.
enum SecretWords {
    /// Judged by its end, so that `PGPASSWORD` is one, and `password_file` and `--secret-id` are not.
    static func isName(_ name: String) -> Bool {
        let name: String = "_" + name.lowercased().escaping(["-": "_", ".": "_", " ": "_"])
        return endings.contains { name.hasSuffix($0) } && !exceptions.contains { name.contains($0) }
    }

    static func isLabel(_ cell: String) -> Bool {
        let words: [Substring] = cell.prefix(before: "(").split { !$0.isLetter }
        let isShort: Bool = words.count <= 3 || cell.split(separator: " ").count == 1
        return isShort && isName(words.joined(separator: "_")) && !isAmbiguous(words.joined(separator: "_"))
    }

    /// Checks pass, and a secret is often an object with a name. These count only in an assignment.
    static func isAmbiguous(_ name: String) -> Bool { ["pass", "secret", "pwd"].contains(name.lowercased()) }

    /// Whether it is a value, and no variable, placeholder, path or switch.
    static func isLiteral(_ value: String) -> Bool {
        let lower: String = value.lowercased()
        return !lower.allSatisfy { "*x.…•-–—:?=\\|>".contains($0) } && !references.contains { lower.hasPrefix($0) }
            && !switches.contains(lower) && !lower.contains("://") && !(lower.hasPrefix("%") && lower.hasSuffix("%"))
    }

    /// Whether a word of prose is the secret itself. An ordinary word is one only if it is quoted or stands alone.
    static func isCredential(_ word: String, isSetApart: Bool) -> Bool {
        let lower: String = word.lowercased()
        let isVariable: Bool = word.contains(anyOf: "_") && word.allSatisfy { $0.isUppercase || $0 == "_" }
        let isPath: Bool = word.contains(anyOf: "/.") && word == lower && !word.contains(where: \.isNumber)
        guard word.count >= 4, isLiteral(word), !word.contains(anyOf: " "), !isVariable, !isPath,
            !remarks.contains(lower),
            word.contains(where: \.isASCII)
        else { return false }
        return isSetApart || word.count >= 6 && word.contains(anyOf: "0123456789!#%^&*+")
    }

    /// Whether it is one word that no language has, such as `open_sesame` or `p@ssword`, and names no other secret.
    static func isCoined(_ word: String) -> Bool {
        word.dropFirst().dropLast().contains { "_@".contains($0) } && !word.contains(anyOf: "/") && !isName(word)
    }

    /// Whether the value of this HTTP header, named in lower case, is a credential.
    static func isHeader(_ name: String) -> Bool {
        isName(name) || name.hasSuffix("-auth") || name.hasSuffix("-application-key") || name == "x-functions-key"
    }

    private static let endings: [String] = [
        "password", "passwd", "passphrase", "_pass", "_pwd", "_pw", "secret", "token", "apikey", "api_key", "accesskey",
        "access_key", "secretkey", "secret_key", "accountkey", "account_key", "encryption_key", "secret_key_base",
        "secret_string", "requirepass", "masterauth", "rediscli_auth", "sshpass", "passwort", "kennwort", "de_passe",
        "contraseña", "senha", "wachtwoord", "hasło", "lösenord", "пароль", "密码", "パスワード", "비밀번호",
        "passcode", "storepass", "keypass", "authkey", "auth_key", "_app_key", "license_key", "subscription_key",
        "integration_key", "unseal_key", "recovery_key", "_psk",
    ]
    private static let exceptions: [String] = [
        "_no_pass", "_ask_", "1password", "nopasswd", "proxy_pass", "cgi_pass", "existingsecret", "_next_token",
    ]
    private static let references: [String] = [
        "$", "<", "\\<", "&lt", "{", "[", "(", "/", "./", "~/", "--", "arn:", "your_", "your-", "env:", "file:",
    ]
    private static let switches: Set<String> = ["true", "false", "yes", "no", "none", "null"]
    private static let remarks: Set<String> = [
        "1password", "bitwarden", "keepass", "lastpass", "vault", "required", "optional", "unchanged", "same", "empty",
        "blank", "unknown", "expired", "rotated", "redacted", "todo", "passwd", "daily", "monthly", "quarterly",
        "yearly",
    ]
}
