import Client
import Domain
import OperatorAPI
import Ports

/// The cluster as the console knows it, and how far that can be trusted.
struct PolledStatus: Sendable {
    /// `nil` if no controller has answered yet.
    var status: StatusView?
    /// Since it was asked for.
    var age = Duration.zero
    /// Why controllers do not answer.
    var failures: [String] = []

    var isStale: Bool { status == nil || age >= Self.staleAfter }
    var takesOrders: Bool { !isStale && status?.canDecide == true }

    /// live.js has the same.
    static let staleAfter = Duration.seconds(6)
}

extension StatusView {
    /// Why nothing can be decided, unless it is only that no controller leads.
    var trouble: UndecidedView? {
        undecided ?? storeSilentSince.map { UndecidedView(since: $0, reason: "the coordination store does not answer") }
    }

    fileprivate var canDecide: Bool { trouble == nil && leader != nil }

    /// Whether a controller needs long to make it. If a small one is slow to come, the controller is only far away.
    fileprivate var isLarge: Bool {
        let agents = applications.map { $0.regions.map(\.agentsExpected).reduce(0, +) }
        return applications.count > 20 || agents.contains { $0 > 1000 }
    }
}

/// Asks for the status once a second for all pages together, and only while one is open or may be opened.
///
/// It asks one controller while that one answers well, and else all at once: one that hangs in a dead region holds up no other.
actor StatusPoller {
    private struct Report {
        var status: StatusView
        var askedAt: Instant
        var address: String
        /// How long the answer took.
        var took: Duration

        /// How long its controller is left alone. One that had to work has better things to do: for as long again, and longer while
        /// pages do not get stale by it.
        var rest: Duration {
            guard status.isLarge else { return .zero }
            return max(
                min(took, PolledStatus.staleAfter),
                min(took * 5, PolledStatus.staleAfter - StatusPoller.period - took * 3)
            )
        }

        /// Its age by when its controller has answered once more, and the others after it.
        var round: Duration { max(StatusPoller.period, took + rest) + took * 2 + StatusPoller.period / 2 }
    }

    private let cluster: Cluster
    private let environment: CommandEnvironment
    /// The newest of a controller that can decide.
    private var decided: Report?
    /// Of those that have said since that they cannot, by their addresses.
    private var undecided: [String: Report] = [:]
    /// Before when a controller is not asked again.
    private var restsUntil: [String: Instant] = [:]
    private var failures: [String: String] = [:]
    private var asking: Set<String> = []
    private var waiting: [Int: AsyncStream<Void>.Continuation] = [:]
    private var waits = 0
    private var wantedAt: Instant?
    /// When it was wanted for the first time, or after a pause.
    private var resumedAt = Instant.boot

    init(_ cluster: Cluster, in environment: CommandEnvironment) {
        self.cluster = cluster
        self.environment = environment
    }

    /// It waits a moment for news, and then takes what it has.
    ///
    /// - Parameter isRenewed: asks even if it has just asked, as after an order.
    /// - Returns: what is known now.
    func sight(isRenewed: Bool = false) async -> PolledStatus {
        if isRenewed { restsUntil = [:] }
        noteWanted()
        let before = asking
        ask(trusted.map { [$0.address] } ?? addresses)
        if let limit = wait(isRenewed: isRenewed, hasAsked: asking != before) { await waitForNews(atMost: limit) }
        return present
    }

    /// How long a page waits for answers that are on their way; `nil` for not at all.
    private func wait(isRenewed: Bool, hasAsked: Bool) -> Duration? {
        guard !asking.isEmpty else { return nil }
        // A page that is opened after a pause would begin with an alarm.
        if present.isStale, now - resumedAt < Self.trustedFor { return Self.trustedFor }
        // While a slow controller thinks, readers take what it has said last, and are told its age.
        let isQuick = newest?.took ?? .zero < Self.period / 4
        return isRenewed || isQuick && (hasAsked || trusted == nil) ? Self.period / 2 : nil
    }

    /// Between pages, and before the first: a large cluster takes a second to answer, and a page should not wait for that.
    ///
    /// - Parameter isExpected: a browser is about to come.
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
        guard let report = believed else { return PolledStatus(failures: reasons) }
        return PolledStatus(status: report.status, age: age(of: report), failures: reasons)
    }

    private var newest: Report? { undecided.values.max { $0.askedAt < $1.askedAt } ?? decided }

    /// A controller that is cut off says nothing about the others, and an election is over before anyone could act on it. So the last
    /// word that all is well holds until the others could answer, and the trouble of each has lasted.
    private var believed: Report? {
        guard let decided, age(of: decided) < PolledStatus.staleAfter else { return newest }
        let hasLasted = undecided.values.allSatisfy { (lengthOfTrouble(in: $0) ?? age(of: decided)) >= Self.election }
        return hasLasted && age(of: decided) >= decided.round ? newest : decided
    }

    /// Until now; `nil` if its controller does not say when it began.
    private func lengthOfTrouble(in report: Report) -> Duration? {
        report.status.trouble.map { (report.status.at - $0.since) + age(of: report) - report.took }
    }

    private func ask(_ addresses: [String]) {
        for address in addresses where !asking.contains(address) {
            let began = now
            guard restsUntil[address].map({ $0 <= began }) ?? true else { continue }
            asking.insert(address)
            Task { take(await cluster.status(at: address), from: address, askedAt: began) }
        }
    }

    private func take(_ result: Result<StatusView, CommandFailure>, from address: String, askedAt: Instant) {
        asking.remove(address)
        var (isGood, rest) = (false, Duration.zero)
        switch result {
        case .success(let status):
            let report = Report(status: status, askedAt: askedAt, address: address, took: now - askedAt)
            (failures[address], isGood, rest) = (nil, status.canDecide, report.rest)
            if !isGood { undecided[address] = report }
            if isGood, askedAt >= decided?.askedAt ?? askedAt { decided = report }
            if let decided { undecided = undecided.filter { $0.value.askedAt > decided.askedAt } }
        case .failure(let failure):
            (failures[address], rest) = (failure.message, min(now - askedAt, PolledStatus.staleAfter))
        }
        restsUntil[address] = max(askedAt + Self.period, now + rest)
        if !isGood, address == decided?.address { ask(addresses.filter { $0 != address }) }
        if isGood || asking.isEmpty { for waiter in waiting.values { waiter.finish() } }
    }

    private func waitForNews(atMost limit: Duration) async {
        let (news, waiter) = AsyncStream<Void>.makeStream()
        waits += 1
        let number = waits
        waiting[number] = waiter
        _ = await environment.result(within: limit) { for await _ in news {} }
        waiting.removeValue(forKey: number)?.finish()
    }

    private static let period = Duration.milliseconds(900)
    private static let trustedFor = Duration.milliseconds(2500)
    private static let keptUpFor = Duration.seconds(300)
    /// Of a leader, or in the store.
    private static let election = Duration.seconds(4)
}
