import Domain

// People: incidents, pages and questions.
extension ControllerTurn {
    /// Opens the incident about a subject, or adds to it, and pages.
    mutating func raise(_ subject: IncidentSubject, _ title: String, details: [String]) {
        guard machine.isLeader else { return }
        let incident: IncidentID
        var about = subject
        if let open = machine.cluster.openIncident(about: subject) {
            (incident, about) = (open.id, open.subject)
            record(.incident(.noted(id: incident, text: ([title] + details).joined(separator: "; "), by: nil)))
        } else {
            incident = machine.cluster.nextIncident
            record(.incident(.opened(id: incident, subject: subject, title: title)))
            // Readers of the incident should see the text of the page later.
            if !details.isEmpty {
                record(.incident(.noted(id: incident, text: details.joined(separator: "; "), by: nil)))
            }
        }
        let application = subject.application
        notify(.page, about, incident, title, details, application: application, to: channels(for: application))
    }

    /// Raises repeated trouble, unless the open incident contains it already.
    mutating func raiseOnce(_ subject: IncidentSubject, _ title: String, details: [String]) {
        guard !machine.cluster.hasTold(title, about: subject) else { return }
        raise(subject, title, details: details)
    }

    /// Resolves the incident about a subject, if there is one, and reports that; if it concerns others too, only this part ends.
    mutating func settle(_ subject: IncidentSubject, _ reason: String) {
        guard machine.isLeader, let open = machine.cluster.openIncident(about: subject) else { return }
        if open.subject != subject, let application = subject.application {
            record(.incident(.left(id: open.id, application: application, reason: reason)))
            guard machine.cluster.incidents[open.id]?.members.isEmpty == true else { return }
        }
        machine.gathering.end(open.id)
        record(.incident(.resolved(id: open.id, by: nil, reason: reason)))
        notifyOfEnd(of: open, [reason])
    }

    /// Good news, or news that requires no action.
    mutating func notifyAbout(_ header: ExecutionHeader, _ title: String, details: [String] = []) {
        let (incident, application) = (header.incident, header.application)
        let subject =
            header.movingDrill.map { .drill($0, application) }
            ?? incident.flatMap { machine.cluster.incidents[$0]?.subject } ?? .region(header.source, application)
        let headline = header.headline(title)
        let open = incident.flatMap { machine.cluster.incidents[$0] }
        let people = channels(for: application) + (open.map { escalated(in: $0, for: [application]) } ?? [])
        notify(.note, subject, incident, headline, details, application: application, to: people.unique)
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
        // The trouble of a region may be that of one application.
        let concerned = incident.flatMap { machine.cluster.incidents[$0]?.applications } ?? []
        let notification = Notification(
            deduplicationKey: subject.deduplicationKey,
            severity: severity,
            application: application ?? subject.application ?? (concerned.count == 1 ? concerned.first : nil),
            incident: incident,
            title: title,
            details: details + (severity == .page ? [subject.lastLine(of: incident)] : []),
            at: now.wall,
            drill: subject.isDrill
        )
        for channel in channels {
            order(.notify(PendingNotification(notification: notification, channel: channel)))
        }
    }

    /// The channels of the application's plan; for what concerns no application, those of every plan, once each.
    func channels(for application: ApplicationID?) -> [Channel] {
        channels(for: application.map { [$0] } ?? machine.applicationsByPriority)
    }

    /// With those to whom it was escalated.
    func channels(of incident: Incident) -> [Channel] {
        let applications = incident.applications.isEmpty ? machine.applicationsByPriority : incident.applications
        return (channels(for: applications) + escalated(in: incident, for: applications)).unique
    }

    private func escalated(in incident: Incident, for applications: [ApplicationID]) -> [Channel] {
        applications.flatMap { application in
            let plan = machine.cluster.applications[application]?.plan.communications
            return incident.escalatedTo[application, default: []].sorted().compactMap { plan?.channel(to: $0.rawValue) }
        }
    }

    /// Where a page about it is open, also with people whose turn on call is over.
    func channelsWithPage(about incident: Incident) -> [Channel] {
        let standing = machine.cluster.standingPages[incident.subject.deduplicationKey] ?? []
        let applications = incident.applications.isEmpty ? machine.applicationsByPriority : incident.applications
        return applications.compactMap { machine.cluster.applications[$0]?.plan.communications }
            .flatMap { plan in standing.sorted().compactMap { plan.channel(to: $0.rawValue) } }.unique
    }

    func channels(for applications: [ApplicationID]) -> [Channel] {
        applications.flatMap(machine.pagers).unique
    }

    // MARK: Questions

    /// Asks, unless the same is asked already.
    mutating func put(_ subject: Question.Subject, _ text: String, for state: ApplicationState) {
        let application = state.plan.application
        let isAsked = machine.cluster.questions.values.contains {
            $0.question.application == application && $0.question.subject == subject
        }
        guard !isAsked else { return }
        let about = IncidentSubject.region(state.assignment.region, application)
        let question = Question(
            id: QuestionID("Q-\(machine.cluster.questionCount + 1)"),
            application: application,
            subject: subject,
            text: text,
            incident: machine.cluster.openIncident(about: about)?.id
        )
        record(.question(.asked(question)))
        raise(about, "\(application): \(text)", details: ["answer with: holdfast approve \(question.id)"])
    }
}

extension IncidentSubject {
    /// Every page ends with one whole command that is safe to type: it shows the trouble as it is then, and changes nothing.
    func lastLine(of incident: IncidentID?) -> String {
        let words: String =
            switch self {
            case .region(let region, _), .verdict(let region, _): "explain \(region)"
            case .execution(let execution, _): "executions show \(execution)"
            case .guardians, .fence, .check, .verdicts, .leases: "agents"
            case .exposure(let application): "objectives \(application)"
            case .dnsNeighbours, .obstacles, .controller, .certificates, .shortages: "ready"
            case .drill: "drill list"
            case .restored, .quorum: "status"
            case .dns, .store: incident.map { "incidents show \($0)" } ?? "status"
            }
        return "to see how it stands: holdfast \(words)"
    }
}

// Regions in trouble: a region that is lost for many applications at once is one incident and one page
// (safety contract, 3.2; failure F10).
extension ControllerTurn {
    /// Opens the incident about a region in which an application is active, or adds to it, and pages: the same trouble of several
    /// applications within a moment is one page.
    /// The `verdict` is the one that was just taken, if the page is about it.
    mutating func raise(
        about region: RegionID,
        of application: ApplicationID,
        _ what: String,
        details: [String],
        verdict: Verdict? = nil
    ) {
        guard machine.isLeader else { return }
        let id = incident(about: region, of: application, what, verdict)
        let lines = ["\(application): \(what)"] + details
        record(.incident(.noted(id: id, text: lines.joined(separator: "; "), by: nil)))
        machine.gathering.pages[id, default: GatheredPages()].add(
            application,
            what,
            details,
            in: region,
            at: now.instant
        )
    }

    /// The open incident that the application is part of, or may join, or else a new one.
    private mutating func incident(
        about region: RegionID,
        of application: ApplicationID,
        _ what: String,
        _ verdict: Verdict?
    ) -> IncidentID {
        if let open = machine.cluster.openIncident(about: .region(region, application)) { return open.id }
        let subject = verdict.flatMap { sharedSubject(region, $0) } ?? .region(region, application)
        let id: IncidentID
        if let open = machine.cluster.openIncident(about: subject) {
            id = open.id
        } else {
            id = machine.cluster.nextIncident
            let title = subject.application == nil ? what : "\(application): \(what)"
            record(.incident(.opened(id: id, subject: subject, title: title)))
        }
        if subject.application == nil { record(.incident(.joined(id: id, application: application))) }
        return id
    }

    /// Silence and votes of other regions concern the whole region; its own checks concern one application.
    private func sharedSubject(_ region: RegionID, _ verdict: Verdict) -> IncidentSubject? {
        switch verdict {
        case .failed, .unreachable, .isolated, .unknown: return .verdict(region, verdict)
        case .healthy, .degraded: return nil
        }
    }

    // MARK: Pages

    /// Sends the gathered pages once no other application is about to join them, and soon in any case.
    mutating func sendGathered() {
        for (id, gathered) in machine.gathering.pages.sorted(by: { $0.key < $1.key }) {
            guard gathered.since + Self.longestGathering <= now.instant || !isMoreToCome(gathered),
                let incident = machine.cluster.incidents[id]
            else { continue }
            machine.gathering.end(id)
            for page in gathered.merged { send(page, about: incident) }
        }
    }

    /// Applications of one region reach their verdicts within about one period of their checks.
    private static var longestGathering: Duration { .seconds(1) }

    /// Whether some application of the region is about to get a verdict that was not reported yet.
    private func isMoreToCome(_ gathered: GatheredPages) -> Bool {
        machine.cluster.applications.values.contains { state in
            let pair = JudgedPair(application: state.plan.application, region: gathered.region)
            guard state.assignment.region == gathered.region, let judge = machine.verdicts.judges[pair] else {
                return false
            }
            let told = state.verdicts[gathered.region]
            return [judge.assessment?.verdict, judge.standing].contains { $0 != told && $0 != .healthy }
        }
    }

    /// Every channel gets the applications whose plans name it.
    private mutating func send(_ page: GatheredPages.Page, about incident: Incident) {
        let order = machine.applicationsByPriority
        for channel in channels(of: incident) {
            let parts = order.compactMap { name in page.parts.first { $0.application == name } }.filter { part in
                machine.pagers(of: part.application).contains(channel)
            }
            guard let first = parts.first else { continue }
            let isSame = parts.allSatisfy { $0.details == first.details }
            let names = parts.count > 1 ? [parts.map(\.application.rawValue).joined(separator: ", ")] : []
            let details =
                isSame ? first.details : parts.flatMap { part in part.details.map { "\(part.application): \($0)" } }
            notify(
                .page,
                incident.subject,
                incident.id,
                parts.map(\.application).headline(page.what),
                names + details,
                application: parts.count == 1 ? first.application : nil,
                to: [channel]
            )
        }
    }
}

/// Pages about regions that wait a moment for related ones.
struct PageGathering: Sendable {
    fileprivate(set) var pages: [IncidentID: GatheredPages] = [:]

    mutating func end(_ incident: IncidentID) { pages[incident] = nil }
}

/// The texts about one incident of a region, gathered for a moment by application.
struct GatheredPages: Sendable {
    /// One message about several applications.
    struct Page: Sendable {
        var what: String
        var parts: [(application: ApplicationID, details: [String])]
    }

    private(set) var since = Instant.boot
    private(set) var region: RegionID = ""
    private(set) var pages: [Page] = []

    /// News about the same applications in one message: no one is woken twice in the same second.
    var merged: [Page] {
        pages.reduce(into: []) { merged, page in
            let names = page.parts.map(\.application)
            guard let index = merged.firstIndex(where: { $0.parts.map(\.application) == names }) else {
                return merged.append(page)
            }
            merged[index].what += "; \(page.what)"
            for part in page.parts.indices { merged[index].parts[part].details += page.parts[part].details }
        }
    }

    mutating func add(
        _ application: ApplicationID,
        _ what: String,
        _ details: [String],
        in region: RegionID,
        at now: Instant
    ) {
        if pages.isEmpty { (since, self.region) = (now, region) }
        if let index = pages.firstIndex(where: { $0.what == what }) {
            pages[index].parts.append((application, details))
        } else {
            pages.append(Page(what: what, parts: [(application, details)]))
        }
    }
}
