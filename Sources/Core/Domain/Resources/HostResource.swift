/// Something of a host that can run out.
package struct HostResource: Hashable, Sendable {
    /// What it is, always in the same words.
    package let subject: String
    package let percentLeft: Double
    /// People are told below this: hours before it ends, not every day.
    package var enough: Double
    /// What happens otherwise, and what to do.
    package let advice: String

    package init(subject: String, percentLeft: Double, enough: Double = 10, advice: String) {
        self.subject = subject
        self.percentLeft = percentLeft
        self.enough = enough
        self.advice = advice
    }
}

/// Tells from supplies what runs out. One that is near a limit does not come and go with each look.
package struct ResourceTracker: Sendable {
    /// The step that each was last below.
    private var steps: [String: Double] = [:]

    package init() {}

    /// - Parameter supplies: all that there are now.
    /// - Returns: those of which too little is left.
    package mutating func shortages(of supplies: [HostResource]) -> [Shortage] {
        var found: [String: Double] = [:]
        let shortages = supplies.compactMap { supply -> Shortage? in
            let left = supply.percentLeft
            // Better than before is only what is clearly better.
            let before = steps[supply.subject].flatMap { left < $0 * 1.2 ? $0 : nil }
            let reached = Self.steps.filter { $0 <= supply.enough }.first { left < $0 }
            guard let step = [before, reached].compactMap(\.self).min() else { return nil }
            found[supply.subject] = step
            let rest = left > 0 ? "less than \(Int(step)) % is left" : "nothing is left"
            return Shortage(supply.subject, "\(rest): \(supply.advice)")
        }
        steps = found
        return shortages
    }

    /// Few: each change is a message to all controllers.
    private static let steps = [1.0, 2, 5, 10, 20, 50]
}
