import Domain

/// When an outage began, as far as the verdicts on it say (safety contract, 3.13).
package struct OutageStart: Hashable, Sendable {
    package private(set) var firstSymptom: Timestamp
    /// When the region was last known to serve, if the outage may have begun unobserved since then.
    private(set) var lastHealthy: Timestamp?

    package init(firstSymptom: Timestamp, lastHealthy: Timestamp?) {
        self.firstSymptom = firstSymptom
        self.lastHealthy = lastHealthy.flatMap { $0 < firstSymptom ? $0 : nil }
    }

    /// A change of verdict with no healthy period in between is the same outage. Only its first verdict says whether
    /// the start was observed: a later one may come from a leader that knows less.
    package func continuing(_ earlier: OutageStart?) -> OutageStart {
        guard let earlier else { return self }
        return OutageStart(firstSymptom: min(firstSymptom, earlier.firstSymptom), lastHealthy: earlier.lastHealthy)
    }
}
