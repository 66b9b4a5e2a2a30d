import AgentState
import Domain
import Host
import Ports
import TestSupport
import Testing

@testable import Driver

struct FinalBackupTests {
    @Test func aHoldThatHasExpiredCannotBeExtended() throws {
        let scratch = try Scratch()
        let directories = AgentDirectories(state: scratch.path, runtime: scratch.path)
        try DurableFile.createDirectory(directories.restores)
        let backup = FinalBackup(of: "app", in: directories)
        try backup.request()
        #expect(!backup.isHolding(at: SystemTime().wall))
        try backup.hold()
        try backup.extend(at: SystemTime().wall)
        #expect(throws: PortError.self) { try backup.extend(at: SystemTime().wall + .seconds(300)) }
        backup.release()
        #expect(!scratch.exists("restores/app.stopped.held"))
    }
}
