import ArgumentParser
import Domain
import Ports
import Simulation

/// Runs simulated clusters from seeds, and reports broken rules.
@main struct Simulate: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "holdfast-simulate",
        abstract: "Tests the safety contract on simulated clusters, one for each seed.",
        discussion: """
            Each seed defines a cluster and its faults. Equal seeds give equal runs on every machine. \
            The exit status is 0 when no rule was broken.
            """,
        version: ProgramVersion.text
    )

    @Option(name: .customLong("seed"), help: "The first seed. (default: 1; with --bug, one that exposes it)")
    var firstSeed: UInt64?
    @Option(help: "How many seeds; with --minutes, the maximum.") var seeds: UInt64?
    @Option(help: "How many minutes to run.") var minutes: Int?
    @Option(help: "How many seeds or cases run at the same time.") var jobs = 1
    @Option(help: "How many simulated seconds faults occur.") var span: Int = 60
    @Option(help: "Only clusters of this many controllers and agents, and one application, such as 3x6.") var cluster:
        ClusterSize?
    @Option(help: "Only these faults of the first seed, by number, such as 1,4,7.") var only: String?
    @Flag(help: "Print every event of the first seed, the scenario or the case.") var trace = false
    @Option(help: "Run one scenario instead: its file or its name.") var scenario: String?
    @Option(help: "Leave out one clause of the contract, to see whether the tests notice.") var bug: String?
    @Flag(help: "With --bug: the same faults, but keep the clause; no violation may be found then.") var control =
        false
    @Flag(help: "List the clauses that can be left out.") var listBugs = false
    @Option(help: "The folder of the scenarios.") var scenarios = "Tests/Testing/SimulationTests/Scenarios"
    @Option(help: "Test the diagnosis instead: all, singles, list, or a case such as agent/a1:stopped+region/c:down.")
    var failures: String?

    private var seed: UInt64 { firstSeed ?? 1 }

    func validate() throws {
        guard let cluster, !cluster.isEverDrawn else { return }
        throw ValidationError("no seed draws \(cluster.controllers) controllers and \(cluster.agents) agents")
    }

    func run() throws {
        if listBugs { return PlantedBug.allCases.forEach { print($0.rawValue) } }
        if let bug { return try Hunt(bug, isControl: control).run(from: firstSeed, seeds: seeds ?? 1, isTraced: trace) }
        if let failures { return try FailureCampaign(failures).run(jobs: max(1, jobs), isTraced: trace) }
        if let scenario {
            guard try ScenarioFile(scenario, in: scenarios).play(isTraced: trace) else { throw ExitCode.failure }
            return
        }
        if trace || only != nil { return try runOne() }
        let campaign = Campaign(
            first: seed,
            count: seeds ?? (minutes == nil ? 1 : nil),
            limit: minutes.map { .seconds($0 * 60) },
            span: .seconds(span),
            size: cluster
        )
        campaign.run(jobs: max(1, jobs))
        if campaign.failures > 0 { throw ExitCode.failure }
    }

    private func runOne() throws {
        let run = SeededRun(seed: seed, span: .seconds(span), only: try kept())
        let report = run.run(onEvent: Trace.printer(if: trace))
        print("fingerprint \(report.fingerprint)")
        guard let violation = report.violation else { return print("no rule was broken") }
        print("seed \(seed): \(violation)")
        throw ExitCode.failure
    }

    private func kept() throws -> [Int]? {
        guard let only else { return nil }
        return try only.split(separator: ",").map { text in
            guard let number = Int(text) else {
                throw ValidationError("--only: \(text) is not a number; write for example --only 1,4,7")
            }
            return number
        }
    }
}

/// Everything that happens in a run, a line each.
enum Trace {
    /// - Returns: what prints every event; `nil` when nothing is to be printed.
    static func printer(if isWanted: Bool) -> ((Duration, WorldEvent) -> Void)? {
        guard isWanted else { return nil }
        return { time, event in
            if case .written = event { return }
            print("\(time.text)  \(event)")
        }
    }
}
