import ArgumentParser
import Domain
import Simulation

/// Omits one clause of the safety contract, and runs seeds until a checker detects it.
struct Hunt {
    private let bug: PlantedBug

    /// A control run injects the same faults as for the bug, but omits no clause.
    init(_ name: String, isControl: Bool) throws {
        guard let bug = PlantedBug(rawValue: name) else {
            throw ValidationError("there is no bug \(name); see --list-bugs")
        }
        guard isControl || bug.plant() else {
            throw ValidationError("this build cannot plant bugs; build it with --traits PlantedBugs")
        }
        self.bug = bug
    }

    func run(from first: UInt64?, seeds: UInt64, isTraced: Bool) throws {
        let first: UInt64 = first ?? bug.seed
        for seed in first..<(first + seeds) {
            let simulation = Simulation(
                .drawn(seed: seed, for: bug),
                faults: [],
                span: bug.span,
                onEvent: Trace.printer(if: isTraced)
            )
            guard let violation = simulation.run().violation else { continue }
            return print("\(bug.rawValue): found in seed \(seed): \(violation)")
        }
        print("\(bug.rawValue): NOT FOUND in \(seeds) seeds")
        throw ExitCode.failure
    }
}
