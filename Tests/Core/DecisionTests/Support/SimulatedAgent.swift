import AgentCore
import Domain

/// A host with an agent on it, which remembers on its disk what an agent has to remember.
final class SimulatedAgent {
    let id: AgentID
    let region: RegionID
    var application: ApplicationID?
    private var machine: AgentMachine?
    private var process: ProcessNumber = 0
    private var seen: [ApplicationID: HighestSeen] = [:]
    private var runs: [HookKey: HookStatus.State] = [:]
    private var ledger: HookLedgerID = "first"
    private(set) var isUp = false
    /// Grows with every start and every death.
    private(set) var life = 0
    var isConnected = false
    /// Whether the host lets writes through.
    var mayWrite = false
    /// What it says that it can do.
    var hooks: [HookName] = ["deploy"]
    /// Why hooks would fail, and the databases of its host.
    var hookDefects: [HookName: String] = [:]
    var databases: [DatabaseDescription] = []
    /// The figures of its own server, if they are not those of its region.
    var log: [ReplicationFigure: Double]?
    /// The resources that are low on its host.
    var shortages: [Shortage] = []
    var symptoms: [Symptom] = []
    var configurationDefect: String?
    var givesPromises = false
    private(set) var requests: [HookRequest] = []
    var fenceKind = "test"
    /// What it has found out about its fence.
    var gap: String?
    var breach: FenceBreach?
    var tableFences: Int?
    var fenceWarning: String?
    /// Whether its fence can confirm the end of a permit.
    var reachesDatabase = true
    var fenceTakes: Duration = .milliseconds(100)
    /// What it knows of a hook that was begun, where that has not ended or its end is not known.
    var openHook: HookStatus.State?
    private(set) var lastHook: HookKey?
    /// Those of the last hook that it was given.
    private(set) var hookParameters: [String: String] = [:]
    /// How the hooks end that it is given from now on.
    var hookEnding = HookStatus.State.succeeded(outputs: [:])
    /// What its hooks have printed last.
    var printed: [String] = []

    init(id: AgentID, region: RegionID, guarding application: ApplicationID?) {
        self.id = id
        self.region = region
        self.application = application
    }

    private var fences: [FenceDescription] {
        application.map {
            [
                FenceDescription(
                    application: $0,
                    kind: fenceKind,
                    bound: .seconds(1),
                    gap: gap,
                    breach: breach,
                    tableFences: tableFences,
                    warning: fenceWarning
                )
            ]
        } ?? []
    }

    var hello: AgentHello {
        var hello = AgentHello(
            process: process,
            version: "test",
            hooks: hooks,
            fences: fences,
            ledger: ledger,
            hookDefects: hookDefects,
            databases: databases,
            shortages: shortages,
            configurationDefect: configurationDefect
        )
        hello.symptoms = symptoms
        hello.guarantorAddress = givesPromises ? "\(id):7428" : nil
        return hello
    }

    func start(at now: Instant) {
        process = process.next
        life += 1
        isUp = true
        mayWrite = false
        let savedState = SavedLeaseState(
            process: process,
            seen: seen.values.sorted { $0.application < $1.application }
        )
        machine = AgentMachine(AgentSettings(id: id, region: region, fences: fences, savedState: savedState))
    }

    func kill() {
        isUp = false
        life += 1
        mayWrite = false
    }

    func handle(_ event: AgentMachine.Event, at now: Instant) -> [AgentMachine.Effect] {
        machine?.handle(event, at: now) ?? []
    }

    func answer(_ request: PromiseRequest, of guardian: AgentID, at now: Instant) -> PromiseAnswer? {
        machine?.answer(request, of: guardian, at: now)
    }

    func remember(_ newer: HighestSeen) { seen[newer.application] = newer }

    /// The next process is on another disk.
    func loseDisk() { (runs, seen, ledger) = ([:], [:], "second") }

    func begin(_ request: HookRequest) {
        requests.append(request)
        guard request.purpose == .run, request.isRemembered(in: ledger) else { return }
        (lastHook, hookParameters) = (request.key, request.parameters)
        runs[request.key] = runs[request.key] ?? hookEnding
    }

    func state(of request: HookRequest) -> HookStatus.State {
        guard let known = runs[request.key] else {
            return request.isRemembered(in: ledger) ? .notStarted : .interrupted
        }
        return openHook ?? known
    }

    func isActive(at now: Instant) -> Bool {
        guard isUp, let application else { return false }
        return machine?.leaseHolders[application]?.isActive(at: now) ?? false
    }

    var isFenced: Bool { application.flatMap { machine?.leaseHolders[$0]?.fenceState.fencedSince } != nil }
}
