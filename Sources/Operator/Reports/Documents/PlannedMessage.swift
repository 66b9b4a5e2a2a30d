import Domain

/// One notification that the plan sends during an outage.
package struct PlannedMessage: Encodable {
    /// Since the beginning of the outage.
    package let after: String
    package let to: String
    package let text: String

    package static func all(of plan: Plan) -> [PlannedMessage] {
        let communications = plan.communications
        let staff =
            communications.staffChannels.map(\.id.rawValue) + (communications.onCall == nil ? [] : ["who is on call"])
        let everyone = staff.joined(separator: ", ")
        var timed: [(Duration, PlannedMessage)] = []
        if !staff.isEmpty {
            timed.append((.zero, PlannedMessage(after: "at once", to: everyone, text: "a page")))
            if let pause = communications.updates {
                let text = "status updates, until it is over"
                let readers = communications.updatesTo?.map(\.rawValue).joined(separator: ", ") ?? everyone
                timed.append((pause, PlannedMessage(after: "every \(pause.text)", to: readers, text: text)))
            }
        }
        for step in communications.escalation {
            let names = step.to.map { name in communications.contacts.first { $0.id.rawValue == name }?.card ?? name }
            let text = "a page, if no one has acknowledged it"
            timed.append(
                (step.after, PlannedMessage(after: step.after.text, to: names.joined(separator: "; "), text: text))
            )
        }
        for announcement in communications.announcements {
            let limit = announcement.publishAfter.map { "; without an answer it is published after \($0.text)" } ?? ""
            let asked = announcement.needsApproval ? " (an operator is asked first\(limit))" : ""
            let text =
                announcement.sentence(about: plan.application, isOver: false, downtime: announcement.after) + asked
            let after = announcement.after == .zero ? "at once" : announcement.after.text
            let to = "customers, by \(announcement.channel)"
            timed.append((announcement.after, PlannedMessage(after: after, to: to, text: text)))
        }
        let ends = communications.announcements.map { announcement in
            let text = announcement.over.replacing("{{application}}", with: plan.application.rawValue)
                .replacing("{{downtime}}", with: "the time that it took")
            return PlannedMessage(after: "at the end", to: "customers, by \(announcement.channel)", text: text)
        }
        let last = communications.postMortem == nil ? "that it is over" : "that it is over, with a summary"
        let end = staff.isEmpty ? [] : [PlannedMessage(after: "at the end", to: everyone, text: last)]
        let sorted = timed.enumerated().sorted { ($0.element.0, $0.offset) < ($1.element.0, $1.offset) }
        return sorted.map(\.element.1) + ends + end
    }
}
