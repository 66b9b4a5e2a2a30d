import Domain
import Testing

/// U+0600 joins the next code point into one `Character`, and U+0301 the one before it.
struct ScalarTextTests {
    private static func bytes(_ texts: String...) -> [[UInt8]] { texts.map { Array($0.utf8) } }

    @Test func aScalarIsEscapedInsideAGraphemeCluster() {
        let escaped = "\u{600}<&\u{301}\r\n".escaping(["<": "&lt;", "&": "&amp;", "\n": "n"])
        #expect(Self.bytes(escaped) == Self.bytes("\u{600}&lt;&amp;\u{301}\rn"))
        #expect(Self.bytes("\u{600}\\'\u{301}".backslashing("\\'")) == Self.bytes("\u{600}\\\\\\'\u{301}"))
    }

    @Test func aSeparatorIsFoundInsideAGraphemeCluster() {
        let text = "a\u{600}/../\u{301}/"
        #expect(text.fields(separatedBy: "/") == ["a\u{600}", "..", "\u{301}", ""])
        #expect(text.prefix(before: "?/") == "a\u{600}" && text.dropFirstScalars(6) == "\u{301}/")
        #expect("\u{600}$".contains(anyOf: "`$") && !text.contains(anyOf: "`$"))
    }

    @Test func aQuoteBesideACombiningMarkStaysInsideItsShellWord() {
        #expect(Self.bytes(ShellText.word("a'\u{301} \u{600}'")) == Self.bytes("'a'\\''\u{301} \u{600}'\\'''"))
    }

    @Test(arguments: [
        "a\u{600}>b@example.com", "a,\u{301}b@example.com", "a@\u{301}b@example.com", "a\u{600} b@example.com",
        "a\u{1B}@example.com",
    ])
    func anEmailAddressHidesNoDelimiter(text: String) { #expect(!EmailAddress.isOne(text)) }

    @Test func aURLEndsItsHostWhereOtherProgramsDo() {
        #expect(WebAddress("https://example.com/\u{301}@example.net")?.host == "example.com")
        #expect(WebAddress("https://me:pw\u{600}@example.com")?.hasUserInfo == true)
    }
}
