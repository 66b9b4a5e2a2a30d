import Domain

/// A run that is reproducible from a few numbers: its seed, the length of the fault phase, and which faults are kept.
package struct SeededRun: Hashable, Sendable, CustomStringConvertible {
    package var seed: UInt64
    package var span: Duration
    /// The numbers of the faults to inject, counted from 1; `nil` for all that the seed draws.
    package var only: [Int]?

    package init(seed: UInt64, span: Duration = .seconds(60), only: [Int]? = nil) {
        self.seed = seed
        self.span = span
        self.only = only
    }

    package var setting: Setting { .drawn(seed: seed) }

    /// The faults, in order of time.
    package var faults: [TimedFault] {
        var drawn = Swarm.faults(in: setting, span: span)
        if setting.changesFencing { drawn = drawn.withFencingChanges(in: setting, span: span) }
        return only.map { kept in kept.filter(drawn.indices.map { $0 + 1 }.contains).map { drawn[$0 - 1] } } ?? drawn
    }

    package func run(onEvent: ((Duration, WorldEvent) -> Void)? = nil) -> RunReport {
        Simulation(setting, faults: faults, span: span, onEvent: onEvent).run()
    }

    /// The command that repeats the run.
    package var description: String {
        let left = only.map { " --only \($0.map(String.init).joined(separator: ","))" } ?? ""
        return "holdfast-simulate --seed \(seed) --span \(span.components.seconds)\(left) --trace"
    }
}

/// The result of one run.
package struct RunReport: Sendable {
    package let seed: UInt64
    package var violation: Violation?
    package var simulated: Duration = .zero
    /// Moves of an application to another region: automatic ones, and requested ones.
    package var failovers = 0
    package var manualMoves = 0
    /// Times that a failover was wanted and a gate denied it.
    package var holds = 0
    /// Injected faults, of any kind.
    package var faults = 0
    package var situations = Situations()
    /// Customer writes that were acknowledged.
    package var writes = 0
    package var pages = 0
    /// From the death of the active region to the new epoch, in the last phase.
    package var failoverTook: Duration?
    /// Equal for equal runs.
    package private(set) var fingerprint: UInt64 = 0xCBF2_9CE4_8422_2325

    init(seed: UInt64) { self.seed = seed }

    mutating func take(_ event: WorldEvent, in world: World, at time: Duration) {
        if case .logged = event { return }
        mix(UInt64(bitPattern: time.microseconds))
        for byte in event.description.utf8 { mix(UInt64(byte)) }
        switch event {
        case .faultBegan(let fault):
            faults += 1
            situations.count(fault, in: world)
        case .notified: pages += 1
        case .journalled(let record): count(record.event)
        case .faultEnded, .stormEnded, .agentStarted, .agentEnded, .controllerStarted, .controllerEnded, .fenceOpened,
            .fenceClosed,
            .cameUp, .signOfLife, .alarmRaised, .alarmOver, .storeWentBack, .published, .voted, .votesVoid,
            .hookStarted,
            .hookSucceeded,
            .dnsRead, .dnsWritten, .dnsRefused, .asked, .answered,
            .logged,
            .written, .writesLost:
            break
        }
    }

    private mutating func count(_ event: JournalEvent) {
        guard case .failover(let event) = event else { return }
        if case .held = event { holds += 1 }
        guard case .epochCommitted(let proposal, _, _) = event else { return }
        if proposal.cause.operatorRequest == nil { failovers += 1 } else { manualMoves += 1 }
    }

    /// FNV-1a (http://www.isthe.com/chongo/tech/comp/fnv/).
    private mutating func mix(_ word: UInt64) { fingerprint = (fingerprint ^ word) &* 0x0000_0100_0000_01B3 }
}

/// Makes a run that breaks a rule smaller, for as long as the smaller one breaks the same rule.
package struct Shrinker {
    private let rule: String
    private var best: SeededRun
    /// The remaining number of runs: it bounds how long shrinking takes.
    private var triesLeft: Int

    private init(_ run: SeededRun, breaking rule: String, tries: Int) {
        self.rule = rule
        best = run
        triesLeft = tries
    }

    /// - Parameters:
    ///   - run: a run that breaks a rule.
    ///   - violation: what it breaks.
    ///   - tries: how many runs may be spent.
    /// - Returns: the smallest run found that breaks the same rule.
    package static func shrink(_ run: SeededRun, breaking violation: Violation, tries: Int = 100) -> SeededRun {
        var shrinker = Shrinker(run, breaking: violation.rule, tries: tries)
        shrinker.dropFaults()
        return shrinker.best
    }

    /// Leaves out half of the faults, then a quarter, and so on down to one at a time (Zeller's ddmin).
    private mutating func dropFaults() {
        var kept = best.only ?? Array(1...max(1, best.faults.count))
        var size = max(1, kept.count / 2)
        while triesLeft > 0 {
            var start = 0
            while start < kept.count, triesLeft > 0 {
                var fewer = kept
                fewer.removeSubrange(start..<min(start + size, kept.count))
                if stillBreaks(fewer) { kept = fewer } else { start += size }
            }
            guard size > 1 else { return }
            size /= 2
        }
    }

    private mutating func stillBreaks(_ kept: [Int]) -> Bool {
        triesLeft -= 1
        var smaller = best
        smaller.only = kept
        guard smaller.run().violation?.rule == rule else { return false }
        best = smaller
        return true
    }
}
