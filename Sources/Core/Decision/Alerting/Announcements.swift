import Domain
import Runbook

// Announces outages to customers, and their end once that is certain. An announced outage is always followed by its
// end.
extension Alerting {
    mutating func announceToCustomers() {
        let announcing = cluster.applications.values.filter {
            !$0.plan.communications.announcements.isEmpty && !$0.plan.isWatchOnly
        }
        guard !announcing.isEmpty else { return }
        for state in announcing {
            if state.lossSince != nil {
                guard let incident = cluster.losses(of: state).first else { continue }
                for announcement in state.plan.communications.announcements {
                    begin(announcement, of: state, in: incident)
                }
            } else if cluster.openRecovery(of: state.plan.application)?.state.servesCustomers ?? true {
                for announcement in state.plan.communications.announcements { end(announcement, of: state) }
            }
        }
    }

    private mutating func begin(_ announcement: Announcement, of state: ApplicationState, in incident: Incident) {
        let channel = announcement.channel
        guard let lossSince = state.lossSince, lossSince + announcement.after <= now.wall, !isMuted(incident),
            state.announcements[channel]?.isOver ?? true
        else { return }
        if let answer = state.announcementAnswers[channel], answer.incident == incident.id {
            if answer.isApproved { publish(announcement, for: state, in: incident.id, isOver: false) }
            return
        }
        guard announcement.needsApproval else {
            return publish(announcement, for: state, in: incident.id, isOver: false)
        }
        let asked = cluster.questions.values.first {
            $0.question.application == state.plan.application
                && $0.question.subject == .announcement(incident.id, channel)
        }
        guard let asked else { return ask(about: announcement, of: state, in: incident) }
        guard let limit = announcement.publishAfter, asked.askedAt + limit <= now.wall else { return }
        record(.question(.withdrawn(question: asked.question.id, reason: "no one has answered for \(limit.text)")))
        publish(announcement, for: state, in: incident.id, isOver: false)
    }

    private mutating func ask(about announcement: Announcement, of state: ApplicationState, in incident: Incident) {
        let application = state.plan.application
        let limit = announcement.publishAfter.map { "; without an answer they read it in \($0.text)" } ?? ""
        let question = Question(
            id: QuestionID("Q-\(cluster.questionCount + 1)"),
            application: application,
            subject: .announcement(incident.id, announcement.channel),
            text: "may customers read on \(announcement.channel): \(announcement.text)\(limit)",
            incident: incident.id
        )
        record(.question(.asked(question)))
        notify(
            .page,
            incident.subject,
            incident.id,
            "\(application): \(question.text)",
            ["answer with: \(question.approval)"],
            application: application,
            to: channels(for: application)
        )
    }

    private mutating func end(_ announcement: Announcement, of state: ApplicationState) {
        let application = state.plan.application
        for asked in cluster.questions.values.map(\.question).sorted(by: { $0.id < $1.id })
        where asked.application == application && asked.isAnnouncement(on: announcement.channel) {
            record(.question(.withdrawn(question: asked.id, reason: "customers have the application again")))
        }
        guard let present = state.announcements[announcement.channel], !present.isOver else { return }
        publish(announcement, for: state, in: present.incident, isOver: true)
    }

    private mutating func publish(
        _ announcement: Announcement,
        for state: ApplicationState,
        in incident: IncidentID,
        isOver: Bool
    ) {
        let application = state.plan.application
        let lossSince = state.lossSince ?? state.announcements[announcement.channel]?.lossSince ?? now.wall
        let text = announcement.sentence(about: application, isOver: isOver, downtime: now.wall - lossSince)
        record(
            .incident(
                .announced(
                    id: incident,
                    application: application,
                    channel: announcement.channel,
                    text: text,
                    isOver: isOver
                )
            )
        )
        sendPresentState(on: announcement.channel, to: application)
    }

    /// Resends the announcements that an earlier leader recorded but may not have delivered.
    mutating func resendAnnouncements() {
        for (application, state) in cluster.applications {
            for channel in state.announcements.keys.sorted() where state.announcements[channel]?.isDelivered == false {
                sendPresentState(on: channel, to: application)
            }
        }
    }

    /// An old message that was delivered after a newer one has replaced it, so the current one is sent again.
    mutating func correctAnnouncement(after notification: Notification, on channel: ChannelID) {
        guard let application = notification.application, cluster.isForCustomers(notification),
            let present = cluster.applications[application]?.announcements[channel],
            notification.deduplicationKey != present.key(of: application)
        else { return }
        sendPresentState(on: channel, to: application)
    }

    private mutating func sendPresentState(on id: ChannelID, to application: ApplicationID) {
        guard let state = cluster.applications[application], let present = state.announcements[id],
            let channel = state.plan.communications.channel(to: id.rawValue)
        else { return }
        let lines = present.text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        let notification = Notification(
            deduplicationKey: present.key(of: application),
            severity: present.isOver ? .resolved : .note,
            application: application,
            incident: nil,
            title: lines.first ?? "",
            details: Array(lines.dropFirst()),
            at: present.since
        )
        emit(.notify(PendingNotification(notification: notification, channel: channel)))
    }

    /// When an announcement is due by time alone.
    var announcementDues: [Timestamp] {
        cluster.applications.values.flatMap { state -> [Timestamp] in
            guard let lossSince = state.lossSince else { return [] }
            let announcements = state.plan.communications.announcements
            guard !announcements.isEmpty else { return [] }
            let asked = cluster.questions.values.filter { $0.question.application == state.plan.application }
            return announcements.map { lossSince + $0.after }
                + announcements.compactMap(\.publishAfter).flatMap { limit in asked.map { $0.askedAt + limit } }
        }
    }
}

extension Question {
    fileprivate func isAnnouncement(on channel: ChannelID) -> Bool {
        if case .announcement(_, channel) = subject { true } else { false }
    }
}

extension ExecutionState {
    /// Whether customers need not wait for any of the remaining steps.
    fileprivate var servesCustomers: Bool {
        header.preparing != nil || phase == .forward && steps.allSatisfy { $0.isDone || $0.step.isOnlyForStandby }
    }
}

extension Step {
    /// It brings back a standby, which may take hours.
    fileprivate var isOnlyForStandby: Bool { [.rejoin, .follow].contains(action.databaseAction) }
}
