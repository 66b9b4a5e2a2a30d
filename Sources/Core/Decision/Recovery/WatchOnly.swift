import Domain
import OperatorAPI

// A watch-only plan has the same verdicts, triggers and gates as any other, but its decisions are only recorded (safety
// contract, 3.2).
extension Recovery {
    /// Records what a triggered scenario would do: once in an outage, and again only when other gates are closed.
    ///
    /// - Returns: whether it would keep the plan's later scenarios from starting.
    mutating func watch(_ scenario: Scenario, on verdict: Verdict, _ state: ApplicationState) -> Bool {
        guard !state.watched.has(scenario.id, heldBy: []) else { return scenario.movesRegion }
        scheduleReview()
        guard let decision = decision(on: scenario, verdict, state),
            !state.watched.has(scenario.id, heldBy: decision.heldBy)
        else { return true }
        let application: ApplicationID = state.plan.application
        record(.plan(.watched(application: application, decision: decision)))
        raise(about: decision.source, of: application, "watch-only: \(decision.title)", details: [decision.summary])
        return true
    }

    /// `nil` during a hold that ends by itself in a moment.
    private func decision(on scenario: Scenario, _ verdict: Verdict, _ state: ApplicationState) -> WatchedDecision? {
        let source: RegionID = state.assignment.region
        guard scenario.movesRegion else {
            let denials: [Denial] =
                gates.inPlaceDenials(scenario, state) + gates.assessRestores(of: scenario, state, order: nil).denials
            return WatchedDecision(scenario, source: source, verdict: verdict, denials: denials)
        }
        let intent = Intent(
            application: state.plan.application,
            cause: .scenario(scenario.id, verdict: verdict)
        )
        let (target, denials) = gates.bestTarget(for: intent)
        var decision = WatchedDecision(scenario, source: source, verdict: verdict, denials: denials)
        guard decision.heldBy.isEmpty || !waitsForItsTurn(decision.heldBy, intent, state) else { return nil }
        decision.target = target
        decision.loss = target.flatMap { gates.loss(in: $0, state, by: scenario) }?.loss
        return decision
    }

    // MARK: Operators

    /// Why a command that would run steps or write DNS is refused; `nil` for dry runs, and for guarded applications.
    func refusalWhileWatching(_ command: OperatorCommand) -> String? {
        let application: ApplicationID? =
            switch command {
            case .move(let request): request.application
            case .runWithOptions(let request): request.application
            case .drill(_, let application, _, _), .adoptDNS(let application, _, _, _),
                .fallBackDNS(let application, _, _, _), .upkeep(_, let application, _):
                application
            case .undo(let execution, _, _, _): cluster.executions[execution]?.state.header.application
            case _: nil
            }
        guard !command.isQuestion, let application, cluster.applications[application]?.plan.isWatchOnly == true else {
            return nil
        }
        return "\(application) is watch-only, so Holdfast changes nothing; \(Self.wayToGuard)"
    }

    /// Not ready, so that no script takes a watched application for a guarded one.
    func markedWatchOnly(_ readiness: ReadinessView, _ state: ApplicationState) -> ReadinessView {
        var view: ReadinessView = readiness
        let reason: String = "the plan is watch-only: Holdfast records what it would do, and changes nothing"
        view.obstacles.insert(ReadinessView.Obstacle(reason, code: .watchOnly, remedy: .manual(Self.wayToGuard)), at: 0)
        (view.isReady, view.isWatchOnly) = (false, true)
        if monitoring.agents(of: state.plan).contains(where: { $0.lease(of: view.application) != nil }) {
            view.notes += ["its agents have fences, which work as they do without watch_only"]
        }
        return view
    }

    private static var wayToGuard: String { "to guard it, apply its plan without watch_only" }

    /// Whether operators may declare that they have moved the application themselves. The new epoch must open and close no fence.
    func mayFollowOperators(_ state: ApplicationState, to region: RegionID) -> Bool {
        state.plan.isWatchOnly && region != state.assignment.region
            && possibleGuardian(of: state.plan, in: [state.assignment.region, region]) == nil
    }

    func refusal(ofFollowing state: ApplicationState, to region: RegionID) -> String {
        let (application, active) = (state.plan.application, state.assignment.region)
        guard region != active, let guardian = possibleGuardian(of: state.plan, in: [active, region]) else {
            return "\(application) is active in \(active) already"
        }
        return "a declaration could open or close a fence of \(application): \(guardian)"
    }

    /// Names an agent of the regions that has or may have a fence for the plan, with the fix; `nil` if there is none.
    func possibleGuardian(of plan: Plan, in regions: [RegionID]) -> String? {
        let agent: AgentView? = monitoring.agents.all(in: regions).first { agent in
            !agent.isDrained && agent.hello?.fences.contains { $0.application == plan.application } != false
        }
        guard let agent else { return nil }
        guard agent.isConnected, agent.hello != nil else {
            return
                "agent \(agent.id) does not report, and may have one; start it, or drain it if its host is gone for good"
        }
        return "agent \(agent.id) has one; uninstall it first, as holdfast remove-application does"
    }

    // MARK: Standing down

    /// Ends the questions, and the incidents about drills and DNS, of a plan that will start nothing more.
    mutating func standDown(_ plan: Plan, because reason: String) {
        let application: ApplicationID = plan.application
        for id in cluster.questions.filter({ $0.value.question.application == application }).keys.sorted() {
            record(.question(.withdrawn(question: id, reason: reason)))
        }
        for drill in plan.drills { settle(.drill(drill.id, application), reason) }
        for group in plan.dns {
            settle(.dns(group.id, application), reason)
            settle(.dnsNeighbours(group.id, application), reason)
        }
    }

    /// Also ends its other incidents, or its part in those that it shares.
    mutating func retire(_ plan: Plan) {
        let reason: String = "the plan of \(plan.application) is removed"
        standDown(plan, because: reason)
        for id in cluster.openIncidents.map(\.id) {
            // Settling one incident may change another.
            guard let incident = cluster.incidents[id] else { continue }
            // After the last plan, no channel is left for a resolution.
            if incident.members == [plan.application] || cluster.applications.count == 1 {
                settle(incident.subject, reason)
            } else if incident.members.contains(plan.application) {
                record(.incident(.left(id: incident.id, application: plan.application, reason: reason)))
            }
        }
    }
}
