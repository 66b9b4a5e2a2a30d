import Domain
import Ports
import Runbook
import YAML

/// Reads a ``Tree`` as a plan. It collects all mistakes and goes on with defaults, so that one run shows everything.
final class PlanReader {
    var places: PlanPlaces
    private(set) var findings: [LocatedFinding] = []

    init(fileName: String) { places = PlanPlaces(fileName: fileName) }

    /// The plan; `nil` only where not even a table is there. It is to be used only without findings.
    func plan(_ tree: Tree) -> Plan? {
        remember(tree, at: .root)
        return Plan.keys.read(PlanPart(tree: tree, path: .root, reader: self))?.withBackupDefaults().withSteering()
            .withColdDefaults().withDefaultRegions()
    }

    func refuse(_ code: FindingCode, at path: PlanPath, _ place: TextPlace, _ message: String) {
        findings.append(
            LocatedFinding(Finding(.error, code, at: path, message), at: place, in: places)
        )
    }

    /// Records the source location of every node under its path.
    func remember(_ tree: Tree, at path: PlanPath, keyPlace: TextPlace? = nil) {
        switch tree.content {
        case .scalar: places.set(path, at: tree.place)
        case .list(let items):
            places.set(path, at: keyPlace ?? tree.place)
            for (index, item) in items.enumerated() {
                remember(item, at: path[index])
                places.setName(item.name, of: path[index])
            }
        case .table(let entries):
            places.set(path, at: keyPlace ?? tree.place)
            for entry in entries { remember(entry.value, at: path[entry.key], keyPlace: entry.keyPlace) }
        }
    }
}

extension Tree {
    /// What an item of a list calls itself.
    fileprivate var name: String? {
        guard case .table(let entries) = content else { return nil }
        for key in ["id", "name"] {
            if case .scalar(let text, _)? = entries.first(where: { $0.key == key })?.value.content { return text }
        }
        return nil
    }

    /// What it is, for messages.
    var kind: String {
        switch content {
        case .scalar(let text, let isQuoted): text.isEmpty && !isQuoted ? "nothing" : "a single value"
        case .list: "a list"
        case .table: "a table"
        }
    }

    /// What to do about a key that YAML parses as a string, because its value follows the colon at once; `nil` for
    /// other strings.
    var missingSpace: String? {
        guard case .scalar(let text, isQuoted: false) = content,
            let match = text.prefixMatch(of: /([\w-]+):(?!\/\/)(\S+)/)
        else { return nil }
        return "write a space after the colon: \(match.1): \(match.2)"
    }

    /// Keywords of the plan language, written as one comma-separated string.
    var words: [Tree] {
        guard case .scalar(let text, isQuoted: false) = content, text.contains(",") else { return [self] }
        return text.split { ", ".contains($0) }.map { word in
            Tree(content: .scalar(String(word), isQuoted: false), place: place)
        }
    }
}

/// A part of a plan while it is read: what is written there, and where it belongs in the plan.
struct PlanPart {
    let tree: Tree
    let path: PlanPath
    let reader: PlanReader

    /// The value under the key, if this is a table that has it.
    subscript(key: String) -> PlanPart? {
        guard case .table(let entries) = tree.content else { return nil }
        return entries.first { $0.key == key }.map(value)
    }

    func value(of entry: Tree.Entry) -> PlanPart {
        PlanPart(tree: entry.value, path: path[entry.key], reader: reader)
    }

    /// The list's items; a single value counts as a list of one.
    var items: [PlanPart] {
        guard case .list(let items) = tree.content else { return [self] }
        return items.enumerated().map { PlanPart(tree: $1, path: path[$0], reader: reader) }
    }

    /// The entries of the table; `nil`, with a finding, if it is something else.
    func table() -> [Tree.Entry]? {
        if case .table(let entries) = tree.content { return entries }
        refuse(.wrongType, "must be a table, not \(tree.kind)\(tree.missingSpace.map { "; \($0)" } ?? "")")
        return nil
    }

    /// The single value; `nil`, with a finding, if it is something else.
    func text() -> String? {
        if case .scalar(let text, let isQuoted) = tree.content, isQuoted || !["", "~", "null"].contains(text) {
            return text
        }
        refuse(.wrongType, "must be a single value, not \(tree.kind)")
        return nil
    }

    /// The fix for a missing key that appears outside this part, indented less; `nil` if there is none.
    func indentation(of key: String) -> String? {
        sequence(first: path, next: \.parent).dropFirst().firstNonNil { reader.places[$0[key]] }
            .map { "indent the one in line \($0.line) more, so that it belongs here" }
    }

    /// Adds an error about this part, at its own place unless another one is named.
    func refuse(_ code: FindingCode, _ message: String, at place: TextPlace? = nil) {
        reader.refuse(code, at: path, place ?? tree.place, message)
    }
}

extension Parameter {
    /// A tree's value, typed as YAML 1.2's core schema has it, with one difference: a number is what reads back exactly
    /// as it was written. So `1.10`, `007` and numbers too long for a `Double` stay the strings that they most likely
    /// are.
    init(_ tree: Tree) {
        switch tree.content {
        case .scalar(let text, let isQuoted): self = isQuoted ? .text(text) : Self.plain(text)
        case .list(let items): self = .list(items.map(Parameter.init))
        case .table(let entries):
            self = .table(
                Dictionary(entries.map { ($0.key, Parameter($0.value)) }, uniquingKeysWith: { first, _ in first })
            )
        }
    }

    /// As the core schema spells them (YAML 1.2.2, 10.3.2).
    static let flags = [
        "true": true, "True": true, "TRUE": true, "false": false, "False": false, "FALSE": false,
    ]

    /// The value of an unquoted scalar.
    static func plain(_ text: String) -> Parameter {
        switch text {
        case "", "~", "null", "Null", "NULL": return .nothing
        default:
            if let flag = flags[text] { return .flag(flag) }
            guard let number = Double(text), number.isFinite, Parameter.number(number).scalarText == text else {
                return .text(text)
            }
            return .number(number)
        }
    }
}

// Findings about the text itself, before the plan is checked.
extension FindingCode {
    package static let yamlSyntax: FindingCode = "yaml-syntax"
    package static let ambiguousYAML: FindingCode = "ambiguous-yaml"
    package static let duplicateKey: FindingCode = "duplicate-key"
    package static let tooLarge: FindingCode = "too-large"
    package static let unknownKey: FindingCode = "unknown-key"
    package static let missingKey: FindingCode = "missing-key"
    package static let wrongType: FindingCode = "wrong-type"
    package static let badValue: FindingCode = "bad-value"
    package static let notSupported: FindingCode = "not-supported"

    init(_ mistake: YAMLSyntaxError.Kind) {
        self =
            switch mistake {
            case .syntax: .yamlSyntax
            case .repeatedKey: .duplicateKey
            case .tooLarge: .tooLarge
            }
    }
}
