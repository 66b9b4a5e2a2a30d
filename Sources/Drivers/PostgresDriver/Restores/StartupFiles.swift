import AgentFile
import ConfigurationFile
import FoundationEssentials
import Glibc
import Host
import Ports

/// The files that the server's configuration will name after a switch. A copy runs without that configuration, and
/// `pg_basebackup` skips symbolic links.
///
/// PostgreSQL cannot be asked, because the paths are valid only once the copy is in place.
struct StartupFiles {
    let data: String
    let copy: String
    /// The `postgresql.auto.conf` that will apply.
    var systemSettings: String
    /// Whether the files in `data` will be carried over.
    var keepsHostFiles: Bool
    /// The start command and the server's last arguments.
    let command: String
    /// PostgreSQL's `$libdir`; `nil` if it is unknown.
    let libraries: String?

    /// Their paths in production.
    var missing: [String] {
        guard let main = mainFile else { return [] }
        guard exists(main) else { return [main] }
        var needed: [String] = []
        let settings: [String: String] = settings(from: main, needing: &needed)
        func value(_ name: String, or standard: String = "") -> String {
            command.contains("\(name)=") ? "" : settings[name] ?? standard
        }
        let rules: String = value("hba_file", or: "\(main)/../pg_hba.conf")
        needed.append(rules)
        if TextFile.read(source(of: Self.path(rules, in: data)))?.contains(#/(?m)^[^#\n]*\smap=/#) == true {
            needed.append(value("ident_file", or: "\(main)/../pg_ident.conf"))
        }
        if ["on", "true", "yes", "1"].contains(value("ssl").lowercased()) {
            needed += [value("ssl_cert_file", or: "server.crt"), value("ssl_key_file", or: "server.key")]
            needed += [value("ssl_ca_file"), value("ssl_crl_file")]
        }
        if let libraries, value("dynamic_library_path", or: "$libdir") == "$libdir" {
            for entry in value("shared_preload_libraries").split(separator: ",") {
                let name: String = String(entry).trimmed.replacing("\"", with: "").replacing("$libdir", with: libraries)
                let file: String = Self.path(name, in: name.contains("/") ? data : libraries)
                if !exists(file) { needed.append(file.hasSuffix(".so") ? file : "\(file).so") }
            }
        }
        return needed.filter { !$0.isEmpty }.map { Self.path($0, in: data) }.filter { !exists($0) }
    }

    /// How many prepared transactions the server will have room for; `nil` if that is unknown.
    var maxPreparedTransactions: Int? {
        let name: String = "max_prepared_transactions"
        guard let main = mainFile, exists(main), !command.contains("\(name)=") else { return nil }
        var files: [String] = []
        return Int(settings(from: main, needing: &files)[name] ?? "0")
    }

    private func settings(from main: String, needing needed: inout [String]) -> [String: String] {
        var settings: [String: String] = [:]
        read(main, into: &settings, needing: &needed)
        for (name, value) in Self.entries(in: systemSettings) { settings[name] = value }
        return settings
    }

    /// `nil` if only the start command knows where it is.
    private var mainFile: String? {
        if let named = command.firstMatch(of: #/config[_-]file=(/[^ '"]+\.conf)/#) { return String(named.1) }
        if let cluster = DebianCluster.all(in: command).first { return cluster.configuration }
        let own: String = "\(data)/postgresql.conf"
        let isUsed: Bool = exists(own) || access(own, F_OK) == 0 || command.contains("pg_ctl -D \(data) ")
        return isUsed && !command.contains(#/config[_-]file=/#) ? own : nil
    }

    private func read(
        _ file: String,
        into settings: inout [String: String],
        needing needed: inout [String],
        depth: Int = 0
    ) {
        for (name, value) in Self.entries(in: source(of: file)) {
            guard ["include", "include_dir", "include_if_exists"].contains(name) else {
                settings[name] = value
                continue
            }
            let path: String = Self.path(value, in: "\(file)/..")
            if name != "include_if_exists" || exists(path) { needed.append(path) }
            guard depth < Self.maxDepth, needed.count < Self.maxIncludes else { return }
            for part in name == "include_dir" ? parts(of: path) : [path] {
                read(part, into: &settings, needing: &needed, depth: depth + 1)
            }
        }
    }

    private func parts(of directory: String) -> [String] {
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: source(of: directory))) ?? []
        return names.filter { $0.hasSuffix(".conf") && !$0.hasPrefix(".") }.sorted().map { "\(directory)/\($0)" }
    }

    private static func entries(in file: String) -> [(String, String)] {
        // A literal is compiled each time that it is evaluated.
        let setting: Regex<(Substring, Substring, Substring?, Substring?)> =
            #/\s*([\w.]+)\s*=?\s*(?:'((?:[^']|'')*)'|([^\s#]+))/#
        return (TextFile.read(file) ?? "").split(whereSeparator: \.isNewline).filter {
            $0.first(where: { !$0.isWhitespace }) != "#"
        }.compactMap { line in
            guard let match = line.prefixMatch(of: setting) else {
                return nil
            }
            return (match.1.lowercased(), String(match.2 ?? match.3 ?? "").replacing("''", with: "'"))
        }
    }

    /// Where the file is before the switch.
    private func source(of path: String) -> String {
        guard path.hasPrefix("\(data)/") else { return path }
        let relative: Substring = path.dropFirst(data.count + 1)
        let isKept: Bool = keepsHostFiles && access("\(data)/\(relative.prefix { $0 != "/" })", F_OK) == 0
        return isKept ? path : "\(copy)/\(relative)"
    }

    /// A file that the agent may not see counts as present. So does a link in the copy, which may be relative.
    private func exists(_ path: String) -> Bool {
        var status = stat()
        let file: String = source(of: path)
        return (file == path ? stat(file, &status) : lstat(file, &status)) == 0 || errno != ENOENT
    }

    private static func path(_ name: String, in directory: String) -> String {
        var parts: [Substring] = []
        for part in (name.hasPrefix("/") ? name : "\(directory)/\(name)").split(separator: "/") where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        return "/" + parts.joined(separator: "/")
    }

    /// PostgreSQL's own limit.
    private static let maxDepth: Int = 10
    /// Files may include each other.
    private static let maxIncludes: Int = 1000
}

extension ServerDefinition {
    /// A file without which this running server would not start again. Paths in a container are not checked.
    var missingStartupFile: String? {
        let libraries: String = programs.path.replacing("/bin", with: "/lib")
        let startup = StartupFiles(
            data: data.path,
            copy: data.path,
            systemSettings: "\(data.path)/postgresql.auto.conf",
            keepsHostFiles: true,
            command: startArguments,
            libraries: access("\(libraries)/plpgsql.so", F_OK) == 0 ? libraries : nil
        )
        guard let file = startup.missing.first, let pid = ServerProcesses(data: data.path).first,
            DirectoryIdentity("/proc/\(pid)/root") == DirectoryIdentity("/")
        else { return nil }
        return access("/proc/\(pid)/root\(file)", F_OK) != 0 && errno == ENOENT ? file : nil
    }

    fileprivate var startArguments: String {
        (start.words + [TextFile.read("\(data.path)/postmaster.opts") ?? ""]).joined(separator: " ")
    }
}

extension SwitchPreflight {
    /// Refuses a running copy of a base backup on which the server would not start. A drill also assumes that the data
    /// directory is lost.
    func requireStartable(_ copy: CopyDirectory, session: SuperuserSession) async throws(PortError) {
        let (own, data): (ServerDefinition, String) = (server.files.definition, server.files.data)
        let libraries: String? = try? await session.texts("SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'")
            .first
        var startup = StartupFiles(
            data: data,
            copy: copy.data,
            systemSettings: try server.hasData ? "\(data)/postgresql.auto.conf" : copy.savedSettings,
            keepsHostFiles: true,
            command: own.startArguments,
            libraries: own.programs.path == definition.programsPath ? libraries : nil
        )
        let missing: String = startup.missing.joined(separator: ", ")
        guard missing.isEmpty else {
            let remedy: String = "create what is missing as \(own.owner), with its directory; a switch keeps it"
            throw PortError(.rejected, "the server's configuration needs \(missing): \(remedy)")
        }
        if let limit = startup.maxPreparedTransactions,
            try await session.holds("(SELECT count(*) > \(limit) FROM pg_prepared_xacts)")
        {
            let remedy: String = "raise it in the server's configuration, or choose another time"
            throw PortError(
                .rejected,
                "the copy has more prepared transactions than max_prepared_transactions allows: \(remedy)"
            )
        }
        guard copy.isTest else { return }
        (startup.systemSettings, startup.keepsHostFiles) = (copy.savedSettings, false)
        let lost: [String] = startup.missing
        guard !lost.isEmpty else { return }
        let problem: String = "if the data directory is lost, the server lacks \(lost.joined(separator: ", "))"
        // The backup may have the configuration of another host.
        guard lost.contains(where: { $0.hasPrefix("\(data)/") }) else { return copy.print("warning: \(problem)") }
        throw PortError(.rejected, "\(problem): backups skip links, so configure their targets, and take a new backup")
    }
}

/// The cluster that a call of Debian's `pg_ctlcluster` or unit names.
struct DebianCluster {
    let configuration: String
    let log: String

    /// The unit of the cluster, if the command does nothing but start it.
    static func unit(startedBy words: [String]) -> String? {
        let line: String = words.joined(separator: " ")
        if let match = line.wholeMatch(of: #/(?:\S*/)?pg_ctlcluster (\S+) (\S+) start/#) {
            return "postgresql@\(match.1)-\(match.2)"
        }
        return line.wholeMatch(of: #/(?:\S*/)?systemctl start (postgresql@\S+)/#).map { String($0.1) }
    }

    static func all(in command: String) -> [DebianCluster] {
        command.matches(of: #/(?:pg_ctlcluster |postgresql@)(\d+)[ /-]([\w-]+)/#).map { match in
            DebianCluster(
                configuration: "/etc/postgresql/\(match.1)/\(match.2)/postgresql.conf",
                log: "/var/log/postgresql/postgresql-\(match.1)-\(match.2).log"
            )
        }
    }
}
