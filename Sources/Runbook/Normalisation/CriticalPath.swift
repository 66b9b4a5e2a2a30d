import Domain

/// The longest path through a runbook, by given durations of its steps.
package struct CriticalPath: Hashable, Sendable {
    /// In the order in which they run.
    package private(set) var steps: [StepID] = []
    package private(set) var length = Duration.zero

    /// The longest way up to the end of a step, and the step before it there.
    private typealias Way = (length: Duration, before: StepID?)

    package init(through steps: [Step], taking duration: (Step) -> Duration) {
        let named = Dictionary(steps.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        var ways: [StepID: Way] = [:]
        for step in StepGraph(steps).sorted.compactMap({ named[$0] }) {
            let way = Self.longest(to: step.needs, in: ways)
            ways[step.id] = (way.length + duration(step), way.before)
        }
        let whole = Self.longest(to: steps.map(\.id), in: ways)
        length = whole.length
        self.steps = whole.before.map { sequence(first: $0) { ways[$0]?.before }.reversed() } ?? []
    }

    /// Of equal ones the first.
    private static func longest(to ends: [StepID], in ways: [StepID: Way]) -> Way {
        ends.reduce((.zero, nil)) { longest, end in
            guard let way = ways[end], way.length > longest.length || longest.before == nil else { return longest }
            return (way.length, end)
        }
    }
}
