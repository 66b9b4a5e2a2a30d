import AgentFile
import Domain
import Driver
import FileDriver
import Host
import Ports

/// Starts a project from a generated Compose file, and finds out whether it works. Drills and switches both use it.
struct GeneratedProject: Sendable {
    private let name: String
    private let arguments: [String]
    private let services: [Deployment.Service]
    private let copy: ApplicationCopy
    private var limit: Duration { copy.site.definition.startLimit }

    init(_ model: JSON, in directory: Directory, starting services: [Deployment.Service], for copy: ApplicationCopy)
        throws(PortError)
    {
        (name, self.services, self.copy) = (model.text("name"), services, copy)
        let file: Directory = copy.directory.appending("\(name).compose.json")
        try file.write(model, escapingDollars: true)
        arguments = [
            "compose", "--project-name=\(name)", "--project-directory=\(directory)", "--file=\(file)",
            "--env-file=/dev/null",
        ]
    }

    func compose(_ command: [String]) async throws(PortError) {
        try await copy.site.docker.run(arguments + command, within: max(limit, .seconds(120)))
    }

    func containers() async throws(PortError) -> [Container] {
        try await copy.site.docker.containers(labelled: "\(Container.projectLabel)=\(name)").filter {
            !$0.isOneOff && !$0.label(Container.directoryLabel).isEmpty
        }
    }

    /// Starts the created containers, databases first, and waits until they are ready and have stayed up for a moment.
    ///
    /// - Returns: what is wrong with the `dispensable` services, which are not waited for.
    @discardableResult
    func start(dispensable: [String] = []) async throws(PortError) -> [String] {
        let databases: [Deployment.Service] = services.filter(\.isDatabase)
        for (group, isLast) in [(databases, false), (services, true)] where !group.isEmpty {
            let needed: [Deployment.Service] = group.filter { !dispensable.contains($0.name) }
            if !needed.isEmpty { try await compose(["start", "--"] + needed.map(\.name)) }
            for service in group where dispensable.contains(service.name) {
                try? await compose(["start", "--", service.name])
            }
            var (starts, since): ([String], Instant) = ([], SystemTime().instant)
            try await copy.context.wait(.container, within: limit) { () async throws(PortError) -> String? in
                let all: [Container] = try await containers().filter {
                    !dispensable.contains($0.service) && services.map(\.name).contains($0.service)
                }
                if starts != all.map(\.startedAt) { (starts, since) = (all.map(\.startedAt), SystemTime().instant) }
                for service in needed {
                    if let pending = try await pending(service, among: all, needsHealth: isLast) { return pending }
                }
                let isSilent: Bool = needed.contains { $0.listeningPorts.isEmpty && $0.model["healthcheck"] == nil }
                return isLast && isSilent && SystemTime().instant < since + Self.settling
                    ? "waiting for the services to stay up" : nil
            }
        }
        return try await containers().filter { dispensable.contains($0.service) && $0.status != "running" }.map {
            "\($0.service) is not running (exit code \($0.exitCode)); the restore does not depend on it"
        }
    }

    /// Each request is made in the network namespace of its service, so it cannot reach any other project. A page that
    /// production did not pass either fails only a drill.
    ///
    /// - Returns: the pages that have passed.
    func request(_ pages: [Manifest.Page]) async throws(PortError) -> [Manifest.Page] {
        var passed: [Manifest.Page] = []
        for page in pages {
            let isBinding: Bool = page.hasPassed || copy.isDrill
            do throws(PortError) {
                try await copy.context.wait(.container, within: isBinding ? limit : min(limit, .seconds(10))) {
                    () async throws(PortError) -> String? in
                    try await page.mismatch(in: container(of: page.service), seconds: 60)
                }
                passed.append(page)
            } catch {
                guard !isBinding, copy.context.interruption == nil else { throw error }
                copy.context.print(
                    "warning: \(error.message); production did not pass that check at this backup either, so restore an earlier one if it was damaged by then"
                )
            }
        }
        return passed
    }

    /// A query of a plan is `SERVICE: COMMAND`.
    func verify(_ query: String) async throws(PortError) {
        guard let match = query.wholeMatch(of: #/(?s)([\w.-]+): (.+)/#) else {
            throw PortError(.rejected, "the query \(query) names no service; write SERVICE: SHELL COMMAND")
        }
        let command: Command = copy.site.docker.command([
            "exec", try await container(of: String(match.1)).id, "sh", "-c", String(match.2),
        ])
        let answer: String = try await command.standardOutput(named: "the query \(query)", within: limit).trimmed
        guard !["", "0", "f", "false", "null"].contains(answer.lowercased()) else {
            throw PortError(.rejected, "the query \(query) prints \(answer.isEmpty ? "nothing" : answer)")
        }
    }

    private func container(of service: String) async throws(PortError) -> Container {
        if let container = try await containers().first(where: { $0.service == service && $0.isRunning }) {
            return container
        }
        throw PortError(.rejected, "the service \(service) is not running")
    }

    /// What the service is waited for; `nil` if it is ready.
    private func pending(_ service: Deployment.Service, among all: [Container], needsHealth: Bool)
        async throws(PortError) -> String?
    {
        let own: [Container] = all.filter { $0.service == service.name }
        for container in own {
            let hasCrashed: Bool =
                container.status == "restarting" && container.json["RestartCount"]?.int ?? 0 >= Self.maxRestarts
            if container.status == "exited" || hasCrashed {
                let logs: Command = copy.site.docker.command(["logs", "--tail=3", container.id])
                let last: String = (await logs.outputLines(within: .seconds(10)) ?? []).joined(separator: " ").trimmed
                throw PortError(
                    .rejected,
                    "\(service.name) has exited with code \(container.exitCode)"
                        + (last.isEmpty ? "" : ": \(last.asShown.shortened(to: 300))")
                )
            }
            guard container.status == "running" else { return "\(service.name) is \(container.status)" }
            if let port = Set(service.listeningPorts).subtracting(container.listeningPorts).min() {
                return "waiting for \(service.name) to listen on port \(port)"
            }
            if needsHealth, !["", "healthy"].contains(container.health) {
                return "the health check of \(service.name) is \(container.health)"
            }
        }
        return own.isEmpty ? "\(service.name) has no container" : nil
    }

    /// A worker without a port or a health check shows a fault only by exiting.
    private static let settling: Duration = .seconds(3)
    /// With Docker's backoff, about a minute.
    private static let maxRestarts: Int = 10
}
