import Domain
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Reports

/// U+0600 joins the next code point into one `Character`, and U+0301 the one before it. Other programs read them one by one.
struct DocumentEscapingTests {
    @Test(
        arguments: [
            (.paragraph([.text("\u{600}<b>\u{301}")]), "\u{600}\\<b\\>\u{301}"),
            (.paragraph([.code("\u{600}`<b>`\u{301}")]), "``\u{600}`<b>`\u{301}``"),
            (.paragraph([.code("`\u{301}a")]), "`` `\u{301}a ``"),
            (.table(["a"], rows: [[[.code("\u{600}|")]]]), "`\u{600}\\|`"),
            (.printed(["```\u{301}"]), "````text"),
        ] as [(Document.Block, String)]
    )
    func markupBesideCombiningMarksStaysTextInMarkdown(block: Document.Block, expected: String) {
        let markdown = Document(title: "t", blocks: [block]).markdown
        #expect(Array(markdown.utf8).contains(Array(expected.utf8)), "\(markdown)")
    }

    @Test(arguments: ["\r\n", "\r", "\n"])
    func noLineBreakAddsAPropertyToAnInvitation(lineBreak: String) {
        var incident = Samples.incident
        incident.title = "\u{600};\(lineBreak)X-EVIL:1"
        let text = ReviewInvitation(incident: incident, contacts: [], now: Samples.now).text
        #expect(Array(text.utf8).contains(Array("\u{600}\\;\\nX-EVIL:1\r\n".utf8)), "\(text)")
    }

    @Test func aFormIsSplitAtEveryAmpersand() {
        let request = PageRequest(method: "POST", target: "/", headers: [:], body: Array("a=\u{301}\u{600}&b=1".utf8))
        #expect(request.fields == ["a": "\u{301}\u{600}", "b": "1"])
    }
}
