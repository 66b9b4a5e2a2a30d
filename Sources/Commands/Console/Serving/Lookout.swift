import Domain
import OperatorAPI
import Ports

/// The cluster as the console knows it, and how far that can be trusted.
struct Sight: Sendable {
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
    fileprivate var canDecide: Bool { undecided == nil && leader != nil }
}

/// Asks for the status once a second for all pages together, and only while one is open or may be opened.
///
/// It asks one controller while that one answers well, and else all at once: one that hangs in a dead region holds up no other.
actor Lookout {
    private struct Report {
        var status: StatusView
        var askedAt: Instant
        var address: String
    }

    private let cluster: Cluster
    private let environment: CommandEnvironment
    /// The newest of a controller that can decide, and of one that cannot.
    private var decided: Report?
    private var undecided: Report?
    /// Before when a controller is not asked again.
    private var restsUntil: [String: Instant] = [:]
    private var failures: [String: String] = [:]
    private var asking: Set<String> = []
    private var waiting: [Int: AsyncStream<Void>.Continuation] = [:]
    private var waits = 0
    private var wantedAt: Instant?
    /// When it was wanted for the first time, or after a pause.
    private var resumedAt = Instant.boot
    /// How long the last answer took.
    private var took = Duration.zero

    init(_ cluster: Cluster, in environment: CommandEnvironment) {
        self.cluster = cluster
        self.environment = environment
    }

    /// It waits a moment for news, and then takes what it has.
    ///
    /// - Parameter isRenewed: asks even if it has just asked, as after an order.
    /// - Returns: what is known now.
    func sight(isRenewed: Bool = false) async -> Sight {
        if isRenewed { restsUntil = [:] }
        noteWanted()
        let (trusted, before) = (trusted, asking.count)
        ask(trusted.map { [$0.address] } ?? addresses)
        // A page that is opened after a pause would begin with an alarm.
        let isResuming = present.isStale && now - resumedAt < Self.trustedFor
        // While a slow controller thinks, readers take what it has said last, and are told its age.
        let isWorthIt = isRenewed || isResuming || took < Self.period / 4
        if isWorthIt, asking.count > before || !asking.isEmpty && (isRenewed || trusted == nil) {
            await waitForNews(atMost: isResuming ? Self.trustedFor : Self.period / 2)
        }
        if isAskingOthers { await waitForNews(atMost: Self.period / 2) }
        return present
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

    /// One has just said that nothing can be decided, and the others have yet to say whether that is so.
    private var isAskingOthers: Bool {
        guard let trusted, let undecided, !asking.isEmpty else { return false }
        return undecided.status.undecided != nil && undecided.askedAt > trusted.askedAt
    }

    private var trusted: Report? {
        decided.flatMap { age(of: $0) < Self.trustedFor && failures[$0.address] == nil ? $0 : nil }
    }

    private var now: Instant { environment.time.now.instant }

    private func age(of report: Report) -> Duration { now - report.askedAt }

    private var addresses: [String] {
        cluster.addresses + ((decided ?? undecided)?.status.controllers.compactMap(\.place?.address) ?? [])
    }

    private var present: Sight {
        let reasons = failures.sorted { $0.key < $1.key }.map(\.value)
        guard let report = believed else { return Sight(failures: reasons) }
        return Sight(status: report.status, age: age(of: report), failures: reasons)
    }

    /// A controller that is cut off says nothing about the others, and an election is over before anybody could act on it.
    private var believed: Report? {
        guard let decided, let undecided else { return decided ?? undecided }
        guard undecided.askedAt > decided.askedAt else { return decided }
        let isElection = undecided.status.undecided == nil
        let patience = isElection ? Self.election : asking.isEmpty ? .zero : Self.trustedFor
        return age(of: decided) < patience ? decided : undecided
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
        // A controller that takes long has better things to do: for as long again, and longer while pages do not get stale by it.
        let took = now - askedAt
        let rest = max(min(took, Sight.staleAfter), min(took * 5, Sight.staleAfter - Self.period - took * 3))
        restsUntil[address] = max(askedAt + Self.period, now + rest)
        var isGood = false
        switch result {
        case .success(let status):
            let report = Report(status: status, askedAt: askedAt, address: address)
            (failures[address], self.took) = (nil, took)
            isGood = status.canDecide
            if isGood, askedAt >= decided?.askedAt ?? askedAt { decided = report }
            if !isGood, askedAt >= undecided?.askedAt ?? askedAt { undecided = report }
        case .failure(let failure): failures[address] = failure.message
        }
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
    private static let election = Duration.seconds(4)
}
