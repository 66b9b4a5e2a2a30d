import Client
import Domain
import PlanFile
import Runbook
import YAML

/// An application's initial plan, formatted like a handwritten one. Settings that the answers omit appear as comments
/// to fill in.
struct FirstPlan {
    let text: String
    let warnings: [Finding]
    let provisional: String
    private let startsApplication: Bool

    /// Gives the application five minutes to start.
    static let startupRetry: String = "retry: {attempts: 35, backoff: 2s, longest_backoff: 10s}"

    /// - Throws: a lint error, if answers that are valid individually conflict with each other.
    init(_ outline: ApplicationOutline, facts: LintFacts = LintFacts()) throws(CommandFailure) {
        let restores: String = outline.backups.map { "\n\($0.scenarios(of: outline))" } ?? ""
        let parts: [String] = [
            Self.opening(outline), Self.regions(outline), Self.checks(outline), Self.dns(outline),
            Self.scenario(outline) + restores + Self.drills(outline), Self.channels(outline),
        ]
        let generated: String = parts.joined(separator: "\n")
        text =
            try outline.inherited.map { inherited throws(CommandFailure) in
                try GrownPlan(inherited, taking: generated, outline).text
            } ?? generated
        startsApplication =
            !outline.startup.needsDatabase || !outline.takeOver.isEmpty || !outline.jobs.isEmpty
            || outline.workload != nil
        let reading = PlanFile.read(text: text, fileName: Self.fileName(outline))
        let findings =
            reading.findings.map(\.finding) + (reading.plan.map { Lint.findings(in: $0, facts: facts) } ?? [])
        if let error = findings.first(where: { $0.severity == .error }) {
            throw CommandFailure(.usage, "no valid plan follows from these answers: \(error.path): \(error.message)")
        }
        provisional = try Self.provisional(text, in: Self.fileName(outline))
        // Both runbooks may produce the same warning.
        var seen: Set<String> = []
        warnings = findings.filter { $0.severity == .warning && seen.insert($0.message).inserted }
    }

    /// The part of a plan that only gives the active region its lease. It is watch-only, so it needs no fences yet.
    static func provisional(_ plan: String, in file: String) throws(CommandFailure) -> String {
        guard let whole = try? Tree(yaml: plan, rules: .configuration) else {
            throw CommandFailure(.refused, "see holdfast plan lint \(ShellText.word(file))")
        }
        var kept: Tree = .table
        for key in ["version", "application", "fencing", "detection", "regions"] { kept[key] = whole[key] }
        return kept.yaml + "\nwatch_only: true\n"
    }

    /// What to tell the operator once it is written to that file.
    func cautions(in file: String) -> [String] {
        let start: String =
            "no step starts the application after a move: add --job or --take-over, or have its service restart without a limit"
        return warnings.map { "\(file): \($0.message)" } + (startsApplication ? [] : [start])
    }

    private static func fileName(_ outline: ApplicationOutline) -> String { "\(outline.application).yaml" }

    /// What a failover may lose; `nil` if nothing is replicated.
    private static func failoverRPO(_ outline: ApplicationOutline) -> String? {
        // A standby cluster needs up to half a minute to find a new leader in the other region.
        !outline.directories.isEmpty || outline.patroni != nil ? "2m" : outline.database == nil ? nil : "1m"
    }

    /// With backups, the plan's RPO is theirs, so a scenario that moves the application states its own.
    private static func moveObjectives(_ outline: ApplicationOutline) -> String {
        guard outline.backups != nil || outline.inherited != nil, let rpo = failoverRPO(outline) else { return "" }
        return "\n    objectives: {rpo: \(rpo)}                # for replication; the plan's rpo is for backups"
    }

    private static func opening(_ outline: ApplicationOutline) -> String {
        let limit: String? = outline.backups?.settings.rpo.text ?? failoverRPO(outline)
        let rpo: String = limit.map { ", rpo: \($0)" } ?? ""
        let slowSteps: Int = outline.directories.count + (outline.workload?.deployments.dropFirst().count ?? 0)
        // The RTO covers the timeouts of all steps.
        return """
            # What Holdfast does when a region of \(outline.application) fails.
            # After a change: holdfast plan apply \(fileName(outline)) --reason "..."
            \(identity(outline))
            objectives: {rto: \(1 + (slowSteps + 2) / 3)h\(outline.isWatchOnly ? "" : rpo)}
            \(lease(outline))
            """
    }

    private static func identity(_ outline: ApplicationOutline) -> String {
        let fencing: String = "fencing: confirmed                       # writes go on without Holdfast\n"
        let watch: String = "watch_only: true                         # records what it would have done\n"
        return "version: 1\napplication: \(outline.application)\n"
            + (outline.placement.fencing == .confirmed ? fencing : "") + (outline.isWatchOnly ? watch : "")
    }

    private static func lease(_ outline: ApplicationOutline) -> String {
        if outline.hasFastTimings { return FastTimings.detection }
        guard outline.workload == nil else {
            return
                "\ndetection:\n  lease: {ttl: 15s}                      # outlasts a busy node, or a load balancer that reconnects\n"
        }
        guard outline.placement.hasSingleController, outline.placement.fencing == .lease else { return "" }
        return
            "\ndetection:\n  lease: {ttl: 15s}                      # for a single controller; with three leave it out\n"
    }

    private static func regions(_ outline: ApplicationOutline) -> String {
        func serving(_ region: RegionHosts, _ role: String) -> String {
            guard let page = outline.page else {
                let members: String = FlowYAML.quoted(outline.patroni?.cluster(in: region).endpoints ?? "")
                return "  \(region.region): {role: \(role), endpoints: {members: \(members)}}\n"
            }
            let web = FlowYAML.quoted(page.origin(on: region.first))
            let address = FlowYAML.quoted("\(region.first.inURL):\(page.port)")
            let host = outline.hasHostCheck ? ", host: \(address)" : ""
            return "  \(region.region): {role: \(role), endpoints: {web: \(web)\(host)}}\n"
        }
        let witness = outline.placement.witness.map { "  \($0.region): {role: witness}\n" } ?? ""
        return "regions:\n" + serving(outline.active, "active") + serving(outline.standby, "standby") + witness
    }

    private static func checks(_ outline: ApplicationOutline) -> String {
        // CloudNativePG restarts a primary to demote it.
        let scope: String = outline.workload == nil ? "" : ", only_active: true"
        // Three agents probe each database there, and every probe is a TLS login.
        let pace: String = outline.workload == nil ? "" : ", every: 5s, timeout: 5s"
        let isSelfHosted: Bool = outline.patroni != nil || outline.postgres != nil && outline.workload == nil
        let supervision: String = isSelfHosted ? ", supervise: true" : ""
        let database = outline.database.map {
            """
              db: {uses: postgres, with: {database: "\($0)"\(supervision)}, critical: true\(scope)\(pace)}
              replica-lag: {uses: postgres.replication, with: {database: "\($0)", warn_above: 1m}\(pace)}

            """
        }
        let files: [String] = outline.directories.enumerated().map { index, directory in
            "  \(filesID(index))-lag: {uses: files.replication, with: {directory: \"\(directory.name)\"}}\n"
        }
        // Agents that only watch have no login and copy nothing.
        let replication: String = outline.isWatchOnly ? "" : (database ?? "") + files.joined()
        let availability: String =
            outline.page.map { checks(of: $0, outline) }
            ?? memberChecks(outline)
        return "checks:\n" + availability + replication + (outline.backups?.check ?? "")
    }

    private static func memberChecks(_ outline: ApplicationOutline) -> String {
        """
          hosts:                                 # can any member's host be reached? Nothing has to listen there
            uses: tcp
            with: {any_of: "{{region.endpoints.members}}", allow_refused: true}
            critical: true
            from: [vantage]
        \(outline.hasFastTimings ? FastTimings.hostCheck : "")
        """
    }

    private static func checks(of page: WebPage, _ outline: ApplicationOutline) -> String {
        let url = FlowYAML.quoted("{{region.endpoints.web}}\(page.path)")
        let purpose =
            outline.startup.needsDatabase
            ? "the application itself" : "a page that needs no database: the standby's is fenced"
        let standby = """
                only_active: true                    # the standby's database is fenced, so it cannot answer there

            """
        let host: String = """
              host:                                  # can the region be reached? Nothing has to listen there
                uses: tcp
                with: {address: "{{region.endpoints.host}}", allow_refused: true}
                critical: true
                from: [vantage]

            """
        let web: String = """
              web:                                   # \(purpose)
                uses: http
                with: {url: \(url)}
                critical: true
                from: [local, vantage]               # from inside the region and from the others

            """
        let parts: [String] = [
            web, outline.hasFastTimings ? FastTimings.webCheck : "", outline.startup.needsDatabase ? standby : "",
            outline.hasHostCheck ? host : "", outline.hasFastTimings ? FastTimings.hostCheck : "",
        ]
        return parts.joined()
    }

    private static func filesID(_ index: Int) -> String { index == 0 ? "files" : "files-\(index + 1)" }

    private static func scaleID(_ deployment: KubernetesWorkload.Deployment) -> String { "scale-\(deployment.name)" }

    private static func dns(_ outline: ApplicationOutline) -> String {
        guard let dns = outline.dns else {
            let example = DNSOutline(
                record: "\(outline.application).example.com",
                server: "ns1.example.com",
                zone: "example.com",
                key: ""
            )
            let data: String? = outline.database == nil ? outline.directories.indices.last.map(filesID) : "promote"
            let start: String? =
                outline.takeOver.isEmpty ? outline.workload?.deployments.last.map(scaleID) : "take-over"
            let needs: String = (start ?? data).map { "needs: \($0), " } ?? ""
            let section = records(of: example, outline).split(separator: "\n").map { "# \($0)\n" }.joined()
            return """
                # To change DNS when the application moves, fill this in, add this step to each runbook, and give `verify` the line `needs: dns`:
                #   - {id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, \(needs)retry: {attempts: 7, backoff: 2s}}
                \(section)
                """
        }
        return records(of: dns, outline)
    }

    private static func records(of dns: DNSOutline, _ outline: ApplicationOutline) -> String {
        let hosts = [outline.active.first, outline.standby.first]
        let type =
            switch (hosts[0].address, hosts[1].address) {
            case (.v4?, .v4?): "A"
            case (.v6?, .v6?): "AAAA"
            case (_, _): "CNAME"
            }
        let server = FlowYAML.quoted(dns.server)
        let (provider, parameters, ttl): (DNSProviderKind, String, Int) =
            DNSOutline.isCloudflare(dns.server)
            ? (.cloudflare, "zone: \(dns.zone), token_file: /etc/holdfast/\(outline.dnsKeyFile)", 60)
            : (.rfc2136, "server: \(server), zone: \(dns.zone), key_file: /etc/holdfast/\(outline.dnsKeyFile)", 5)
        let values: [String] = hosts.map { FlowYAML.list([$0.description]) }
        return """
            dns:
              public:
                uses: \(provider.rawValue)
                with: {\(parameters)}
                record:
                  name: \(dns.record)
                  type: \(type)
                  ttl: \(ttl)
                  values:                            # where customers reach each region
                    \(outline.active.region): \(values[0])
                    \(outline.standby.region): \(values[1])

            """
    }

    private static func scenario(_ outline: ApplicationOutline) -> String {
        let lacking: String =
            outline.placement.fencing == .lease
            ? "a witness, and two agents in every region" : "a witness and a fencing_hook"
        let mode =
            outline.isAutomatic
            ? "automatic                      # `approval` asks an operator first"
            : "approval                       # automatic needs \(lacking)"
        let grace = outline.restartGrace.map { ", restart_grace: \($0.text)" } ?? ""
        let failure = """
            scenarios:
              region-failure:
                when: {region: active, verdict: [failed, unreachable]\(grace)}
                mode: \(mode)\(moveObjectives(outline))
                runbook:
            \(steps(outline, isPlanned: false))
            """
        guard outline.database != nil || !outline.directories.isEmpty else { return failure }
        let limit: String = outline.directories.isEmpty && outline.patroni == nil ? "20s" : "30s"
        let budget: String =
            outline.database == nil || outline.workload != nil
            ? "" : "\n    max_downtime: \(limit)                    # rolled back if the target is not promoted by then"
        return """
            \(failure)
              # What `holdfast switchover` and `holdfast failback` run: nothing is lost, and the old server follows the new one.
              switchover:
                failover: true\(budget)\(moveObjectives(outline))
                runbook:
            \(steps(outline, isPlanned: true))
            """
    }

    private static func steps(_ outline: ApplicationOutline, isPlanned: Bool) -> String {
        var text = ""
        var last: String?
        func add(_ id: String, _ kind: String, with: String, _ more: String..., extra: [String] = []) {
            let lines = ["uses: \(kind)", "with: {\(with)}"] + (last.map { ["needs: \($0)"] } ?? []) + more + extra
            text += "      - id: \(id)\n" + lines.map { "        \($0)\n" }.joined()
            last = id
        }
        func database(in region: String) -> String? {
            outline.database.map { #"region: "{{\#(region)}}", database: "\#($0)""# }
        }
        let proof: (output: String, parameter: String) =
            outline.workload == nil ? ("lsn", "at_least") : ("token", "promotion_token")
        let slow: [String] = outline.workload == nil ? [] : ["timeout: 5m"]
        // Clients need not wait for the old server's restart. But it cannot come later: the standby may still need WAL from it.
        let restartsAside: Bool = outline.workload == nil && outline.patroni == nil
        if isPlanned, let source = database(in: "source") {
            let stop: String = restartsAside ? ", stop: true" : ""
            add("fence", "postgres.fence", with: source + stop, "outputs: [\(proof.output)]", extra: slow)
            if restartsAside {
                text += "      # Restarts the old server read-only, in parallel with the promotion.\n"
                add("read-only", "postgres.fence", with: source, "on_failure: continue")
                last = "fence"
            }
        }
        for (index, directory) in outline.directories.enumerated() {
            let parameters: String =
                #"region: "{{target}}", directory: "\#(directory.name)""# + (isPlanned ? ", final_pass: true" : "")
            add(filesID(index), "files.promote", with: parameters, "retry: {attempts: 3, backoff: 2s}")
        }
        if let target = database(in: "target") {
            add(
                "promote",
                "postgres.promote",
                with: target + (isPlanned ? #", \#(proof.parameter): "{{steps.fence.outputs.\#(proof.output)}}""# : ""),
                // Without a page, its test write is the verification.
                extra: slow + (outline.page == nil ? ["verifies: true"] : [])
            )
        } else if outline.takeOver.isEmpty, outline.workload == nil {
            text += """
                      # Steps run at the same time unless one `needs` another. What makes the target ready comes first.
                      # Nothing here promotes a database: holdfast init --postgres writes the steps for PostgreSQL.

                """
        }
        if !outline.takeOver.isEmpty {
            let parameters = #"region: "{{target}}", hook: \#(outline.hook)"#
            add("take-over", "hook", with: parameters, "timeout: 5m", "retry: {attempts: 2, backoff: 5s}")
        }
        for deployment in outline.workload?.deployments ?? [] {
            let parameters: String =
                #"region: "{{target}}", service: "\#(deployment.name)", at_least: \#(deployment.replicas)"#
            add(scaleID(deployment), "service.scale", with: parameters)
        }
        if outline.dns != nil {
            let parameters = #"record: public, to: "{{target}}""#
            add("dns", "dns.failover", with: parameters, "retry: {attempts: 7, backoff: 2s}")
        }
        if let page = outline.page {
            let url = FlowYAML.quoted("{{target.endpoints.web}}\(page.path)")
            let retry: String = "\(startupRetry)   # five minutes for the application to start"
            add("verify", "http.verify", with: "url: \(url)", "timeout: 10s", retry)
        }
        if isPlanned, let source = database(in: "source") {
            if restartsAside { last = "[verify, read-only]" }
            add("rejoin", "postgres.rejoin", with: source, "on_failure: continue")
        }
        return text
    }

    private static func drills(_ outline: ApplicationOutline) -> String {
        let move: String =
            #"failover: {scenario: switchover, every: 90d, window: "Sat 02:00-05:00", stay: 1m}   # each run needs approval"#
        let lines: [String] = [outline.patroni == nil || outline.isWatchOnly ? nil : move, outline.backups?.drill]
            .compactMap(\.self)
        return lines.isEmpty ? "" : "\ndrills:\n" + lines.map { "  \($0)\n" }.joined()
    }

    private static func channels(_ outline: ApplicationOutline) -> String {
        let webhook = AlertWebhook(url: outline.alerts ?? "https://alerts.example.com/holdfast", prefix: outline.prefix)
        let section =
            "communications: {channels: {on-call: \(webhook.channel)}}\n"
        return outline.alerts == nil ? "# Who is notified, by a POST to this URL:\n# \(section)" : section
    }
}
