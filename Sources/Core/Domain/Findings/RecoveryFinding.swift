/// Something known beforehand that would spoil a recovery. Its consequence alone decides what it blocks
/// (safety contract, 3.19).
package struct RecoveryFinding: Hashable, Codable, Sendable {
    /// What kind of problem it is.
    package let code: Code
    /// The object that it is about, such as a table or a setting. Characters that a shell would interpret are
    /// percent-encoded.
    package let subject: String
    /// What would follow from it.
    package let consequence: Consequence
    /// What was observed, for operators.
    package var evidence: String
    /// How to resolve it.
    package var remedy: String
    /// `true` if an operator has accepted it; otherwise `nil`.
    package private(set) var isAccepted: Bool?

    package init(_ code: Code, _ subject: String, _ evidence: String, remedy: String) {
        self.init(code, encodedSubject: FindingPattern.encode(subject), code.consequence, evidence, remedy: remedy)
    }

    /// For a finding of another program, whose release may have other codes.
    package init(_ code: Code, encodedSubject: String, _ consequence: Consequence, _ evidence: String, remedy: String) {
        (self.code, subject, self.consequence) = (code, encodedSubject, consequence)
        (self.evidence, self.remedy) = (evidence, remedy)
    }

    /// From the fields that a script or a query prints: the code, the subject, the evidence and the remedy.
    package init?(fields: [String]) {
        guard fields.count == 4, let code = Code(rawValue: fields[0]) else { return nil }
        self.init(code, fields[1], fields[2], remedy: fields[3])
    }

    /// What an operator writes to accept exactly this one.
    package var id: FindingPattern { FindingPattern(code: code, subject: subject) }

    /// In one line.
    package var text: String { isAccepted == true ? "accepted \(id): \(evidence)" : "\(evidence); \(remedy)" }

    /// Whether it fails or refuses the operation.
    package func blocks(_ operation: RecoveryOperation) -> Bool { isAccepted != true && consequence.blocks(operation) }

    /// The same finding, accepted if the condition holds.
    package func accepted(if condition: Bool) -> RecoveryFinding {
        var finding: RecoveryFinding = self
        if condition { finding.isAccepted = true }
        return finding
    }
}

extension [RecoveryFinding] {
    /// Marks those that a pattern matches.
    package func accepting(_ patterns: [FindingPattern]) -> [RecoveryFinding] {
        map { finding in finding.accepted(if: patterns.contains { $0.matches(finding) }) }
    }

    /// At most ``maxPerCode`` of each code. The last one stands for all that are left out, so none is lost. Its subject
    /// is their common prefix, which a pattern can match, and their number, so that it does not accept later ones.
    package var bounded: [RecoveryFinding] {
        map(\.code).unique.flatMap { code -> [RecoveryFinding] in
            let alike: [RecoveryFinding] = filter { $0.code == code }.unique
            guard alike.count > Self.maxPerCode, let last = alike.last else { return alike }
            let others: [String] = alike.dropFirst(Self.maxPerCode - 1).map(\.subject)
            let prefix: String = others.reduce(last.subject) { String(zip($0, $1).prefix { $0 == $1 }.map(\.0)) }
            let rest = RecoveryFinding(
                code,
                encodedSubject: "\(prefix)+\(others.count)",
                last.consequence,
                "\(others.count) more like these, such as: \(last.evidence)",
                remedy: last.remedy
            )
            return alike.prefix(Self.maxPerCode - 1) + [rest]
        }
    }

    /// Enough to act on, and few enough for each report of an agent.
    package static let maxPerCode: Int = 16
}

/// Names findings as `CODE:SUBJECT`. A subject that ends in `*` matches every subject with that prefix.
package struct FindingPattern: RawRepresentable, Hashable, Codable, Sendable, CustomStringConvertible {
    package let code: RecoveryFinding.Code
    package let subject: String

    fileprivate init(code: RecoveryFinding.Code, subject: String) { (self.code, self.subject) = (code, subject) }

    package init?(rawValue: String) {
        let parts: [Substring] = rawValue.split(separator: ":", maxSplits: 1)
        guard parts.count == 2, let code = RecoveryFinding.Code(rawValue: String(parts[0])),
            parts[1].utf8.dropLast(parts[1].hasSuffix("*") ? 1 : 0).allSatisfy({ Self.isPlain($0) || $0 == Self.escape }
            )
        else { return nil }
        self.init(code: code, subject: String(parts[1]))
    }

    package var rawValue: String { "\(code.rawValue):\(subject)" }
    package var description: String { rawValue }

    package func matches(_ finding: RecoveryFinding) -> Bool {
        finding.code == code
            && (subject.hasSuffix("*") ? finding.subject.hasPrefix(subject.dropLast()) : finding.subject == subject)
    }

    /// Subjects come from users' data, and end up in commands that operators type.
    fileprivate static func encode(_ subject: String) -> String {
        guard !subject.isEmpty else { return "-" }
        return subject.utf8.prefix(maxSubjectBytes).map { byte in
            isPlain(byte)
                ? String(Unicode.Scalar(byte)) : (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }.joined()
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        let character = Character(Unicode.Scalar(byte))
        return character.isASCII && (character.isLetter || character.isNumber) || "._-/@+".utf8.contains(byte)
    }

    private static let escape = UInt8(ascii: "%")
    /// Room for the names of a database, a schema, a table and a column.
    private static let maxSubjectBytes: Int = 256
}
