import Domain
import Testing

struct FirstNonNilTests {
    @Test func eachElementIsReadOnceAndNoneAfterTheFirstResult() {
        var files = ["b": "first", "c": "second"]
        #expect(["a", "b", "c"].firstNonNil { files.removeValue(forKey: $0) } == "first")
        #expect(files == ["c": "second"])
        #expect(["a", "b"].firstNonNil { files[$0] } == nil)
    }
}
