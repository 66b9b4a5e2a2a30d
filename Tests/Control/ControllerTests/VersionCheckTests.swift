import Domain
import Foundation
import OperatorAPI
import Ports
import TestSupport
import Testing

@testable import Controller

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

    @Test func controllerDoesNotLeadWhileAnOlderMemberIsOnline() async throws {
        let bench = ControllerBench(members: ["c1", "c2", "c3"])
        let older = try await bench.memory.register("c2", at: ControllerPlace(region: "b", address: "c2:7420")).process
        let publication = Publication(number: 1, opinions: [], journalKinds: JournalKinds.newest - 1)
        try await bench.memory.publish(publication, by: older)
        try await bench.run {
            let end = bench.time.now.instant + .seconds(3)
            try await bench.wait(until: { bench.time.now.instant >= end }, "time does not pass")
            #expect(await bench.controller.term == nil)
            try await bench.memory.publish(Publication(number: 2, opinions: []), by: older)
            try await bench.waitUntilItLeads()
        }
    }

    /// Journals of 0.1.0 have the fingerprints of these texts.
    @Test func fingerprintsOfIdempotencyKeysKeepTheirStoredForm() throws {
        var run = RunRequest("job", application: "shop", reason: "r", dryRun: false)
        let plain = #"{"run":{"_0":"job","application":"shop","dryRun":false,"reason":"r"}}"#
        #expect(try OperatorJSON.fingerprint(of: run.command) == String(plain.fingerprint, radix: 16))
        run.restoreOnly = true
        #expect(try OperatorJSON.fingerprint(of: run.command) != String(plain.fingerprint, radix: 16))
        let thaw = #"{"unfreeze":{"reason":"r"}}"#
        #expect(
            try OperatorJSON.fingerprint(of: .unfreeze(application: nil, reason: "r"))
                == String(thaw.fingerprint, radix: 16)
        )
    }
}
