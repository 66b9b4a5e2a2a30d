import Domain

/// How an application came to the region in which it is active.
package struct LastMoveView: Hashable, Codable, Sendable {
    package var execution: ExecutionID
    package var source: RegionID
    /// Whether a failure started it, or a person.
    package var kind: ExecutionHeader.Kind
    package var outcome: ExecutionOutcome
    package var endedAt: Timestamp

    package init(
        execution: ExecutionID,
        source: RegionID,
        kind: ExecutionHeader.Kind,
        outcome: ExecutionOutcome,
        endedAt time: Timestamp
    ) {
        self.execution = execution
        self.source = source
        self.kind = kind
        self.outcome = outcome
        endedAt = time
    }
}
