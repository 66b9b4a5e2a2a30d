import Foundation
import Ports
import TestSupport
import Testing

@testable import FileDriver

/// A restore of one file changes that file, or nothing (safety contract, 3.7).
struct EntrySwitchTests {
    private let scratch: Scratch
    private let change: EntrySwitch
    private let restored: UInt64

    init() throws {
        scratch = try Scratch()
        let places = DirectorySwitch(production: Directory(path: scratch.file("live")), label: "x", isEnclosed: true)
        for path in [scratch.file("live/a"), "\(places.restored)/a"] {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        }
        try Data("old".utf8).write(to: URL(filePath: "\(places.restored)/a/note"))
        change = EntrySwitch(places: places, relativePath: "a/note")
        restored = try change.identify(in: places.restored, from: "monday")
    }

    @Test(arguments: ["new", nil]) func eachCallCanBeRepeatedWhileTheApplicationReplacesTheFile(original: String?)
        async throws
    {
        if let original { try scratch.write("live/a/note", original) } else { rmdir(scratch.file("live/a")) }
        for _ in 1...2 { _ = try await change.switchOver(to: restored) }
        #expect(scratch.text("live/a/note") == "old")
        try Data("edited".utf8).write(to: URL(filePath: scratch.file("live/a/note")), options: .atomic)
        _ = try await change.switchOver(to: restored)
        #expect(scratch.text("live/a/note") == "edited")
        for _ in 1...2 {
            let kept = try #require(try await change.undoSwitch(to: restored))
            #expect(scratch.text("live/a/note") == original)
            #expect(try String(contentsOfFile: kept.path, encoding: .utf8) == "edited")
        }
    }

    @Test func aRestoredDirectoryIsStillTheReplicatedOne() async throws {
        try FileManager.default.createDirectory(
            atPath: scratch.file("live/.holdfast/lineage-7"),
            withIntermediateDirectories: true
        )
        try await change.places.switchOver(to: try #require(change.places.restored.identity))
        #expect(try ReplicaTree(scratch.file("live")).isMarked(7) && scratch.text("live/a/note") == "old")
    }

    @Test func anUndoWithoutItsOriginalRemovesNothing() async throws {
        try scratch.write("live/a/note", "new")
        unlink(try #require(try await change.switchOver(to: restored)).path)
        await #expect(throws: PortError.self) { try await change.undoSwitch(to: restored) }
        #expect(scratch.text("live/a/note") == "old")
    }

    @Test func aLinkInProductionLeadsNowhere() async throws {
        rmdir(scratch.file("live/a"))
        mkdir(scratch.file("other"), 0o700)
        symlink(scratch.file("other"), scratch.file("live/a"))
        await #expect(throws: PortError.self) { try await change.switchOver(to: restored) }
        #expect(scratch.text("other/note") == nil)
    }

    @Test(arguments: [false, true]) func aFileInUseIsNotReplaced(hasJournal: Bool) async throws {
        try scratch.write("live/a/note", "new")
        if hasJournal { try scratch.write("live/a/note-wal", "frames") }
        let descriptor = open(scratch.file("live/a/note"), (hasJournal ? O_RDONLY : O_WRONLY) | O_CLOEXEC)
        defer { close(descriptor) }
        let failure = await #expect(throws: PortError.self) { try await change.switchOver(to: restored) }
        #expect(
            failure?.code == .rejected && failure?.message.contains(hasJournal ? "-wal" : "open for writing") == true
        )
        #expect(scratch.text("live/a/note") == "new")
    }
}
