import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast render-bundles`: needs no controller.
struct RenderBundlesCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "render-bundles",
        abstract: "Generates the hosts' setup scripts (bundles) again, from their files.",
        discussion: """
            Run it after you have edited a file in hosts.d/HOST/files, such as agent.yaml. It changes no host: run a \
            bundle on its host to apply it.
            """
    )

    @Option(
        help: ArgumentHelp(
            "Record that this application's PostgreSQL servers now have another major version.",
            valueName: "application=version"
        )
    )
    var postgres: String?
    @OptionGroup var place: DirectoryOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let directory: ClusterDirectory = place.directory
        var hosts: [HostModel] = try directory.hosts()
        guard !hosts.isEmpty else {
            throw CommandFailure(
                .usage,
                "\(directory.path)/hosts has no bundles: name the directory of holdfast init with --dir"
            )
        }
        if let postgres { try Self.record(postgres, in: &hosts) }
        var changed: [String] = []
        for host in hosts {
            if try TextFile.read(directory.bundleFile(host.host)) != host.bundle { changed.append(host.host) }
            try directory.save(host)
        }
        let message: String =
            changed.isEmpty ? "the bundles are up to date" : "new bundles for \(changed.joined(separator: ", "))"
        try output.confirm(OperatorAnswer(.done, message), in: environment)
    }

    private static func record(_ text: String, in hosts: inout [HostModel]) throws(CommandFailure) {
        guard let (_, name, version) = text.wholeMatch(of: /(.+)=([0-9]{2,3})/)?.output else {
            throw CommandFailure(.usage, "--postgres: write APPLICATION=VERSION, such as shop=16")
        }
        let known: [String] = hosts.flatMap(\.servers).filter { $0.kind == .postgres }.map(\.application.rawValue)
            .unique
        guard known.contains(String(name)) else {
            throw CommandFailure(
                .usage,
                "--postgres: no bundle sets up PostgreSQL for \(name); \(String(name).remedy(among: known))"
            )
        }
        for host in hosts.indices {
            for (index, server) in hosts[host].servers.enumerated() where server.application.rawValue == name {
                hosts[host].servers[index].variables["version"] = String(version)
            }
        }
    }
}
