import Domain

/// 3.13: the start that the journal gives an outage is no later than the moment when the last fence closed.
struct OutagesIncludeBlockedWrites: Checker {
    private struct Application {
        var region: RegionID
        /// `nil` during an outage, and until the first `healthy` verdict.
        var healthySince: Instant?
        var blockedSince: Instant?
    }

    let rule: String = "3.13"
    private var applications: [ApplicationID: Application] = [:]
    /// After a step of a clock or a restore of the store, the journal's times cannot be compared.
    private var isComparable: Bool = true

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .faultBegan(.controllerClockStepped), .faultBegan(.controlPlaneLost), .storeWentBack: isComparable = false
        case .fenceOpened(let application, _, _): applications[application]?.blockedSince = nil
        case .fenceClosed(let application, _, _) where world.regionsWithOpenFences(of: application).isEmpty:
            applications[application]?.blockedSince = world.scheduler.now
        case .journalled(let record) where isComparable: return note(record, in: world)
        default: break
        }
        return nil
    }

    private mutating func note(_ record: JournalRecord, in world: World) -> String? {
        switch record.event {
        case .failover(.epochCreated(let name, _, let region)): applications[name] = Application(region: region)
        case .failover(.epochCommitted(let proposal, _, _)):
            applications[proposal.application] = Application(region: proposal.target)
        case .failover(.verdictTaken(let name, let region, let verdict, _, let since, let lastHealthy)):
            guard let application = applications[name], application.region == region else { return nil }
            applications[name]?.healthySince = verdict == .healthy ? world.scheduler.now : nil
            guard verdict != .healthy, let healthy = application.healthySince, let blocked = application.blockedSince,
                let wall = world.controller(record.controller)?.clock.now.wall
            else { return nil }
            let omitted: Duration =
                world.scheduler.now - max(healthy, blocked) - (wall - (lastHealthy ?? since ?? record.at))
            let detection: Detection = world.setting.detection
            guard omitted > detection.silenceAfter + detection.reportEvery * 2 + Self.clockError else { return nil }
            return "the outage of \(name) omits the first \(omitted.roundedText) in which its writes were blocked"
        default: break
        }
        return nil
    }

    /// For drift, and the difference between controllers' wall clocks.
    private static let clockError: Duration = .seconds(1)
}
