import Host
import Testing

struct SpawnTests {
    @Test func programGetsItsInputAndReturnsStatusAndBothOutputs() throws {
        let result = try Spawn.run(["sh", "-c", "cat; echo err >&2; exit 3"], input: "in\n")
        #expect(result.status == 3)
        #expect(result.output == "in\nerr\n")
    }

    @Test func onlyTheEndOfLongOutputIsKept() throws {
        let output = try Spawn.run(["sh", "-c", "head -c 2000000 /dev/zero; echo end"], input: "").output
        #expect(output.utf8.count == 1 << 20)
        #expect(output.suffix(4) == "end\n")
    }

    @Test func missingProgramIsAnErrorAndNotAStatus() {
        #expect(throws: (any Error).self) { try Spawn.run(["/nowhere/program"], input: "") }
    }
}
