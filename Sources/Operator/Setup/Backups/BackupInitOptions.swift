import ArgumentParser
import Client
import Domain
import FoundationEssentials

/// The options of `holdfast init --repository`. It shares others with the setup of a cluster.
struct BackupInitOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Set up backups of this server into a restic repository, without a cluster.",
            valueName: "location"
        )
    )
    var repository: String?

    @Option(
        help: ArgumentHelp(
            "With --repository: how much data you can afford to lose; by default 15m.",
            valueName: "duration"
        )
    )
    var rpo: DurationArgument?

    @Option(
        help: ArgumentHelp(
            "With --repository: the connection string of a hosted PostgreSQL database.",
            valueName: "file"
        )
    )
    var dsnFile: String?

    @Flag(name: [.long, .customLong("mariadb")], help: "With --repository: back up this host's MariaDB or MySQL.")
    var mysql: Bool = false

    @Option(help: ArgumentHelp("With --mysql: its socket, if that is not Debian's.", valueName: "file"))
    var mysqlSocket: String?

    @Option(help: ArgumentHelp("With --mysql: an option file with an administrator's login.", valueName: "file"))
    var mysqlDefaultsFile: String?

    @Flag(help: "With --repository: accept a repository on this host.")
    var allowLocal: Bool = false

    var namesMySQL: Bool { mysql || mysqlSocket != nil || mysqlDefaultsFile != nil }
    var objective: Duration { rpo?.duration ?? .seconds(900) }

    func requireUnused() throws(CommandFailure) {
        let options: KeyValuePairs<String, Bool> = [
            "rpo": rpo != nil, "dsn-file": dsnFile != nil, "mysql": namesMySQL, "allow-local": allowLocal,
        ]
        guard let option = options.first(where: \.value) else { return }
        throw CommandFailure(.usage, "--\(option.key) needs --repository")
    }
}

extension InitCommand {
    /// Refuses what `--repository` would ignore, or cannot work with.
    func validateBackups(into repository: String) throws(CommandFailure) {
        guard answers.cluster == nil else {
            throw CommandFailure(.usage, "--repository sets up no cluster; to name the plan, use --application")
        }
        if let option = clusterOption {
            throw CommandFailure(.usage, "--\(option) is for a cluster; remove it, or --repository")
        }
        var rest: KubernetesOptions = kubernetes
        rest.database = nil
        try rest.requireUnused()
        guard repository.hasPrefix("/") || repository.contains(":") else {
            throw CommandFailure(.usage, "--repository: write a location such as s3:s3.amazonaws.com/BUCKET/PATH")
        }
        if repository.hasPrefix("/") || repository.hasPrefix("local:"), !backups.allowLocal {
            let remedy: String = "name remote storage, or add --allow-local"
            throw CommandFailure(.usage, "--repository: a directory may be lost with this host; \(remedy)")
        }
        guard backups.objective >= .seconds(300), backups.objective <= .seconds(604_800) else {
            throw CommandFailure(.usage, "--rpo: write a duration from 5m to 7d")
        }
        if backups.namesMySQL, answers.settings.postgres != nil || backups.dsnFile != nil {
            throw CommandFailure(.usage, "name either PostgreSQL or MySQL, and give the other a plan of its own")
        }
    }

    private var clusterOption: String? {
        let own: ApplicationOptions = answers.settings
        let values: KeyValuePairs<String, String?> = [
            "from": from, "state-dir": stateDir, "agent": stack.agent.first, "network": stack.network.first,
            "active": answers.active, "standby": answers.standby.first, "witness": answers.witness.first,
            "controller": answers.controller, "controllers": answers.controllers, "operator": answers.operator,
            "fencing": own.fencing, "timings": own.timings, "writes": own.writes, "web": own.web,
            "start-time": own.startTime, "take-over": own.takeOver, "dns": own.dns, "dns-server": own.dnsServer,
            "dns-zone": own.dnsZone, "dns-key": own.dnsKey, "files-exclude": own.filesExclude.first,
        ]
        let flags: KeyValuePairs<String, Bool> = [
            "aws": stack.aws != nil, "kubernetes": kubernetes.kubernetes, "watch-only": own.watchOnly,
            "needs-database": own.needsDatabase,
        ]
        return values.first(where: { $0.value != nil })?.key ?? flags.first(where: \.value)?.key
    }
}

extension String {
    var asAbsolutePath: String { URL(fileURLWithPath: self).standardizedFileURL.path }
}
