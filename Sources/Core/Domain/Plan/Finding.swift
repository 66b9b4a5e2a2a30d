/// A lint finding: a problem in a plan, or a fact that its owner should know.
package struct Finding: Hashable, Sendable, CustomStringConvertible {
    package enum Severity: String, Hashable, Comparable, Sendable, CaseIterable {
        /// The plan is refused.
        case error
        /// The plan can be applied, but something in it is dangerous or does not do what it seems to do.
        case warning
        /// A fact that follows from the plan and that operators should know.
        case note

        /// More severe compares as less, so it sorts first.
        package static func < (left: Severity, right: Severity) -> Bool { left.rank < right.rank }

        private var rank: Int {
            switch self {
            case .error: 0
            case .warning: 1
            case .note: 2
            }
        }
    }

    package var severity: Severity
    package var code: FindingCode
    package var path: PlanPath
    /// One line: the problem and its fix.
    package var message: String

    package init(_ severity: Severity, _ code: FindingCode, at path: PlanPath, _ message: String) {
        self.severity = severity
        self.code = code
        self.path = path
        self.message = message
    }

    package var description: String { "\(path): \(severity.rawValue): \(message) [\(code)]" }
}

/// Names a kind of finding, the same in every version, so that scripts can rely on it.
package struct FindingCode: RawRepresentable, Hashable, Codable, Sendable, CustomStringConvertible,
    ExpressibleByStringLiteral
{
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
    package init(stringLiteral code: String) { self.init(rawValue: code) }
    package var description: String { rawValue }
}

/// A place in a plan, for example `scenarios.region-failure.runbook[2].with.record`.
package struct PlanPath: Hashable, Sendable, CustomStringConvertible {
    package enum Part: Hashable, Sendable {
        case name(String)
        /// An item of a list, counted from 0.
        case index(Int)
        /// An item of a list, by its name.
        case item(String)
    }

    package var parts: [Part]

    package init(_ parts: [Part] = []) { self.parts = parts }

    /// The plan as a whole.
    package static let root = PlanPath()

    package subscript(name: String) -> PlanPath { PlanPath(parts + [.name(name)]) }
    package subscript(name: some Identifier) -> PlanPath { self[name.rawValue] }
    package subscript(index: Int) -> PlanPath { PlanPath(parts + [.index(index)]) }

    /// The place that this one is part of; `nil` for the whole plan.
    package var parent: PlanPath? { parts.isEmpty ? nil : PlanPath(Array(parts.dropLast())) }

    package var description: String {
        guard !parts.isEmpty else { return "plan" }
        return parts.reduce(into: "") { text, part in
            switch part {
            case .name(let name): text += text.isEmpty ? name : ".\(name)"
            case .index(let index): text += "[\(index)]"
            case .item(let name): text += "[\(name)]"
            }
        }
    }
}
