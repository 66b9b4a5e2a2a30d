import CHostScripts
import Domain

/// Shell code that runs as root on a cluster's hosts, from the files of the target CHostScripts.
///
/// A file's header, up to its first empty line, is for readers and shellcheck, and is left out.
struct HostScript: Sendable {
    /// It ends with a newline.
    let text: String

    private init(_ files: UnsafePointer<CChar>...) {
        text = files.map { String(cString: $0).fields(separatedBy: "\n").drop { !$0.isEmpty }.dropFirst() }
            .map { $0.joined(separator: "\n") }.joined()
    }

    // The parts of bundles.
    static let backups: HostScript = HostScript(host_script_backups)
    static let bundle = HostScript(host_script_bundle, host_script_certificates)
    static let certificates = HostScript(host_script_certificates)
    static let clusterArchiving: HostScript = HostScript(host_script_repository_folder, host_script_cluster_archiving)
    static let etcd = HostScript(host_script_etcd)
    static let makeEtcdRenewable = HostScript(host_script_make_etcd_renewable)
    static let needJournal = HostScript(host_script_need_journal)
    static let needRsync = HostScript(host_script_need_rsync)
    static let patroni = HostScript(host_script_server, host_script_patroni)
    static let pgBackRestPush: HostScript = HostScript(host_script_pgbackrest_push)
    static let postgres = HostScript(host_script_server, host_script_mark, host_script_postgres)
    static let putDER = HostScript(host_script_put_der)
    static let unpack = HostScript(host_script_unpack)

    // The steps of commands.
    static let addControllers = HostScript(host_script_check_configuration, host_script_add_controllers)
    static let applications = HostScript(
        host_script_check_configuration,
        host_script_archives,
        host_script_applications
    )
    static let archiving: HostScript = HostScript(
        host_script_find_database,
        host_script_repository_folder,
        host_script_archiving
    )
    static let changeAddress = HostScript(host_script_archives, host_script_change_address)
    static let findDatabase: HostScript = HostScript(host_script_find_database)
    static let findPatroni = HostScript(host_script_find_patroni)
    static let growth: HostScript = HostScript(host_script_growth)
    static let history = HostScript(host_script_history)
    static let maintenance = HostScript(host_script_maintenance)
    static let rotateSecret = HostScript(
        host_script_check_configuration,
        host_script_archives,
        host_script_mark,
        host_script_rotate_secret
    )
    static let uninstall = HostScript(host_script_archives, host_script_uninstall)

    /// Its text as one of the commands of a bundle.
    var inlined: String { text.split(separator: "\n").joined(separator: "\n        ") }

    /// Its text, and a call of one of its functions.
    func calling(_ words: String...) -> String { running([Self.command(words)]) }

    /// Its text, and these commands. The shell reads the braces whole, so a truncated script runs none of the commands,
    /// and none of them can consume the rest of the script.
    func running(_ commands: [String]) -> String { "\(text){\n\(commands.joined(separator: "\n"))\n} </dev/null\n" }

    /// A command in which every word stays text.
    static func command(_ words: [String]) -> String { words.map(ShellText.word).joined(separator: " ") }

    /// The same, with the contents of a file as its input. They end with a newline.
    static func command(_ words: [String], reading contents: String, of name: String) -> String {
        "\(command(words)) <<'end of \(name)'\n\(contents)end of \(name)"
    }
}
