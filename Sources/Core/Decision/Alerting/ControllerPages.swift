import Domain
import OperatorAPI

/// The state of pages about the controllers themselves.
struct ControllerPages: Sendable {
    /// Those that are sent without the store.
    fileprivate(set) var notifications = NotificationQueue()
    /// Since when too few controllers publish verdicts; `nil` while a majority does.
    fileprivate var blindSince: Instant?
    /// The channels that this leader cannot use, and on which this controller has paged about that.
    fileprivate var pagedForLeader: (leader: ControllerID, channels: [Channel])?
    /// The last known problems of each controller, as the leader knows them.
    fileprivate var known: [ControllerID: Set<String>] = [:]

    mutating func stopLeading() { (blindSince, known) = (nil, [:]) }
}

// On a loss of quorum (safety contract, 3.5), every controller that sees it pages, by channels that need
// neither store nor leader. All use the same key, so that the pages are deduplicated. The next leader writes it into
// the journal.
extension Alerting {
    mutating func sendWithoutQuorum() {
        guard monitoring.watchesQuorum else { return }
        for pending in controllers.notifications.takeDue(at: now.instant) { emitNow(.notifyWithoutQuorum(pending)) }
    }

    mutating func pageWithoutQuorum(_ reason: String) {
        notifyWithoutQuorum(
            .page,
            Self.quorumKey,
            Self.quorumTitle,
            ["\(reason), reported by controller \(settings.id) after \(QuorumWatch.gracePeriod.text)"]
                + [
                    "until this is fixed, nothing moves, automatically or manually; leases are renewed where agents reach a majority of the controllers"
                ]
                + IncidentSubject.quorum.lastLines(of: nil),
            to: channels(for: nil)
        )
    }

    mutating func noteQuorumIsBack(after problem: UndecidedView) {
        let reason = "\(snapshot.leader?.rawValue ?? "a controller") leads, and the store answers"
        notifyWithoutQuorum(
            .resolved,
            Self.quorumKey,
            "resolved: \(Self.quorumTitle)",
            [reason],
            to: channels(for: nil)
        )
        guard isLeader else { return }
        let incident = cluster.nextIncident
        let text = "\(problem.reason), from \(problem.since) to \(now.wall); on-call was paged without the store"
        record(.incident(.opened(incident, about: .quorum, Self.quorumTitle)))
        record(.incident(.noted(incident, [text])))
        record(.incident(.resolved(id: incident, by: nil, reason: reason)))
    }

    private static var quorumTitle: String { "no decisions possible" }
    private static var quorumKey: String { IncidentSubject.quorum.deduplicationKey }

    /// Sends a message that every controller may send. It replaces undelivered messages about the same subject on these channels.
    private mutating func notifyWithoutQuorum(
        _ severity: Notification.Severity,
        _ key: String,
        _ title: String,
        _ details: [String],
        to channels: [Channel]
    ) {
        let notification = Notification(
            deduplicationKey: key,
            severity: severity,
            application: nil,
            incident: nil,
            title: title,
            details: details,
            at: now.wall
        )
        for channel in channels {
            controllers.notifications.forget(key, on: channel)
            controllers.notifications.add(
                PendingNotification(notification: notification, channel: channel),
                due: now.instant
            )
        }
    }

    /// An undelivered message is repeated while it is still true.
    mutating func finishWithoutQuorum(_ pending: PendingNotification, failure: DeliveryFailure?) {
        let notification = pending.notification
        guard isStillCurrent(pending) else {
            let mayHaveArrived = failure?.mayHaveArrived ?? true
            guard notification.severity == .page, mayHaveArrived else { return }
            // Its resolution may have overtaken it.
            let title = "resolved: \(notification.title)"
            return notifyWithoutQuorum(.resolved, notification.deduplicationKey, title, [], to: [pending.channel])
        }
        guard let failure else { return }
        var again = pending
        again.attempt += 1
        again.mayHaveArrived = pending.mayHaveArrived || failure.mayHaveArrived
        guard !again.isProbablyKnown, channels(for: nil).contains(pending.channel) else { return }
        let wait = NotificationQueue.retry.wait(afterFailures: pending.attempt)
        controllers.notifications.add(again, due: now.instant + wait)
    }

    private func isStillCurrent(_ pending: PendingNotification) -> Bool {
        let isFaultActive =
            pending.notification.deduplicationKey == Self.quorumKey
            ? monitoring.quorumWatch.problem != nil
            : controllers.pagedForLeader?.channels.contains(pending.channel) ?? false
        return (pending.notification.severity == .page) == isFaultActive
    }
}

// What a controller lacks for a failover: each publishes that, and the leader pages.
extension Alerting {
    /// Pages when a controller lacks more than it did before.
    mutating func pageAboutReadiness() {
        let everyone = snapshot.controllerSet.everyone
        for controller in everyone {
            guard let publication = snapshot.publications[controller] else { continue }
            let (shortfalls, defects) = (publication.shortfalls ?? [], publication.health?.defects ?? [])
            // It has not probed all its dependencies yet.
            guard publication.shortfalls != nil || !defects.isEmpty else { continue }
            let subject = IncidentSubject.controller(controller)
            let names = shortfalls.map(\.name) + defects.map(\.part)
            let known = controllers.known[controller]
            controllers.known[controller] = Set(names)
            if names.isEmpty {
                settle(subject, "it is ready for a failover again")
            } else if !names.allSatisfy({
                known?.contains($0) ?? cluster.hasReported(.controllerLacks($0), about: subject)
            }) {
                let isDiagnosed: Bool = shortfalls.allSatisfy { $0.node != nil }
                if isDiagnosed, correlate(subject, Self.title(of: controller)) {
                    controllers.known[controller] = []
                    continue
                }
                raise(
                    subject,
                    Self.title(of: controller),
                    details: shortfalls.map(\.displayText) + defects.map(\.displayText),
                    facts: names.map { .controllerLacks($0) }
                )
            }
        }
        for incident in cluster.openIncidents {
            guard case .controller(let controller) = incident.subject, !everyone.contains(controller) else {
                continue
            }
            settle(incident.subject, "it is no longer a controller")
        }
    }

    private static func title(of controller: ControllerID) -> String {
        "controller \(controller) is not ready for a failover"
    }

    /// If the leader cannot use a channel, any controller that can use it reports that there.
    mutating func pageOnBehalfOfLeader() {
        guard !isLeader, let leader = snapshot.leader, leader != settings.id else {
            return controllers.pagedForLeader = nil
        }
        guard let own = monitoring.needs.shortfalls, let lacked = snapshot.publications[leader]?.shortfalls else {
            return
        }
        let muted = lacked.filter { shortfall in !own.contains { $0.name == shortfall.name } }
        let channels = muted.compactMap { shortfall in
            let plan = cluster.applications[shortfall.application]?.plan
            return plan?.communications.staffChannels.first { $0.id == shortfall.channel }
        }.reduce(into: [Channel]()) { if !$0.contains($1) { $0.append($1) } }
        // Pages sent on behalf of another leader are covered by this leader's incidents.
        let before = controllers.pagedForLeader.flatMap { $0.leader == leader ? $0.channels : nil } ?? []
        guard before != channels else { return }
        controllers.pagedForLeader = (leader, channels)
        let (title, key) = (Self.title(of: leader), IncidentSubject.controller(leader).deduplicationKey)
        let added = channels.filter { !before.contains($0) }
        let warning = "it is the leader, so other messages may not get through there either"
        let details = muted.map(\.displayText) + [warning] + IncidentSubject.controller(leader).lastLines(of: nil)
        notifyWithoutQuorum(.page, key, title, details, to: added)
        let old = before.filter { !channels.contains($0) }
        notifyWithoutQuorum(.resolved, key, "resolved: \(title)", ["\(leader) can send messages there again"], to: old)
    }
}

// Blindness: a controller that hears too little publishes no verdict, so that nothing happens automatically (safety
// contract, 3.3). The loss of every other region looks the same, so operators are paged (safety contract, 3.5; failure
// F5).
extension Alerting {
    mutating func pageAboutBlindness() {
        let set = snapshot.controllerSet
        let blind = set.everyone.filter { snapshot.opinions(of: $0)?.isEmpty != false }
        guard !cluster.applications.isEmpty, !set.isMajority(where: { !blind.contains($0) }) else {
            controllers.blindSince = nil
            return settle(.verdicts, "a majority of the controllers gives verdicts again")
        }
        let since = controllers.blindSince ?? now.instant
        controllers.blindSince = since
        guard now.instant - since >= maxDetection, cluster.openIncident(about: .verdicts) == nil
        else { return }
        if let other = otherSite {
            return raise(
                .verdicts,
                "\(other) is down or cut off",
                details: [
                    "none of its agents reports; with two sites nothing moves automatically: see holdfast status"
                ]
            )
        }
        raise(
            .verdicts,
            "no verdicts: the controllers get reports from too few agents",
            details: [
                "\(set.everyone.count - blind.count) of \(set.everyone.count) controllers get reports from agents outside their own region; "
                    + "\(set.majority) are needed",
                "blind: \(blind.map(\.rawValue).joined(separator: ", ")); the cause is probably their own uplink, resolver or clock, "
                    + "so no region counts as failed",
                "no automatic failover until then",
            ]
        )
    }

    /// With two sites and one controller, the site without it. Its loss reaches no verdict.
    var otherSite: RegionID? {
        let others: [RegionID] = cluster.applications.values.flatMap { $0.plan.regions.map(\.id) }.unique.filter {
            $0 != settings.region
        }
        return others.count == 1 && snapshot.controllerSet.everyone == [settings.id] ? others.first : nil
    }

    /// In this time every plan's verdicts take effect.
    private var maxDetection: Duration {
        cluster.applications.values.map { $0.plan.detection.silenceAfter + $0.plan.detection.confirm }.max() ?? .zero
    }

    var blindnessDueAt: Instant? { controllers.blindSince.map { $0 + maxDetection } }
}
