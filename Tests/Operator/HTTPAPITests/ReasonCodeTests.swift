import Domain
import Foundation
import OperatorAPI
import TestSupport
import Testing

@testable import HTTPAPI

struct ReasonCodeTests {
    /// `REWRITE=1` adds new codes to the table, but never drops a published one.
    @Test func guideListsEveryCodeAndNoneIsWithdrawn() throws {
        let guide = Golden(in: "deploy/guide")
        let page = try String(contentsOf: guide.folder.appending(path: "reference/reason-codes.md"), encoding: .utf8)
        let published = page.matches(of: /\n\| `([^`]+)`/).map { String($0.1) }
        try #require(published.filter { ReasonCode(rawValue: $0) == nil } == [], "scripts rely on these codes")
        let rows = try ReasonCode.allCases.map { code in
            ["`\(code.rawValue)`", try #require(DocComments.text(at: "ReasonCode/\(code.rawValue)"))]
        }
        try guide.check(table: ["code", "meaning"], rows, in: "reference/reason-codes.md")
    }

    @Test func guideListsEveryFindingAndWhatItBlocks() throws {
        let (guide, page) = (Golden(in: "deploy/guide"), "reference/findings.md")
        let effects: [(RecoveryOperation, String, blocked: String)] = [
            (.ready, "`holdfast ready`", "fails"), (.drill, "drill", "fails"),
            (.plannedMove, "planned move", "refused"),
            (.restore, "restore", "refused"), (.failover, "failover", "held"),
        ]
        let table = try Consequence.allCases.map { consequence in
            ["`\(consequence.rawValue)`", try #require(DocComments.text(at: "Consequence/\(consequence.rawValue)"))]
                + effects.map { consequence.blocks($0.0) ? "**\($0.blocked)**" : "goes on" }
        }
        try guide.check(table: ["consequence", "meaning"] + effects.map(\.1), table, in: page)
        let codes = try RecoveryFinding.Code.allCases.map { code in
            let meaning = try #require(DocComments.text(at: "RecoveryFinding.Code/\(code.rawValue)"))
            return ["`\(code.rawValue)`", "`\(code.consequence.rawValue)`", meaning]
        }
        try guide.check(table: ["code", "consequence", "meaning"], codes, in: page)
    }

    @Test(
        arguments: [("", nil), (#""code":"frozen","#, .frozen), (#""code":"from-2030","#, .other)]
            as [(String, ReasonCode?)]
    )
    func earlierAndLaterReleasesAreDecoded(field: String, code: ReasonCode?) throws {
        let json = Data(#"{\#(field)"gate":"freeze","reason":"x"}"#.utf8)
        #expect(try JSONDecoder().decode(Denial.self, from: json).code == code)
        #expect(try JSONDecoder().decode(ReadinessView.Obstacle.self, from: json).code == code)
    }
}
