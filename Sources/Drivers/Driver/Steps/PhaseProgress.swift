import Domain

/// How far one phase of a backup or a restore is, as a line of hook output.
package struct PhaseProgress: CustomStringConvertible {
    package let description: String

    /// `done` and `total` have the same unit. The estimate assumes a constant rate.
    package init(_ phase: String, done: UInt64, of total: UInt64, after elapsed: Duration) {
        let fraction = total == 0 ? 0 : Double(done) / Double(total)
        // Below that an estimate is noise; above it the total was underestimated.
        guard (0.01..<1).contains(fraction) else {
            description = "\(phase): running for \(elapsed.rough)"
            return
        }
        let remaining = max(elapsed * ((1 - fraction) / fraction), .seconds(1))
        description = "\(phase): \(Int(fraction * 100)) %, about \(remaining.rough) remaining"
    }

    /// The pause before the next line. It grows, because the output of a hook is limited.
    package static func interval(after elapsed: Duration) -> Duration {
        min(max(elapsed / 20, .seconds(5)), .seconds(60))
    }
}
