import AgentFile
import ArgumentParser
import Domain
import Ports
import Reports
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Setup

struct ComposeInitTests {
    private let bench: Bench

    init() throws { bench = try Bench() }

    private func makeOutline(project: String) throws -> BackupOutline {
        let command = try InitCommand.parse(["--dir", bench.folder])
        let found = FoundProject(
            definition: ComposeDefinition(directory: bench.folder),
            survey: ComposeSurvey(project: project) { _ in nil }
        )
        return try BackupOutline(command, BackupSettings(command.backups, for: found), .absent, found)
    }

    @Test(arguments: ["compose", "docker_compose"])
    func thePlanIsNeverNamedLikeAComposeFile(project: String) throws {
        #expect(try makeOutline(project: project).paths.planName.hasSuffix("compose-app.yaml"))
    }

    @Test func composeOptionsAreRefusedBesideADatabaseOption() async {
        let run = await bench.run(["init", "--repository", bench.folder, "--compose", bench.folder, "--mysql"])
        #expect(run.code == 2 && run.error.contains("--compose needs"))
    }

    @Test func recoveredFilesUseTheRepositoryAsGivenNow() throws {
        let outline: BackupOutline = try makeOutline(project: "blog")
        let key: [String: String] = ["AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"]
        var texts: [String: String] = [:]
        for file in try outline.files(for: "s3:old.example.com/blog", variables: key).suffix(2) {
            texts[file.path] = file.text
        }
        let now: Timestamp = FakeTime().now.wall
        let stored = StoredApplication(backup: BackupName("app"), period: now...now, planFiles: texts)
        let files = try RecoveredFiles(stored, repository: "/mnt/blog", password: "word", variables: [:])
        try files.writeMissing()
        let definition: BackupDefinition = try #require(
            try AgentResources.read(files.paths.commands).backups?.values.first
        )
        try definition.validate(at: "backups.app")
        #expect(definition.restic?.repository == "/mnt/blog" && definition.restic?.environment == nil)
        #expect(definition.take?.every?.value == .seconds(600))
        #expect(try TextFile.read(outline.path("password")) == "word\n")
        #expect(files.conflicts.isEmpty)
        try bench.write("other", to: "blog.yaml")
        #expect(files.conflicts == [files.paths.plan])
    }
}
