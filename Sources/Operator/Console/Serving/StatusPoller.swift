import Client
import Domain
import OperatorAPI
import Ports

/// The console's latest status of the cluster, and how fresh it is.
struct PolledStatus: Sendable {
    /// `nil` if no controller has answered yet.
    var status: StatusView?
    /// Measured from when the request was sent.
    var age = Duration.zero
    /// Why controllers do not answer.
    var failures: [String] = []

    var isStale: Bool { status == nil || age >= Self.staleAfter }
    var acceptsActions: Bool { !isStale && status?.canDecide == true }

    /// live.js uses the same value.
    static let staleAfter = Duration.seconds(6)
}

extension StatusView {
    /// Why no decisions are possible, unless the only cause is that there is no leader.
    var outage: UndecidedView? {
        undecided ?? storeSilentSince.map { UndecidedView(since: $0, reason: "the coordination store does not answer") }
    }

    fileprivate var canDecide: Bool { outage == nil && leader != nil }

    /// Whether the status is expensive to compute. If a small one arrives slowly, the controller is merely far away.
    fileprivate var isLarge: Bool {
        let agents = applications.map { $0.regions.map(\.agentsExpected).reduce(0, +) }
        return applications.count > 20 || agents.contains { $0 > 1000 }
    }
}

/// Polls the status once a second for all pages, and only while a page is open or about to be opened.
///
/// It polls one controller while that one is healthy, and otherwise all in parallel, so that one hanging in a failed
/// region delays no other.
actor StatusPoller {
    private struct Report {
        var status: StatusView
        var askedAt: Instant
        var address: String
        /// How long the answer took.
        var took: Duration

        /// The back-off before its controller is polled again. A busy controller gets at least as long as the response
        /// took, and longer if pages do not go stale as a result.
        var backoff: Duration {
            guard status.isLarge else { return .zero }
            return max(
                min(took, PolledStatus.staleAfter),
                min(took * 5, PolledStatus.staleAfter - StatusPoller.period - took * 3)
            )
        }

        /// The age it will have once its controller, and then the others, have responded again.
        var round: Duration { max(StatusPoller.period, took + backoff) + took * 2 + StatusPoller.period / 2 }
    }

    private let cluster: Cluster
    private let environment: CommandEnvironment
    /// The latest report from a controller that can make decisions.
    private var decided: Report?
    /// Later reports from controllers that cannot, by address.
    private var undecided: [String: Report] = [:]
    /// The earliest time at which each controller is polled again.
    private var backoffUntil: [String: Instant] = [:]
    private var failures: [String: String] = [:]
    private var asking: Set<String> = []
    private var waiting: [Int: AsyncStream<Void>.Continuation] = [:]
    private var waits = 0
    private var wantedAt: Instant?
    /// When the status was first requested, or requested again after a pause.
    private var resumedAt = Instant.boot

    init(_ cluster: Cluster, in environment: CommandEnvironment) {
        self.cluster = cluster
        self.environment = environment
    }

    /// Waits briefly for an update, then returns the latest status.
    ///
    /// - Parameter isRenewed: forces a poll despite the back-off, as after an action.
    /// - Returns: what is known now.
    func latest(isRenewed: Bool = false) async -> PolledStatus {
        if isRenewed { backoffUntil = [:] }
        noteWanted()
        let before = asking
        ask(trusted.map { [$0.address] } ?? addresses)
        if let limit = wait(isRenewed: isRenewed, hasAsked: asking != before) { await waitForUpdate(atMost: limit) }
        return present
    }

    /// How long a page waits for in-flight responses; `nil` for no wait.
    private func wait(isRenewed: Bool, hasAsked: Bool) -> Duration? {
        guard !asking.isEmpty else { return nil }
        // Otherwise a page opened after a pause would start with an alert.
        if present.isStale, now - resumedAt < Self.trustedFor { return Self.trustedFor }
        // While a slow controller is working, pages get its previous response along with its age.
        let isQuick = newest?.took ?? .zero < Self.period / 4
        return isRenewed || isQuick && (hasAsked || trusted == nil) ? Self.period / 2 : nil
    }

    /// Polls between page loads and before the first, because a large cluster takes a second to respond and a page
    /// should not wait for that.
    ///
    /// - Parameter isExpected: whether a browser is about to connect.
    func keepUp(isExpected: Bool) {
        if isExpected { noteWanted() }
        guard let wantedAt, now - wantedAt < Self.keptUpFor, trusted == nil else { return }
        ask(decided.flatMap { failures[$0.address] == nil && !present.isStale ? [$0.address] : nil } ?? addresses)
    }

    private func noteWanted() {
        if wantedAt.map({ now - $0 >= Self.keptUpFor }) ?? true { resumedAt = now }
        wantedAt = now
    }

    private var trusted: Report? {
        decided.flatMap { age(of: $0) < Self.trustedFor && failures[$0.address] == nil ? $0 : nil }
    }

    private var now: Instant { environment.time.now.instant }

    private func age(of report: Report) -> Duration { now - report.askedAt }

    private var addresses: [String] {
        cluster.addresses + ((decided ?? newest)?.status.controllers.compactMap(\.place?.address) ?? [])
    }

    private var present: PolledStatus {
        let reasons = failures.sorted { $0.key < $1.key }.map(\.value)
        guard let report = effective else { return PolledStatus(failures: reasons) }
        return PolledStatus(status: report.status, age: age(of: report), failures: reasons)
    }

    private var newest: Report? { undecided.values.max { $0.askedAt < $1.askedAt } ?? decided }

    /// A partitioned controller proves nothing about the others, and an election ends before anyone could react. So the
    /// last healthy report holds until the others have had time to respond, and each one's fault has persisted.
    private var effective: Report? {
        guard let decided, age(of: decided) < PolledStatus.staleAfter else { return newest }
        let hasLasted = undecided.values.allSatisfy { (outageDuration(in: $0) ?? age(of: decided)) >= Self.election }
        return hasLasted && age(of: decided) >= decided.round ? newest : decided
    }

    /// How long the fault has lasted; `nil` if the controller does not report when it began.
    private func outageDuration(in report: Report) -> Duration? {
        report.status.outage.map { (report.status.at - $0.since) + age(of: report) - report.took }
    }

    private func ask(_ addresses: [String]) {
        for address in addresses where !asking.contains(address) {
            let began = now
            guard backoffUntil[address].map({ $0 <= began }) ?? true else { continue }
            asking.insert(address)
            Task { take(await cluster.status(at: address), from: address, askedAt: began) }
        }
    }

    private func take(_ result: Result<StatusView, CommandFailure>, from address: String, askedAt: Instant) {
        asking.remove(address)
        var (isGood, backoff) = (false, Duration.zero)
        switch result {
        case .success(let status):
            let report = Report(status: status, askedAt: askedAt, address: address, took: now - askedAt)
            (failures[address], isGood, backoff) = (nil, status.canDecide, report.backoff)
            if !isGood { undecided[address] = report }
            if isGood, askedAt >= decided?.askedAt ?? askedAt { decided = report }
            if let decided { undecided = undecided.filter { $0.value.askedAt > decided.askedAt } }
        case .failure(let failure):
            (failures[address], backoff) = (failure.message, min(now - askedAt, PolledStatus.staleAfter))
        }
        backoffUntil[address] = max(askedAt + Self.period, now + backoff)
        if !isGood, address == decided?.address { ask(addresses.filter { $0 != address }) }
        if isGood || asking.isEmpty { for waiter in waiting.values { waiter.finish() } }
    }

    private func waitForUpdate(atMost limit: Duration) async {
        let (updates, waiter) = AsyncStream<Void>.makeStream()
        waits += 1
        let number = waits
        waiting[number] = waiter
        _ = await environment.result(within: limit) { for await _ in updates {} }
        waiting.removeValue(forKey: number)?.finish()
    }

    private static let period = Duration.milliseconds(900)
    private static let trustedFor = Duration.milliseconds(2500)
    private static let keptUpFor = Duration.seconds(300)
    /// The duration of a leader election, among the controllers or in the store.
    private static let election = Duration.seconds(4)
}
