import Decision
import Domain
import Ports
import Synchronization

/// Repeats the state machine's last answer to an agent whose reports wait for it (safety contract, 3.15).
///
/// It runs on the gateway's threads, reads only a report's number, and costs the same for any number of applications.
final class LeaseRenewer: Sendable {
    private struct Standing {
        var ack: ReportAck
        /// When the report arrived that the state machine answered, and when it did so.
        let arrivedAt: Instant
        let answeredAt: Instant
        /// Of its shortest grant.
        var ttl: Duration
        var renewedAt: Instant
    }

    private struct Peer {
        var latest: ReportNumber = 0
        var standing: Standing?

        /// Notes the report, and returns whether the one before it is still unanswered.
        mutating func isBehind(at report: ReportArrival) -> Bool {
            exchange(&latest, with: report.number) != standing?.ack.number ?? 0
        }

        /// Whether the report is from a successor of the process that holds the grants.
        func hasRestarted(by report: ReportArrival) -> Bool {
            guard let process = standing?.ack.process, process < report.process else { return false }
            return standing?.ack.leases.contains { $0.grant != nil } == true
        }

        mutating func renew(_ report: ReportArrival) -> ReportAck? {
            guard let last = standing, last.ack.process == report.process,
                report.time - last.arrivedAt >= last.ack.reportEvery * 1.5,
                report.time < min(last.renewedAt + last.ttl, last.answeredAt + LeaseRenewal.maxAge)
            else { return nil }
            standing?.renewedAt = report.time
            var ack: ReportAck = last.ack
            ack.number = report.number
            return ack
        }
    }

    private struct State {
        var peers: [AgentID: Peer] = [:]
        var waiting: [AgentID: Instant] = [:]
        /// The latest renewal of each standing answer, which covers the earlier ones.
        var latest: [AgentID: LeaseRenewal] = [:]
        /// Those of answers that have since been replaced.
        var replaced: [LeaseRenewal] = []
        var hasSeenRestart: Bool = false

        mutating func replace(_ standing: Standing, of agent: AgentID) {
            if let renewal = latest.removeValue(forKey: agent) { replaced.append(renewal) }
            peers[agent, default: Peer()].standing = standing
        }
    }

    private let state = Mutex(State())

    /// The answer to send at once; `nil` while the state machine keeps up.
    func answer(_ report: ReportArrival) -> ReportAck? {
        state.withLock { state in
            if state.peers[report.agent]?.hasRestarted(by: report) == true { state.hasSeenRestart = true }
            guard state.peers[report.agent, default: Peer()].isBehind(at: report) else { return nil }
            state.waiting[report.agent] = report.time
            guard !isPlanted(.grantsWaitInLine), let ack = state.peers[report.agent]?.renew(report) else { return nil }
            state.latest[report.agent] = LeaseRenewal(agent: report.agent, ack: ack, at: report.time)
            return ack
        }
    }

    /// Takes the state machine's answer to a report as the one to repeat.
    func adopt(_ answer: ReportAck, to report: ReceivedMessage, at now: Instant) {
        var ack: ReportAck = answer
        ack.leases.removeAll { $0.openProposal != nil }
        let standing = Standing(
            ack: ack,
            arrivedAt: report.time,
            answeredAt: now,
            ttl: ack.shortestGrant,
            renewedAt: now
        )
        state.withLock { $0.replace(standing, of: report.agent) }
    }

    /// Adds a second answer to the same report, which concerns only some applications. A fence that it opens must be
    /// renewed like the others.
    func amend(with update: ReportAck, for agent: AgentID) {
        // An update for an overdue report has no grant, which must not end the renewals.
        let granted: [LeaseAnswer] = update.leases.filter { $0.grant != nil && $0.openProposal == nil }
        let updated = Set(granted.map(\.application))
        state.withLock { state in
            guard var standing = state.peers[agent]?.standing, standing.ack.process == update.process else { return }
            standing.ack.leases.removeAll { updated.contains($0.application) }
            standing.ack.leases += granted
            standing.ttl = standing.ack.shortestGrant
            state.replace(standing, of: agent)
        }
    }

    /// The agents whose reports have begun to queue since the last call, with the arrival of the latest.
    func takeWaiting() -> [AgentID: Instant] { state.withLock { exchange(&$0.waiting, with: [:]) } }

    /// Whether a guardian has restarted since the last call. Only the state machine may grant to the new process, whose
    /// inherited leases are running out.
    func takeRestart() -> Bool { state.withLock { exchange(&$0.hasSeenRestart, with: false) } }

    /// The renewals that the state machine must record before the event. In the same step, it stops renewing whatever
    /// the event may lead to a vote on, so that no grant is missing from the ledger when a vote is decided.
    func takeRenewals(before event: ControllerMachine.Event) -> [LeaseRenewal] {
        state.withLock { state in
            switch event {
            case .snapshotChanged(let snapshot):
                for index in Array(state.peers.indices) { state.peers.values[index].standing?.ack.follow(snapshot) }
            case .stopRequested: state.peers = [:]
            default: break
            }
            guard !state.latest.isEmpty || !state.replaced.isEmpty else { return [] }
            defer { (state.latest, state.replaced) = ([:], []) }
            return state.replaced + state.latest.values.sorted { $0.agent < $1.agent }
        }
    }
}

extension ReportAck {
    fileprivate var shortestGrant: Duration {
        leases.reduce(LeaseRenewal.maxAge) { min($0, $1.grant?.terms.ttl ?? $0) }
    }

    /// Drops the applications that are moving or have moved. Grants carry the newest controller set (rule 7).
    fileprivate mutating func follow(_ snapshot: CoordinationSnapshot) {
        leases.removeAll { answer in
            guard let stored = snapshot.applications[answer.application] else { return true }
            return stored.openProposal != nil || stored.assignment.epoch != answer.assignment.epoch
        }
        for index in leases.indices {
            guard let known = leases[index].grant?.controllerSet.version, known < snapshot.controllerSet.version else {
                continue
            }
            leases[index].grant?.controllerSet = snapshot.controllerSet
        }
    }
}
