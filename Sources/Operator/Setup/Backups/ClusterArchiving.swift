import Client
import Domain

/// What the bundles of the database hosts need to archive WAL with pgBackRest; see ``HostScript/clusterArchiving``.
struct ClusterArchiving: Hashable, Sendable {
    /// That of `--database`. If the server has others, it gets dumps.
    let onlyDatabase: String?
    /// As in 2.45.
    let minimumMinorVersion: Int
    /// It differs from that of a standalone plan, whose backups have another author and password.
    private let stanza: String
    private let configuration: String
    private let isShared: Bool
    private let mayRestart: Bool

    /// The name of the configuration among a host's files. The bundle installs it only if it chooses that method.
    static let fileName: String = "pgbackrest.conf"

    /// The active region's location is first. `variables` are those of the operator's shell.
    init(
        _ command: InitCommand,
        _ cluster: ClusterOutline,
        _ server: PostgresSetUp,
        _ locations: [String],
        password: String,
        _ variables: [String: String]
    ) throws(ArchivingObstacle) {
        // The operator's own credentials file must not reach the hosts. Each host checks its version.
        let context = PgBackRestStorage.Context(
            minorVersion: .max,
            home: "",
            variables: variables.merging([BackupSettings.credentialsVariable: "/dev/null"]) { $1 },
            savedKey: "/dev/null",
            sshKey: server.placeholder("SSH_KEY")
        )
        var storages: [PgBackRestStorage] = []
        for location in locations { storages.append(try PgBackRestStorage(location, context)) }
        stanza = "\(cluster.cluster)-\(cluster.first.application)"
        let file = PgBackRestConfiguration(
            stanza: stanza,
            data: server.placeholder("DATA"),
            port: "\(server.port)",
            socket: server.placeholder("SOCKET"),
            repositories: storages.map(\.options),
            password: password.trimming(while: \.isWhitespace)
        )
        // The commands that maintain a cluster find the file by this line.
        configuration = "# For the cluster \(cluster.cluster). Its setup scripts overwrite this file.\n\(file.text)"
        minimumMinorVersion = storages.map(\.minimumMinorVersion).max() ?? 0
        (onlyDatabase, isShared, mayRestart) = (
            command.kubernetes.database, locations.count == 1, command.backups.restart
        )
    }

    /// The line of agent.yaml.
    func entry(isActive: Bool) -> String {
        let numbers: [String] = isShared ? [] : isActive ? ["repo: 1", "copies: [2]"] : ["repo: 2", "copies: [1]"]
        let values: [String: String] = ["stanza": stanza, "config": PgBackRestConfiguration.file(of: stanza)]
        return "pgbackrest: \(FlowYAML.mapping(values, adding: numbers))"
    }

    var file: HostFile { HostFile(Self.fileName, configuration) }

    func variables(_ settings: BackupSettings) -> [String: String] {
        [
            "stanza": stanza, "archive_timeout": "\(settings.archivingInterval.components.seconds)",
            "minimum_minor": "\(minimumMinorVersion)", "only_database": onlyDatabase ?? "",
        ].merging(mayRestart ? ["may_restart": "--restart"] : [:]) { $1 }
    }

    /// The commands that choose the method, and set up pgBackRest if that is it.
    static func choice(with configuration: String) -> [String] {
        let texts: [(variable: String, name: String, text: String)] = [
            ("configuration", fileName, configuration),
            ("push_script", "pgbackrest-push", "#!/bin/bash\n\(HostScript.pgBackRestPush.text)"),
            ("survey", "survey.sql", ArchivingServer.survey + "\n"),
            ("unlogged_table", "unlogged.sql", ArchivingServer.filledUnloggedTable + "\n"),
            ("placeholders", "placeholders", ArchivingServer.placeholders.sorted().map { "\($0)\n" }.joined()),
        ]
        return texts.map { "\($0.variable)=$(\(HostScript.command(["cat"], reading: $0.text, of: $0.name))\n)" }
            + ["choose_backups"]
    }

    /// The options of pgBackRest that repeat a file of /etc/holdfast, without the prefix `repo1-`.
    static func options(repeating name: String, _ text: String) -> [String: String] {
        if name == ClusterBackups.passwordFile { return ["cipher-pass": text.trimming(while: \.isWhitespace)] }
        guard name == ClusterBackups.credentialsFile, let key = PgBackRestStorage.key(in: text) else { return [:] }
        return ["s3-key": key.id, "s3-key-secret": key.secret]
    }

    /// Whether the host's configuration has an S3 key.
    static func hasKey(_ model: HostModel) -> Bool { model.file(fileName)?.contains("-s3-key=") == true }

    /// Gives those of the options that the host's configuration has their new values.
    static func replace(_ options: [String: String], in model: inout HostModel) {
        guard let text = model.file(fileName) else { return }
        let lines: [String] = text.fields(separatedBy: "\n").map { (line: String) -> String in
            guard let match = line.prefixMatch(of: #/repo\d+-([a-z0-9-]+)=/#), let value = options[String(match.1)]
            else {
                return line
            }
            return match.0 + value
        }
        model.replace(fileName, with: lines.joined(separator: "\n"))
    }
}
