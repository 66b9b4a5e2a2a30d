import Domain

/// All that a paged operator needs to know about an application: what is wrong and since when, what Holdfast did and
/// why, what it is waiting for, what each option costs, and which command to run. `holdfast status`, pages and their
/// links all show the same briefing.
package struct Briefing: Hashable, Codable, Sendable {
    /// Whether customers can use the application, the worst first.
    package enum Service: String, Hashable, Codable, Sendable, CaseIterable {
        case notServed
        /// There is evidence of a problem, or too little is known.
        case unknown
        case served
    }

    /// ``Service`` with its two kinds of `unknown` told apart, the worst first.
    package enum Condition: Hashable, Sendable, CaseIterable {
        case notServed
        /// Something suggests a problem.
        case inDoubt
        /// Nothing suggests a problem, but no check shows that it works.
        case notChecked
        case served
    }

    /// What operators have to do, the most urgent first.
    package enum Need: String, Hashable, Codable, Sendable, CaseIterable {
        /// Progress is blocked until an operator acts.
        case action
        /// It proceeds automatically.
        case patience
        /// Something is to be repaired before it is needed.
        case repair
        case nothing
    }

    /// An action that was taken.
    package struct Deed: Hashable, Codable, Sendable {
        /// When it was done.
        package var at: Timestamp
        /// What was done.
        package var text: String

        package init(at time: Timestamp, _ text: String) { (at, self.text) = (time, text) }
    }

    /// A root cause in the application's ``SystemMap``.
    package struct Cause: Hashable, Codable, Sendable {
        /// The faulty node in the map.
        package var node: SystemMap.NodeID
        /// What is wrong, in one clause.
        package var problem: String
        package var evidence: [String]
        /// The other faults that it explains.
        package var consequences: [String]
        package var remedy: Remedy?

        package init(_ node: SystemMap.Node, consequences: [String]) {
            (self.node, problem, evidence) = (node.id, node.problem ?? node.name, node.evidence)
            (self.consequences, remedy) = (consequences, node.remedy)
        }

        package var lines: [String] { [problem] + evidence + consequences }

        /// Its lines with their labels. The remedy is left out if it is the command that follows.
        package func groups(before next: Next?) -> [Group] {
            let fix: [String] = remedy.map { next != nil && $0.command == next?.command ? [] : [$0.text] } ?? []
            return [("cause", [problem] + evidence), ("effect", consequences), ("fix", fix)]
        }
    }

    /// One option of a decision.
    package struct Choice: Hashable, Codable, Sendable {
        /// What it does, and what that costs.
        package var text: String
        /// The part of ``text`` that says what it does.
        package var label: String
        /// The part of ``text`` that says what it costs.
        package var cost: String?
        /// The command that chooses it; `nil` where there is nothing to type, as for waiting.
        package var command: String?
        /// The writes that it would lose at most, as far as its text has that figure.
        package var loss: Duration?

        package init(_ label: String, cost: String? = nil, command: String? = nil, loss: Duration? = nil) {
            text = cost.map { "\(label): \($0)" } ?? label
            (self.label, self.cost, self.command, self.loss) = (label, cost, command, loss)
        }
    }

    /// A complete command to run next.
    package struct Next: Hashable, Codable, Sendable {
        /// What the command is for, such as `to go on in us-west-2`.
        package var purpose: String
        /// The command line.
        package var command: String

        package init(_ purpose: String, _ command: String) { (self.purpose, self.command) = (purpose, command) }

        package static let controllers = Next("to see which controllers are there", "holdfast controllers")
        package static let agents = Next("to see what the agents report", "holdfast agents")

        package static let lineCount = 2
        /// The command has a line of its own, so that it can be copied.
        package var lines: [String] { ["\(purpose):", command] }
    }

    package var service: Service
    /// The evidence for ``service``.
    package var availability: Claim?
    /// `true` if ``service`` is unknown only because no check shows it; otherwise `nil`.
    package var isUnchecked: Bool?
    /// What no check observes, one line each; `nil` if there is nothing, and during an outage.
    package var unchecked: [String]?
    /// The check that the plan lacks; `nil` if it lacks none, and during an outage.
    package var missingCheck: SuggestedEdit?
    package var need: Need
    /// The situation in one line. Its first words say whether customers can use the application.
    package var headline: String
    /// Since when it may have been unavailable to customers.
    package var since: Timestamp?
    /// The lines of ``causes``, and whatever else is wrong.
    package var wrong: [String] = []
    /// The root causes, the most urgent first.
    package var causes: [Cause]?
    /// What has been done so far, the oldest first.
    package var did: [Deed] = []
    /// What has to happen before the situation changes.
    package var waitsFor: String?
    /// The operator's options; empty if there is nothing to decide.
    package var choices: [Choice] = []
    package var next: Next

    package init(_ service: Service, _ need: Need, headline: String, next: Next) {
        (self.service, self.need, self.headline, self.next) = (service, need, headline, next)
    }

    package var condition: Condition {
        switch service {
        case .notServed: .notServed
        case .unknown: isUnchecked == true ? .notChecked : .inDoubt
        case .served: .served
        }
    }

    /// Whether it may be shown as green.
    package var isAllWell: Bool { service == .served && need == .nothing && unchecked == nil }

    /// The sort order; lower is more urgent. A missing check comes after everything that needs attention.
    package var rank: Int {
        let severity: Int = Service.allCases.firstIndex(of: condition.isCalm ? .served : service) ?? 0
        return severity * Need.allCases.count + (Need.allCases.firstIndex(of: need) ?? 0) + (isAllWell ? 1 : 0)
    }

    /// The lines of ``wrong`` that belong to no cause.
    package var otherProblems: [String] {
        let explained: Set<String> = Set((causes ?? []).flatMap(\.lines))
        return wrong.filter { !explained.contains($0) }
    }

    /// The rows between the headline and the command; `label` is empty where a row continues the previous one.
    package func rows(at now: Timestamp) -> [(label: String, text: String)] {
        let times = TimeText(now: now)
        let sides = choices.enumerated().map { index, choice in
            (index == 0 ? "either" : "or", [choice.text] + [choice.command].compactMap(\.self))
        }
        let groups: [Group] =
            (causes ?? []).flatMap { $0.groups(before: next) }
            + [
                ("since", [since.map(times.both)].compactMap(\.self)), ("problem", otherProblems),
                ("done", did.map { "\(times.clock($0.at)) \($0.text)" }),
                ("waiting for", [waitsFor].compactMap(\.self)),
            ] + sides
        let gaps: [Group] = [("not checked", unchecked ?? []), ("hint", missingCheck?.lines ?? [])]
        return Self.rows(of: groups + gaps)
    }

    /// Lines with one label.
    package typealias Group = (String, [String])

    package static func rows(of groups: [Group]) -> [(label: String, text: String)] {
        groups.flatMap { label, texts in texts.enumerated().map { ($0 == 0 ? label : "", $1) } }
    }
}

extension Briefing.Condition {
    package var service: Briefing.Service {
        switch self {
        case .notServed: .notServed
        case .inDoubt, .notChecked: .unknown
        case .served: .served
        }
    }

    /// Whether nothing suggests an outage.
    package var isCalm: Bool { self == .served || self == .notChecked }

    /// The start of the headline for these applications.
    package func sentence(about names: String) -> String {
        switch self {
        case .served: "Customers can use \(names)"
        case .notChecked: "\(names) (availability not checked)"
        case .inDoubt: "Customers may be unable to use \(names)"
        case .notServed: "Customers cannot use \(names)"
        }
    }

    /// The worst of several, and the applications that have it; `nil` for none.
    package static func worst(
        of services: [(application: ApplicationID, service: Self)]
    ) -> (service: Self, applications: [ApplicationID])? {
        allCases.lazy.map { worst in (worst, services.filter { $0.service == worst }.map(\.application)) }
            .first { !$0.1.isEmpty }
    }
}

extension [ApplicationID] {
    /// Their names, or how many they are where names would hide the rest of a line.
    package var names: String {
        count > Self.maxNames ? "\(count) applications" : map(\.rawValue).joined(separator: ", ")
    }

    private static var maxNames: Int { 3 }
}

extension [AgentID] {
    /// The first few names, and how many more there are.
    package var names: String {
        prefix(3).map(\.rawValue).joined(separator: ", ") + (count > 3 ? " and \(count - 3) more" : "")
    }
}
