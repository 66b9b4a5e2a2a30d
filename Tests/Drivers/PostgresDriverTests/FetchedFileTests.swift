import Testing

@testable import PostgresDriver

struct FetchedFileTests {
    @Test(arguments: ["base/../x", "base/a\u{600}/../x", "base/../\u{301}x", "base/a/"])
    func noKeyLeadsOutOfTheDirectory(key: String) { #expect(FetchedFile.name(of: key, below: "base/") == nil) }

    @Test func aNameKeepsItsFirstCombiningMark() {
        #expect(FetchedFile.name(of: "base/\u{301}a/b", below: "base/") == "\u{301}a/b")
    }
}
