import Domain
import OperatorAPI

// Incidents, their pages, and questions.
extension Alerting {
    /// Opens the incident about a subject, or adds to it, and pages.
    mutating func raise(_ subject: IncidentSubject, _ title: String, details: [String], facts: [IncidentFact] = []) {
        guard isLeader, !settings.isStandalone else { return }
        let incident: IncidentID
        var about = subject
        let (causes, map): (ReportedCauses, SystemMap?) = causesAndMap(of: subject, reporting: facts, details)
        let facts: [IncidentFact] = (facts + causes.facts).unique
        let lines: [String] = causes.lines.filter { !title.hasSuffix($0) && !details.contains($0) } + details
        if let open = cluster.openIncident(about: subject) {
            (incident, about) = (open.id, open.subject)
            record(.incident(.noted(incident, [title] + lines, facts: facts)))
        } else {
            incident = cluster.nextIncident
            record(
                .incident(
                    .opened(incident, about: subject, title, facts: facts, map: map)
                )
            )
            // Readers of the incident should see the text of the page later.
            if !lines.isEmpty { record(.incident(.noted(incident, lines))) }
        }
        let application = subject.application
        notify(.page, about, incident, title, details, application: application, to: channels(for: application))
    }

    /// Raises a recurring problem, unless the open incident has already reported it.
    mutating func raiseOnce(_ fact: IncidentFact, about subject: IncidentSubject, _ title: String, details: [String]) {
        guard !cluster.hasReported(fact, about: subject) else { return }
        raise(subject, title, details: details, facts: [fact])
    }

    /// Resolves the incident about a subject, if there is one, and reports that; if it concerns others too, only this part ends.
    mutating func settle(_ subject: IncidentSubject, _ reason: String) {
        guard isLeader, let open = cluster.openIncident(about: subject) else { return }
        if open.subject != subject, let application = subject.application {
            record(.incident(.left(id: open.id, application: application, reason: reason)))
            // It may still have its own incident, from before the region was lost.
            settle(subject, reason)
            guard cluster.incidents[open.id]?.members.isEmpty == true else { return }
        }
        gathering.end(open.id)
        record(.incident(.resolved(id: open.id, by: nil, reason: reason)))
        notifyOfEnd(of: open, [reason])
    }

    /// Sends a note about an execution; no action is required.
    mutating func notifyAbout(_ header: ExecutionHeader, _ title: String, details: [String]) {
        let (incident, application) = (header.incident, header.application)
        let subject =
            header.movingDrill.map { .drill($0, application) }
            ?? incident.flatMap { cluster.incidents[$0]?.subject } ?? .region(header.source, application)
        let headline = header.headline(title)
        let open = incident.flatMap { cluster.incidents[$0] }
        let recipients = channels(for: application) + (open.map { escalated(in: $0, for: [application]) } ?? [])
        notify(.note, subject, incident, headline, details, application: application, to: recipients.unique)
    }

    mutating func notify(
        _ severity: Notification.Severity,
        _ subject: IncidentSubject,
        _ incident: IncidentID?,
        _ title: String,
        _ details: [String],
        application: ApplicationID? = nil,
        to channels: [Channel]
    ) {
        guard !settings.isStandalone else { return }
        if let about = incident.flatMap({ cluster.incidents[$0] }), isMuted(about) {
            mutedIncidents.insert(about.id)
            return
        }
        // A region's incident may affect only one application.
        let concerned = incident.flatMap { cluster.incidents[$0]?.applications } ?? []
        let notification = Notification(
            deduplicationKey: subject.deduplicationKey,
            severity: severity,
            application: application ?? subject.application ?? (concerned.count == 1 ? concerned.first : nil),
            incident: incident,
            title: title,
            details: details + (severity == .page ? subject.lastLines(of: incident) : []),
            at: now.wall,
            drill: subject.isDrill
        )
        for channel in channels {
            emit(.notify(PendingNotification(notification: notification, channel: channel)))
        }
    }

    /// The channels of the application's plan; for what concerns no application, those of every plan, once each.
    func channels(for application: ApplicationID?) -> [Channel] {
        channels(for: application.map { [$0] } ?? cluster.applicationsByPriority)
    }

    /// Includes the channels that it was escalated to.
    func channels(of incident: Incident) -> [Channel] {
        let applications = applications(in: incident)
        return (channels(for: applications) + escalated(in: incident, for: applications)).unique
    }

    private func escalated(in incident: Incident, for applications: [ApplicationID]) -> [Channel] {
        applications.flatMap { application in
            let plan = cluster.applications[application]?.plan.communications
            return incident.escalatedTo[application, default: []].sorted().compactMap { plan?.channel(to: $0.rawValue) }
        }
    }

    /// The channels with an open page about it, including those of contacts whose on-call shift has ended.
    func channelsWithPage(about incident: Incident) -> [Channel] {
        let standing = (cluster.standingPages[incident.subject.deduplicationKey] ?? []).sorted()
        return plans(in: incident).flatMap { plan in standing.compactMap { plan.channel(to: $0.rawValue) } }.unique
    }

    /// The channels of a contact named in the plans.
    func channels(to operatorName: OperatorName, in incident: Incident) -> [Channel] {
        plans(in: incident).compactMap { $0.channel(to: operatorName.rawValue) }
    }

    func channelsOfAll(in incident: Incident) -> [Channel] { plans(in: incident).flatMap(\.staffChannels).unique }

    private func plans(in incident: Incident) -> [Communications] {
        applications(in: incident).compactMap { cluster.applications[$0]?.plan.communications }
    }

    /// An incident that names no application concerns all.
    private func applications(in incident: Incident) -> [ApplicationID] {
        incident.applications.isEmpty ? cluster.applicationsByPriority : incident.applications
    }

    func channels(for applications: [ApplicationID]) -> [Channel] {
        applications.flatMap(pagers).unique
    }

    // MARK: Questions

    /// Asks, unless the same is asked already.
    mutating func put(_ subject: Question.Subject, _ title: String, cost: String? = nil, for state: ApplicationState) {
        let application = state.plan.application
        let isAsked = cluster.questions.values.contains {
            $0.question.application == application && $0.question.subject == subject
        }
        guard !isAsked else { return }
        let about = IncidentSubject.region(state.assignment.region, application)
        let question = Question(
            id: QuestionID("Q-\(cluster.questionCount + 1)"),
            application: application,
            subject: subject,
            text: cost.map { "\(title); \($0)" } ?? title,
            title: title,
            incident: cluster.openIncident(about: about)?.id
        )
        record(.question(.asked(question)))
        raise(about, "\(application): \(question.text)", details: ["answer with: \(question.approval)"])
    }
}

extension IncidentSubject {
    fileprivate var isDrill: Bool { if case .drill = self { true } else { false } }

    /// The last lines of a page, unless a briefing replaces them: a read-only command that shows the current state.
    func lastLines(of incident: IncidentID?) -> [String] {
        Briefing.Next("to see its status", command(of: incident)).lines
    }

    func command(of incident: IncidentID?) -> String {
        let displayText: String =
            switch self {
            case .region(let region, _), .verdict(let region, _): "explain \(region)"
            case .execution(let execution, _): "executions show \(execution)"
            case .guardians, .fence, .fenceClosings, .verdicts, .leases: "agents"
            case .check: databaseAlert.map { "explain \($0.region)" } ?? "agents"
            case .exposure(let application): "objectives \(application)"
            case .dnsNeighbours, .obstacles, .controller, .certificates, .shortages, .configurations: "ready"
            case .drill: "drill list"
            case .restored, .quorum: "status"
            case .dns, .store: incident.map { "incidents show \($0)" } ?? "status"
            }
        return "holdfast \(displayText)"
    }
}

// Operator commands on incidents.
extension Alerting {
    mutating func changeIncident(_ command: OperatorCommand, for request: RequestNumber, by name: OperatorName) {
        guard let id = command.incident, let incident = cluster.incidents[id] else {
            return answer(request, .usage, "there is no such incident")
        }
        // Notes are accepted on resolved incidents too: many are written afterwards.
        if case .note(_, let text) = command {
            record(.incident(.noted(id: id, text: text, by: name)))
            return answer(request, .done, "incident \(id) is updated")
        }
        guard incident.resolvedAt == nil else { return answer(request, .refused, "incident \(id) is resolved") }
        if case .handOver(_, let operatorName) = command {
            return handOver(incident, to: operatorName, for: request, by: name)
        }
        if case .resolve(_, let reason) = command {
            gathering.end(id)
            record(.incident(.resolved(id: id, by: name, reason: reason)))
            notifyOfEnd(of: incident, ["\(name): \(reason)"])
        } else {
            acknowledge(incident, by: name)
        }
        answer(request, .done, "incident \(id) is updated")
    }

    /// Notifies the new commander, if a plan has the contact, and those who were paged.
    private mutating func handOver(
        _ incident: Incident,
        to operatorName: OperatorName,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        record(.incident(.handedOver(id: incident.id, to: operatorName, by: name)))
        let own = channels(to: operatorName, in: incident)
        let title = "\(operatorName) leads the work on: \(incident.headline)"
        let recipients = (own + channelsWithPage(about: incident)).unique
        notify(.note, incident.subject, incident.id, title, ["\(name) has handed it over"], to: recipients)
        let advice = own.isEmpty ? "; notify \(operatorName) yourself: the plan has no such contact" : ""
        answer(request, .done, "\(operatorName) leads the work on incident \(incident.id)\(advice)")
    }
}

extension OperatorCommand {
    fileprivate var incident: IncidentID? {
        if case .acknowledge(let id) = self { return id }
        if case .note(let id, _) = self { return id }
        if case .resolve(let id, _) = self { return id }
        if case .handOver(let id, _) = self { return id }
        return nil
    }
}
