import Domain
import OperatorAPI

// A page begins with whether customers can use the applications, and has their briefing. It is added when the page is sent, so that a
// page which is late or repeated is true; the journal has what happened.
extension AdminRequests {
    func briefed(_ pending: PendingNotification) -> Notification {
        var page = pending.notification
        guard page.severity == .page, !cluster.isForCustomers(page) else { return page }
        let incident = page.incident.flatMap { cluster.incidents[$0] }
        let builders = builders(
            of: page.application.map { [$0] } ?? incident?.applications ?? [],
            on: pending.channel.id
        )
        page.title = Self.title(page.title, builders)
        page.details = details(page.details, about: incident?.subject, builders).map {
            $0.withReason(page.incident)
        }
        return page
    }

    /// The content behind the link in a page: the title, and the lines below it.
    func briefingBehindLink(to id: IncidentID, on channel: ChannelID) -> [LinkedIncident.Line] {
        guard let incident = cluster.incidents[id], incident.resolvedAt == nil else { return [] }
        let builders = builders(of: incident.applications, on: channel)
        let own =
            (incident.subject.isLossOfService ? [] : [incident.cause].compactMap(\.self))
            + incident.subject.lastLines(of: id)
        let lines = [Self.title(incident.headline, builders)] + details(own, about: incident.subject, builders)
        let commands = Set(builders.flatMap { $0.briefing.choices.compactMap(\.command) } + lines.suffix(1))
        return lines.map { LinkedIncident.Line($0, isCommand: commands.contains($0)) }
    }

    /// For the applications that use the channel. An empty list means all applications.
    private func builders(of applications: [ApplicationID], on channel: ChannelID) -> [BriefingBuilder] {
        let named = Set(applications)
        return cluster.applicationsByPriority.filter { named.isEmpty || named.contains($0) }
            .compactMap { cluster.applications[$0] }
            .filter { named.count == 1 || $0.plan.communications.channel(to: channel.rawValue) != nil }
            .map { BriefingBuilder(of: $0, by: recovery) }
    }

    private static func title(_ title: String, _ builders: [BriefingBuilder]) -> String {
        guard let worst = Briefing.Service.worst(of: builders.map { ($0.application, $0.service) }) else {
            return title
        }
        let drill = title.hasPrefix(Notification.drillMark) ? Notification.drillMark : ""
        let rest = title.trimmingPrefix(drill).trimmingPrefix(worst.applications.headline(""))
        return "\(drill)\(worst.service.sentence(about: worst.applications.names)): \(rest)"
    }

    private func details(_ lines: [String], about subject: IncidentSubject?, _ builders: [BriefingBuilder]) -> [String]
    {
        let (body, ending) = (
            Array(lines.dropLast(Briefing.Next.lineCount)), Array(lines.suffix(Briefing.Next.lineCount))
        )
        let isOutage = subject?.isLossOfService == true || subject == .verdicts && alerting.otherSite != nil
        let concerned = builders.filter { isOutage || $0.service == .notServed }
        guard builders.count == 1, let builder = builders.first else {
            return concerned.isEmpty
                ? lines : body.atMost(Self.maxDetailLines) + Self.overview(of: concerned.map(\.briefing))
        }
        guard !concerned.isEmpty else {
            let causes = subject?.isAboutStandbys == true ? builder.faultsOfStandbys : []
            return body + causes.filter { cause in !body.contains { cause.hasSuffix($0) } } + ending
        }
        var briefing = builder.briefing
        let commands = briefing.choices.compactMap(\.command)
        let facts = body.filter { line in !commands.contains(where: line.withReason(builder.outage).hasSuffix) }
        // A page that asks something else must not end with the answer to the application's question.
        let approvals = cluster.questions.values.map(\.question.approval)
        if let approval = facts.lazy.compactMap({ approvals.first(where: $0.hasSuffix) }).first {
            return body.filter { !$0.hasSuffix(approval) } + Briefing.Next("to say yes", approval).lines
        }
        // The page's own lines stay, as far as they say more.
        let causes = briefing.wrong.filter { cause in !facts.contains { $0 != cause && $0.hasPrefix(cause) } }
        let known = causes + builder.healthyEvidence
        briefing.wrong =
            causes
            + facts.filter { fact in !known.contains { $0.hasSuffix(fact) } }.atMost(Self.maxDetailLines).map {
                $0.withReason(builder.outage)
            }
        return briefing.rows(at: now.wall).map { $0.label.isEmpty ? $0.text : "\($0.label): \($0.text)" }
            + briefing.next.lines
    }

    /// No command is shown without its cost.
    private static func overview(of briefings: [Briefing]) -> [String] {
        let lines = briefings.sorted { $0.rank < $1.rank }.map { briefing in
            let choice = briefing.choices.last.flatMap { choice in choice.command.map { "\(choice.text): \($0)" } }
            return [briefing.headline, briefing.waitsFor.map { "it waits for \($0)" }, choice].compactMap(\.self)
                .joined(separator: "; ")
        }
        return lines.atMost(BriefingBuilder.maxLines)
            + Briefing.Next("to see the status of each", "holdfast status").lines
    }

    /// Each of thousands of agents may have a line; the incident has all.
    private static var maxDetailLines: Int { 30 }
}

extension IncidentSubject {
    /// Whether it may be caused by a fault between regions.
    fileprivate var isAboutStandbys: Bool {
        switch self {
        case .exposure, .check, .obstacles: true
        case _: false
        }
    }
}
