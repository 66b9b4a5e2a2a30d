import Domain

/// The leader's polling of channels that report acknowledgements. Nothing is polled while no such page is open.
struct AcknowledgementWatch: Sendable {
    /// When the next page is polled. Pages are polled one at a time, so a service gets at most a few requests a second.
    private(set) var dueAt = Instant.boot
    /// Those that are left in this round.
    private var round: [SentPage] = []
    private var pace = Self.interval
    /// Until when each channel has asked not to be polled.
    private var pauses: [Channel: Instant] = [:]
    /// Why each channel's last poll failed.
    private var failures: [Channel: String] = [:]

    private static let interval = Duration.seconds(10)
    private static let minPace = Duration.milliseconds(250)

    var isRoundOver: Bool { round.isEmpty }

    mutating func begin(_ pages: [SentPage]) {
        round = pages.reversed()
        pace = max(Self.interval / max(pages.count, 1), Self.minPace)
        let channels = Set(pages.map(\.channel))
        pauses = pauses.filter { channels.contains($0.key) }
        failures = failures.filter { channels.contains($0.key) }
    }

    mutating func takeNext(at now: Instant) -> SentPage? {
        dueAt = now + pace
        return round.popLast().flatMap { page in pauses[page.channel].map { $0 > now } == true ? nil : page }
    }

    mutating func noteAnswer(of channel: Channel, _ failure: DeliveryFailure?, at now: Instant) {
        failures[channel] = failure?.reason
        pauses[channel] = failure?.retryAfter.map { now + min($0, NotificationQueue.maxPause) }
    }

    /// One line for each of the channels that does not answer; `nil` if there is none.
    func failures(on channels: [Channel]) -> [String]? {
        let lines = channels.compactMap { channel in failures[channel].map { "\(channel.id): \($0)" } }
        return lines.isEmpty ? nil : lines
    }
}

extension Alerting {
    /// Polls for acknowledgements made in the paging service itself.
    mutating func watchAcknowledgements() {
        guard now.instant >= acknowledgements.dueAt else { return }
        if acknowledgements.isRoundOver { acknowledgements.begin(pagesToAskAbout) }
        guard let page = acknowledgements.takeNext(at: now.instant),
            cluster.incidents[page.incident]?.isUnacknowledged == true
        else { return }
        emitNow(.readAcknowledgements(page))
    }

    private var pagesToAskAbout: [SentPage] {
        cluster.openIncidents.filter(\.isUnacknowledged).flatMap { incident in
            channelsWithPage(about: incident).filter(\.reportsAcknowledgements).map {
                SentPage(incident: incident.id, deduplicationKey: incident.subject.deduplicationKey, channel: $0)
            }
        }
    }

    mutating func note(_ acknowledgements: [Acknowledgement], of page: SentPage, failure: DeliveryFailure?) {
        guard isLeader else { return }
        self.acknowledgements.noteAnswer(of: page.channel, failure, at: now.instant)
        // The service may still show an earlier, acknowledged incident under the same key.
        guard let incident = cluster.incidents[page.incident], incident.isUnacknowledged,
            let first = acknowledgements.first(where: { $0.at + Self.tolerableSkew >= incident.openedAt })
        else { return }
        acknowledge(incident, by: first.by, on: page.channel.id, isShownThere: true)
    }

    /// How far the service's clock may be behind this one.
    private static var tolerableSkew: Duration { .seconds(60) }

    /// Ends the escalation, and notifies those who were paged.
    ///
    /// - Parameters:
    ///   - incident: an open one.
    ///   - operatorName: becomes the incident commander, unless there is one.
    ///   - channel: where the page was acknowledged; `nil` for an operator's command.
    ///   - isShownThere: whether that channel shows it by itself.
    mutating func acknowledge(
        _ incident: Incident,
        by operatorName: OperatorName,
        on channel: ChannelID? = nil,
        isShownThere: Bool = false
    ) {
        record(.incident(.acknowledged(id: incident.id, by: operatorName, channel: channel)))
        let recipients = channelsWithPage(about: incident).filter { !isShownThere || $0.id != channel }
        let title = "acknowledged by \(operatorName): \(incident.headline)"
        notify(.acknowledged, incident.subject, incident.id, title, [], to: recipients)
    }
}

extension Incident {
    var isUnacknowledged: Bool { resolvedAt == nil && acknowledgedBy == nil }
}

// Links in pages: any controller takes an acknowledgement. The leader journals its own, and those that others publish.
extension Alerting {
    mutating func take(_ acknowledgement: LinkAcknowledgement) {
        guard !linkAcknowledgements.contains(where: { $0.incident == acknowledgement.incident }) else { return }
        linkAcknowledgements.append(acknowledgement)
        passOnLinkAcknowledgements()
    }

    /// As leader, journals the acknowledgements that the journal lacks. They are kept here in case the commit fails, so
    /// that the next leader gets them.
    mutating func passOnLinkAcknowledgements() {
        let taken = linkAcknowledgements
        if isLeader {
            let others = snapshot.controllerSet.everyone.flatMap {
                snapshot.publications[$0]?.acknowledgements ?? []
            }
            for one in taken + others {
                guard let incident = cluster.incidents[one.incident], incident.isUnacknowledged else {
                    continue
                }
                acknowledge(incident, by: one.by, on: one.channel)
            }
        }
        linkAcknowledgements = taken.filter {
            guard let incident = cluster.incidents[$0.incident] else { return false }
            return isLeader ? incident.resolvedAt == nil : incident.isUnacknowledged
        }
    }

    /// The incident as shown behind the link in a page; `nil` if it is unknown.
    func linkedIncident(_ id: IncidentID, on channel: ChannelID, at now: Timestamp) -> LinkedIncident? {
        guard let incident = cluster.incidents[id] else { return nil }
        return LinkedIncident(
            id: id,
            title: incident.headline,
            openedAt: incident.openedAt,
            resolvedAt: incident.resolvedAt,
            commander: incident.commander,
            reader: reader(of: channel),
            isPassedOn: linkAcknowledgements.contains { $0.incident == id },
            now: now
        )
    }

    /// The channel's only recipient; `nil` if it has several, or another plan has a shared channel of that name.
    func reader(of channel: ChannelID) -> OperatorName? {
        let plans = cluster.applications.values.map(\.plan.communications)
        let isShared = plans.contains { plan in
            plan.channels.contains { $0.id == channel } && !plan.contacts.contains { $0.channel == channel }
        }
        guard !isShared else { return nil }
        let contacts = plans.flatMap(\.contacts).filter {
            ($0.channel?.rawValue ?? $0.id.rawValue) == channel.rawValue
        }
        let names = Set(contacts.map { $0.name ?? $0.id.rawValue })
        return names.count == 1 ? names.first.map { OperatorName($0) } : nil
    }
}
