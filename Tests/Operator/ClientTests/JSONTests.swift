import Domain
import Foundation
import Testing

@testable import Client
@testable import OperatorFixtures

/// The keys of `--output json`: those of the types' own encoding, and what stands beside them.
struct JSONTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let value: any Encodable & Sendable
        let json: String

        init(_ value: any Encodable & Sendable, _ json: String) {
            self.value = value
            self.json = json
        }

        var testDescription: String { json }
    }

    static let cases = [
        Case(
            LossEstimate(loss: .milliseconds(3303), gapBytes: 4096, sampleAge: .zero),
            #"{"gapBytes":4096,"loss":"3s303ms","loss_seconds":3.303,"sampleAge":"0s","sampleAge_seconds":0}"#
        ),
        Case(Objectives(rpo: .seconds(900)), #"{"rpo":"15m","rpo_seconds":900}"#),
        Case(
            Denial(.dataLoss, "22m"),
            #"{"code":"loss-exceeds-rpo","gate":"dataLoss","gate_name":"data-loss","reason":"22m"}"#
        ),
        Case(
            Samples.record(1, .question(.asked(question))),
            #"{"at":"2026-11-23T08:11:43.250Z","controller":"a","event":{"question":{"asked":{"_0":\#(asked),"#
                + #"\#(asked.dropFirst().dropLast())}}},"event_kind":"question.asked","position":1,"term":17}"#
        ),
        Case(
            IncidentEvent.opened(id: "INC-1", subject: .dns("public", "printapp"), title: "drift"),
            #"{"opened":{"id":"INC-1","subject":{"dns":{"_0":"public","_1":"printapp","application":"printapp","#
                + #""group":"public"}},"subject_kind":"dns","title":"drift"}}"#
        ),
        Case(
            IncidentEvent.opened(id: "INC-1", subject: .quorum, title: "no leader"),
            #"{"opened":{"id":"INC-1","subject":{"quorum":{}},"subject_kind":"quorum","title":"no leader"}}"#
        ),
        // A user-chosen name is never mistaken for a duration or an enum.
        Case(
            PlannedRegion(id: "5s", role: .standby, endpoints: ["_0": "5s", "took": "5s"]),
            #"{"endpoints":{"_0":"5s","took":"5s"},"id":"5s","role":"standby"}"#
        ),
        Case(
            Action(uses: "http", with: ["headers": .table(["gate": "dataLoss"]), "timeout": "5s", "tries": 2]),
            #"{"uses":"http","with":{"headers":{"gate":"dataLoss"},"timeout":"5s","tries":2}}"#
        ),
    ]

    private static let question = Question(
        id: "Q-1",
        application: "printapp",
        subject: .step("printapp-1", "ask"),
        text: "promote?",
        incident: nil
    )
    private static let asked =
        #"{"application":"printapp","id":"Q-1","subject":{"step":{"_0":"printapp-1","_1":"ask","#
        + #""execution":"printapp-1","step":"ask"}},"subject_kind":"step","text":"promote?"}"#

    @Test(arguments: cases)
    func valuesHaveTheirOldKeysAndNewOnes(_ example: Case) throws {
        #expect(try JSONText.line(of: example.value) == example.json)
    }

    /// A program that goes by the keys of earlier releases finds all of them, with their values.
    @Test func everyViewIsReadBackByItsOldKeys() throws {
        func isReadBack<View: Codable & Equatable>(_ view: View) throws -> Bool {
            try JSONDecoder().decode(View.self, from: Data(JSONText.text(of: view).utf8)) == view
        }
        #expect(try isReadBack(Samples.duringIncident))
        #expect(try isReadBack(Samples.agents))
        #expect(try isReadBack(Samples.objectives))
        #expect(try isReadBack(Samples.objectivesHistory))
        #expect(try isReadBack(Samples.drills))
        #expect(try isReadBack(Samples.plan))
        #expect(try isReadBack([Samples.record(1, .failover(.proposalOpened(Samples.proposal)))]))
    }
}
