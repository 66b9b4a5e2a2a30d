import Domain

/// Turns the significant events into timeline lines.
struct TimelineBuilder {
    /// Where each application was last written, and when.
    private var lastWrites: [ApplicationID: (region: RegionID, time: Duration)] = [:]

    /// - Returns: `nil` for what a reader need not know.
    mutating func storyLine(_ event: WorldEvent, at time: Duration) -> StoryLine? {
        switch event {
        case .agentStarted(let agent): StoryLine(time: time, who: agent.rawValue, what: "starts")
        case .agentEnded(let agent): StoryLine(time: time, who: agent.rawValue, what: "is gone")
        case .controllerStarted(let controller): StoryLine(time: time, who: controller.rawValue, what: "starts")
        case .controllerEnded(let controller): StoryLine(time: time, who: controller.rawValue, what: "is gone")
        case .fenceOpened(let application, let region, let agent):
            StoryLine(time: time, who: agent.rawValue, what: "lets \(application) be written in \(region)")
        case .fenceClosed(let application, let region, let agent):
            StoryLine(time: time, who: agent.rawValue, what: "fences \(application) in \(region)")
        case .journalled(let record): storyLine(record, at: time)
        case .voted(let vote):
            StoryLine(
                time: time,
                who: vote.controller.rawValue,
                what: "votes for proposal \(vote.proposal) of \(vote.application)"
            )
        case .hookStarted(let request, let agent):
            StoryLine(time: time, who: agent.rawValue, what: "runs \(request.hook) for \(request.key.execution)")
        case .hookSucceeded(let request, let agent):
            StoryLine(time: time, who: agent.rawValue, what: "has done \(request.hook) for \(request.key.execution)")
        case .dnsWritten(let changes, let controller):
            StoryLine(time: time, who: controller.rawValue, what: "writes DNS: \(changes.text)")
        case .dnsRefused(let changes, let controller, let detail):
            StoryLine(
                time: time,
                who: "dns",
                what: "refuses what \(controller) writes: \(changes.text)",
                why: [detail]
            )
        case .notified(let notification, _, _):
            StoryLine(time: time, who: "people", what: notification.storyText, why: notification.advice)
        case .answered(let name, let answer):
            StoryLine(time: time, who: name.rawValue, what: answer.map { "is told: \($0.message)" } ?? "gets no answer")
        case .written(let application, let region): describeWrite(of: application, in: region, at: time)
        case .writesLost(let application, let region, let count, let span):
            StoryLine(
                time: time,
                who: "customers",
                what: "\(count) acknowledged writes of \(span.text) of \(application) are not in \(region)"
            )
        case .alarmRaised(let silence):
            StoryLine(time: time, who: "outside", what: "raises the alarm: no sign of life for \(silence.text)")
        case .alarmOver: StoryLine(time: time, who: "outside", what: "hears signs of life again")
        case .faultBegan, .faultEnded, .stormEnded, .cameUp, .storeWentBack, .published, .votesVoid, .dnsRead, .logged,
            .asked,
            .signOfLife:
            nil
        }
    }

    // MARK: The journal

    private func storyLine(_ record: JournalRecord, at time: Duration) -> StoryLine? {
        let line = StoryLine(time: time, who: record.controller.rawValue, what: record.event.summary)
        switch record.event {
        case .failover(.verdictTaken(let application, let region, let verdict, let evidence, _, _)):
            return StoryLine(
                time: time,
                who: record.controller.rawValue,
                what: "\(region) \(verdict.predicate) for \(application)",
                why: evidence
            )
        case .controllers(.leaderElected):
            return StoryLine(time: time, who: record.controller.rawValue, what: "leads, term \(record.term)")
        case .controllers, .plan, .freeze, .failover, .execution, .question, .dns, .agent(.failOpen): return line
        // Notifications repeat this information.
        case .agent, .incident, .notification, .exposure, .followUp, .access: return nil
        }
    }

    // MARK: Customers

    /// Writes are reported when they move to another region, or after a time without any.
    private mutating func describeWrite(
        of application: ApplicationID,
        in region: RegionID,
        at time: Duration
    ) -> StoryLine? {
        defer { lastWrites[application] = (region, time) }
        guard let last = lastWrites[application] else { return nil }
        let pause = time - last.time
        guard region != last.region || pause > Self.noticedPause else { return nil }
        let what = "write \(application) in \(region) again, after \(pause.text) without"
        return StoryLine(time: time, who: "customers", what: what)
    }

    private static var noticedPause: Duration { .seconds(2) }
}

extension Notification {
    /// The page's details from "waits for" on; its evidence is already in the timeline.
    fileprivate var advice: [String] {
        guard severity == .page else { return [] }
        return Array(details[(details.firstIndex { $0.hasPrefix("waiting for: ") } ?? max(details.count - 1, 0))...])
    }

    fileprivate var storyText: String {
        switch severity {
        case .page: "are paged: \(title)"
        case .note, .acknowledged, .resolved: "are told: \(title)"
        }
    }
}

extension [DNSChange] {
    fileprivate var text: String {
        map { "\($0.expected.key.name) is \($0.values.joined(separator: " ")), epoch \($0.token.epoch)" }
            .joined(separator: "; ")
    }
}

/// One line of a story: when, who, what, and why.
struct StoryLine: Hashable, Sendable, CustomStringConvertible {
    /// Since the cluster became healthy.
    var time: Duration
    var who: String
    var what: String
    /// The evidence, a line each.
    var why: [String] = []

    var description: String {
        let head = "\(Self.seconds(time))  \(who.padded(to: 11))  \(what)"
        return ([head] + why.map { String(repeating: " ", count: 23) + "- " + $0 }).joined(separator: "\n")
    }

    /// To the hundredth, so that columns line up.
    private static func seconds(_ time: Duration) -> String {
        let hundredths = time.wholeMilliseconds / 10
        let fraction = hundredths % 100
        let text = "\(hundredths / 100).\(fraction < 10 ? "0" : "")\(fraction)"
        return String(repeating: " ", count: max(0, 7 - text.count)) + text
    }
}

extension String {
    fileprivate func padded(to width: Int) -> String { self + String(repeating: " ", count: max(0, width - count)) }
}
