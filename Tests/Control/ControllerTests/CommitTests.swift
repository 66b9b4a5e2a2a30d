import Domain
import Foundation
import OperatorAPI
import Ports
import Testing

@testable import Controller

/// Decisions that are made while the store is busy are stored together.
@Suite struct CommitTests {
    /// Ten concurrent commands, to a store that limits the records in one transaction.
    private func order(atMost most: Int) async throws -> (orders: Int, largest: Int) {
        let bench = ControllerBench()
        try await bench.run {
            try await bench.waitUntilItLeads()
            bench.store.refuseAppends(beyond: most)
            let command = OperatorCommand.freeze(application: nil, reason: "storm", duration: nil)
            let body = try OperatorJSON.body(of: OperatorCall(command))
            let requests = (0..<10).map { _ in bench.gateway.ask(body, at: bench.time.now.instant) }
            try await bench.wait(
                until: { requests.allSatisfy { bench.gateway.answer(to: $0) != nil } },
                "not all are answered"
            )
            for request in requests {
                let answer = Data(bench.gateway.answer(to: request) ?? [])
                #expect(try JSONDecoder().decode(OperatorAnswer.self, from: answer).outcome == .done)
            }
        }
        let frozen = bench.memory.journal.count { if case .freeze = $0.event { true } else { false } }
        return (frozen, bench.store.largestAppend)
    }

    @Test func concurrentDecisionsAreStoredOnceInOneTransaction() async throws {
        let (requests, largest) = try await order(atMost: .max)
        #expect(requests == 10 && largest > 1, "\(largest) at once")
    }

    @Test func oversizedBatchIsSplitAcrossTransactions() async throws {
        let (requests, largest) = try await order(atMost: 1)
        #expect(requests == 10 && largest == 1)
    }
}
