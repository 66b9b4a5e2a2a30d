import Decision
import Domain
import OperatorAPI
import Testing

/// A command with an idempotency key runs once, whichever leader gets it.
@Suite struct IdempotencyKeyTests {
    private static let key = IdempotencyKey(by: "ada", text: "k", order: "promise")
    private static let promise = OperatorCommand.promise(
        text: "raise the pool",
        owner: "jane",
        due: Timestamp(milliseconds: 9_000_000_000_000),
        incident: nil,
        application: nil
    )

    @Test func theNextLeaderGivesTheFirstAnswerAndDoesNothing() throws {
        let cluster = Cluster.healthy()
        let commits = cluster.commits
        let first = try #require(cluster.ask(Self.promise, key: Self.key))
        #expect(cluster.commits == commits + 1, "order and key are one transaction")
        cluster.restartController()
        cluster.run(for: .seconds(5))
        #expect(cluster.ask(Self.promise, key: Self.key) == first && cluster.controller.cluster.actions.count == 1)
    }

    @Test func aKeyBelongsToOneRequestOfOneCaller() {
        let cluster = Cluster.healthy()
        _ = cluster.ask(Self.promise, key: Self.key)
        #expect(
            cluster.ask(Self.promise, key: IdempotencyKey(by: "ada", text: "k", order: "another"))?.refusal
                == .keyReused
        )
        #expect(
            cluster.ask(Self.promise, key: IdempotencyKey(by: "bob", text: "k", order: "promise"))?.message.hasPrefix(
                "A-2"
            )
                == true
        )
    }

    @Test func whatWasRefusedMayBeTriedAgain() {
        let cluster = Cluster.healthy()
        let unfreeze = OperatorCommand.unfreeze(application: nil, reason: "over")
        #expect(cluster.ask(unfreeze, key: Self.key)?.outcome == .usage)
        _ = cluster.ask(.freeze(application: nil, reason: "storm", duration: nil))
        #expect(cluster.ask(unfreeze, key: Self.key)?.outcome == .done && cluster.controller.cluster.freeze == nil)
    }

    @Test func aRequestThatIsStillUnderWayIsNotBegunAgain() {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: ["zone": "example.com"], records: [])]
        let cluster = Cluster.healthy(plan)
        let adoption = OperatorCommand.adoptDNS(application: "app", group: "public", override: nil, reason: "ours")
        cluster.handle(.asked(1000, by: "ada", adoption, key: Self.key))
        #expect(cluster.ask(adoption, key: Self.key)?.refusal == .keyInUse)
        cluster.run(for: .seconds(1))
        let records = cluster.journal.count
        #expect(cluster.ask(adoption, key: Self.key)?.outcome == .done && cluster.journal.count == records)
    }

    @Test func onlyALeaderCallsATokenUnknownAndOneThatIsCutOffTakesNone() {
        let cluster = Cluster.healthy()
        _ = cluster.ask(.addToken("ci", digest: "d", may: .look, lasts: .seconds(3600), reason: ""))
        func outcome(_ digest: String, after wait: Duration = .zero) -> OperatorAnswer.Outcome {
            let now = Moment(instant: cluster.now + wait, wall: cluster.wall + wait)
            let admission = cluster.controller.admission(of: .status, by: "api", may: .act, showing: digest, at: now)
            return if case .refused(let answer) = admission { answer.outcome } else { .done }
        }
        #expect(
            [outcome("d"), outcome("other"), outcome("d", after: .seconds(10))] == [.done, .refused, .noQuorumOrLeader]
        )
        cluster.handle(.leadershipLost(cluster.controller.cluster))
        #expect([outcome("d"), outcome("other")] == [.done, .noQuorumOrLeader])
    }

    @Test func aRestoreLeavesNoToken() {
        var state = ClusterState()
        let now = Timestamp(milliseconds: 1000)
        func isAdmitted() -> Bool {
            state.access.admission(of: .status, by: "api", may: .act, showing: "d", at: now) == .admitted("token/ci")
        }
        state.apply(
            .access(.tokenAdded(name: "ci", digest: "d", may: .look, until: now + .seconds(60), by: "ada", reason: "")),
            at: now
        )
        #expect(isAdmitted())
        state.apply(
            .controllers(.restored(Restoration(by: ["ada"], reason: "all was lost", floor: 1000, controllers: ["c1"]))),
            at: now
        )
        #expect(!isAdmitted())
    }
}
