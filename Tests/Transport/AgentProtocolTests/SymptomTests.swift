import AgentProtocol
import Domain
import Testing

struct SymptomTests {
    private func hello(in line: some Sequence<UInt8>) throws -> AgentHello {
        guard case .agent(.hello(let hello)) = try FrameCodec().decode(Array(line)) else { throw CancellationError() }
        return hello
    }

    @Test func symptomsArriveUnchanged() throws {
        var sent = AgentHello(process: 1, version: "1", hooks: [], fences: [])
        sent.symptoms = Symptom.Impact.allCases.flatMap { impact in
            [Symptom.Subject.database("main"), .check("web", of: "shop")].map {
                Symptom($0, impact, summary: "a", evidence: ["b", "ü"])
            }
        }
        #expect(try hello(in: FrameCodec().encode(.agent(.hello(sent))).dropLast()) == sent)
    }

    @Test(arguments: [(0, 16), (100, 8), (124, 0)])
    func symptomsYieldToTheRestOfAFullHello(defects: Int, kept: Int) throws {
        var sent = AgentHello(process: 1, version: "1", hooks: [], fences: [])
        for number in 0..<defects {
            sent.hookDefects[HookName("hook-\(1000 + number)")] = String(repeating: "x", count: 512)
        }
        let (name, text) = (String(repeating: "n", count: 63), String(repeating: "\"", count: 999))
        let symptom = Symptom(
            .check(CheckID(name), of: ApplicationID(name)),
            .outage,
            summary: text,
            evidence: (0..<9).map { "\($0)\(text)" }
        )
        sent.symptoms = Array(repeating: symptom, count: Symptom.maxCount)
        let line = try FrameCodec(maxLineLength: 65_536).encode(.agent(.hello(sent))).dropLast()
        let received = try hello(in: line)
        #expect(line.count <= 65_536 && received.hookDefects.count == defects)
        #expect(received.symptoms.count == kept)
        #expect(received.symptoms.allSatisfy { $0.evidence.first == symptom.evidence.first })
    }

    @Test func badSymptomsAreSkippedAndUnknownOnesPageNoOne() throws {
        let empty = try FrameCodec().encode(.agent(.hello(AgentHello(process: 1, version: "1", hooks: [], fences: []))))
        let bad = #"{},{"queue":"q","summary":"a"},{"database":"../","summary":"a"},{"check":"c","summary":"a"}"#
        let odd = #",{"database":"main","impact":"new","new":[1],"summary":"a\nb","evidence":["\u001b[2J\u202ec"]}"#
        let field = #""hello":{"symptoms":[\#(bad)\#(String(repeating: odd, count: 300))],"#
        let line = String(decoding: empty.dropLast(), as: UTF8.self).replacing(#""hello":{"#, with: field)
        let expected = Symptom(.database("main"), .context, summary: "a b", evidence: [" [2J c"])
        #expect(try hello(in: line.utf8).symptoms == Array(repeating: expected, count: Symptom.maxCount))
    }
}
