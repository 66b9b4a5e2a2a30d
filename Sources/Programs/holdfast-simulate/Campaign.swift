import ArgumentParser
import Dispatch
import Domain
import Foundation
import Simulation
import Synchronization

/// Runs one seed after the other, on one or several cores, until there are no more or the time is over, and adds up the results.
final class Campaign: Sendable {
    let first: UInt64
    /// How many seeds; `nil` for as many as the time allows.
    let count: UInt64?
    let limit: Duration?
    let span: Duration
    /// Runs only clusters of this size; `nil` for all.
    let size: ClusterSize?
    private let totals = Mutex(Totals())
    private let began = ContinuousClock.now

    init(first: UInt64, count: UInt64?, limit: Duration?, span: Duration, size: ClusterSize?) {
        self.first = first
        self.count = count
        self.limit = limit
        self.span = span
        self.size = size
    }

    var failures: UInt64 { totals.withLock { $0.failures } }

    /// - Parameter jobs: how many seeds run at the same time. Each has its own simulation, so that equal seeds give
    ///   equal runs.
    func run(jobs: Int) {
        DispatchQueue.concurrentPerform(iterations: jobs) { _ in
            while let seed = nextSeed() { take(SeededRun(seed: seed, span: span)) }
        }
        printLines(totals.withLock { $0.summary(after: ContinuousClock.now - began) })
    }

    private func nextSeed() -> UInt64? {
        guard ContinuousClock.now - began < limit ?? .seconds(Int64.max / 2) else { return nil }
        return totals.withLock { totals in
            guard totals.begun < count ?? .max else { return nil }
            defer { totals.begun += 1 }
            while let size, !size.fits(seed: first + totals.begun + totals.passedOver) { totals.passedOver += 1 }
            return first + totals.begun + totals.passedOver
        }
    }

    private func take(_ run: SeededRun) {
        let report = run.run()
        totals.withLock { $0.add(report) }
        showProgress()
        guard let violation = report.violation else { return }
        printLines("seed \(run.seed): \(violation)\n  see it with: \(Shrinker.shrink(run, breaking: violation))")
    }

    private func printLines(_ lines: String) {
        totals.withLock { _ in
            print(lines)
            fflush(nil)
        }
    }

    /// Shows progress on a terminal; a pipe gets only the result.
    private func showProgress() {
        let took = ContinuousClock.now - began
        guard isatty(2) == 1, let line = totals.withLock({ $0.progress(after: took) }) else { return }
        FileHandle.standardError.write(Data("\r\(line) ".utf8))
    }
}

/// How large the clusters are that a campaign is about. Their seeds are the same as in a campaign about all sizes.
struct ClusterSize: ExpressibleByArgument {
    let controllers: Int
    let agents: Int

    init?(argument: String) {
        let numbers = argument.split(separator: "x", omittingEmptySubsequences: false).map { Int($0) }
        guard numbers.count == 2, let controllers = numbers[0], let agents = numbers[1] else { return nil }
        self.controllers = controllers
        self.agents = agents
    }

    /// Whether any of the first seeds draws this size; if none does, no seed will.
    var isEverDrawn: Bool { (1...10_000).contains { fits(seed: $0) } }

    func fits(seed: UInt64) -> Bool {
        let setting = Setting.drawn(seed: seed)
        return setting.controllerRegions.count + setting.spareRegions.count == controllers
            && setting.regions.count * setting.agentsPerRegion == agents && setting.applicationCount == 1
    }
}

/// The results of all runs of a campaign.
struct Totals {
    /// Seeds that were begun, finished or not.
    var begun: UInt64 = 0
    /// Seeds that drew a cluster of another size.
    var passedOver: UInt64 = 0
    private var finished: UInt64 = 0
    private(set) var failures: UInt64 = 0
    private var simulated = Duration.zero
    private var situations = Situations()
    private var failovers = 0
    private var manualMoves = 0
    private var holds = 0
    private var lastProgress = Duration.zero

    mutating func add(_ report: RunReport) {
        finished += 1
        if report.violation != nil { failures += 1 }
        simulated += report.simulated
        situations += report.situations
        failovers += report.failovers
        manualMoves += report.manualMoves
        holds += report.holds
    }

    /// A progress line, at most every two seconds.
    mutating func progress(after took: Duration) -> String? {
        guard took - lastProgress > .seconds(2) else { return nil }
        lastProgress = took
        return "\(finished) seeds, \(failures) failed, \(situations.total) situations, \(took.text)"
    }

    func summary(after took: Duration) -> String {
        let minutes = max(Double(took.wholeMilliseconds), 1) / 60_000
        let hours = Double(simulated.wholeMilliseconds) / 3_600_000
        func rate(_ count: Int) -> String { String(format: "%.0f", Double(count) / minutes) }
        return """
            \(finished) seeds, \(failures) failed; \(String(format: "%.1f", hours)) simulated hours
            \(situations.total) situations: \(situations.regionLosses) region losses, \(situations.partitions) partitions, \
            \(situations.crashes) crashes, \(situations.pauses) pauses
            \(failovers) failovers, \(manualMoves) manual moves, \(holds) holds
            a minute: \(String(format: "%.1f", hours / minutes)) simulated hours, \(rate(situations.total)) situations, \
            \(rate(failovers + manualMoves)) failovers and moves
            """
    }
}
