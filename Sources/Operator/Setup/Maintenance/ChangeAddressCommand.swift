import ArgumentParser
import Client
import Cryptography
import Domain
import FoundationEssentials
import OperatorAPI

/// `holdfast change-address`.
struct ChangeAddressCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "change-address",
        abstract: "Updates the cluster after a host's IP address has changed.",
        discussion: """
            It works by ssh as root, during a pause. It replaces the address in the files of all agents and \
            controllers, in etcd, pg_hba.conf and PostgreSQL's settings, and in plans, DNS records and bundles. The \
            host's agent keeps its ID. Before you readdress an active host or a single controller, run holdfast pause.

            If it stops, repair what it names and run it again.
            """
    )

    @Argument(help: "The address that the host had.") var old: String
    @Argument(help: "The address that it has now.") var new: String
    @OptionGroup var options: MaintenanceOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let change = try AddressChange(from: old, to: new)
        let job = try Maintenance("change-address", options, output, environment)
        let work = Readdressing(change: change, job: job)
        let operatorFile: String? = options.cluster.connection.file(in: environment)
        job.report("checking the hosts")
        try await work.checkHosts()
        let controllers: [String] = try job.directory.bundles().filter(\.hasController).map {
            change.applied(to: $0.host)
        }
        if controllers == [change.new] {
            // Agents cannot hear of a pause until they know where the only controller is.
            try await work.updateFiles(operatorFile)
            try await work.restartAgents()
            let reconnected = try Maintenance("change-address", options, output, environment)
            try await reconnected.restartController(on: change.new)
            try await Readdressing(change: change, job: reconnected).updatePlans()
        } else {
            try await job.remote.wait(for: "the controllers to have a leader: see holdfast status") {
                () async throws(CommandFailure) in try await job.cluster.ask(.status).leader != nil
            }
            try await job.requireEveryHost()
            try await job.whilePaused { () async throws(CommandFailure) in
                try await work.updateFiles(operatorFile)
                if controllers.contains(change.new) {
                    try await work.moveController()
                } else {
                    try await work.restartAgents()
                }
                try await work.updatePlans()
            }
        }
        let others: String = controllers.contains(change.new) ? ", and other operators' config.yaml" : ""
        let message: String =
            "\(change.old) is now \(change.new). Update your copies of the bundles and plans, your applications' own settings\(others)"
        try output.confirm(OperatorAnswer(.done, message), in: environment)
    }
}

/// The steps of `holdfast change-address`. Each is idempotent.
private struct Readdressing {
    let change: AddressChange
    let job: Maintenance

    /// On the host, so that a second run can be told from a mistyped address.
    private static let marker: String = "previous-address"

    func checkHosts() async throws(CommandFailure) {
        let answer: [String] = try await job.run("cat host; cat \(Self.marker) 2>/dev/null || true", on: change.new)
        let (name, known): (String, [String]) = (answer.first ?? "", try job.directory.bundles().map(\.host))
        let isRepeated: Bool = answer.dropFirst().first == change.old && change.applied(to: name) == change.new
        let isKnownByName: Bool = InternetAddress(name) == nil && known.contains(name) && !known.contains(change.old)
        guard isRepeated || isKnownByName || name == change.old && known.contains(name) else {
            throw CommandFailure(
                .refused,
                "the host at \(change.new) is set up as \(name), not as \(change.old) of this cluster: check both addresses"
            )
        }
        guard isRepeated || !known.contains(change.new) else {
            throw CommandFailure(
                .refused,
                "\(change.new) is another host's address: if that host is gone, delete \(job.directory.bundleFile(change.new))"
            )
        }
        // With both addresses it would still connect from the old one, which pg_hba.conf is about to forget.
        let script: String = """
            if ip -o address | grep -qF ' \(change.old)/'; then fail 'this host still has the address \(change.old): remove it first'; fi
            for login in *.dsn; do if use_server "$login"; then sql 'SELECT 1' >/dev/null; fi; done
            """
        for bundle in try job.hosts() { try await job.run(script, on: change.applied(to: bundle.host)) }
    }

    // MARK: Files

    func updateFiles(_ operatorFile: String?) async throws(CommandFailure) {
        try await job.run("echo \(change.old) >\(Self.marker)", on: change.new)
        job.report("updating the bundles")
        try updateDirectory(operatorFile)
        let script: String = """
            \(change.shellFunction)
            for file in host agent.yaml controller.yaml etcd.env *.dsn *.url; do readdress "$file"; done
            for login in *.dsn; do
                use_server "$login" || continue
                files=$(sql "SELECT current_setting('hba_file') UNION SELECT sourcefile FROM pg_file_settings
                    UNION SELECT current_setting('data_directory') || name FROM unnest('{/holdfast-rules.conf,/holdfast-settings.conf}'::text[]) name")
                echo "$files" | while read -r file; do readdress "$file"; done
                sql 'SELECT pg_reload_conf()' >/dev/null
                if sql 'SHOW listen_addresses' | grep -qwF \(change.old); then fail 'restart PostgreSQL, so that it listens on \(change.new)'; fi
            done
            """
        let hosts: [String] = try job.hosts().map(\.host)
        for host in hosts.filter({ $0 == change.new }) + hosts.filter({ $0 != change.new }) {
            job.report("updating the files on \(host)")
            try await job.run(script, on: host)
        }
    }

    private func updateDirectory(_ operatorFile: String?) throws(CommandFailure) {
        let directory: ClusterDirectory = job.directory
        for bundle in try directory.bundles() {
            let path: String = directory.bundleFile(change.applied(to: bundle.host))
            try TextFile.replace(path, with: change.applied(to: bundle.text), .ownerOnly)
            guard bundle.host == change.old else { continue }
            do { try FileManager.default.removeItem(atPath: bundle.path) } catch {
                throw CommandFailure(.failed, "cannot remove \(bundle.path): \(error.systemReason)")
            }
        }
        for file in directory.files(in: "agents") { try update(file, .ownerOnly) }
        for file in [directory.setUpFile, directory.operatorFile, operatorFile].compactMap(\.self) {
            try update(file, .everyone)
        }
    }

    private func update(_ file: String, _ access: PEMFile.Access) throws(CommandFailure) {
        guard TextFile.exists(file) else { return }
        let text: String = try TextFile.read(file)
        if text.contains(change.old) { try TextFile.replace(file, with: change.applied(to: text), access) }
    }

    // MARK: Programs

    /// Its etcd member keeps its data, and gets a certificate and a peer URL with the new address.
    func moveController() async throws(CommandFailure) {
        var bundle = try StoredBundle(job.directory.bundleFile(change.new))
        let others: [String] = try job.hosts().filter(\.hasController).map(\.host).filter { $0 != change.new }
        if let settings = bundle.file("etcd.env"), let other = others.first,
            let name = settings.firstMatch(of: /ETCD_NAME=(\S+)/)?.1,
            let url = settings.firstMatch(of: /ETCD_INITIAL_ADVERTISE_PEER_URLS=(\S+)/)?.1
        {
            job.report("moving the etcd member \(name)")
            let files: [(name: String, text: String)] = try job.directory.etcdCertificates(
                of: ControllerID(name),
                names: AlternativeNames(addresses: [change.new]),
                job.environment.now
            )
            for (file, text) in files { bundle.replace(file, with: text) }
            try bundle.save()
            let update: String = """
                \(Self.etcd)
                list=$(etcd_client member list)
                etcd_client member update "$(echo "$list" | grep -F ', \(name), ' | cut -d , -f 1)" --peer-urls '\(url)'
                """
            try await job.run(update, on: other)
            // The link leads to a directory that the controller can write, so root must not follow it.
            let restart: [String] =
                ["folder=/etc/holdfast", "rm -f etcd.crt", "install -m 644 /dev/null etcd.crt"]
                + files.map(MaintenanceScript.replacing) + [
                    HostBundle.makeEtcdRenewable, "systemctl restart holdfast-etcd",
                ]
            try await job.run(restart.joined(separator: "\n"), on: change.new)
            try await job.remote.wait(for: "etcd on \(change.new): journalctl -u holdfast-etcd there says why") {
                (try? await job.run("\(Self.etcd)\netcd_client endpoint health", on: change.new)) != nil
            }
        }
        // Agents must reach this controller before they can do without another.
        try await restartAgents()
        for host in [change.new] + others { try await job.restartController(on: host) }
    }

    private static let etcd: String = """
        . ./etcd.env
        etcd_client() {
            etcdctl --cacert "$ETCD_TRUSTED_CA_FILE" --cert "$ETCD_CERT_FILE" --key "$ETCD_KEY_FILE" --endpoints "$ETCD_ADVERTISE_CLIENT_URLS" "$@"
        }
        """

    /// A reload changes neither a fence nor the list of controllers.
    func restartAgents() async throws(CommandFailure) {
        for bundle in try job.hosts() where bundle.hasAgent {
            job.report("restarting the agent on \(bundle.host)")
            try await job.run("systemctl try-restart holdfast-agent", on: bundle.host)
        }
    }

    // MARK: Plans

    /// Edits the applied plan, not its file: that may be outdated, or have changes that are not meant to be applied yet.
    func updatePlans() async throws(CommandFailure) {
        for application in try await job.cluster.ask(.status).applications.map(\.application) {
            let file: String = job.directory.planFile(application)
            try update(file, .everyone)
            let before: PlanView = try await job.cluster.ask(.plan(of: application))
            let source: String = change.applied(to: before.source)
            guard source != before.source else { continue }
            job.report("updating the plan of \(application)")
            _ = try await job.cluster.send(
                .applyPlan(source: source, fileName: file, reason: job.reason, dryRun: false)
            )
        }
    }
}
