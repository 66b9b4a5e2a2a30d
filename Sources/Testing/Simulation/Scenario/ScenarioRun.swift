import Domain

/// Runs one scenario: starts a cluster, plays the script, and checks the expectations.
package final class ScenarioRun {
    private let script: Script
    private let world: World
    private let operators: SimulatedOperators
    private let onEvent: ((Duration, WorldEvent) -> Void)?
    private var checkers: Checkers
    private var timelineBuilder = TimelineBuilder()
    private var chronicle: Chronicle
    /// When the cluster first became healthy; earlier events are not part of the scenario.
    private var beginning: Instant?
    private var waiting: [(cue: Cue, occasions: [CueCondition])] = []
    /// Faults that have begun and have no end of their own.
    private var openFaults: [Fault] = []

    /// - Parameters:
    ///   - script: the scenario to run.
    ///   - onEvent: receives every event, from before the story begins; with it the programs' logs are reported too.
    package init(_ script: Script, onEvent: ((Duration, WorldEvent) -> Void)? = nil) {
        self.script = script
        self.onEvent = onEvent
        world = World(script.setting, isTraced: onEvent != nil)
        operators = SimulatedOperators(world)
        checkers = Checkers(script.setting)
        chronicle = Chronicle(script.setting, homes: [:])
    }

    package func run() -> ScenarioReport {
        let start = world.scheduler.now
        world.observer = { [unowned self] in see($0, since: start) }
        setUp()
        let problem = world.isWell ? nil : world.problemSummary
        play()
        let failures = script.expectations.map { expectation in
            ExpectationResult(text: expectation.text, failure: expectation.failure(in: chronicle))
        }
        return ScenarioReport(
            name: script.name,
            lines: chronicle.lines,
            results: problem.map { [ExpectationResult(text: "the cluster comes up", failure: $0)] }
                ?? failures.withoutRepetitions,
            violation: checkers.violation
        )
    }

    // MARK: Events

    private func see(_ event: WorldEvent, since start: Instant) {
        onEvent?(world.scheduler.now - (beginning ?? start), event)
        checkers.see(event, in: world, at: world.scheduler.now - (beginning ?? start))
        guard let beginning else { return }
        let time = world.scheduler.now - beginning
        chronicle.add(event, at: time)
        if let line = timelineBuilder.storyLine(event, at: time) { chronicle.add(line) }
        cue(event)
    }

    /// Runs the cues that waited for the event, right after it.
    private func cue(_ event: WorldEvent) {
        for index in waiting.indices {
            guard let occasion = waiting[index].occasions.first, occasion.isGiven(by: event) else { continue }
            waiting[index].occasions.removeFirst()
            guard waiting[index].occasions.isEmpty else { continue }
            let cue = waiting[index].cue
            world.scheduler.after(.zero) { self.perform(cue) }
        }
    }

    private func run(for duration: Duration) {
        world.scheduler.run(until: world.scheduler.now + duration) { checkers.violation == nil }
    }

    // MARK: Phases

    private func setUp() {
        world.calmDown()
        world.begin()
        operators.setUp()
        let limit = world.scheduler.now + .seconds(180)
        while checkers.violation == nil, !world.isWell, world.scheduler.now < limit { run(for: .milliseconds(200)) }
        // Late events of the setup happen before the story begins.
        run(for: .seconds(2))
    }

    private func play() {
        let homes = script.setting.applications.map { ($0, world.activeRegion(of: $0)) }
        chronicle = Chronicle(
            script.setting,
            homes: Dictionary(uniqueKeysWithValues: homes).compactMapValues { $0 }
        )
        beginning = world.scheduler.now
        world.stormUp()
        for cue in script.cues {
            switch cue.time {
            case .at(let time): world.scheduler.after(time) { self.perform(cue) }
            case .when(let occasions): waiting.append((cue, occasions))
            }
        }
        run(for: script.span)
        let problems = script.setting.applications.map { ($0, world.problem(with: $0)) }
        chronicle.close(Dictionary(uniqueKeysWithValues: problems).compactMapValues { $0 })
        world.end()
    }

    // MARK: Actions

    private func perform(_ cue: Cue) {
        note(cue.actionText)
        switch cue.action {
        case .strike, .strikeProcess: strike(cue)
        case .heal(let site): end { $0.isCut(at: site) }
        case .powerOn(let region): end { $0 == .powerLoss(region) }
        case .ask(let command): world.leader?.ask(command, by: "ada")
        }
    }

    private func strike(_ cue: Cue) {
        let faults = cue.action.faults(in: world)
        for fault in faults { world.strike(TimedFault(at: .zero, lasting: cue.action.lasting, fault)) }
        guard let lasting = cue.action.lasting else { return openFaults += faults }
        world.scheduler.after(lasting) { self.note("over: \(cue.actionText)") }
    }

    private func end(_ isMeant: (Fault) -> Bool) {
        for fault in openFaults where isMeant(fault) { world.end(fault) }
        openFaults.removeAll(where: isMeant)
    }

    private func note(_ what: String) {
        guard let beginning else { return }
        chronicle.add(StoryLine(time: world.scheduler.now - beginning, who: "WORLD", what: what))
    }
}

extension [ExpectationResult] {
    /// A line that contains many expectations is printed once, and once for each of them that failed.
    fileprivate var withoutRepetitions: [ExpectationResult] {
        enumerated().filter { index, result in
            result.failure != nil || !self[..<index].contains { $0.text == result.text }
        }.map(\.element)
    }
}

/// The result of one scenario.
package struct ScenarioReport: Sendable {
    package var name: String
    /// A rule of the safety contract that was broken.
    package var violation: Violation?
    package var results: [ExpectationResult]
    private var lines: [String]

    init(name: String, lines: [StoryLine], results: [ExpectationResult], violation: Violation?) {
        self.name = name
        self.lines = lines.map(\.description)
        self.results = results
        self.violation = violation
    }

    package var holds: Bool { violation == nil && results.allSatisfy { $0.failure == nil } }

    /// The whole timeline, and whether the expectations held.
    package var story: String {
        let rules = violation.map { "BROKEN  \($0)" } ?? "held    every rule of the safety contract"
        return (lines + [""] + results.map(\.description) + [rules]).joined(separator: "\n") + "\n"
    }
}

/// Whether one expectation held.
package struct ExpectationResult: Sendable, CustomStringConvertible {
    package var text: String
    /// The actual result; `nil` when it held.
    package var failure: String?

    package var description: String { failure.map { "BROKEN  \(text): \($0)" } ?? "held    \(text)" }
}
