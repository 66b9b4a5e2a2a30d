/// The result of renewing an open fence.
package enum Renewal: Hashable, Sendable {
    case inTime
    /// The previous deadline had passed, so writes were refused for a while. They are allowed again.
    case afterLapse
    /// Writes may be impossible.
    case failed
}

/// The closings of a fence, within one agent process, that no move required, with details of the last one.
package struct UnplannedClosings: Hashable, Codable, Sendable {
    /// Why a fence closed.
    package enum Cause: String, Hashable, Codable, Sendable, CaseIterable {
        /// No majority of the controllers renewed the lease in time.
        case leaseExpired
        /// The agent held the lease, but the fence did not accept the renewal in time.
        case renewalFailed
        /// The wall clock jumped ahead, or the host was suspended.
        case clockJumped
        /// The lease expired while no agent ran.
        case agentDown

        /// A clause for the end of a sentence.
        package var summary: String {
            switch self {
            case .leaseExpired: "its lease was not renewed in time"
            case .renewalFailed: "the fence did not take a renewal in time"
            case .clockJumped: "its clock jumped, or its host was suspended"
            case .agentDown: "the agent was down when its lease ended"
            }
        }
    }

    /// How often it has closed since the process began.
    package var count: Int
    package var cause: Cause
    /// The epoch under which the fence had been open.
    package var epoch: Epoch
    /// How long before the report it closed.
    package var ago: Duration
    /// How long it stayed closed; `nil` while it is still closed.
    package var lasted: Duration?

    package init(count: Int, cause: Cause, epoch: Epoch, ago: Duration, lasted: Duration?) {
        self.count = count
        self.cause = cause
        self.epoch = epoch
        self.ago = ago
        self.lasted = lasted
    }
}

/// A database has committed clients' transactions while its fence was closed.
package struct FenceBreach: Hashable, Codable, Sendable {
    package var database: DatabaseName
    /// When its agent noticed it, by that host's clock. It identifies the breach.
    package var at: Timestamp
    /// What the agent has seen and done, in one line.
    package var summary: String

    package init(database: DatabaseName, at time: Timestamp, summary: String) {
        self.database = database
        at = time
        self.summary = summary
    }
}
