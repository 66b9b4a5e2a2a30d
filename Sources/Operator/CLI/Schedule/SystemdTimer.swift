import AgentFile
import Client
import Cryptography
import Domain
import FoundationEssentials
import Setup

/// The systemd units that call `holdfast schedule run` for one plan.
struct SystemdTimer {
    let name: String
    private let paths: StandalonePaths
    private let host: any StandaloneHost

    init(of application: ApplicationID, _ paths: StandalonePaths, on host: any StandaloneHost) {
        name = "\(Self.prefix)\(application)"
        self.paths = paths
        self.host = host
    }

    /// The plans that have a timer on this host, and whether each has its journal in the default place.
    static func plans(of application: ApplicationID?) -> [(file: String, hasDefaultState: Bool)] {
        let units: [String] = ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).filter { unit in
            application.map { unit == "\(prefix)\($0).service" }
                ?? (unit.hasPrefix(prefix) && unit.hasSuffix(".service"))
        }
        return units.sorted().compactMap { unit in
            guard let text = try? TextFile.read("\(directory)/\(unit)"), let file = plan(in: text) else { return nil }
            return (file, !text.contains("--state-dir"))
        }
    }

    private static func plan(in service: String) -> String? {
        service.hasPrefix(mark) ? String(service.dropFirst(mark.count).prefix { !$0.isNewline }) : nil
    }

    var isInstalled: Bool { TextFile.exists(file("timer")) }

    func install(variables: [String: String]) async throws(CommandFailure) {
        var start: [String] = [
            "/usr/bin/env", "--chdir", paths.directory, "PATH=\(variables["PATH"] ?? "/usr/sbin:/usr/bin")",
        ]
        for key in ComposeDefinition.dockerVariables {
            if let value = variables[key] { start.append("\(key)=\(value)") }
        }
        let words: [String] = start + [host.program, "schedule", "run", paths.plan] + paths.stateOptions
        guard !words.joined().contains(where: \.isNewline) else {
            throw CommandFailure(.usage, "a timer cannot use a path with a line break; rename it")
        }
        guard ServerBackups.hasSystemd, host.isRoot else {
            let cause: String =
                ServerBackups.hasSystemd ? "only root can install a timer" : "this host does not run systemd"
            let line: String = words.map(ShellText.word).joined(separator: " ").escaping(["%": #"\%"#])
            throw CommandFailure(
                .failed,
                "nothing is scheduled yet: \(cause). Add this line with crontab -e:\n* * * * * \(line) >/dev/null"
            )
        }
        try requireOwnUnits()
        try TextFile.replace(file("service"), with: service(running: words), .everyone)
        try TextFile.replace(file("timer"), with: timer, .everyone)
        try await run("systemctl", "daemon-reload")
        try await run("systemctl", "enable", "--now", "\(name).timer")
    }

    /// Returns whether it was installed.
    func remove() async throws(CommandFailure) -> Bool {
        guard TextFile.exists(file("service")) else { return false }
        try requireOwnUnits()
        if isInstalled { try await run("systemctl", "disable", "--now", "\(name).timer") }
        try await run("systemctl", "stop", "\(name).service")
        // Otherwise a failed run stays in `systemctl --failed`. This fails if systemd has already unloaded the unit.
        try? await run("systemctl", "reset-failed", "\(name).service")
        try await run("rm", "-f", file("timer"), file("service"))
        try await run("systemctl", "daemon-reload")
        return true
    }

    /// A copy of the plan, such as that of staging, must not end the backups of the original.
    private func requireOwnUnits() throws(CommandFailure) {
        guard TextFile.exists(file("service")) else { return }
        if let owner = Self.plan(in: try TextFile.read(file("service"))), owner == paths.plan || !TextFile.exists(owner)
        {
            return
        }
        throw CommandFailure(
            .refused,
            "\(file("service")) belongs to another plan; remove that schedule, or rename this application"
        )
    }

    private func service(running words: [String]) -> String {
        let escapes: [Unicode.Scalar: String] = ["\\": "\\\\", "\"": "\\\"", "%": "%%", "$": "$$"]
        let line: String = words.map { "\"\($0.escaping(escapes))\"" }.joined(separator: " ")
        return """
            \(Self.mark)\(paths.plan)
            [Unit]
            Description=Holdfast backups and drills
            Wants=network-online.target
            After=network-online.target postgresql.service mariadb.service mysql.service docker.service

            [Service]
            Type=oneshot
            User=root
            ExecStart=\(line)
            KillMode=mixed
            # If a backup or drill runs out of memory, Holdfast must survive to page about it.
            OOMPolicy=continue
            # Keeps systemd from logging each start.
            SyslogLevel=notice
            LogLevelMax=notice

            """
    }

    private var timer: String {
        """
        [Unit]
        Description=Holdfast backups and drills

        [Timer]
        OnCalendar=minutely
        AccuracySec=1s

        [Install]
        WantedBy=timers.target

        """
    }

    private func run(_ words: String...) async throws(CommandFailure) {
        let answer: HostAnswer = await host.run(words, input: "")
        guard !answer.hasSucceeded else { return }
        throw CommandFailure(.failed, "\(words.joined(separator: " ")) failed: \(answer.lines.joined(separator: "; "))")
    }

    private func file(_ kind: String) -> String { "\(Self.directory)/\(name).\(kind)" }

    private static let directory: String = "/etc/systemd/system"
    private static let prefix: String = "holdfast-schedule-"
    private static let mark: String = "# The schedule of "
}
