import ArgumentParser
import Client
import Domain
import FoundationEssentials

/// The options of `holdfast init --repository`. It shares others with the setup of a cluster.
struct BackupInitOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Where scheduled backups go, written as for restic. In a cluster, name one for both regions, or repeat it as REGION=LOCATION.",
            valueName: "location"
        )
    )
    var repository: [String] = []

    @Option(
        help: ArgumentHelp(
            "With --repository, in a cluster: the repositories' password; by default a new one.",
            valueName: "file"
        )
    )
    var passwordFile: String?

    @Option(
        help: ArgumentHelp(
            "With --repository: how much data a restore may lose; by default 15m, or 25h for a Compose project with large files that keep changing.",
            valueName: "duration"
        )
    )
    var rpo: DurationArgument?

    @Option(
        help: ArgumentHelp(
            "With --repository, without a cluster: the connection string of a hosted PostgreSQL database.",
            valueName: "file"
        )
    )
    var dsnFile: String?

    @Option(
        help: ArgumentHelp(
            "With --repository, without a cluster: back up this host's mysql or mongodb.",
            valueName: "name"
        )
    )
    var engine: String?

    @Option(
        help: ArgumentHelp(
            "With --engine: a key of its section in agent.yaml, such as its address. Repeatable.",
            valueName: "key=value"
        )
    )
    var engineSetting: [String] = []

    @Flag(
        name: [.long, .customLong("mariadb")],
        help: "With --repository, without a cluster: back up this host's MariaDB or MySQL."
    )
    var mysql: Bool = false

    @Option(help: ArgumentHelp("With --mysql: its socket, if that is not Debian's.", valueName: "file"))
    var mysqlSocket: String?

    @Option(help: ArgumentHelp("With --mysql: an option file with an administrator's login.", valueName: "file"))
    var mysqlDefaultsFile: String?

    @Option(
        help: ArgumentHelp(
            "With --repository, without a cluster: a URL that the timer requests every minute while all is well.",
            valueName: "url"
        )
    )
    var heartbeat: String?

    @Flag(help: "With --repository: accept a directory as a repository.")
    var allowLocal: Bool = false

    @Flag(
        help: "With --repository: restart the database once, if point-in-time recovery needs that."
    )
    var restart: Bool = false

    @Flag(help: "With --repository: take dumps, even if point-in-time recovery is possible.")
    var dumps: Bool = false

    @Flag(help: "With --repository, without a cluster: stop after the first backup, without a drill or a timer.")
    var backupOnly: Bool = false

    var namesMySQL: Bool { mysql || mysqlSocket != nil || mysqlDefaultsFile != nil }

    /// Keys that end in `_file` are paths.
    var engineSettings: [String: String] {
        get throws(CommandFailure) {
            var settings: [String: String] = [:]
            (settings["socket"], settings["defaults_file"]) = (
                mysqlSocket?.asAbsolutePath, mysqlDefaultsFile?.asAbsolutePath
            )
            for setting in engineSetting {
                let parts: [String] = setting.fields(separatedBy: "=", maxSplits: 1)
                guard parts.count == 2 else { throw CommandFailure(.usage, "--engine-setting: write KEY=VALUE") }
                settings[parts[0]] = parts[0].hasSuffix("_file") ? parts[1].asAbsolutePath : parts[1]
            }
            return settings
        }
    }

    func requireOneMethod() throws(CommandFailure) {
        if restart, dumps { throw CommandFailure(.usage, "dumps need no restart; remove --restart or --dumps") }
    }

    func requireUnused() throws(CommandFailure) {
        let options: KeyValuePairs<String, Bool> = [
            "rpo": rpo != nil, "dsn-file": dsnFile != nil, "mysql": namesMySQL, "allow-local": allowLocal,
            "password-file": passwordFile != nil, "engine": engine != nil, "engine-setting": !engineSetting.isEmpty,
            "restart": restart, "dumps": dumps, "backup-only": backupOnly, "heartbeat": heartbeat != nil,
        ]
        guard let option = options.first(where: \.value) else { return }
        throw CommandFailure(.usage, "--\(option.key) needs --repository")
    }
}

extension InitCommand {
    /// Refuses the options that a cluster with `--repository` would ignore.
    func validateClusterBackups() throws(CommandFailure) {
        let options: KeyValuePairs<String, Bool> = [
            "from": from != nil, "aws": stack.aws != nil, "kubernetes": kubernetes.kubernetes,
            "watch-only": answers.settings.watchOnly, "dsn-file": backups.dsnFile != nil, "mysql": backups.namesMySQL,
            "engine": backups.engine != nil, "engine-setting": !backups.engineSetting.isEmpty,
            "backup-only": backups.backupOnly, "heartbeat": backups.heartbeat != nil,
        ]
        try backups.requireOneMethod()
        guard let option = options.first(where: \.value) else { return }
        let remedy: String = "remove one of them; to configure backups yourself, see restore/taking.md in the guide"
        throw CommandFailure(.usage, "in a cluster, --repository does not work with --\(option.key): \(remedy)")
    }

    /// `--database` also goes with `--repository`.
    func requireNoKubernetesOption() throws(CommandFailure) {
        var rest: KubernetesOptions = kubernetes
        if !backups.repository.isEmpty { rest.database = nil }
        try rest.requireUnused()
    }

    /// Refuses the options that `--repository` would ignore without a cluster.
    func validateServerBackups() throws(CommandFailure) {
        if let option = clusterOption {
            throw CommandFailure(
                .usage,
                "--\(option) is for a cluster; remove it, or name the cluster: holdfast init CLUSTER"
            )
        }
        try requireNoKubernetesOption()
        guard backups.repository.count == 1 else {
            throw CommandFailure(
                .usage,
                "without a cluster, name one --repository; add others to take.copies afterwards"
            )
        }
        let named: [Bool] = [
            backups.namesMySQL, backups.engine != nil, answers.settings.postgres != nil || backups.dsnFile != nil,
        ]
        if named.count(where: \.self) > 1 {
            throw CommandFailure(.usage, "name one database server, and give each other one a plan of its own")
        }
        try backups.requireOneMethod()
        if backups.engine == nil, !backups.engineSetting.isEmpty {
            throw CommandFailure(.usage, "--engine-setting needs --engine")
        }
    }

    /// The first given option that only a cluster takes.
    var clusterOption: String? {
        let own: ApplicationOptions = answers.settings
        let web: String? = composeDirectory == nil ? own.web : nil
        let values: KeyValuePairs<String, String?> = [
            "from": from, "state-dir": stateDir, "agent": stack.agent.first, "network": stack.network.first,
            "active": answers.active, "standby": answers.standby.first, "witness": answers.witness.first,
            "controller": answers.controller, "controllers": answers.controllers, "operator": answers.operator,
            "fencing": own.fencing, "timings": own.timings, "writes": own.writes, "web": web,
            "start-time": own.startTime, "take-over": own.takeOver, "dns": own.dns, "dns-server": own.dnsServer,
            "dns-zone": own.dnsZone, "dns-key": own.dnsKey, "files-exclude": own.filesExclude.first,
            "password-file": backups.passwordFile,
        ]
        let flags: KeyValuePairs<String, Bool> = [
            "aws": stack.aws != nil, "kubernetes": kubernetes.kubernetes, "watch-only": own.watchOnly,
            "needs-database": own.needsDatabase, "patroni": own.patroni,
        ]
        return values.first(where: { $0.value != nil })?.key ?? flags.first(where: \.value)?.key
    }
}

extension String {
    package var asAbsolutePath: String { URL(fileURLWithPath: self).standardizedFileURL.path }
}
