import ArgumentParser
import Cryptography
import Domain
import Ports
import YAML

/// The controller addresses and the operator's credentials. Missing values come from the configuration file.
package struct ConnectionOptions: ParsableArguments, Sendable {
    @Option(
        name: .customLong("controller"),
        help: ArgumentHelp("A controller's address; may be repeated.", valueName: "host[:port]")
    )
    package var controllers: [String] = []

    @Option(help: ArgumentHelp("The operator's certificate (PEM).", valueName: "file"))
    var cert: String?

    @Option(help: ArgumentHelp("Its key (PEM).", valueName: "file"))
    var key: String?

    @Option(help: ArgumentHelp("The certificate of the cluster's authority (PEM).", valueName: "file"))
    var ca: String?

    @Option(
        help: ArgumentHelp(
            "The file with the connection settings; by default $HOLDFAST_CONFIG or ~/.config/holdfast/config.yaml.",
            valueName: "file"
        )
    )
    var config: String?

    package init() {}

    /// The first of these options that was given.
    package var givenOption: String? {
        let values: KeyValuePairs<String, String?> = [
            "--controller": controllers.first, "--cert": cert, "--key": key, "--ca": ca, "--config": config,
        ]
        return values.first { $0.value != nil }?.key
    }

    /// Creates the client for the cluster.
    package func cluster(in environment: CommandEnvironment) throws(CommandFailure) -> Cluster {
        if let embedded = environment.embedded { return Cluster(embedded: embedded, in: environment) }
        let settings = try ConnectionSettings(self, in: environment)
        do throws(PortError) {
            return Cluster(try environment.connect(settings), may: settings.role, in: environment) { address in
                try? environment.connect(settings.to(address)).first
            }
        } catch {
            throw CommandFailure(.failed, error.message)
        }
    }

    /// Whether an option or a configuration file names a cluster.
    package func namesCluster(in environment: CommandEnvironment) -> Bool {
        !controllers.isEmpty || file(in: environment) != nil
    }

    /// The configuration file in effect; `nil` if there is none.
    package func file(in environment: CommandEnvironment) -> String? {
        if let named = config ?? environment.variables["HOLDFAST_CONFIG"], !named.isEmpty { return named }
        return ConnectionSettings.defaultFile(in: environment).flatMap { TextFile.exists($0) ? $0 : nil }
    }

    /// The options of a command line that has at most `--config`.
    package static func only(config: String?) throws(CommandFailure) -> ConnectionOptions {
        do { return try parse(config.map { ["--config=\($0)"] } ?? []) } catch {
            throw CommandFailure(.usage, message(for: error))
        }
    }
}

/// Everything needed to reach the controllers, validated as far as possible without connecting.
package struct ConnectionSettings: Hashable, Sendable {
    /// The cluster that the controllers' certificates must belong to.
    package var cluster: String
    /// `host` or `host:port`, at least one.
    package var controllers: [String]
    package var certificateFile: String
    package var keyFile: String
    package var trustFile: String
    /// What the certificate allows.
    var role = OperatorRole.act

    package init(
        cluster: String,
        controllers: [String],
        certificateFile: String,
        keyFile: String,
        trustFile: String
    ) {
        self.cluster = cluster
        self.controllers = controllers
        self.certificateFile = certificateFile
        self.keyFile = keyFile
        self.trustFile = trustFile
    }

    /// The same credentials, for a single controller.
    func to(_ controller: String) -> ConnectionSettings {
        var settings = self
        settings.controllers = [controller]
        return settings
    }

    /// Takes the options, and the configuration file for those that are missing.
    package init(_ options: ConnectionOptions, in environment: CommandEnvironment) throws(CommandFailure) {
        let file = try Self.file(options, in: environment)
        let controllers = options.controllers.isEmpty ? file.controllers : options.controllers
        if controllers.isEmpty, TextFile.exists(StandalonePaths.defaultStateDirectory) {
            throw CommandFailure(
                .usage,
                "no cluster is configured; if this command also works standalone, name the plan with --plan"
            )
        }
        guard !controllers.isEmpty else { throw Self.missing("--controller", "controllers") }
        guard let certificate = options.cert ?? file.certificate else { throw Self.missing("--cert", "certificate") }
        guard let key = options.key ?? file.key else { throw Self.missing("--key", "key") }
        guard let trust = options.ca ?? file.trust else { throw Self.missing("--ca", "trust") }
        let (cluster, role) = try Self.holder(of: certificate, at: environment)
        guard file.cluster == nil || options.cert != nil || file.cluster == cluster else {
            let text =
                "\(certificate) belongs to the cluster \(cluster), but the configuration file to \(file.cluster ?? "")"
            throw CommandFailure(.usage, "\(text): use a certificate of that cluster")
        }
        self.init(
            cluster: cluster,
            controllers: controllers,
            certificateFile: certificate,
            keyFile: key,
            trustFile: trust
        )
        self.role = role
    }

    private static func file(
        _ options: ConnectionOptions,
        in environment: CommandEnvironment
    ) throws(CommandFailure) -> ConnectionFile {
        guard let path = options.file(in: environment) else { return ConnectionFile() }
        return try ConnectionFile(path: path, home: environment.variables["HOME"])
    }

    /// The current user's default configuration file, whether or not it exists; `nil` without `HOME`.
    package static func defaultFile(in environment: CommandEnvironment) -> String? {
        environment.variables["HOME"].map { $0 + placeInHome }
    }

    private static func missing(_ option: String, _ key: String) -> CommandFailure {
        CommandFailure(.usage, "no \(key) given: use \(option), or \"\(key)\" in ~\(placeInHome) (or --config FILE)")
    }

    /// The certificate names the cluster, so there is no option for it.
    private static func holder(
        of path: String,
        at environment: CommandEnvironment
    ) throws(CommandFailure) -> (cluster: String, role: OperatorRole) {
        let certificate: Certificate
        do throws(CryptographyError) {
            certificate = try Certificate(pem: try TextFile.readPEM(path))
        } catch {
            throw CommandFailure(.failed, error.message.contains(path) ? error.message : "\(path): \(error.message)")
        }
        let parts = certificate.uris.first?.split(separator: "/") ?? []
        guard parts.count > 2, parts[0] == "spiffe:", parts[2] == "operator" else {
            let advice = "make one with: holdfast pki issue operator NAME"
            throw CommandFailure(.usage, "\(path) is not the certificate of an operator; \(advice)")
        }
        try checkTime(certificate, path, of: String(parts.dropFirst(3).first ?? "NAME"), at: environment)
        return (String(parts[1]), parts.dropFirst(4).first.flatMap { OperatorRole(rawValue: String($0)) } ?? .act)
    }

    private static func checkTime(
        _ certificate: Certificate,
        _ path: String,
        of name: String,
        at environment: CommandEnvironment
    ) throws(CommandFailure) {
        let (now, end) = (environment.now, certificate.notAfter)
        let advice: String = """
            to renew it, run this on the machine that holds the CA, in the directory that contains pki/ (holdfast init \
            made it), then copy the new certificate and key here: holdfast pki issue operator \(ShellText.word(name)) --renew
            """
        guard now < end else {
            throw CommandFailure(.failed, "\(path) expired on \(environment.times.clock(end)); \(advice)")
        }
        guard end - now < CertificateLifetime.warning else { return }
        environment.warn("\(path) expires \(environment.times.relative(end)); \(advice)")
    }

    private static let placeInHome = "/.config/holdfast/config.yaml"
}

/// The operator's configuration file:
///
/// ```yaml
/// cluster: example
/// controllers: ["a.example.com:7420", "b.example.com:7420"]
/// certificate: ann.crt
/// key: ann.key
/// trust: ca.crt
/// ```
///
/// All keys are optional. The last three default to `operator.crt`, `operator.key` and `ca.crt` if those exist.
/// Relative paths are resolved against the file's directory.
private struct ConnectionFile: Hashable {
    var cluster: String?
    var controllers: [String] = []
    var certificate: String?
    var key: String?
    var trust: String?

    init() {}

    /// Reads a file.
    ///
    /// - Throws: a failure that names the file and what is wrong in it.
    init(path: String, home: String?) throws(CommandFailure) {
        self = try Self.read(try TextFile.read(path), path)
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
        certificate = Self.file(certificate, usually: "operator.crt", folder, home)
        key = Self.file(key, usually: "operator.key", folder, home)
        trust = Self.file(trust, usually: "ca.crt", folder, home)
    }

    private static func file(_ name: String?, usually usual: String, _ folder: String, _ home: String?) -> String? {
        if let name { return place(name, folder, home) }
        return TextFile.exists(folder + usual) ? folder + usual : nil
    }

    private static func place(_ path: String, _ folder: String, _ home: String?) -> String {
        if path.hasPrefix("~/"), let home { return home + path.dropFirst() }
        return path.hasPrefix("/") ? path : folder + path
    }

    private static func read(_ text: String, _ path: String) throws(CommandFailure) -> ConnectionFile {
        let root: Tree?
        do throws(YAMLSyntaxError) { root = try Tree(yaml: text) } catch {
            throw wrong("\(path):\(error.place)", error.message)
        }
        guard let root else { return ConnectionFile() }
        guard let entries = root.entries else { throw wrong(path, "must be keys with values (key: value)") }
        var file = ConnectionFile()
        for entry in entries { try file.set(entry, "\(path):\(entry.keyPlace.line)") }
        return file
    }

    private mutating func set(_ entry: Tree.Entry, _ path: String) throws(CommandFailure) {
        switch entry.key {
        case "cluster": cluster = try Self.text(entry.key, entry.value, path)
        case "certificate": certificate = try Self.text(entry.key, entry.value, path)
        case "key": key = try Self.text(entry.key, entry.value, path)
        case "trust": trust = try Self.text(entry.key, entry.value, path)
        case "controllers":
            guard entry.value.entries == nil, !entry.value.isNothing else {
                throw Self.wrong(path, "controllers must be a list")
            }
            let items = entry.value.items ?? [entry.value]
            controllers = try items.map { item throws(CommandFailure) in try Self.text(entry.key, item, path) }
        default:
            let remedy = entry.key.remedy(among: ["controllers", "cluster", "certificate", "key", "trust"])
            throw Self.wrong(path, "unknown key \"\(entry.key)\"; \(remedy)")
        }
    }

    private static func text(_ name: String, _ value: Tree, _ path: String) throws(CommandFailure) -> String {
        guard let text = value.text, !text.isEmpty else { throw wrong(path, "\(name) must be a text") }
        return text
    }

    private static func wrong(_ path: String, _ what: String) -> CommandFailure {
        CommandFailure(.failed, "\(path): \(what)")
    }
}
