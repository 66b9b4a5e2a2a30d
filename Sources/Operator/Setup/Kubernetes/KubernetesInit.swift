import Client
import Domain

/// `holdfast init --kubernetes`: writes the files that operators edit afterwards, and renders the rest from them.
struct KubernetesInit {
    let outline: ClusterOutline
    let plan: FirstPlan
    let directory: ClusterDirectory
    private let layout: KubernetesLayout
    private let image: (name: Substring, tag: Substring)

    /// Validates everything, and writes nothing.
    init(_ command: InitCommand, in environment: CommandEnvironment) async throws(CommandFailure) {
        try Self.validate(command)
        var answers: InitOptions = command.answers
        // Pods restart routinely, and CloudNativePG fails over within its cluster.
        answers.settings.startTime = answers.settings.startTime ?? "2m"
        var outline: ClusterOutline = try await answers.outline(in: environment)
        for (option, place) in zip(["--active", "--standby", "--witness"], outline.first.placement.regions) {
            _ = try KubernetesWorkload.label(place.region.rawValue, of: option, maxLength: Self.maxRegionLength)
            guard place.hosts.count <= (place == outline.first.placement.witness ? 1 : 2) else {
                throw CommandFailure(.usage, "\(option) has too many addresses: \(Self.addresses)")
            }
        }
        let workload = try KubernetesWorkload(command.kubernetes, of: outline.first)
        outline.first.workload = workload
        self.outline = outline
        image = try command.kubernetes.image()
        plan = try FirstPlan(outline.first)
        directory = ClusterDirectory(path: command.dir ?? outline.cluster)
        let regions: [KubernetesLayout.Region] = outline.first.placement.regions.flatMap { place in
            outline.controllers.all.filter { $0.region == place.region }.map {
                KubernetesLayout.Region(id: $0.region, controller: $0.id, address: $0.host.description)
            }
        }
        layout = KubernetesLayout(regions: regions, workload: workload)
    }

    /// A StatefulSet's name has at most 52 characters, and that of the agents is holdfast-REGION.
    private static let maxRegionLength: Int = 43

    private static let addresses: String =
        "write --active and --standby as REGION=APPLICATION,CONTROLLER and --witness as REGION=CONTROLLER, "
        + "with the names or addresses of their load balancers"

    private static func validate(_ command: InitCommand) throws(CommandFailure) {
        let (answers, settings): (InitOptions, ApplicationOptions) = (command.answers, command.answers.settings)
        let unsupported: KeyValuePairs<String, Bool> = [
            "aws": command.stack.aws != nil, "agent": !command.stack.agent.isEmpty,
            "network": !command.stack.network.isEmpty, "from": command.from != nil,
            "state-dir": command.stateDir != nil, "controller": answers.controller != nil,
            "controllers": answers.controllers ?? "3" != "3", "watch-only": settings.watchOnly,
            "writes": settings.writes != nil, "postgres": settings.postgres != nil, "patroni": settings.patroni,
            "take-over": settings.takeOver != nil, "files": !settings.files.isEmpty, "job": !settings.job.isEmpty,
        ]
        if let option = unsupported.first(where: \.value) {
            throw CommandFailure(.usage, "--\(option.key) cannot be combined with --kubernetes: remove it")
        }
        guard settings.timings == nil else {
            throw CommandFailure(
                .usage,
                "--kubernetes has its own timings, which outlast a busy node: remove --timings"
            )
        }
        _ = try InitOptions.name(answers.cluster ?? "", example: "--kubernetes")
        guard answers.active != nil, answers.standby.count == 1, answers.witness.count == 1, answers.witness != [""]
        else { throw CommandFailure(.usage, "--kubernetes needs three regions: \(addresses)") }
    }

    func run(in environment: CommandEnvironment) throws(CommandFailure) -> SetUp {
        let first: ApplicationOutline = outline.first
        return try directory.create(
            outline.cluster,
            for: outline.operatorName,
            outline.controllers,
            now: environment.now
        ) {
            () throws(CommandFailure) in
            for folder in ["kubernetes", "files", "files/controllers"] { try directory.makeFolder(folder) }
            try directory.write(plan.text, to: directory.planFile(first.application), .everyone)
            let secrets: String = "/pki\n/operator\n/files\n/kubernetes/role.sql\n/kubernetes/*/manifests.yaml\n"
            try directory.write(secrets, to: "\(directory.path)/.gitignore", .everyone)
            for region in layout.regions { try writeSettings(of: region.id) }
            if !layout.workload.clusters.isEmpty { try writeDatabaseFiles() }
            let folder: String = "\(directory.path)/files/controllers"
            if let dns = first.dns { try directory.write(dns.key, to: "\(folder)/\(first.dnsKeyFile)", .ownerOnly) }
            if let webhook = first.alerts.map({ AlertWebhook(url: $0) }), webhook.isSecret {
                try directory.write(webhook.url + "\n", to: "\(folder)/\(webhook.file)", .ownerOnly)
            }
            try directory.etcdAuthority.create(
                cluster: outline.cluster,
                days: CertificateLifetime.authority,
                now: environment.now
            )
            let setUp = SetUp(
                application: first.application,
                writePorts: [],
                hosts: layout.regions.flatMap(\.pods),
                primary: nil,
                hasDNS: first.dns != nil,
                fencing: first.placement.fencing,
                kubernetes: layout
            )
            try directory.save(setUp)
            _ = try KubernetesManifests(layout, in: directory, environment).write()
            return setUp
        }
    }

    private func writeSettings(of region: RegionID) throws(CommandFailure) {
        for folder in ["files", "kubernetes"] { try directory.makeFolder("\(folder)/\(region)") }
        let sections: String =
            region == outline.first.placement.witness?.region
            ? "" : layout.workload.agentSections(of: outline.first.application, in: region)
        let addresses: String = FlowYAML.list(
            layout.regions.map { $0.id == region ? KubernetesLayout.localController : $0.address }
        )
        try directory.write("controllers: \(addresses)\n\(sections)", to: directory.agentFile(region), .everyone)
        let controllers: [String] = outline.controllers.all.map {
            "  - {id: \($0.id), region: \"\($0.region)\", address: \"\($0.host)\"}\n"
        }
        let values: String = """
            # The values of both Helm releases in \(region). You can edit this file, and it has no secrets.
            # For all settings: helm show values \(KubernetesLayout.chart)
            cluster: "\(outline.cluster)"
            region: "\(region)"
            image: {name: "\(image.name)", tag: "\(image.tag)"}
            controllers:
            \(controllers.joined())
            """
        try directory.write(values, to: directory.kubernetesFile("\(region)/values.yaml"), .everyone)
    }

    private func writeDatabaseFiles() throws(CommandFailure) {
        let (workload, role): (KubernetesWorkload, String) = (layout.workload, KubernetesLayout.databaseRole)
        let password: String = PostgresSetUp.newPassword()
        for (region, cluster) in workload.clusters {
            let login: String =
                "host=\(cluster)-rw.\(workload.namespace).svc dbname=\(workload.database) user=\(role) "
                + "password=\(password) sslmode=require\n"
            try directory.write(login, to: "\(directory.path)/files/\(region)/\(PostgresSetUp.loginFile)", .ownerOnly)
        }
        let script: String = #"""
            -- The agents' role. Its password is also in files/REGION/\#(PostgresSetUp.loginFile).
            \set ON_ERROR_STOP on
            \set QUIET on
            SET log_statement = none;
            SET log_min_duration_statement = -1;
            SET log_min_duration_sample = -1;
            SET log_transaction_sample_rate = 0;
            SET pg_stat_statements.track_utility = off;
            SET log_min_error_statement = panic;
            SELECT 'CREATE ROLE \#(role)' WHERE to_regrole('\#(role)') IS NULL \gexec
            ALTER ROLE \#(role) LOGIN PASSWORD '\#(password)';
            GRANT pg_monitor TO \#(role);
            GRANT CONNECT ON DATABASE :"DBNAME" TO \#(role);

            """#
        try directory.write(script, to: directory.roleScript, .ownerOnly)
        let purpose: String =
            "# Grants the lease for the fence's installation. Applied later, it would turn failover off.\n"
        try directory.write(purpose + plan.provisional, to: directory.provisionalPlan, .everyone)
    }
}
