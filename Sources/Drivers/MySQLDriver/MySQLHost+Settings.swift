import Domain
import Driver
import DumpDriver
import FileDriver
import Ports

/// What production's settings and option files mean for a dump, a copy and a switch.
extension MySQLHost {
    /// If production cannot be asked, they come from the host's option files, provided that those are for its directory.
    func variables() async throws(PortError) -> [String: String] {
        if await isUp() { return try await production.variables() }
        let found: [String: String] = try await configured(flavor.isMariaDB ? ["--mysqld"] : ["mysqld", "server"])
        return Directory(resolving: found["datadir"] ?? "/var/lib/mysql") == data ? found : [:]
    }

    /// The command line cannot cancel options such as `ignore-table`.
    func requirePlainLogin() async throws(PortError) {
        guard let file = definition.defaultsFile else { return }
        let harmless: Set<String> = [
            "user", "password", "host", "port", "socket", "protocol", "quick", "quote_names", "max_allowed_packet",
            "default_character_set",
        ]
        let options: [String: String] = try await configured(["--defaults-file=\(file)", "mysqldump", "mariadb-dump"])
        guard let option = options.keys.filter({ !harmless.contains($0) && !$0.hasPrefix("ssl") }).min() else { return }
        let remedy: String = "give \(site.setting).defaults_file a file with only the login"
        throw site.place.refusal("\(file) sets \(option) for \(flavor.dumper), which may change its dumps; \(remedy)")
    }

    /// The settings that the copy of a whole server cannot inherit. A single database is loaded by production itself.
    func missingSettings() async throws(PortError) -> [RecoveryFinding] {
        let (wanted, present): ([String: String], [String: String]) = (
            try await variables(), try await restored.client.variables()
        )
        var findings: [RecoveryFinding] = []
        for name in ["aria_encrypt_tables", "innodb_encrypt_tables"]
        where Self.isOn(wanted[name]) && !Self.isOn(present[name]) {
            let evidence: String = "production sets \(name), but the restored tables are not encrypted"
            let remedy: String = "add the key plugin and \(name) to \(site.setting).server_options"
            findings.append(RecoveryFinding(.settingDiffers, name, evidence, remedy: remedy))
        }
        for name in ["innodb_ft_server_stopword_table", "innodb_ft_user_stopword_table"]
        where wanted[name]?.isEmpty == false {
            let evidence: String =
                "production sets \(name), but the restored FULLTEXT indexes use the default stopwords"
            findings.append(RecoveryFinding(.settingDiffers, name, evidence, remedy: "rebuild them after a switch"))
        }
        return findings
    }

    /// State that would stay behind if the data directory were exchanged, and files that the server would then miss.
    func exchangeObstacle() async throws(PortError) -> String? {
        for (name, value) in try await variables().sorted(by: <) {
            guard let problem = problem(of: name, value) else { continue }
            return "with \(name) = \(value), the server \(problem); change that, or restore a dump of one database"
        }
        return nil
    }

    private func problem(of variable: String, _ value: String) -> String? {
        let (outside, lacking): (String, String) = (
            "has state outside \(data)", "needs a path in \(data) that the copy lacks"
        )
        switch variable {
        case "wsrep_on": return Self.isOn(value) ? "is a Galera node" : nil
        case "innodb_data_file_path": return value.contains("/") ? outside : nil
        case "innodb_data_home_dir", "innodb_log_group_home_dir", "innodb_undo_directory", "aria_log_dir_path":
            return Directory(resolving: absolute(value)) == data ? nil : outside
        case "ssl_ca", "ssl_cert", "ssl_key":
            // MySQL generates these three in each data directory.
            let isGenerated: Bool =
                !flavor.isMariaDB && ["ca.pem", "server-cert.pem", "server-key.pem"].contains(value)
            return !isGenerated && isBelowData(value) ? lacking : nil
        case "ssl_capath", "ssl_crl", "ssl_crlpath", "file_key_management_filename", "keyring_file_data", "init_file",
            "tmpdir":
            return isBelowData(value) ? lacking : nil
        case "file_key_management_filekey":
            return value.hasPrefix("FILE:") && isBelowData(String(value.trimmingPrefix("FILE:"))) ? lacking : nil
        case "log_bin", "log_bin_basename", "log_bin_index", "relay_log", "relay_log_index", "log_error", "pid_file",
            "socket":
            // The server creates these files, but not their directories.
            return isBelowData(Directory(path: absolute(value)).parent.path) ? lacking : nil
        default: return nil
        }
    }

    /// The server's paths are relative to its data directory.
    private func absolute(_ path: String) -> String { path.hasPrefix("/") ? path : "\(data)/\(path)" }

    private func isBelowData(_ path: String) -> Bool {
        [Directory(resolving: absolute(path)), Directory(normalizing: absolute(path))].contains {
            $0 != data && data.contains($0)
        }
    }

    private static func isOn(_ value: String?) -> Bool {
        !["OFF", "FALSE", "0"].contains(value?.uppercased() ?? "OFF")
    }

    /// The last value of each option that `my_print_defaults` finds.
    private func configured(_ arguments: [String]) async throws(PortError) -> [String: String] {
        try await site.place.run(["my_print_defaults"] + arguments).split(separator: "\n").reduce(into: [:]) {
            options,
            line in
            guard let option = line.wholeMatch(of: #/--(?:loose[-_])?([^=]*)(?:=(.*))?/#) else { return }
            options[option.1.replacing("-", with: "_").description] = String(option.2 ?? "ON")
        }
    }
}
