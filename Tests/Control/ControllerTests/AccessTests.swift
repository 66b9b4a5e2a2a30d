import Domain
import Foundation
import OperatorAPI
import Ports
import TestSupport
import Testing

@testable import Controller

/// No one does more than their certificate and their token allow, and a command with an idempotency key runs once.
@Suite struct AccessTests {
    private static let freeze = OperatorCommand.freeze(application: nil, reason: "storm", duration: nil)

    private static func add(_ name: TokenName, _ role: OperatorRole, for lasts: Duration = .seconds(3600))
        -> OperatorCommand
    {
        .addToken(name, digest: "digest of \(name)", may: role, lasts: lasts, reason: "test")
    }

    /// Each takes another way through the controller, and needs the role that stands beside it.
    private static let commands: [(OperatorCommand, OperatorRole)] = [
        (.status, .look), (.incidents(includeResolved: true), .look), (.journal(after: 0, limit: 1), .look),
        (.backup(after: 0), .look),
        (.move(MoveRequest(kind: .failover, application: "shop", target: nil, reason: "x", dryRun: true)), .look),
        (RunRequest("rollback", application: "shop", reason: "x", dryRun: true).command, .look),
        (.answer("Q-1", isApproved: true, reason: "x"), .answer), (.note("INC-1", text: "x"), .answer),
        (.move(MoveRequest(kind: .failover, application: "shop", target: nil, reason: "x")), .act),
        (RunRequest("rollback", application: "shop", reason: "x", dryRun: false).command, .act),
        (.skip("shop-1", step: "dns", reason: "x"), .act),
        (.applyPlan(source: "", fileName: "", reason: "x", dryRun: true), .act),
        (.testChannel("pager", application: nil), .act),
        (freeze, .act), (add("more", .look, for: .seconds(1)), .act),
    ]

    @Test(arguments: OperatorRole.allCases, [nil] + OperatorRole.allCases.map(Optional.some))
    func theSmallerOfBothRolesCounts(certificate: OperatorRole, token: OperatorRole?) async throws {
        let bench = ControllerBench()
        try await bench.run {
            try await bench.waitUntilItLeads()
            if let token { #expect(try await bench.ask(Self.add("ci", token)).outcome == .done) }
            let ranks: [OperatorRole] = [.look, .answer, .act]
            let allowed = [certificate, token ?? .act].map { role in Set(ranks.prefix { $0 != role } + [role]) }
            for (command, needed) in Self.commands {
                let before = bench.memory.journal.count
                let answer = try await bench.ask(command, may: certificate, token: token.map { _ in "ci" })
                let isAllowed = allowed.allSatisfy { $0.contains(needed) }
                #expect(answer.refusal == (isAllowed ? nil : .role), "\(command)")
                #expect(isAllowed || answer.body == nil && bench.memory.journal.count == before)
            }
        }
    }

    @Test func tokenIsValidUntilItExpiresOrIsRemoved() async throws {
        let bench = ControllerBench()
        try await bench.run {
            try await bench.waitUntilItLeads()
            #expect(try await bench.ask(.status, token: "ci").refusal == .token)
            for name in ["ci", "brief"] as [TokenName] {
                _ = try await bench.ask(Self.add(name, .act, for: .seconds(name == "ci" ? 3600 : 2)))
            }
            #expect(try await bench.ask(Self.add("ci", .act)).outcome == .refused, "a name is one token")
            #expect(try await bench.ask(Self.freeze, token: "ci").outcome == .done)
            #expect(bench.memory.journal.last?.event.author == "token/ci")
            #expect(
                try await bench.ask(.status, token: "digest of ci").refusal == .token,
                "what the journal has is no token"
            )
            #expect(try await bench.ask(Self.add("longer", .look), token: "brief").refusal == .role)
            let end = bench.time.now.instant + .seconds(2)
            try await bench.wait(until: { bench.time.now.instant >= end }, "time stands still")
            #expect(try await bench.ask(.status, token: "brief").message.contains("expired at"))
            #expect(try await bench.ask(.removeToken("ci", reason: "test")).outcome == .done)
            #expect(try await bench.ask(.status, token: "ci").refusal == .token)
        }
    }

    @Test func aKeyWhoseCommitHasFailedIsNotTaken() async throws {
        let bench = ControllerBench()
        try await bench.run {
            try await bench.waitUntilItLeads()
            bench.memory.fail(next: .append, with: .unavailable)
            #expect(try await bench.ask(Self.freeze, key: "k").outcome == .noQuorumOrLeader)
            try await bench.wait(until: { await bench.controller.term != nil }, "it never leads again")
            for _ in 1...2 { #expect(try await bench.ask(Self.freeze, key: "k").outcome == .done) }
            #expect(bench.memory.journal.count { if case .freeze = $0.event { true } else { false } } == 1)
        }
    }
}
