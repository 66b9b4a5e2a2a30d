import Domain
import Foundation
import OperatorAPI
import Ports
import TestSupport
import Testing

@testable import Controller
@testable import Decision

/// What a controller does about commands and members of other releases.
struct VersionCheckTests {
    @Test(arguments: [
        #"{"status":{}}"#, #"{"call":{"command":{"agents":{}},"token":"t"}}"#,
        #"{"call":{"command":{"status":{}}},"release":"0.1.0"}"#,
    ])
    func commandThatIsTooOldGetsTheUpgradeStep(request: String) async throws {
        let bench = ControllerBench()
        try await bench.run {
            try await bench.waitUntilItLeads()
            let answer = try await bench.ask(body: Array(request.utf8))
            #expect(answer.outcome == .failed && answer.message.contains("install holdfast \(Release.current)"))
        }
    }

    @Test func olderMemberGetsTenSecondsToLeadFirst() async throws {
        let bench = ControllerBench(members: ["c1", "c2", "c3"])
        let older = try await bench.memory.register("c2", at: ControllerPlace(region: "b")).process
        let publication = Publication(number: 1, opinions: [], journalKinds: JournalKinds.required - 1)
        try await bench.memory.publish(publication, by: older)
        let start = bench.time.now.instant
        try await bench.run {
            try await bench.wait(until: { await bench.controller.term != nil }, "no one leads")
            #expect(bench.time.now.instant - start >= .seconds(10))
        }
    }

    @Test func runThatAnEarlierReleaseRecordedIsRecognisedWhenRepeated() throws {
        let plain = #"{"run":{"_0":"job","application":"shop","dryRun":false,"reason":"r"}}"#
        let stored = IdempotencyKey(by: "ada", text: "k", order: String(plain.fingerprint, radix: 16))
        var cluster = ClusterState()
        cluster.apply(.access(.orderTaken(key: stored, answer: "")), at: Timestamp(milliseconds: 0))
        var run = RunRequest("job", application: "shop", reason: "r", dryRun: false)
        #expect(try OperatorCall(run.command, key: "k").idempotencyKey(of: "ada", in: cluster) == stored)
        run.restoreOnly = true
        #expect(try OperatorCall(run.command, key: "k").idempotencyKey(of: "ada", in: cluster) != stored)
    }

    /// Journals have the fingerprint of this text, without the envelope.
    @Test func fingerprintOfAnIdempotencyKeyKeepsItsStoredForm() throws {
        let thaw = #"{"unfreeze":{"reason":"r"}}"#
        #expect(
            try OperatorJSON.fingerprint(of: .unfreeze(application: nil, reason: "r"))
                == String(thaw.fingerprint, radix: 16)
        )
    }
}
