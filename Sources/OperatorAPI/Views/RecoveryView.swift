import Domain

/// The duration of a recovery from the loss of a region: the expected and the longest. The time that people take is
/// left out.
package struct RecoveryView: Hashable, Codable, Sendable {
    /// A step on the longest way through the runbook.
    package struct Step: Hashable, Codable, Sendable {
        package var step: StepID
        package var takes: Duration
        /// Whether it took so long when it last succeeded; else it has never run, and this is its limit.
        package var isMeasured: Bool

        package init(step: StepID, takes: Duration, isMeasured: Bool) {
            self.step = step
            self.takes = takes
            self.isMeasured = isMeasured
        }
    }

    /// All that follows, together.
    package var expected: Duration
    /// The longest time until the loss is certain and the old side cannot write any more.
    package var detection: Duration
    /// In the order in which they run.
    package var steps: [Step]
    /// How long resolvers may remember the old address.
    package var cached: Duration
    /// An upper bound, with every try of every step.
    package var longest: Duration
    package var waitsForPeople: Bool

    package init(
        expected: Duration,
        detection: Duration,
        steps: [Step],
        cached: Duration,
        longest: Duration,
        waitsForPeople: Bool
    ) {
        self.expected = expected
        self.detection = detection
        self.steps = steps
        self.cached = cached
        self.longest = longest
        self.waitsForPeople = waitsForPeople
    }
}
