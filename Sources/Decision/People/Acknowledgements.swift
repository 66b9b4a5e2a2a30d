import Domain

/// A page that a channel shows.
package struct SentPage: Hashable, Sendable {
    package var incident: IncidentID
    package var deduplicationKey: String
    package var channel: Channel
}

/// What the leader asks the channels that know who has acknowledged a page. While no such page is open, it asks nothing.
struct AcknowledgementWatch: Sendable {
    /// When the next page is asked about: one after the other, so that a service is asked a few times a second at most.
    private(set) var dueAt = Instant.boot
    /// Those that are left in this round.
    private var round: [SentPage] = []
    private var pace = Self.interval
    /// Until when a channel wants no questions.
    private var pauses: [Channel: Instant] = [:]
    /// Why a channel has not answered the last question.
    private var failures: [Channel: String] = [:]

    private static let interval = Duration.seconds(10)
    private static let shortestPace = Duration.milliseconds(250)

    var isRoundOver: Bool { round.isEmpty }

    mutating func begin(_ pages: [SentPage]) {
        round = pages.reversed()
        pace = max(Self.interval / max(pages.count, 1), Self.shortestPace)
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
        pauses[channel] = failure?.retryAfter.map { now + min($0, NotificationQueue.longestPause) }
    }

    /// One line for each of the channels that does not answer; `nil` if there is none.
    func failures(on channels: [Channel]) -> [String]? {
        let lines = channels.compactMap { channel in failures[channel].map { "\(channel.id): \($0)" } }
        return lines.isEmpty ? nil : lines
    }
}

extension ControllerTurn {
    /// People acknowledge a page where they got it.
    mutating func watchAcknowledgements() {
        guard now.instant >= machine.acknowledgements.dueAt else { return }
        if machine.acknowledgements.isRoundOver { machine.acknowledgements.begin(pagesToAskAbout) }
        guard let page = machine.acknowledgements.takeNext(at: now.instant),
            machine.cluster.incidents[page.incident]?.isUnacknowledged == true
        else { return }
        orderNow(.readAcknowledgements(page))
    }

    private var pagesToAskAbout: [SentPage] {
        machine.cluster.openIncidents.filter(\.isUnacknowledged).flatMap { incident in
            channelsWithPage(about: incident).filter(\.tellsAcknowledgements).map {
                SentPage(incident: incident.id, deduplicationKey: incident.subject.deduplicationKey, channel: $0)
            }
        }
    }

    mutating func note(_ acknowledgements: [Acknowledgement], of page: SentPage, failure: DeliveryFailure?) {
        guard machine.isLeader else { return }
        machine.acknowledgements.noteAnswer(of: page.channel, failure, at: now.instant)
        // The service may still show earlier trouble under the same name, which someone had acknowledged.
        guard let incident = machine.cluster.incidents[page.incident], incident.isUnacknowledged,
            let first = acknowledgements.first(where: { $0.at + Self.tolerableSkew >= incident.openedAt })
        else { return }
        acknowledge(incident, by: first.by, on: page.channel.id, isShownThere: true)
    }

    /// How far the service's clock may be behind this one.
    private static var tolerableSkew: Duration { .seconds(60) }

    /// Ends the escalation, and tells those who were paged.
    ///
    /// - Parameters:
    ///   - incident: an open one.
    ///   - person: who leads the work on it, unless someone does already.
    ///   - channel: where the page was acknowledged; `nil` for an operator's command.
    ///   - isShownThere: whether that channel shows it by itself.
    mutating func acknowledge(
        _ incident: Incident,
        by person: OperatorName,
        on channel: ChannelID? = nil,
        isShownThere: Bool = false
    ) {
        record(.incident(.acknowledged(id: incident.id, by: person, channel: channel)))
        let told = channelsWithPage(about: incident).filter { !isShownThere || $0.id != channel }
        let title = "acknowledged by \(person): \(incident.headline)"
        notify(.acknowledged, incident.subject, incident.id, title, [], to: told)
    }
}

extension Incident {
    var isUnacknowledged: Bool { resolvedAt == nil && acknowledgedBy == nil }
}
