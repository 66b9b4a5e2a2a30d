import ArgumentParser
import Client
import Cryptography
import Domain
import OperatorAPI

/// `holdfast change-address`.
struct ChangeAddressCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "change-address",
        abstract: "Updates the cluster after a host's IP address has changed.",
        discussion: """
            If the host is in the active region or runs the only controller, run holdfast pause before you change its \
            address, or writes may be blocked. When you are done, run holdfast resume.

            The command connects to the hosts by ssh as root. It pauses failovers while it works, unless the host runs \
            the only controller. It updates the address in agent and controller files, setup scripts, plans, DNS \
            records, etcd, pg_hba.conf and PostgreSQL's settings. The host's agent keeps its ID.

            If the command fails, fix the problem that it reports and run it again.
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
        let controllers: [String] = try job.directory.hosts().filter(\.hasController).map {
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

    private var steps: HostScript { .changeAddress }

    func checkHosts() async throws(CommandFailure) {
        let answer: [String] = try await job.run(steps.calling("show_addresses"), on: change.new)
        let (name, known): (String, [String]) = (answer.first ?? "", try job.directory.hosts().map(\.host))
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
        let script: String = steps.calling("check_host", change.old)
        for bundle in try job.hosts() { try await job.run(script, on: change.applied(to: bundle.host)) }
    }

    // MARK: Files

    func updateFiles(_ operatorFile: String?) async throws(CommandFailure) {
        try await job.run(steps.calling("remember_address", change.old), on: change.new)
        job.report("updating the bundles")
        try updateDirectory(operatorFile)
        let hosts: [String] = try job.hosts().map(\.host)
        for host in hosts.filter({ $0 == change.new }) + hosts.filter({ $0 != change.new }) {
            job.report("updating the files on \(host)")
            try await job.run(change.script, on: host)
        }
    }

    private func updateDirectory(_ operatorFile: String?) throws(CommandFailure) {
        let directory: ClusterDirectory = job.directory
        for var model in try directory.hosts() {
            let name: String = model.host
            model.changeText(by: change.applied)
            try directory.save(model)
            if model.host != name { try directory.remove(host: name) }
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
        var model: HostModel = try job.directory.model(of: change.new)
        let others: [String] = try job.hosts().filter(\.hasController).map(\.host).filter { $0 != change.new }
        if let etcd = model.file(EtcdSettings.fileName).map(EtcdSettings.init), let other = others.first {
            job.report("moving the etcd member \(etcd.name)")
            let files: [HostFile] = try job.directory.etcdCertificates(
                of: ControllerID(etcd.name),
                names: AlternativeNames(addresses: [change.new]),
                job.environment.now
            )
            model.add(files, for: .controller)
            try job.directory.save(model)
            try await job.run(steps.calling("move_member", etcd.name, etcd.peerURL), on: other)
            var restart: [String] = ["folder=/etc/holdfast", "unlink_etcd_certificate"]
            restart += files.map { HostScript.command(["rewrite", $0.name, "cat"], reading: $0.text, of: $0.name) }
            restart += [HostScript.makeEtcdRenewable.text, "systemctl restart holdfast-etcd"]
            try await job.run(steps.running(restart), on: change.new)
            try await job.remote.wait(for: "etcd on \(change.new): journalctl -u holdfast-etcd there says why") {
                (try? await job.run(steps.calling("etcd_client", "endpoint", "health"), on: change.new)) != nil
            }
        }
        // Agents must reach this controller before they can do without another.
        try await restartAgents()
        for host in [change.new] + others { try await job.restartController(on: host) }
    }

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
