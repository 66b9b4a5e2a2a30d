import Domain

/// The order of a runbook's steps, as their `needs` say.
///
/// It copes with unknown names and cycles, because plans are read before they are checked. Of
/// two steps with one name the first counts. Each answer may walk the whole runbook: ask for many steps at once, not for each.
package struct StepGraph: Sendable {
    fileprivate let needs: [StepID: [StepID]]
    private let neededBy: [StepID: [StepID]]
    private let order: [StepID]

    package init(_ steps: [Step]) {
        var (needs, neededBy, order) = ([StepID: [StepID]](), [StepID: [StepID]](), [StepID]())
        for step in steps where needs[step.id] == nil {
            needs[step.id] = step.needs
            for need in step.needs { neededBy[need, default: []].append(step.id) }
            order.append(step.id)
        }
        (self.needs, self.neededBy, self.order) = (needs, neededBy, order)
    }

    /// Every step that must have ended before this one may start.
    package func upstream(of step: StepID) -> Set<StepID> { upstream(of: [step]) }

    /// Every step that one of these waits for.
    package func upstream(of steps: [StepID]) -> Set<StepID> { Self.reached(from: steps, by: needs) }

    /// Every step that waits for one of these.
    package func downstream(of steps: [StepID]) -> Set<StepID> { Self.reached(from: steps, by: neededBy) }

    private static func reached(from steps: [StepID], by paths: [StepID: [StepID]]) -> Set<StepID> {
        var found: Set<StepID> = []
        var open = steps.flatMap { paths[$0] ?? [] }
        while let next = open.popLast() {
            if found.insert(next).inserted { open += paths[next] ?? [] }
        }
        return found
    }

    /// The steps in topological order. Those in a cycle, or downstream of one, are omitted.
    package var sorted: [StepID] {
        var waiting = needs.mapValues { $0.count { needs[$0] != nil } }
        var sorted = order.filter { waiting[$0] == 0 }
        var index = 0
        while index < sorted.count {
            for next in neededBy[sorted[index]] ?? [] {
                waiting[next, default: 0] -= 1
                if waiting[next] == 0 { sorted.append(next) }
            }
            index += 1
        }
        return sorted
    }

    /// The steps that no other needs, in the order of the runbook.
    package var last: [StepID] { order.filter { neededBy[$0] == nil } }

    /// The steps of one cycle, each needing the next and the last the first; `nil` if there is none.
    package var cycle: [StepID]? {
        let stuck = Set(order).subtracting(sorted)
        var (path, places) = ([StepID](), [StepID: Int]())
        // Each of them needs another one, so the walk comes back to where it has been.
        var next = order.first(where: stuck.contains)
        while let step = next {
            if let place = places[step] { return Array(path[place...]) }
            places[step] = path.count
            path.append(step)
            next = needs[step]?.first(where: stuck.contains)
        }
        return nil
    }
}

/// Answers whether one step waits for another, without walking the runbook each time.
struct StepAncestry: Sendable {
    private let graph: StepGraph
    /// Each step's position in topological order, and one bit for the position of each step upstream.
    private var rows: [StepID: (position: Int, upstream: [UInt64])] = [:]

    init(_ graph: StepGraph) {
        self.graph = graph
        for (position, step) in graph.sorted.enumerated() {
            var upstream = [UInt64](repeating: 0, count: position / 64 + 1)
            for need in graph.needs[step] ?? [] {
                guard let row = rows[need] else { continue }
                for word in row.upstream.indices { upstream[word] |= row.upstream[word] }
                upstream[row.position / 64] |= 1 << UInt64(row.position % 64)
            }
            rows[step] = (position, upstream)
        }
    }

    func isUpstream(_ earlier: StepID, of step: StepID) -> Bool {
        // Steps in or after a cycle have no position.
        guard let row = rows[step], let position = rows[earlier]?.position else {
            return graph.upstream(of: step).contains(earlier)
        }
        return position < row.position && row.upstream[position / 64] & (1 << UInt64(position % 64)) != 0
    }
}

/// The longest path through a runbook, by given durations of its steps.
package struct CriticalPath: Hashable, Sendable {
    /// In the order in which they run.
    package private(set) var steps: [StepID] = []
    package private(set) var length = Duration.zero

    /// The longest path up to the end of a step, and the step before it there.
    private typealias LongestPath = (length: Duration, before: StepID?)

    package init(through steps: [Step], taking duration: (Step) -> Duration) {
        let named = Dictionary(steps.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        var paths: [StepID: LongestPath] = [:]
        for step in StepGraph(steps).sorted.compactMap({ named[$0] }) {
            let path = Self.longest(to: step.needs, in: paths)
            paths[step.id] = (path.length + duration(step), path.before)
        }
        let whole = Self.longest(to: steps.map(\.id), in: paths)
        length = whole.length
        self.steps = whole.before.map { sequence(first: $0) { paths[$0]?.before }.reversed() } ?? []
    }

    /// Ties go to the first.
    private static func longest(to ends: [StepID], in paths: [StepID: LongestPath]) -> LongestPath {
        ends.reduce((.zero, nil)) { longest, end in
            guard let path = paths[end], path.length > longest.length || longest.before == nil else { return longest }
            return (path.length, end)
        }
    }
}
