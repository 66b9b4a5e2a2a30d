import Domain
import Driver
import Glibc
import Host
import Ports

/// A file in which applications read a parameter. It is the only line or, where a key is named, the value of that key.
struct ParameterFile: ParameterPlace {
    let path: String
    /// The name before the `=`, in a file of such lines; `nil` if the file contains only the value.
    let key: String?

    func defect() -> String? { PortError.reason { _ = try read() } }

    func rehearse() throws(PortError) { _ = try read() }

    /// The file keeps its other contents, its owner and its permissions.
    func set(to value: String) async throws(PortError) {
        // Parallel steps may set different keys. The file is replaced, so the lock is on its directory.
        let directory: Int32 = openDirectory()
        defer { if directory >= 0 { close(directory) } }
        let context: StepContext = StepContext(path) { _ in }
        try await context.wait(.api, within: .seconds(60)) { () throws(PortError) -> String? in
            let isTaken: Bool = flock(directory, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK
            return isTaken ? "another process has locked the directory of \(path): see lslocks" : nil
        }
        try write(value)
    }

    /// Negative if that fails, typically for a reason that reading the file reports.
    private func openDirectory() -> Int32 {
        guard let resolved = realpath(path, nil) else { return -1 }
        defer { free(resolved) }
        let parent: String = String(cString: resolved).split(separator: "/").dropLast().joined(separator: "/")
        return open("/\(parent)", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    }

    private func write(_ value: String) throws(PortError) {
        let old = try read()
        let file = try FileForOthers(path)
        guard let key else {
            if let name = Assignment.name(in: old), !value.hasPrefix("\(name)=") {
                throw PortError(.rejected, "\(path) says \(name)=…: \(Self.remedy(name))")
            }
            return try file.replace(with: Array("\(value)\n".utf8))
        }
        var lines: [String] = old.fields(separatedBy: "\n")
        for (place, line) in lines.enumerated() {
            guard let assignment = Assignment(line, of: key) else { continue }
            guard let changed = assignment.line(with: value) else {
                let remedy: String =
                    Assignment.quotes(for: value).map { "write the value of \(key) there once in \($0)" }
                    ?? "no quotes can hold it without escapes, so use a file for this value alone"
                throw PortError(
                    .rejected,
                    "\(path):\(place + 1): the new value does not fit into its quotes; \(remedy)"
                )
            }
            lines[place] = changed
        }
        try file.replace(with: Array(lines.joined(separator: "\n").utf8))
    }

    func has(_ value: String) throws(PortError) -> Bool {
        let text = try read()
        guard let key else { return text == "\(value)\n" }
        return text.fields(separatedBy: "\n").compactMap { Assignment($0, of: key) }.allSatisfy { $0.value == value }
    }

    /// The text, if it contains the parameter as configured.
    private func read() throws(PortError) -> String {
        guard let bytes = TextFile.bytes(path, atMost: Self.maxSize + 1) else {
            let remedy = "create it once, readable by the application"
            throw PortError(.rejected, "\(path) cannot be read: \(errorText(errno)); \(remedy)")
        }
        // A file that cannot be read to its end, or as text, could not be written back.
        guard bytes.count <= Self.maxSize else {
            throw PortError(.rejected, "\(path) is not a text file of at most 1 MiB")
        }
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw PortError(
                .rejected,
                "\(path) is not UTF-8 text: convert it, for example with iconv -f latin1 -t utf-8"
            )
        }
        if let key {
            try requireOneSetting(key, in: text)
        } else if text.split(whereSeparator: \.isNewline).count > 1 {
            let cause = "\(path) has several lines, and all but the value would be lost"
            throw PortError(.rejected, "\(cause): \(Self.remedy("NAME"))")
        }
        return text
    }

    /// Repeated lines are one setting, unless they are in different INI sections or blocks.
    private func requireOneSetting(_ key: String, in text: String) throws(PortError) {
        var section: Int = 0
        var first: Int?
        var openQuote: Substring?
        let lines: [String] = text.fields(separatedBy: "\n")
        for (number, line) in zip(1..., lines) {
            let isInQuotes: Bool = openQuote != nil
            if let quote = openQuote {
                if line.contains(quote) { openQuote = nil }
            } else if let quote = Assignment.quoteLeftOpen(by: line),
                lines.dropFirst(number).contains(where: { $0.contains(quote) })
            {
                openQuote = quote
            }
            if line.first(where: { !$0.isWhitespace }) == "}" { section = number }
            if line.contains("["), line.wholeMatch(of: /\s*\[+[^\]]+\]+\s*([#;].*)?\s*/) != nil { section = number }
            guard let assignment = Assignment(line, of: key) else { continue }
            guard !isInQuotes else {
                throw PortError(
                    .rejected,
                    "\(path):\(number): \(key) is inside another value's quotes; edit the file with a hook"
                )
            }
            guard assignment.isWhole, !Assignment.isContinued(line, by: lines.dropFirst(number).first ?? "") else {
                let remedy: String = "write it alone on one line, in quotes if it contains a space or a semicolon"
                throw PortError(.rejected, "\(path):\(number): cannot tell where the value of \(key) ends; \(remedy)")
            }
            if let first, first < section {
                let remedy: String = "move the one to change into a file of its own, or edit it with a hook"
                throw PortError(
                    .rejected,
                    "\(path):\(number): \(key) is also in another section, on line \(first); \(remedy)"
                )
            }
            first = first ?? number
        }
        guard first != nil else {
            throw PortError(.rejected, "\(path) has no line \(key)=…: write it once, as the application reads it")
        }
    }

    private static func remedy(_ name: some StringProtocol) -> String {
        "name the one to change, {file: …, key: \(name)}, or a file for this value alone"
    }

    private static let maxSize = 1 << 20
}

/// A line `NAME=value` of a shell, of systemd's `EnvironmentFile` or of an `.env` file.
struct Assignment {
    let value: String
    /// Whether the value ends on its line, and at most a comment follows it.
    let isWhole: Bool
    private let before: Substring
    private let after: Substring
    private let quote: Unicode.Scalar?

    /// `nil` for a line that does not set the key.
    init?(_ line: String, of key: String) {
        var rest = line[...].drop { $0.isWhitespace || $0 == "\u{FEFF}" }
        if rest.hasPrefix("export ") { rest = rest.dropFirst(7).drop(while: \.isWhitespace) }
        guard rest.hasPrefix(key) else { return nil }
        rest = rest.dropFirst(key.count).drop(while: \.isWhitespace)
        guard rest.unicodeScalars.first == "=" else { return nil }
        let tail: Substring = Substring(rest.unicodeScalars.dropFirst())
        let scalars = rest.unicodeScalars.dropFirst().drop(while: \.properties.isWhitespace)
        rest = Substring(scalars)
        let (opening, inside) = (scalars.first.flatMap { $0 == "\"" || $0 == "'" ? $0 : nil }, scalars.dropFirst())
        if let opening, let end = inside.firstIndex(of: opening) {
            quote = opening
            value = String(Substring(inside[..<end]))
            before = Substring(line.unicodeScalars[..<inside.startIndex])
            after = Substring(inside[end...])
            isWhole = after.dropFirstScalars(1).wholeMatch(of: /\s*(#.*)?\s*/) != nil
        } else if tail.wholeMatch(of: /\r|\s+#\s.*\s*/) != nil {
            (quote, value, isWhole) = (nil, "", true)
            before = line[..<tail.startIndex]
            after = tail
        } else {
            quote = nil
            let end = rest.firstRange(of: /\s+(#.*\s*)?$/)?.lowerBound ?? rest.endIndex
            value = String(rest[..<end])
            before = line[..<rest.startIndex]
            after = rest[end...]
            // A shell reads `A=1 B=2` and `A= B=2` as two settings, and other programs as one.
            let isNextSetting: Bool = before.hasSuffix("\(key)= ") && Self.name(in: String(rest)) != nil
            isWhole =
                opening == nil && !isNextSetting
                && rest[..<end].firstRange(of: /[\s;]|&&|\|\||\\$|^[(\[{][^)\]}]*$|^<</) == nil
        }
    }

    /// The quotes of a value that begins on the line and does not end there.
    static func quoteLeftOpen(by line: String) -> Substring? {
        guard let match = line.prefixMatch(of: /\s*(?:export )?[\w.-]+\s*=\s*("{3}|'{3}|["'])/) else { return nil }
        return line[match.range.upperBound...].contains(match.1) ? nil : match.1
    }

    /// In an INI file, a value goes on in lines that are indented further.
    static func isContinued(_ line: String, by next: String) -> Bool {
        let indent: Int = next.prefix(while: \.isWhitespace).count
        guard let first = next.dropFirst(indent).first, !"#;[".contains(first), !next.contains("=") else {
            return false
        }
        return indent > line.prefix(while: \.isWhitespace).count
    }

    /// The line with another value and everything else unchanged; `nil` for a value that would need other quotes.
    func line(with value: String) -> String? {
        Self.fits(value, in: quote) ? "\(before)\(value)\(after)" : nil
    }

    /// The quotes to recommend for a value; `nil` if it fits into neither kind.
    static func quotes(for value: String) -> String? {
        if fits(value, in: "'") { return "'single quotes'" }
        return fits(value, in: "\"") ? "\"double quotes\"" : nil
    }

    private static func fits(_ value: String, in quote: Unicode.Scalar?) -> Bool {
        let special =
            switch quote {
            case "'"?: "'"
            case "\""?: "\"\\$`"
            case _: " \t\"'\\$`#&;|<>()"
            }
        return !value.contains(anyOf: special)
    }

    /// The variable that a single line sets, in the usual capitals; connection strings begin with small letters.
    static func name(in text: String) -> Substring? { text.prefixMatch(of: /(?:export )?([A-Z][A-Z0-9_]*)=/)?.1 }
}
