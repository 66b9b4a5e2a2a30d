import Testing

@testable import AWS

struct XMLNodeTests {
    @Test(arguments: [
        ("<![CDATA[a <b> &amp;]]>", "a <b> &amp;"), ("&#233;&#x1F600;&#10;", "é😀\n"), ("a<!-- > -->b", "ab"),
        ("&amp;lt;&#13;", "&lt;\r"),
    ])
    func textIsDecodedAndWrittenBackUnchanged(written: String, text: String) throws {
        let node = try #require(XMLNode(Array(" \n<?xml version=\"1.0\"?><R a=\">\"><Key>\(written)</Key></R>".utf8)))
        #expect(node["Key"] == text)
        #expect(XMLNode(Array(node.xml.utf8))?["Key"] == text)
    }

    @Test func brokenOrVeryDeepDocumentIsRefused() {
        let deep = String(repeating: "<a>", count: 100_000) + String(repeating: "</a>", count: 100_000)
        for document in ["", "<R><Key>cut", "<R></Other>", "<R>&unknown;</R>", deep] {
            #expect(XMLNode(Array(document.utf8)) == nil, "\(document.prefix(20))")
        }
    }
}
