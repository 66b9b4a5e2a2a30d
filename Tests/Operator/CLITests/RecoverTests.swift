import Testing

@testable import OperatorFixtures

struct RecoverTests {
    @Test func recoveryIsRefusedUntilTheSourceIsStopped() async throws {
        let bench = try Bench(environment: ["RESTIC_PASSWORD": "secret"])
        let run = await bench.run(["recover", bench.path("repository")])
        #expect(run.code == 3 && run.error.contains("--source-stopped"))
    }

    @Test func aMissingPasswordIsAUsageError() async throws {
        let bench = try Bench()
        let run = await bench.run(["recover", bench.path("repository"), "--source-stopped"])
        #expect(run.code == 2 && run.error.contains("--password-file"))
    }
}
