import Domain

/// The applications as they run in the regions: what can be seen of them from outside.
final class Services {
    private var broken: [Place: Int] = [:]
    private var unready: [Place: Int] = [:]
    private var unmeasured: [Place: Int] = [:]
    private var powerLosses: [RegionID: Int] = [:]
    /// Cold standbys in which nothing runs.
    var unbuilt: Set<Place> = []
    /// Built regions without agents, which take writes whenever they serve.
    var unfenced: Set<Place> = []

    // MARK: Faults

    func breakDown(_ application: ApplicationID, in region: RegionID) {
        broken[Place(application: application, region: region), default: 0] += 1
    }
    func repair(_ application: ApplicationID, in region: RegionID) {
        broken[Place(application: application, region: region)]?.decrease()
    }
    func makeUnready(_ application: ApplicationID, in region: RegionID) {
        unready[Place(application: application, region: region), default: 0] += 1
    }
    func makeReady(_ application: ApplicationID, in region: RegionID) {
        unready[Place(application: application, region: region)]?.decrease()
    }
    func stopGauge(of application: ApplicationID, in region: RegionID) {
        unmeasured[Place(application: application, region: region), default: 0] += 1
    }
    func startGauge(of application: ApplicationID, in region: RegionID) {
        unmeasured[Place(application: application, region: region)]?.decrease()
    }
    func losePower(in region: RegionID) { powerLosses[region, default: 0] += 1 }
    func gainPower(in region: RegionID) { powerLosses[region]?.decrease() }

    func repairEverything() {
        broken = [:]
        unready = [:]
        unmeasured = [:]
        powerLosses = [:]
    }

    // MARK: The real state

    func hasPower(_ region: RegionID) -> Bool { (powerLosses[region] ?? 0) == 0 }

    func serves(_ application: ApplicationID, in region: RegionID) -> Bool {
        let place = Place(application: application, region: region)
        return hasPower(region) && (broken[place] ?? 0) == 0 && !unbuilt.contains(place)
    }

    /// The regions that take writes without a lease.
    func unfencedRegions(of application: ApplicationID) -> [RegionID] {
        unfenced.filter { $0.application == application && serves(application, in: $0.region) }.map(\.region).sorted()
    }

    func isReady(_ application: ApplicationID, in region: RegionID) -> Bool {
        (unready[Place(application: application, region: region)] ?? 0) == 0
    }

    /// Whether any check measures how far the region is behind.
    func isMeasured(_ application: ApplicationID, in region: RegionID) -> Bool {
        (unmeasured[Place(application: application, region: region)] ?? 0) == 0
    }
}

extension Int {
    fileprivate mutating func decrease() { self = Swift.max(0, self - 1) }
}

/// An application in one of its regions.
struct Place: Hashable {
    var application: ApplicationID
    var region: RegionID
}
