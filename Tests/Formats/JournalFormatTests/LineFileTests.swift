import JournalFormat
import Ports
import Testing

struct LineFileTests {
    @Test func aFileThatCannotBeReadIsNamedWithTheReason() {
        let error = #expect(throws: PortError.self) { try LineFile.forEachLine(of: "/nowhere/journal") { _ in } }
        #expect(error?.message == "/nowhere/journal cannot be read: No such file or directory")
        #expect(throws: PortError(.unavailable, "/etc cannot be read: Is a directory")) {
            try LineFile.forEachLine(of: "/etc") { _ in }
        }
    }
}
