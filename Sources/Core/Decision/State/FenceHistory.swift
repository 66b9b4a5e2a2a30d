import Domain

/// What the journal says of one application's fences.
struct FenceHistory: Hashable, Sendable {
    /// One agent's fence.
    struct Entry: Hashable, Sendable {
        /// The last record of its unplanned closings.
        var closed: RecordedClosings?
        /// How clients can bypass the fence. Survives agent disconnects and controller restarts.
        var gap: String?
        var breach: FenceBreach?
    }

    private(set) var agents: [AgentID: Entry] = [:]
    /// All unplanned closings ever.
    private(set) var closings = 0
    private(set) var lastClosingAt: Timestamp?

    mutating func apply(_ event: FenceEvent, of agent: AgentID, at time: Timestamp) {
        switch event {
        case .closed(let record):
            agents[agent, default: Entry()].closed = record
            closings += record.times
            lastClosingAt = time
        case .gapChanged(let gap): agents[agent, default: Entry()].gap = gap
        case .breached(let breach): agents[agent, default: Entry()].breach = breach
        }
    }
}
