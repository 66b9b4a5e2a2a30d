import TestSupport
import Testing

/// What the agent's file may say of backups.
struct BackupConfigurationTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func problem(about backup: String) throws -> String {
        let fence = "{kind: nftables, ports: [5432], fence_timeout: 2s}"
        let text = Files.agent(in: scratch, controllerPort: 1, statusPort: 1, fence: fence)
        try scratch.write("agent.yaml", "\(text)\nbackups:\n  main: \(backup)\n")
        let agent = Testbed.binary("holdfast-agent")
        let file = scratch.file("agent.yaml")
        return try TestSupport.Program(agent, "backup", "test", "main", "--config", file).output
    }

    @Test(
        arguments: [
            ("{names: x}", "backups.main: write one of directory, s3 or rds"),
            ("{directory: /x, s3: {bucket: acme}}", "backups.main: write one of directory, s3 or rds"),
            ("{s3: {bucket: acme}, log: wal}", "backups.main.log: is a directory; "),
            ("{s3: {bucket: acme, prefix: a, log: /a/}}", "backups.main.s3.log: is where the backups are; "),
            ("{s3: {bucket: 's3://acme/main'}}", "backups.main.s3.bucket: write its name only"),
            ("{s3: {bucket: acme, endpoint: 'minio:9000'}}", "backups.main.s3.endpoint: write the service's URL"),
            ("{s3: {bucket: acme, profile: x}}", "backups.main.s3.profile: is one of a credentials_file"),
            ("{s3: {bucket: acme, credentials_file: none}}", "/none: No such file"),
            ("{rds: {instance: acme}}", "backups.main.rds.region: write where the backups are"),
            ("{rds: {instance: acme, region: x}, log: wal}", "backups.main: names, log and restore are for files"),
        ]
    )
    func invalidConfigurationIsRefusedInOneLine(backup: String, message: String) throws {
        let output = try problem(about: backup)
        #expect(output.contains(message), "\(output)")
        #expect(output.split(separator: "\n").count == 1)
    }
}
