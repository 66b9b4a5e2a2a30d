import Testing

@testable import Host

struct ProgramTextTests {
    @Test func codeThatIsNotNeededAgainLeavesTheMemory() throws {
        let before = try residentFilePages()
        ProgramText.release()
        #expect(try residentFilePages() < before)
    }

    /// As proc(5) has them in `statm`.
    private func residentFilePages() throws -> Int {
        let fields = try #require(TextFile.read("/proc/self/statm")).split(separator: " ")
        return try #require(Int(fields[2]))
    }
}
