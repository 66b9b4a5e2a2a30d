import ArgumentParser
import Dispatch
import Foundation
import Simulation
import Synchronization

/// Runs node failures, and reports wrong diagnoses and remedies.
struct FailureCampaign {
    private let selection: String

    /// - Parameter selection: the value of `--failures`.
    init(_ selection: String) { self.selection = selection }

    func run(jobs: Int, isTraced: Bool) throws {
        guard !FailureCase.singles.isEmpty else {
            print("the cluster does not become ready without any failure")
            throw ExitCode.failure
        }
        switch selection {
        case "list": for failure in FailureCase.singles { print(failure) }
        case "singles": try run(FailureCase.singles, jobs: jobs)
        case "all": try run(FailureCase.singles + FailureCase.pairs, jobs: jobs)
        case _:
            guard let failure = FailureCase.named(selection) else {
                throw ValidationError(
                    "--failures: there is no case \(selection); name one from --failures list, or join two with +"
                )
            }
            let report: FailureReport = failure.run(awaitingLatePages: true, onEvent: Trace.printer(if: isTraced))
            print(report.transcript.joined(separator: "\n"))
            if !report.findings.isEmpty { throw ExitCode.failure }
        }
    }

    private func run(_ cases: [FailureCase], jobs: Int) throws {
        let failures: Mutex<Int> = Mutex(0)
        DispatchQueue.concurrentPerform(iterations: min(jobs, cases.count)) { job in
            for index in stride(from: job, to: cases.count, by: jobs) {
                let findings: [String] = cases[index].run(awaitingLatePages: true).findings
                guard !findings.isEmpty else { continue }
                failures.withLock { count in
                    count += 1
                    for finding in findings { print("\(cases[index]): \(finding)") }
                    fflush(nil)
                }
            }
        }
        let count: Int = failures.withLock { $0 }
        print(
            "\(cases.count) cases, \(count) failed\(count == 0 ? "" : "; see one with: holdfast-simulate --failures CASE")"
        )
        if count > 0 { throw ExitCode.failure }
    }
}
