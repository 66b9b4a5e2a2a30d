import Domain

// Verdicts on active regions open incidents, and end them.
extension Alerting {
    mutating func page(about taken: TakenVerdict) {
        let (pair, verdict, evidence) = (taken.pair, taken.verdict, taken.evidence)
        guard let state = cluster.applications[pair.application], state.assignment.region == pair.region,
            verdict != .healthy
        else { return }
        if let before = taken.before, verdict.isNoWorse(than: before),
            let open = cluster.openIncident(about: .region(pair.region, pair.application))
        {
            // Not paged: operators already know of a verdict at least as bad.
            let update = "\(pair.application): \(verdict.displayText(onActive: pair.region))"
            return record(.incident(.noted(open.id, [update] + evidence)))
        }
        raise(
            about: pair.region,
            of: pair.application,
            verdict.displayText(onActive: pair.region),
            details: evidence
                + (monitoring.assessment(of: pair.region, for: pair.application)?.hints(by: state.plan) ?? []),
            fact: .verdict(pair.region, verdict)
        )
    }

    /// A region that is healthy again ends its incident, once it takes writes and nothing is under way for the application.
    mutating func settle(_ pair: JudgedPair) {
        let subject = IncidentSubject.region(pair.region, pair.application)
        guard let open = cluster.openIncident(about: subject), !hasOutageInPause(open, of: pair.application),
            let state = cluster.applications[pair.application], state.openProposal == nil,
            !cluster.isBeingRecovered(pair.application),
            monitoring.unknownEpochs(of: pair.application).isEmpty,
            // A primary that has come back as a standby passes its checks.
            !monitoring.symptoms(of: state, in: pair.region).contains(where: {
                $0.isFromTestWrite && $0.symptom.impact == .outage
            })
        else { return }
        settle(subject, "\(pair.region) is healthy again")
    }
}

// Regional incidents: a region that is lost for many applications at once is one incident and one page (safety
// contract, 3.2; failure F10).
extension Alerting {
    /// Opens the incident about a region in which an application is active, or adds to it, and pages: the same fault in
    /// several applications within a moment is one page.
    mutating func raise(
        about region: RegionID,
        of application: ApplicationID,
        _ what: String,
        details: [String],
        fact: IncidentFact? = nil
    ) {
        guard isLeader else { return }
        let causes: ReportedCauses = reportedCauses(of: .region(region, application))
        let facts: [IncidentFact] = [fact].compactMap(\.self) + causes.facts
        // A root cause brings its own evidence to the page, but does not say how the controllers disagree.
        let isEvidence: Bool = if case .verdict(_, let verdict)? = fact { verdict != .unknown } else { false }
        let id = incident(about: region, of: application, what, facts)
        record(.incident(.noted(id, causes.lines + ["\(application): \(what)"] + details, facts: facts)))
        let isVerdict: Bool = if case .verdict? = fact { true } else { false }
        gathering.pages[id, default: GatheredPages()].add(
            application,
            what,
            isEvidence && !causes.facts.isEmpty ? [] : details,
            isVerdict: isVerdict,
            in: region,
            at: now.instant
        )
    }

    /// The open incident that the application is part of, or may join, or else a new one.
    private mutating func incident(
        about region: RegionID,
        of application: ApplicationID,
        _ what: String,
        _ facts: [IncidentFact]
    ) -> IncidentID {
        let verdict: Verdict? = if case .verdict(_, let verdict)? = facts.first { verdict } else { nil }
        let subject = verdict.flatMap { sharedSubject(region, $0) } ?? .region(region, application)
        if let open = cluster.openIncident(about: .region(region, application)) {
            guard supersedes(subject, open) else { return open.id }
            gathering.pages[open.id]?.dropVerdicts(of: application)
        }
        let id: IncidentID
        if let open = cluster.openIncident(about: subject) {
            id = open.id
        } else {
            id = cluster.nextIncident
            let title = subject.application == nil ? what : "\(application): \(what)"
            record(.incident(.opened(id, about: subject, title, facts: facts, map: mapToRecord(of: application))))
        }
        if subject.application == nil { record(.incident(.joined(id: id, application: application))) }
        return id
    }

    /// A region that degrades before it is lost has an incident for each application. Its loss is still one incident.
    private func supersedes(_ subject: IncidentSubject, _ open: Incident) -> Bool {
        guard case .verdict = subject, case .region(let region, let application) = open.subject else { return false }
        guard cluster.openIncident(about: subject) == nil else { return true }
        return cluster.applications.values.contains {
            $0.plan.application != application && $0.assignment.region == region
                && cluster.openIncident(about: .region(region, $0.plan.application)) != nil
        }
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
        for (id, gathered) in gathering.pages.sorted(by: { $0.key < $1.key }) {
            guard gathered.since + Self.maxGathering <= now.instant || !isMoreToCome(gathered),
                let incident = cluster.incidents[id]
            else { continue }
            gathering.end(id)
            // These pages replace any that a pause has held back.
            if !isMuted(incident) { mutedIncidents.remove(id) }
            for page in gathered.merged { send(page, about: incident) }
        }
    }

    /// Applications of one region reach their verdicts within about one period of their checks.
    private static var maxGathering: Duration { .seconds(1) }

    /// Whether some application of the region is about to get a verdict that was not reported yet.
    private func isMoreToCome(_ gathered: GatheredPages) -> Bool {
        cluster.applications.values.contains { state in
            let pair = JudgedPair(application: state.plan.application, region: gathered.region)
            guard state.assignment.region == gathered.region, let judge = monitoring.verdicts.judges[pair] else {
                return false
            }
            let recorded = state.verdicts[gathered.region]
            return [judge.assessment?.verdict, judge.standing].contains { $0 != recorded && $0 != .healthy }
        }
    }

    /// Every channel gets the applications whose plans name it.
    private mutating func send(_ page: GatheredPages.Page, about incident: Incident) {
        let order = cluster.applicationsByPriority
        for channel in channels(of: incident) {
            let parts = order.compactMap { name in page.parts.first { $0.application == name } }.filter { part in
                pagers(of: part.application).contains(channel)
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
        var isVerdict: Bool
        var parts: [(application: ApplicationID, details: [String])]
    }

    private(set) var since = Instant.boot
    private(set) var region: RegionID = ""
    private(set) var pages: [Page] = []

    /// Merges pages about the same applications, so that no one is paged twice in the same second.
    var merged: [Page] {
        pages.filter { !$0.parts.isEmpty }.reduce(into: []) { merged, page in
            let names = page.parts.map(\.application)
            guard let index = merged.firstIndex(where: { $0.parts.map(\.application) == names }) else {
                return merged.append(page)
            }
            merged[index].what += "; \(page.what)"
            for part in page.parts.indices { merged[index].parts[part].details += page.parts[part].details }
        }
    }

    /// A newer verdict replaces one that has not been sent yet.
    mutating func dropVerdicts(of application: ApplicationID) {
        for index in pages.indices where pages[index].isVerdict {
            pages[index].parts.removeAll { $0.application == application }
        }
    }

    mutating func add(
        _ application: ApplicationID,
        _ what: String,
        _ details: [String],
        isVerdict: Bool,
        in region: RegionID,
        at now: Instant
    ) {
        if pages.isEmpty { (since, self.region) = (now, region) }
        if isVerdict { dropVerdicts(of: application) }
        if let index = pages.firstIndex(where: { $0.what == what }) {
            pages[index].parts.append((application, details))
        } else {
            pages.append(Page(what: what, isVerdict: isVerdict, parts: [(application, details)]))
        }
    }
}

extension Verdict {
    /// Whether operators who were paged about the other verdict need no new page. Silence is always worse: leases
    /// expire.
    fileprivate func isNoWorse(than other: Verdict) -> Bool {
        switch self {
        case .failed: other == .unreachable
        case .unreachable: other == .failed
        case .degraded: [.failed, .unreachable, .isolated, .unknown].contains(other)
        case .healthy, .isolated, .unknown: false
        }
    }
}
