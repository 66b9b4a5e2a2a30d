import Domain
import FoundationEssentials

// The setup script of a host. ``BundleReader`` must know every command that it has.
extension HostModel {
    /// It is text only, so it can be copied, piped into a shell on the host, or given to cloud-init.
    var bundle: String {
        let programs: [HostProgram] = HostProgram.allCases.filter { program in files.contains { $0.program == program }
        }
        let address: String = ShellText.word(host)
        var lines: [String] = ["need_root"] + (expiry.map { ["unexpired \($0.milliseconds / 1000)"] } ?? [])
        lines += ["same_host \(address)"] + (InternetAddress(host) == nil ? [] : ["own \(address)"])
        var main: String = Self.indented(lines, by: 1) + custom(nil, .beforeFiles)
        for program in programs {
            let preparations: [String] = ["need holdfast-\(program)"] + preparations(of: program)
            main += Self.block(program, custom(program, .beforeFiles) + Self.indented(preparations, by: 2))
        }
        let common: [HostFile] = [HostFile("host", host)] + files.filter { $0.program == nil }
        main += Self.indented(["has_part || return 0", #"mkdir -p "$folder""#] + common.map(\.command), by: 1)
        main += custom(nil, .beforeStart)
        for program in programs {
            let (setUp, start): ([String], [String]) = program == .agent ? agentCommands : controllerCommands
            main += Self.block(
                program,
                Self.indented(setUp, by: 2) + custom(program, .beforeStart) + Self.indented(start, by: 2)
                    + custom(program, .afterStart)
            )
        }
        return """
            #!/bin/sh
            \(Self.heading(of: host))in the cluster \(cluster). It has secret keys: do not leave a copy on the host.
            # Generated from \(ClusterDirectory.modelsFolder)/\(host): change that, and run holdfast render-bundles.
            #
            #   ssh root@\(host) sh < \(host)
            #
            # With the argument agent or controller it sets up only that program. DESTDIR=/mnt sets up the system below /mnt.
            \(functions.map(\.text).joined(separator: "\n"))
            # The shell has read the whole text before it does anything.
            main() {
            \(main)\(custom(nil, .afterStart))    report \(address)
            }
            main </dev/null

            """
    }

    /// By which a bundle differs from a copy under another name, such as an editor's backup.
    static func heading(of host: String) -> String { "# Sets up Holdfast on \(host), " }

    private var etcd: EtcdSettings? { file(EtcdSettings.fileName).map(EtcdSettings.init) }
    /// That of `holdfast init`. Only it can be prepared with `prepare-postgres`.
    private var firstServer: ServerSetUp? { servers.first(where: \.prefix.isEmpty) }

    private var functions: [HostScript] {
        var scripts: [HostScript] = [.bundle] + (etcd == nil ? [] : [.etcd, .putDER])
        if files.contains(where: { $0.mode != nil }) { scripts.append(.unpack) }
        guard let server = firstServer else { return scripts }
        return scripts + [server.functions] + (server.dumps == nil ? [] : [.backups])
            + (server.archives ? [.clusterArchiving] : [])
    }

    /// What runs before any file of /etc/holdfast is written.
    private func preparations(of program: HostProgram) -> [String] {
        guard program == .agent else { return etcd == nil ? [] : ["need_etcd"] }
        let replicates: Bool = file("agent.yaml")?.contains(/(?m)^directories:/) == true
        let commands: [String] =
            (replicates ? [HostScript.needRsync.inlined] : []) + files.filter(\.isOutside).map(\.command)
        guard let server = firstServer else { return commands }
        return commands + [server.assignment] + backupPreparations(for: server) + ["set_up_server"]
    }

    /// Only `prepare-postgres` uses the storage, so a standby can be rebuilt while that is down.
    private func backupPreparations(for server: ServerSetUp) -> [String] {
        guard let dumps = server.dumps else { return [] }
        var commands: [String] = ["need_restic"]
        if !dumps.repositories.isEmpty {
            let secrets: [String] = [ClusterBackups.passwordFile, ClusterBackups.credentialsFile]
            commands.append(#"if [ "$part" = prepare-postgres ]; then"#)
            commands += dumps.database.map { [HostScript.command(["need_database", $0])] } ?? []
            commands += [#"mkdir -p "$folder""#] + files.filter { secrets.contains($0.name) }.map(\.command)
            commands += dumps.repositories.map { HostScript.command(["create_repository"] + $0) } + ["fi"]
        }
        guard server.archives else { return commands }
        return ClusterArchiving.choice(with: file(ClusterArchiving.fileName) ?? "")
            + [#"if [ "$method" = dumps ]; then"#] + commands + ["fi"]
    }

    private var controllerCommands: (setUp: [String], start: [String]) {
        let own: [HostFile] = files.filter { $0.program == .controller }
        var commands: [String] = own.filter(\.isForEtcd).map(\.command)
        if let etcd {
            commands += [
                HostScript.makeEtcdRenewable.inlined,
                HostScript.command(["replace_lost_member", etcd.name, etcd.clientURL, etcd.peerURL, etcd.otherClients]),
                "start holdfast-etcd",
            ]
        }
        commands += own.filter { !$0.isForEtcd }.map(\.command)
        if needsJournal, etcd == nil { commands.append(HostScript.needJournal.inlined) }
        return (commands, hasController ? ["start holdfast-controller"] : [])
    }

    private var agentCommands: (setUp: [String], start: [String]) {
        let hasHooks: Bool = file("agent.yaml")?.contains("directory: \(CarriedFiles.folder)") == true
        var commands: [String] = hasHooks ? [#"mkdir -p "$folder/\#(CarriedFiles.folder)""#] : []
        // Each is a subshell, because its functions and variables have the same names as the first server's.
        for server in servers where !server.prefix.isEmpty {
            commands += ["added_server() (", "set -e\n" + server.functions.text, server.assignment]
            commands += ["set_up_server >&2", #"echo "$filling""#, ")", #"filling="$filling; $(added_server)""#]
        }
        commands += files.filter { $0.program == .agent && !$0.isOutside && $0.name != ClusterArchiving.fileName }
            .map(\.command)
        let checks: [String] = firstServer.map { ["try_agent"] + ($0.archives ? ["adopt_archiving"] : []) } ?? []
        return (commands, checks + ["start holdfast-agent holdfast-boot-fence"])
    }

    private func custom(_ program: HostProgram?, _ stage: CustomCommands.Stage) -> String {
        commands.filter { $0.program == program && $0.stage == stage }.flatMap(\.lines).map { $0 + "\n" }.joined()
    }

    private static func block(_ program: HostProgram, _ text: String) -> String {
        "    if wants \(program); then\n\(text)    fi\n"
    }

    private static func indented(_ commands: [String], by depth: Int) -> String {
        commands.map { String(repeating: "    ", count: depth) + $0 + "\n" }.joined()
    }
}

extension HostFile {
    /// The command of a bundle that writes it.
    var command: String {
        let encoded: String = mode == nil ? "" : contents.base64Lines + "\n"
        if name == Self.sharedArchive {
            return #"base64 -d <<'end of files' | tar -xz --skip-old-files -C "$folder""# + "\n\(encoded)end of files"
        }
        if let mode {
            let words: [String] = ["unpack", name, mode] + (owner.map { [$0] } ?? [])
            return HostScript.command(words, reading: encoded, of: "file")
        }
        let words: [String] = name == EtcdSettings.revocationList ? ["put_der", name] : ["put", name, owner ?? "root"]
        return HostScript.command(words, reading: text, of: name)
    }

    /// Whether it is not in /etc/holdfast.
    var isOutside: Bool { name.hasPrefix("/") }

    fileprivate var isForEtcd: Bool { name.hasPrefix("etcd") }
}
