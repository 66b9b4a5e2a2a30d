import Domain
import Foundation
import Ports
import Testing

@testable import StoreEtcd

/// Controllers that write at random at the same time do what they would do one after another (rule S1;
/// safety contract, 3.1): every answer, every refusal and the end are those of one state that does everything in the
/// order of etcd's revisions.
@Suite(.serialized) struct EtcdLinearisabilityTests {
    private static let members: [ControllerID] = ["c1", "c2", "c3"]

    /// Four controllers, one of them not in the set at first, and each twice: two processes of one controller are replaced
    /// by each other all the time.
    private func run(seed: UInt64, steps: Int, _ weakness: Weakness? = nil) async throws -> (EtcdHistory, String?) {
        let history = EtcdHistory()
        let server = try EtcdServer.shared.get()
        try await server.waitUntilReady()
        var violation: String?
        try await withEtcdStores(4, server.longTimeoutSettings(), controllers: Self.members) { stores in
            let start = try await stores[0].readState().state
            try await withThrowingTaskGroup(of: Void.self) { group in
                for (index, store) in stores.enumerated() {
                    for twin in 0..<2 {
                        let seed = seed &* 1000 &+ UInt64(index * 2 + twin)
                        let id = ControllerID("c\(index + 1)")
                        var controller = RandomController(store, id, history, seed: seed, weakness)
                        group.addTask { try await controller.run(steps: steps) }
                    }
                }
                try await group.waitForAll()
            }
            violation = history.violation(from: start, endingIn: try await stores[0].readState().state)
        }
        return (history, violation)
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func operationsOfSeveralControllersAreLinearisable(seed: UInt64) async throws {
        let (history, violation) = try await run(seed: seed, steps: 80)
        #expect(violation == nil, "seed \(seed)")
        #expect(history.changes > 100, "the run came to write")
        #expect(history.refusals > 10, "the rules came to refuse")
    }

    /// Each of these conditions is needed: without it the runs above would notice. Some others are needed by no rule of today,
    /// since another condition covers for them (a registration writes every application, a new set wants no open proposal).
    @Test(arguments: [
        Weakness(operation: "cast", part: .application("shop")),
        Weakness(operation: "withdraw", part: .application("shop")),
        Weakness(operation: "append", part: .application("shop")),
        Weakness(operation: "append", part: .controllers),
        Weakness(operation: "append", part: .leadership),
        Weakness(operation: "register", part: .controllers),
        Weakness(operation: "register", part: nil),
        Weakness(operation: "raise", part: .controllers),
        Weakness(operation: "take-over", part: .controllers),
        Weakness(operation: "campaign", part: .leadership),
        Weakness(operation: "campaign", part: .controllers),
        Weakness(operation: "resign", part: .leadership),
    ])
    func aConditionLeftOutIsNoticed(weakness: Weakness) async throws {
        // Many short runs find it sooner than few long ones, mostly within five.
        for seed in 1...300 as ClosedRange<UInt64> {
            do {
                guard try await run(seed: seed, steps: 25, weakness).1 == nil else { return }
            } catch let error as PortError where error.code == .damaged {
                // The store itself noticed that something went back.
                return
            }
        }
        Issue.record("\(weakness) was not noticed")
    }
}
