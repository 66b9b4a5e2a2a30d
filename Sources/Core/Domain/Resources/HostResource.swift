/// A host resource that can be exhausted.
package struct HostResource: Hashable, Sendable {
    /// The resource, as stable text.
    package let subject: String
    package let percentLeft: Double
    /// The alert threshold, in percent: it should fire hours before exhaustion, not every day.
    package var enough: Double
    /// The consequence of exhaustion, and what to do.
    package let advice: String

    package init(subject: String, percentLeft: Double, enough: Double = 10, advice: String) {
        self.subject = subject
        self.percentLeft = percentLeft
        self.enough = enough
        self.advice = advice
    }
}

/// Derives shortages from resource samples, with hysteresis so that a resource near a threshold does not flap.
package struct ResourceTracker: Sendable {
    /// The threshold that each resource was last below.
    private var steps: [String: Double] = [:]

    package init() {}

    /// - Parameter resources: the current samples of all resources.
    /// - Returns: the resources that are running low.
    package mutating func shortages(of resources: [HostResource]) -> [Shortage] {
        var found: [String: Double] = [:]
        let shortages = resources.compactMap { resource -> Shortage? in
            let left = resource.percentLeft
            // Hysteresis: only a clear improvement counts.
            let before = steps[resource.subject].flatMap { left < $0 * 1.2 ? $0 : nil }
            let reached = Self.steps.filter { $0 <= resource.enough }.first { left < $0 }
            guard let step = [before, reached].compactMap(\.self).min() else { return nil }
            found[resource.subject] = step
            let rest = left > 0 ? "less than \(Int(step)) % is left" : "nothing is left"
            return Shortage(resource.subject, "\(rest): \(resource.advice)")
        }
        steps = found
        return shortages
    }

    /// Few thresholds, because each change is sent to all controllers.
    private static let steps = [1.0, 2, 5, 10, 20, 50]
}
