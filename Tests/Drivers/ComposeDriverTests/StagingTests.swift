import FileDriver
import Ports
import TestSupport
import Testing

@testable import ComposeDriver

/// `data` has a preserved directory, so it moves entry by entry. `single` and `whole` move in one piece.
final class StagingTests {
    private let scratch: Scratch
    /// Every move syncs its file system.
    private let disk: SmallDisk
    private let project: Directory
    private let staging: Staging
    private let original: [String] = [
        "data/cache/kept:old", "data/old:old", "notes:old", "single:old", "whole/old:old",
    ]
    private let restored: [String] = [
        "data/cache/kept:old", "data/new:new", "notes:old", "single:new", "whole/new:new",
    ]

    init() throws {
        let scratch = try Scratch()
        disk = try SmallDisk(at: scratch.path, size: "1m")
        let project = Directory(resolving: scratch.file("blog"))
        let mounts = ["data", "single", "whole"].map {
            Deployment.Mount(source: project.appending($0), target: "/\($0)")
        }
        var manifest = Manifest(of: [Deployment.Service(named: "web", mounts: mounts)], in: project)
        manifest.snapshots = [Manifest.Snapshot(paths: [project])]
        staging = Staging(
            manifest,
            engineRoot: project.parent,
            label: "a",
            preserving: [project.appending("data/cache")]
        )
        self.scratch = scratch
        self.project = project
        for (directory, value) in [(project, "old"), (staging.place(of: project, in: .copy), "new")] {
            try run(
                "mkdir -p data/cache whole; echo \(value) | tee data/cache/kept {data,whole}/\(value) notes single",
                in: directory
            )
        }
    }

    deinit { disk.remove() }

    @discardableResult
    private func run(_ script: String, in directory: Directory) throws -> [String] {
        let program = try Program("bash", "-ec", #"mkdir -p "$0"; cd "$0"; "# + script, directory.path)
        try #require(program.status == 0, "\(program.output)")
        return program.output.split(separator: "\n").map { String($0) }.sorted()
    }

    private func production() throws -> [String] { try run("grep -r .", in: project) }

    @Test(arguments: [1, 2])
    func exchangeKeepsPreservedPathsAndCanBeRepeated(times: Int) async throws {
        let identity: String? = project.identity
        for _ in 0..<times { try await staging.moveOut(to: .original) }
        for _ in 0..<times { try await staging.moveIn(from: .copy) }
        #expect(try production() == restored)
        #expect(project.identity == identity)
        for _ in 0..<times { try await staging.moveOut(to: .copy) }
        for _ in 0..<times { try await staging.moveIn(from: .original) }
        #expect(try production() == original)
    }

    @Test(arguments: [true, false], [true, false])
    func moveThatStopsHalfwayCanBeCompletedOrReversed(isOutward: Bool, isReversed: Bool) async throws {
        if !isOutward { try await staging.moveOut(to: .original) }
        let destination: Directory = isOutward ? staging.place(of: project, in: .original) : project
        try run("echo obstacle >single", in: destination)
        let error = await failure { () async throws(PortError) in
            try await isOutward ? staging.moveOut(to: .original) : staging.moveIn(from: .copy)
        }
        #expect(error?.message.contains("have data") == true)
        try run("grep obstacle single; rm single", in: destination)

        if isOutward != isReversed { try await staging.moveOut(to: isReversed ? .copy : .original) }
        try await staging.moveIn(from: isReversed ? .original : .copy)
        #expect(try production() == (isReversed ? original : restored))
    }

    @Test func completingTheProjectAddsOnlyMissingFiles() async throws {
        try run("echo new >Dockerfile", in: staging.place(of: project, in: .copy))
        try await staging.completeProject()
        #expect(try production() == ["Dockerfile:new"] + original)
    }
}
