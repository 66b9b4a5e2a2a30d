import ArgumentParser
import Domain
import OperatorAPI

// Domain types as command-line arguments.
extension PlanOverride: ExpressibleByArgument {}
extension AgentFilter.State: ExpressibleByArgument {}
extension TokenName: ExpressibleByArgument {}
extension RegionID: ExpressibleByArgument {}
extension ApplicationID: ExpressibleByArgument {}
extension AgentID: ExpressibleByArgument {}
extension ControllerID: ExpressibleByArgument {}
extension OperatorName: ExpressibleByArgument {}
extension IncidentID: ExpressibleByArgument {}
extension ExecutionID: ExpressibleByArgument {}
extension DrillID: ExpressibleByArgument {}
extension ScenarioID: ExpressibleByArgument {}
extension ChannelID: ExpressibleByArgument {}
extension ActionID: ExpressibleByArgument {}
extension QuestionID: ExpressibleByArgument {}
extension StepID: ExpressibleByArgument {}
extension DNSGroupID: ExpressibleByArgument {}
extension PlanVersion: ExpressibleByArgument {}

/// A duration as an argument: `90s`, `22m`, `2h`, `1h30m`.
package struct DurationArgument: ExpressibleByArgument, Sendable {
    package let duration: Duration

    package init?(argument: String) {
        guard let duration = Duration(text: argument), duration > .zero, duration <= Self.maxDuration else {
            return nil
        }
        self.duration = duration
    }

    /// A century. It is bounded because it is added to the current time.
    private static let maxDuration = Duration.seconds(36_525 * 86_400)
}

/// Names of gates and findings as one argument, with commas between them.
package struct OverrideArgument: ExpressibleByArgument, Sendable {
    package let gates: [GateOverride]

    package init?(argument: String) {
        let names = argument.split(separator: ",", omittingEmptySubsequences: false)
        gates = names.compactMap { GateOverride(rawValue: String($0)) }
        guard gates.count == names.count else { return nil }
    }

    package static var allValueStrings: [String] { GateOverride.gates.map(\.rawValue) + ["CODE:SUBJECT"] }
    package static var defaultCompletionKind: CompletionKind { .list(GateOverride.gates.map(\.rawValue)) }
}

/// The reason for a mutating command. The journal records it with the name in the operator's certificate.
package struct ReasonOptions: ParsableArguments, Sendable {
    @Option(help: "The reason, for the journal.")
    package var reason: String

    package init() {}

    package func validate() throws { try Self.validate(reason) }

    package static func validate(_ reason: String) throws {
        guard reason.contains(where: { !$0.isWhitespace }) else { throw ValidationError("--reason must not be empty") }
    }
}

/// The values for the inputs of a scenario or a question.
package struct InputOptions: ParsableArguments, Sendable {
    private struct Assignment {
        let name: String
        let value: String

        init?(argument: String) {
            let scalars = argument.unicodeScalars
            guard let sign = scalars.firstIndex(of: "="), sign > scalars.startIndex else { return nil }
            (name, value) = (String(scalars[..<sign]), String(scalars[sign...].dropFirst()))
        }
    }

    @Option(
        help: ArgumentHelp(
            "A value for an input of the scenario, or an output of a manual step; may be repeated.",
            valueName: "name=value"
        )
    )
    private var input: [String] = []

    private var assignments: [Assignment] { input.compactMap(Assignment.init) }

    package init() {}

    package var values: [String: String] { Dictionary(assignments.map { ($0.name, $0.value) }) { $1 } }

    package func validate() throws {
        // The error does not quote the argument, which may hold a secret.
        guard assignments.count == input.count else {
            throw ValidationError("an --input has no name; write --input name=value")
        }
        guard let repeated = assignments.first(where: { values[$0.name] != $0.value }) else { return }
        throw ValidationError("--input \(repeated.name) is given twice; remove one")
    }
}

extension ValidationError {
    package static let malformedName = ValidationError(
        "a name is 1 to 63 letters, digits, '-', '_' or '.', beginning with a letter or digit"
    )
}

/// An operator role as users write it: by its standard name, or by the name that certificates and JSON use.
package struct RoleName: RawRepresentable, CaseIterable, ExpressibleByArgument, Sendable {
    package let rawValue: String
    package let role: OperatorRole

    /// The standard names come first.
    package static let allCases =
        OperatorRole.allCases.map { RoleName($0.standardName, $0) }
        + OperatorRole.allCases.map { RoleName($0.rawValue, $0) }

    /// `--role`, and its older spelling.
    package static var option: NameSpecification { [.customLong("role"), .customLong("may")] }

    private init(_ name: String, _ role: OperatorRole) { (rawValue, self.role) = (name, role) }

    package init?(rawValue: String) {
        guard let known = Self.allCases.first(where: { $0.rawValue == rawValue }) else { return nil }
        self = known
    }
}

extension OperatorRole {
    fileprivate var standardName: String {
        switch self {
        case .look: "viewer"
        case .answer: "responder"
        case .act: "admin"
        }
    }
}
