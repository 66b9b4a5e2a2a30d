import Domain

/// What the journal says of an application's pause and permits (safety contract, 3.9).
package struct FailOpenState: Hashable, Sendable {
    /// A permit that its agent has not released.
    struct Entry: Hashable, Sendable {
        enum Status: Hashable, Sendable {
            case granted
            /// Its agent is to go back on a lease.
            case withdrawn
            /// A hook or an operator has stopped its host. It is kept so that the agent cleans up if it returns.
            case stopped
        }

        var permit: Permit
        var status: Status
        /// The record that last changed it.
        var position: JournalPosition
        /// A proposal has ended without its release.
        var hasMissedProposal: Bool = false
    }

    /// The progress of stopping the open proposal's source without its agents.
    enum Stopping: Hashable, Sendable {
        case running(HookName, on: AgentID)
        case failed(String)
        case done
    }

    package fileprivate(set) var pause: Freeze?
    fileprivate(set) var mutedUntil: Timestamp?
    fileprivate(set) var reminderDue: Timestamp?
    fileprivate(set) var permits: [AgentID: Entry] = [:]
    fileprivate(set) var stopping: Stopping?
    /// When a permit last ceased to allow writes.
    fileprivate(set) var lastEndedAt: Timestamp?

    /// The agents whose hosts may take writes without a lease.
    var outstanding: [AgentID] { permits.filter { $0.value.status != .stopped }.keys.sorted() }

    var hasFailedProof: Bool { permits.values.contains { $0.hasMissedProposal && $0.status != .stopped } }

    func isMuted(at time: Timestamp) -> Bool { mutedUntil.map { time < $0 } ?? false }

    /// How long a pause is expected to last by default, and how often operators are reminded after that.
    static let usualPause: Duration = .seconds(4 * 3600)

    fileprivate mutating func mark(_ agent: AgentID, _ status: Entry.Status, at position: JournalPosition) {
        permits[agent]?.status = status
        permits[agent]?.position = position
    }
}

extension ApplicationState {
    /// Whether its fences should stay open without leases.
    package var failsOpen: Bool { plan.fencing == .confirmed || plan.fencing == .lease && failOpen.pause != nil }

    /// Whether a region that is cut off from the controllers stops writing.
    var failsClosed: Bool { plan.fencing == .lease && failOpen.outstanding.isEmpty }

    mutating func apply(_ event: FailOpenEvent, at time: Timestamp, _ position: JournalPosition) {
        switch event {
        case .paused(let by, let reason, let end):
            failOpen.pause = Freeze(by: by, reason: reason, since: failOpen.pause?.since ?? time, isPause: true)
            (failOpen.mutedUntil, failOpen.reminderDue) = (end, end)
        case .reminded: failOpen.reminderDue = time + FailOpenState.usualPause
        case .resumed:
            (failOpen.pause, failOpen.reminderDue) = (nil, nil)
            // A region that the maintenance has just restored does not count as healthy yet.
            failOpen.mutedUntil = failOpen.mutedUntil.map {
                min($0, time + plan.detection.recover + plan.detection.confirm)
            }
        case .issued(let agent, let permit), .found(let agent, let permit):
            failOpen.permits[agent] = FailOpenState.Entry(permit: permit, status: .granted, position: position)
        case .released(let agent): (failOpen.permits[agent], failOpen.lastEndedAt) = (nil, time)
        case .hostStopped(let agent, _, _):
            failOpen.mark(agent, .stopped, at: position)
            failOpen.lastEndedAt = time
        case .hookStarted(let hook, let agent): failOpen.stopping = .running(hook, on: agent)
        case .hookEnded(let failure?) where !isPlanted(.failedFencingHookCounts): failOpen.stopping = .failed(failure)
        case .hookEnded, .sourceStopped: failOpen.stopping = .done
        }
        withdrawUnwantedPermits(at: position)
    }

    mutating func withdrawUnwantedPermits(at position: JournalPosition) {
        guard !failsOpen else { return }
        if isPlanted(.resumeForgetsPermits) { failOpen.permits = [:] }
        for (agent, entry) in failOpen.permits where entry.status == .granted {
            failOpen.mark(agent, .withdrawn, at: position)
        }
    }
}

extension ClusterState {
    /// Whether all of these applications are in maintenance. None means all that have a plan.
    func areMuted(_ names: [ApplicationID], at time: Timestamp) -> Bool {
        let concerned: [ApplicationID] = names.isEmpty ? applications.keys : names
        return !concerned.isEmpty && concerned.allSatisfy { applications[$0]?.failOpen.isMuted(at: time) == true }
    }

    mutating func followPermits(_ event: FailoverEvent) {
        switch event {
        case .proposalOpened: applications[event.application]?.failOpen.stopping = nil
        case .proposalClosed:
            applications[event.application]?.failOpen.stopping = nil
            for agent in applications[event.application]?.failOpen.outstanding ?? [] {
                applications[event.application]?.failOpen.permits[agent]?.hasMissedProposal = true
            }
        case .epochCommitted(let proposal, _, _):
            applications[event.application]?.failOpen.stopping = nil
            let position: JournalPosition = position
            for agent in applications[event.application]?.failOpen.outstanding ?? []
            where agents[agent]?.region != proposal.target {
                applications[event.application]?.failOpen.mark(agent, .stopped, at: position)
            }
        case _: break
        }
    }
}
