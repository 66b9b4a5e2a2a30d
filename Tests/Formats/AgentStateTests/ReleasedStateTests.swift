import Domain
import Foundation
import TestSupport
import Testing

@testable import AgentState

/// What agents of every release have on disk is known to those of this one.
struct ReleasedStateTests {
    @Test(arguments: [
        ("1", 1_797_794_882, [HighestSeen(application: "printapp", epoch: 2, term: 1)]),
        (
            "2", 1_798_011_197,
            [HighestSeen(application: "blog", epoch: 3, term: 0), HighestSeen(application: "shop", epoch: 3, term: 1)]
        ),
        ("3", 1_798_375_024, [HighestSeen(application: "printapp", epoch: 2, term: 1)]),
        ("4", 1_798_641_838, [HighestSeen(application: "printapp", epoch: 2, term: 2)]),
        ("5", 1_799_153_285, [HighestSeen(application: "shop", epoch: 4, term: 1)]),
    ])
    func anAgentRecallsWhatAnEarlierReleaseHasSeen(
        format: String,
        process: UInt64,
        seen: [HighestSeen]
    ) async throws {
        let scratch = try Scratch()
        let released = Golden(below: "Released").folder.appending(path: format).path
        try FileManager.default.copyItem(atPath: released, toPath: scratch.file("state"))
        let directories = AgentDirectories(state: scratch.file("state"), runtime: scratch.file("run"))
        let savedState = try await LeaseStateFiles(directories).recall()
        #expect(savedState.process.rawValue > process && savedState.seen == seen)
    }
}
