import Client
import Domain
import OperatorAPI
import Reports

/// The header and footer of `holdfast status`. The first words say whether customers can use the applications, and the
/// last line is a complete command.
struct BriefingText {
    /// The most urgent first.
    private let briefings: [(application: ApplicationID, briefing: Briefing)]
    private let now: Timestamp
    /// The controller that answers has not read the journal yet.
    private let isUnread: Bool

    init(_ view: StatusView) {
        let all = view.applications.compactMap { one in
            one.briefing.map { (application: one.application, briefing: $0) }
        }
        briefings = all.enumerated().sorted {
            ($0.element.briefing.rank, $0.offset) < ($1.element.briefing.rank, $1.offset)
        }
        .map(\.element)
        now = view.at
        isUnread = view.applications.isEmpty && view.leader == nil
    }

    var beginning: [[StyledText]] {
        guard !isUnread else { return [[Self.doubt(about: nil, "no controller leads")]] }
        guard briefings.count > 1 else { return briefings.map { lines(of: $0.briefing) } }
        guard let worst = Briefing.Condition.worst(of: briefings.map { ($0.application, $0.briefing.condition) }) else {
            return []
        }
        let troubled = briefings.count { $0.briefing.need != .nothing }
        let rest = troubled == 0 ? "no operator action is needed" : "\(troubled) of \(briefings.count) need attention"
        let headline = StyledText(
            "\(worst.service.sentence(about: worst.applications.names)): \(rest)",
            worst.service.isCalm ? briefings[0].briefing.ink : worst.service.ink
        )
        let blocks = shown.map { lines(of: $0) + [Self.row($0.next.purpose, $0.next.command)] }
        let more =
            troubled > shown.count
            ? [[StyledText("and \(troubled - shown.count) more: holdfast status APPLICATION", .faint)]] : []
        let unchecked: [ApplicationID] = briefings.filter { $0.briefing.unchecked != nil }.map(\.application)
        let gaps: [StyledText] = unchecked.prefix(1).map {
            Self.row("not fully checked (\(unchecked.names))", "holdfast status \($0)")
        }
        return [[headline] + gaps] + blocks + more
    }

    var ending: [[StyledText]] {
        guard !isUnread else {
            return [Self.lines(of: .controllers)]
        }
        guard let first = briefings.first?.briefing else { return [] }
        let isAboutAll = briefings.count > 1 && first.need == .nothing
        let next =
            isAboutAll ? Briefing.Next("to see whether failovers would succeed now", "holdfast ready") : first.next
        return [Self.lines(of: next)]
    }

    /// The text for when no controller responds.
    static func withoutControllers(at addresses: [String], about application: ApplicationID?) -> [StyledText] {
        [
            doubt(about: application, "no controller answers"),
            "  If most controllers are down, nothing moves, and Holdfast pages no one.",
            "  Writes go on while the active region reaches the standby's agents: do not restart those.", "",
        ]
            + lines(
                of: Briefing.Next(
                    "if your own network is working, on the host of each controller (\(addresses.joined(separator: ", ")))",
                    "systemctl start holdfast-controller"
                )
            )
    }

    /// Whether a line of the body would only repeat the header.
    func says(_ line: StyledText) -> Bool {
        let text = line.plain.drop { $0 == " " }
        return shown.contains { $0.wrong.contains { StyledText($0).plain == text } }
    }

    private var shown: [Briefing] {
        briefings.map(\.briefing).filter { $0.need != .nothing }.prefix(Self.maxShown).map(\.self)
    }

    private func lines(of briefing: Briefing) -> [StyledText] {
        var rows = briefing.rows(at: now)
        if let claim = briefing.availability, claim.isConfirmed, let time = claim.at {
            // The cause of a problem must follow the headline directly.
            rows.append(("evidence", "\(claim.evidence) (\(TimeText(now: now).relative(time)))"))
        }
        let width = rows.map(\.label.count).max() ?? 0
        return [StyledText(briefing.headline, briefing.ink)]
            + rows.map { StyledText("  \($0.label)", .faint).padded(to: width + 4) + StyledText($0.text) }
    }

    private static func lines(of next: Briefing.Next) -> [StyledText] {
        [StyledText("\(next.purpose):", .faint), StyledText(next.command, .accent)]
    }

    private static func doubt(about application: ApplicationID?, _ reason: String) -> StyledText {
        StyledText(
            "\(Briefing.Condition.inDoubt.sentence(about: application?.rawValue ?? "the applications")): \(reason)",
            .warning
        )
    }

    private static func row(_ purpose: String, _ command: String) -> StyledText {
        StyledText("  \(purpose): ", .faint) + StyledText(command, .accent)
    }

    private static let maxShown = 5
}

extension Briefing {
    fileprivate var ink: Ink {
        guard condition.isCalm, !isAllWell else { return condition.ink }
        return need == .nothing ? Condition.notChecked.ink : .warning
    }
}

extension Briefing.Condition {
    fileprivate var ink: Ink {
        switch self {
        case .served: .good
        case .notChecked: .strong
        case .inDoubt: .warning
        case .notServed: .bad
        }
    }
}
