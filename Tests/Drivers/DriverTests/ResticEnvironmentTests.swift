import AgentFile
import ConfigurationFile
import Driver
import TestSupport
import Testing

struct ResticEnvironmentTests {
    @Test(
        arguments: [
            ("", nil), ("AWS_SHARED_CREDENTIALS_FILE: /s3", ""),
            ("AWS_SHARED_CREDENTIALS_FILE: /s3, AWS_ACCESS_KEY_ID: own", "own"),
        ] as [(String, String?)]
    )
    func credentialsFileOverridesOnlyAnInheritedKey(variables: String, key: String?) throws {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        try scratch.write(
            "restic.yaml",
            "{repository: /repository, password_file: /password, environment: {\(variables)}}"
        )
        let restic = Restic(try ConfigurationFile.read(ResticDefinition.self, from: scratch.file("restic.yaml")))
        #expect(restic.command(["snapshots"]).environment["AWS_ACCESS_KEY_ID"] == key)
    }
}
