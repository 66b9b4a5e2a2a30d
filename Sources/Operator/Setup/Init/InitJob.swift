import ArgumentParser

/// One of the things that `holdfast init` sets up. Its help shows only that job's options.
package struct InitJob: Sendable {
    let name: String
    let summary: String
    let description: String
    /// Without their dashes.
    let options: [String]

    package static let command: any ParsableCommand.Type = InitCommand.self

    /// The help of the job that the arguments name, or else a list of the jobs. `whole` is the parser's.
    package static func help(for arguments: [String], from whole: String) -> String {
        guard let job = all.first(where: { arguments.contains($0.name) }) else { return overview }
        var isShown: Bool = false
        let lines: [Substring] = whole.split(separator: "\n").drop { $0 != "OPTIONS:" }.dropFirst().filter { line in
            if line.hasPrefix("  -") {
                isShown = (job.options + common).contains(String(line.dropFirst(4).prefix { $0 != " " && $0 != "," }))
            }
            return isShown
        }
        return "\(job.summary).\n\n\(wrapped(job.description))\n\nOPTIONS:\n\(lines.joined(separator: "\n"))"
    }

    /// For the reference, which has all options.
    static var discussion: String {
        ([proposal] + all.map { "\($0.summary). \($0.description)" }).joined(separator: "\n\n")
    }

    private static var overview: String {
        let rows: [String] = all.map { "  \($0.name)\(String(repeating: " ", count: 12 - $0.name.count))\($0.summary)" }
        return """
            \(wrapped(InitCommand.configuration.abstract))

            \(wrapped(proposal))

            For an example and the options of one job: holdfast init --help JOB

            JOBS:
            \(rows.joined(separator: "\n"))
            """
    }

    /// For a terminal of 80 columns. An example stays on one line, to be copied.
    private static func wrapped(_ text: String) -> String {
        text.split(separator: "\n\n").map { paragraph -> String in
            guard !paragraph.hasPrefix("holdfast init") else { return "  \(paragraph)" }
            var lines: [String] = []
            for word in paragraph.split(separator: " ") {
                if let last = lines.last, last.count + word.count < 79 {
                    lines[lines.count - 1] += " \(word)"
                } else {
                    lines.append(String(word))
                }
            }
            return lines.joined(separator: "\n")
        }.joined(separator: "\n\n")
    }

    private static let proposal: String =
        "Without arguments, on a terminal, it looks for a database or a Compose project on this host, and offers to back that up. Otherwise it asks about a cluster."
    static let common: [String] = ["application", "dir", "output"]
    private static let regions: [String] = ["active", "standby", "witness", "controller", "controllers", "operator"]
    private static let failover: [String] = [
        "fencing", "timings", "watch-only", "writes", "web", "needs-database", "start-time", "take-over", "dns",
        "dns-server", "dns-zone", "dns-key", "alerts", "files", "files-exclude", "job",
    ]
    private static let clusterBackups: [String] = ["repository", "password-file", "rpo", "database", "allow-local"]

    static let all: [InitJob] = [
        InitJob(
            name: "server",
            summary: "Back up this server's database and files",
            description: """
                It finds the database, writes a plan into the current directory, takes the first backup, tests its \
                restore, and installs a timer. PostgreSQL gets point-in-time recovery where that is possible, and dumps \
                otherwise. --files adds a directory, and --job names a systemd unit that a restore must stop:

                holdfast init --repository s3:s3.amazonaws.com/acme-backups/shop --files /srv/uploads --job shop
                """,
            options: [
                "repository", "rpo", "restart", "dumps", "files", "job", "alerts", "heartbeat", "postgres", "database",
                "dsn-file", "mysql", "mysql-socket", "mysql-defaults-file", "engine", "engine-setting", "allow-local",
                "backup-only",
            ]
        ),
        InitJob(
            name: "compose",
            summary: "Back up a Docker Compose project",
            description: """
                Run it beside the Compose file. It backs up the databases, volumes, files and images without stopping a \
                service, and installs a timer. Name a page that shows your data, so that drills can verify it:

                holdfast init --repository s3:s3.amazonaws.com/acme-backups/blog --web http://127.0.0.1:8080/ --contains Welcome
                """,
            options: [
                "repository", "rpo", "web", "contains", "alerts", "heartbeat", "compose", "all", "project", "exclude",
                "dry-run", "allow-local", "backup-only",
            ]
        ),
        InitJob(
            name: "monitoring",
            summary: "Monitor a plan that runs standalone",
            description: """
                The plan keeps its commands and history, and from then on runs only through a cluster with one \
                controller. That has no split-brain protection, and asks before every failover. For a single server, \
                holdfast add-monitoring does all steps. Otherwise run holdfast deploy after this:

                holdfast init acme --from shop.yaml --active 10.1.0.5
                """,
            options: ["from", "state-dir"] + regions
        ),
        InitJob(
            name: "cluster",
            summary: "Fail over between two regions automatically",
            description: """
                It creates a directory with a setup script (bundle) for each host, changes nothing else, and prints the \
                next commands. holdfast check shows them again. On a terminal it asks for what you leave out:

                holdfast init acme --active east=10.1.0.5,10.1.0.6 --standby west=10.2.0.5,10.2.0.6 --witness third=10.3.0.5,10.3.0.6 --postgres 15/main

                With --repository, the cluster also takes backups, copies them to the other region, and tests a restore \
                every week.
                """,
            options: regions + ["postgres", "restart", "dumps"] + failover + clusterBackups
        ),
        InitJob(
            name: "patroni",
            summary: "Fail over between two Patroni clusters",
            description: """
                Name one member of the primary cluster and one of its standby cluster. It finds the others over ssh, and \
                restarts no database. Then run holdfast deploy:

                holdfast init acme --patroni --active east=10.1.0.5 --standby west=10.2.0.5 --witness third=10.3.0.5,10.3.0.6
                """,
            options: regions + ["patroni"] + failover + clusterBackups
        ),
        InitJob(
            name: "kubernetes",
            summary: "Fail over between two Kubernetes clusters",
            description: """
                It generates Helm values, Secrets and Roles. Instead of hosts, give the addresses of two load balancers: \
                the application's, then the controller's. The witness needs only the controller's:

                holdfast init shop --kubernetes --images registry.example.com/holdfast:1 --active east=10.1.0.8,10.1.0.9 \
                --standby west=10.2.0.8,10.2.0.9 --witness witness=10.3.0.9 --cnpg east=shop-east --cnpg west=shop-west
                """,
            options: [
                "kubernetes", "images", "namespace", "cnpg", "database", "stateless", "deployment", "active", "standby",
                "witness", "operator", "fencing", "web", "needs-database", "start-time", "dns", "dns-server",
                "dns-zone", "dns-key",
                "alerts",
            ]
        ),
        InitJob(
            name: "aws",
            summary: "Create the hosts of a cluster in AWS",
            description: """
                It generates CloudFormation for the hosts, networks and IAM roles, and shows the monthly cost. monitored \
                has one controller. automatic has three and split-brain protection, but does not keep the plan's history:

                holdfast init acme --from shop.yaml --aws automatic
                """,
            options: ["aws", "from", "state-dir", "agent", "network", "controller", "operator"]
        ),
    ]
}
