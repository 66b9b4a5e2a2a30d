import Domain

/// 3.3: a check that was down counts as up only after `up_after` good results in a row.
struct UpForLong: Checker {
    let rule = "3.3"
    private let setting: Setting

    init(_ setting: Setting) { self.setting = setting }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard case .cameUp(let check, let subject, let agent, let good) = event,
            let definition = setting.plan(of: setting.applications.first ?? "").checks.first(where: { $0.id == check })
        else { return nil }
        // Allows three intervals of slack: the last bad result may have been late, a probe delayed by late ones runs at
        // once, and clocks drift.
        guard good < definition.every * (definition.upAfter - 3) else { return nil }
        return "\(check) of \(subject) is up for \(agent), \(good.text) after it was last seen down"
    }
}

/// 3.3: a controller that has judged a region unhealthy judges it healthy only after it has been up for `recover`. The
/// journal has the verdict of a majority, and some of its members may never have seen the region unhealthy.
struct WellForLong: Checker {
    let rule = "3.3"
    private let setting: Setting
    private var edges = FaultEdges()
    private var edgeAt = Instant.boot
    private var downSince: [Place: Instant] = [:]
    /// When each region was last seen to serve again, after it had been down for so long that every observer saw it.
    private var upSince: [Place: Instant] = [:]
    /// The verdicts of each controller, as the store shows them. A change while the store did not show it is not seen.
    private var verdicts: [ControllerID: [Place: Verdict]] = [:]

    init(_ setting: Setting) { self.setting = setting }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if edges.isNews(event) { sample(world) }
        switch event {
        case .faultBegan, .faultEnded, .stormEnded: edgeAt = world.scheduler.now
        case .controllerStarted(let controller): verdicts[controller] = [:]
        case .published(let opinions, let controller): return judge(opinions, by: controller, in: world)
        default: break
        }
        return nil
    }

    private mutating func sample(_ world: World) {
        for application in setting.applications {
            for region in setting.databaseRegions {
                let place = Place(application: application, region: region)
                guard world.services.serves(application, in: region) else {
                    downSince[place] = downSince[place] ?? edgeAt
                    upSince[place] = nil
                    continue
                }
                guard let since = downSince.removeValue(forKey: place), edgeAt - since > longEnoughToSee else {
                    continue
                }
                upSince[place] = edgeAt
            }
        }
    }

    private var longEnoughToSee: Duration { setting.detection.confirm + setting.detection.reportEvery * 3 }

    private mutating func judge(_ opinions: [VerdictOpinion], by controller: ControllerID, in world: World) -> String? {
        let earlier = verdicts.updateValue([:], forKey: controller) ?? [:]
        for opinion in opinions {
            let place = Place(application: opinion.application, region: opinion.region)
            verdicts[controller]?[place] = opinion.verdict
            guard opinion.verdict == .healthy, let before = earlier[place], before != .healthy,
                let since = upSince[place]
            else {
                continue
            }
            let well = world.scheduler.now - since
            guard well < setting.detection.recover - tolerance else { continue }
            return "\(place.region) is healthy for \(controller) after \(well.text), and was \(before.rawValue)"
        }
        return nil
    }

    /// A check may have found it up again a moment after its last failure, and clocks drift.
    private var tolerance: Duration { setting.detection.reportEvery + .milliseconds(600) }
}
