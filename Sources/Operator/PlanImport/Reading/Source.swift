import Domain
import Runbook

/// The lines of a document as plain Markdown: without what exports from wikis add, without characters that YAML
/// forbids, and without secrets, since a plan is journalled and shown. Each line keeps its number.
package struct Source {
    /// In bytes, without images. The draft is larger than its document, and a plan has at most 1 MiB.
    package static let maxSize: Int = 512 << 10

    let lines: [String]
    /// The lines that had a secret, counted from 1.
    let redacted: [Int]

    /// `nil` if the text is too large.
    package init?(_ text: String) {
        let breaks: [Character] = ["\n", "\r\n", "\r"]
        let raw: [String] = text.split(omittingEmptySubsequences: false) { breaks.contains($0) }
            .map(Self.withoutImageData)
        guard raw.joined(separator: "\n").utf8.count <= Self.maxSize else { return nil }
        let export = Markdown(
            lines: Self.aligningFences(
                raw.map { String(String.UnicodeScalarView($0.unicodeScalars.compactMap(Self.visible))) }
            )
        )
        var html = HTMLConversion()
        for (index, line) in export.lines.enumerated() { html.append(line, isCode: export.isCode(at: index)) }
        let converted: Markdown = html.lines == export.lines ? export : Markdown(lines: html.lines)
        let plain: [String] = converted.lines.enumerated().map { converted.isCode(at: $0) ? $1 : Self.plain($1) }
        let safe: [String] = SecretDetector.redacted(lines: plain)
        (lines, redacted) = (safe, plain.indices.filter { plain[$0] != safe[$0] }.map { $0 + 1 })
    }

    /// A closing fence to the left of its list item would open a new listing, which swallows the next sections.
    private static func aligningFences(_ lines: [String]) -> [String] {
        var open: (indent: Int, length: Int)?
        return lines.map { line in
            let indent: Int = max(line.markerLength, line.prefix { $0 == " " }.count)
            let length: Int = line.dropFirst(indent).prefix { $0 == "`" }.count
            guard let fence = open else {
                if length >= 3, !line.dropFirst(indent + length).contains("`") { open = (indent, length) }
                return line
            }
            if length >= fence.length, line.stripped.count == length {
                open = nil
                return String(repeating: " ", count: max(0, fence.indent - indent)) + line
            }
            if indent < fence.indent, !line.stripped.isEmpty { open = (0, fence.length) }
            return line
        }
    }

    private static func visible(_ scalar: Unicode.Scalar) -> Unicode.Scalar? {
        if scalar == "\t" || (0x20..<0x7F).contains(scalar.value) { return scalar }
        if [0xAD, 0x200B, 0x2060, 0xFEFF].contains(scalar.value) || scalar.properties.isBidiControl { return nil }
        let isBlank: Bool =
            scalar.properties.isWhitespace || scalar.properties.generalCategory == .control
            || scalar.properties.isNoncharacterCodePoint
        return isBlank ? " " : scalar
    }

    private static func withoutImageData(_ line: Substring) -> String {
        guard line.utf8.count > 100 else { return String(line) }
        var (kept, rest): (String, Substring) = ("", line)
        while let start = rest.firstRange(of: "data:") {
            kept += rest[..<start.upperBound]
            rest = rest[start.upperBound...]
            let type: Substring = rest.prefix(100).prefix { $0 != "," }
            guard type.hasPrefix("image/") || type.hasSuffix(";base64") else { continue }
            kept += "omitted"
            let ends: Set<UInt8> = Set(" \"')>".utf8)
            rest = rest[(rest.utf8.firstIndex { ends.contains($0) } ?? rest.endIndex)...]
        }
        return kept + rest
    }

    /// Without Pandoc's attributes, and without the escapes that do not affect the structure.
    private static func plain(_ line: String) -> String {
        var line: String = line
        if line.hasPrefix("#"), line.contains("{") { line.replace(/\ \{[#.][^{}]*\} *$/, with: "") }
        if line.stripped.hasPrefix("• ") { line.replace("•", with: "-", maxReplacements: 1) }
        return line.unescaping { character, before in
            guard let last = before.last, before.last(where: { $0 != " " }) != nil else { return false }
            return "_#".contains(character) ? last.isLetter || last.isNumber : !"\\`*|[]".contains(character)
        }
    }
}

extension String {
    /// Without the backslashes, outside code spans, before the punctuation that `isWanted` after the text so far.
    func unescaping(where isWanted: (Character, String) -> Bool = { _, _ in true }) -> String {
        guard utf8.contains(UInt8(ascii: "\\")) else { return self }
        var (result, rest, isInCode): (String, Substring, Bool) = ("", self[...], false)
        while let character = rest.popFirst() {
            if character == "`", result.last != "`" { isInCode.toggle() }
            guard character == "\\", !isInCode, let next = rest.first, next.isASCII, next.isPunctuation || next.isSymbol
            else {
                result.append(character)
                continue
            }
            if !isWanted(next, result) { result.append(character) }
            result.append(rest.removeFirst())
        }
        return result
    }
}
