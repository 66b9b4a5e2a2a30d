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
            ("{names: x}", "backups.main: write one of directory, s3, "),
            ("{directory: /x, s3: {bucket: acme}}", "backups.main: write one of directory, s3, "),
            ("{s3: {bucket: acme}, log: wal}", "backups.main.log: is a directory; "),
            ("{s3: {bucket: acme, prefix: a, log: /a/}}", "backups.main.s3.log: is where the backups are; "),
            ("{s3: {bucket: 's3://acme/main'}}", "backups.main.s3.bucket: write its name only"),
            ("{s3: {bucket: acme, endpoint: 'minio:9000'}}", "backups.main.s3.endpoint: write the service's URL"),
            ("{s3: {bucket: acme, profile: x}}", "backups.main.s3.profile: is one of a credentials_file"),
            ("{s3: {bucket: acme, credentials_file: none}}", "/none: No such file"),
            ("{rds: {instance: acme}}", "backups.main.rds.region: write where the backups are"),
            ("{rds: {instance: acme, region: x}, log: wal}", "backups.main: names, log and restore are for files"),
            ("{pgbackrest: {stanza: a, repo: 0}}", "backups.main.pgbackrest.repo: write the number"),
            ("{pgbackrest: {stanza: a}, log: wal}", "backups.main: pgBackRest finds its own backups and WAL"),
            ("{directory: /x, restore: {scratch: /y, programs: /z, replaces: a}}", "replaces: there is no database a"),
            ("{files: {path: /x}}", "backups.main.files: write one of tar or restic"),
            ("{files: {path: /, tar: {directory: /y}}}", "backups.main.files.path: write a directory below /"),
            ("{files: {path: /x, tar: {directory: /x/y}}}", "backups.main.files.path: contains the backups"),
            ("{files: {path: /x, root: ../z, tar: {directory: /y}}}", "backups.main.files.root: write a directory"),
            ("{files: {path: /x, restic: {repository: y, password_file: z}}}", "repository: write an absolute path"),
            ("{directory: /x, decrypt: []}", "backups.main.decrypt is empty"),
            ("{pgbackrest: {stanza: a}, decrypt: [x]}", "backups.main.decrypt works only with directory"),
            ("{pgbackrest: {stanza: a}, member: x}", "backups.main.member works only with directory"),
            ("{command: {run: []}}", "backups.main.command.run: write the program"),
            ("{command: {run: [x], environment: {HOLDFAST_COPY: y}}}", "the prefix HOLDFAST_ is reserved"),
            ("{command: {run: [x]}, log: wal}", "backups.main: names, log and restore are for PostgreSQL"),
        ]
    )
    func invalidConfigurationIsRefusedInOneLine(backup: String, message: String) throws {
        let output = try problem(about: backup)
        #expect(output.contains(message), "\(output)")
        #expect(output.split(separator: "\n").count == 1)
    }
}
