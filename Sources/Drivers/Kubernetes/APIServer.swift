import Cryptography
import Domain
import FoundationEssentials
import Glibc
import HTTP
import Host
import Ports
import TLS
import YAML

/// The address of an API server with the current credentials for it. Creating one reads files, and so blocks.
struct APIServer: Sendable {
    var url: String
    /// Where to connect, if ``url`` has the name in the server's certificate instead.
    var address: String?
    var token: Secret?
    var proxies = Proxies([:])
    /// If set, the credentials are still missing: see ``using(_:)``.
    var plugin: ExecPlugin?
    /// By their keys in a kubeconfig: paths, or keys of `inline`.
    private var files: [String: String] = [:]
    private var inline: [String: Secret] = [:]

    /// The cluster of this pod, as its service account.
    init(environment: [String: String]) throws(PortError) {
        guard let host = environment["KUBERNETES_SERVICE_HOST"], let port = environment["KUBERNETES_SERVICE_PORT"]
        else {
            throw PortError(.rejected, "this is not a Kubernetes pod: add kubeconfig: FILE next to the namespace")
        }
        let directory: String = "/var/run/secrets/kubernetes.io/serviceaccount"
        url = "https://\(host.contains(":") ? "[\(host)]" : host):\(port)"
        token = try Self.token(try Self.read("\(directory)/token", remedy: "set automountServiceAccountToken: true"))
        files["certificate-authority"] = "\(directory)/ca.crt"
    }

    init(kubeconfig path: String, context: String?, environment: [String: String]) throws(PortError) {
        let text: String = try Self.read(path)
        do throws(PortError) {
            try self.init(try Kubeconfig(text, at: path, context: context), environment: environment)
        } catch {
            throw PortError(.rejected, "\(path): \(error.message)")
        }
    }

    private init(_ config: Kubeconfig, environment: [String: String]) throws(PortError) {
        guard let server = config.cluster.setting("server"), WebURL(server) != nil,
            let parts = server.wholeMatch(of: /(https?:\/\/)(\[.+\]|[^:\/]+)(.*?)\/*/)
        else { throw PortError(.rejected, "server: write a URL, such as https://cluster.example:6443") }
        let name: String? = config.cluster.setting("tls-server-name")
        url = "\(parts.1)\(name ?? String(parts.2))\(parts.3)"
        address = name == nil ? nil : String(parts.2.filter { !"[]".contains($0) })
        // Plain HTTP is for kubectl proxy, which adds the credentials itself.
        guard parts.1 == "https://" else { return }
        try config.requireSupportedCredentials()
        proxies = Proxies(config.cluster.setting("proxy-url").map { ["https_proxy": $0] } ?? environment)
        if let file = config.user.setting("tokenFile") {
            token = try Self.token(try Self.read(config.resolve(file)))
        } else if let text = config.user.setting("token") {
            token = try Self.token(text)
        }
        for key in ["certificate-authority", "client-certificate", "client-key"] {
            let section: Tree? = key.hasPrefix("client") ? config.user : config.cluster
            files[key] = section.setting(key).map(config.resolve)
            guard let text = section.setting("\(key)-data") else { continue }
            guard let pem = Base64.decode(text.filter { !$0.isWhitespace }) else {
                throw PortError(.rejected, "\(key)-data is not Base64: export the kubeconfig again")
            }
            (files[key], inline["\(key)-data"]) = ("\(key)-data", Secret(pem))
        }
        guard token == nil, identity == nil else { return }
        plugin = ExecPlugin(command: try config.pluginCommand(in: environment), server: server)
    }

    /// With the credential that its plugin has returned.
    func using(_ credential: JSON?) throws(PortError) -> APIServer {
        guard let credential else { return self }
        var server: APIServer = self
        if let text = credential["token"]?.string, !text.isEmpty { server.token = try Self.token(text) }
        for (key, field) in [("client-certificate", "clientCertificateData"), ("client-key", "clientKeyData")] {
            guard let pem = credential[field]?.string, !pem.isEmpty else { continue }
            (server.files[key], server.inline[field]) = (field, Secret(pem))
        }
        guard server.token == nil, server.identity == nil else { return server }
        throw PortError(.rejected, "the exec plugin returned neither a token nor a certificate with its key")
    }

    /// Blocks.
    func loadTLS() throws(PortError) -> TLSContext? {
        guard url.hasPrefix("https:") else { return nil }
        let authority: String? = files["certificate-authority"]
        do throws(TLSError) {
            return try TLSContext(
                .web(trust: authority.map { .file($0) } ?? .system, identity: identity),
                inline: inline
            )
        } catch {
            throw PortError(.rejected, "the certificates for \(url): \(error.message)")
        }
    }

    private var identity: TLSConfiguration.Identity? {
        guard let certificate = files["client-certificate"], let key = files["client-key"] else { return nil }
        return TLSConfiguration.Identity(certificateFile: certificate, keyFile: key)
    }

    private static func read(_ path: String, remedy: String = "check the path and its permissions") throws(PortError)
        -> String
    {
        guard let bytes = TextFile.bytes(path, atMost: TextFile.maxSize) else {
            throw PortError(.rejected, "\(path) cannot be read (\(errorText(errno))): \(remedy)")
        }
        guard bytes.count < TextFile.maxSize, let text = YAMLText.decode(bytes) else {
            throw PortError(.rejected, "\(path) is not a text file under 1 MiB: is it the right file?")
        }
        return text
    }

    private static func token(_ text: String) throws(PortError) -> Secret {
        let words: [Substring] = text.split(whereSeparator: \.isWhitespace)
        guard words.count == 1, words[0].utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw PortError(.rejected, "the token is empty or malformed: write only the token, on one line")
        }
        return Secret(words[0].utf8)
    }
}

/// One context of a kubeconfig.
private struct Kubeconfig {
    let cluster: Tree?
    let user: Tree?
    private let path: String

    /// `current-context` is ignored: it changes whenever an operator looks at another cluster.
    init(_ text: String, at path: String, context wanted: String?) throws(PortError) {
        let file: Tree?
        do throws(YAMLSyntaxError) { file = try Tree(yaml: text, rules: .lenient) } catch {
            // The parser's message may quote a credential.
            throw PortError(.rejected, "line \(error.place.line) is not valid YAML: export the kubeconfig again")
        }
        func entries(_ kind: String) -> [Tree?] { file.section("\(kind)s")?.items ?? [] }
        func entry(_ kind: String, _ name: String?) -> Tree? {
            entries(kind).first { $0.setting("name") == name }?.section(kind)
        }
        let names: [String] = entries("context").compactMap { $0.setting("name") }
        guard !names.isEmpty else { throw PortError(.rejected, "it has no contexts: is it a kubeconfig?") }
        guard let name = wanted ?? (names.count == 1 ? names.first : nil) else {
            let choices: String = names.prefix(10).joined(separator: ", ")
            throw PortError(.rejected, "it has several contexts (\(choices)): add context: NAME next to kubeconfig")
        }
        guard names.contains(name) else {
            throw PortError(.rejected, "it has no context \(name); \(name.remedy(among: names))")
        }
        let context: Tree? = entry("context", name)
        cluster = entry("cluster", context.setting("cluster"))
        user = entry("user", context.setting("user"))
        self.path = URL(filePath: path).path
        guard cluster != nil else { throw PortError(.rejected, "the cluster of context \(name) is missing: add it") }
    }

    func resolve(_ file: String) -> String {
        file.hasPrefix("/") ? file : "\(URL(filePath: path).deletingLastPathComponent().path)/\(file)"
    }

    /// The user's `exec` section, as kubectl would run it without a terminal.
    func pluginCommand(in environment: [String: String]) throws(PortError) -> Command {
        let exec: Tree? = user.section("exec")
        guard let program = exec.setting("command"), let version = exec.setting("apiVersion") else {
            let choices: String =
                "token, tokenFile, client-certificate with client-key, or exec with command and apiVersion"
            throw PortError(.rejected, "the context's user needs \(choices)")
        }
        guard exec.setting("interactiveMode") != "Always" else {
            throw PortError(
                .rejected,
                "exec has interactiveMode: Always, but steps have no terminal: use another login"
            )
        }
        var file = stat()
        guard stat(path, &file) == 0, file.st_mode & S_IWOTH == 0 else {
            throw PortError(.rejected, "it names a program to run, and every user may change it: chmod o-w")
        }
        var command = Command([program.contains("/") ? resolve(program) : program])
        command.arguments += (exec.section("args")?.items ?? []).map { $0.text ?? "" }
        for variable in (exec.section("env")?.items ?? []) as [Tree?] {
            if let name = variable.setting("name") { command.environment[name] = variable.setting("value") ?? "" }
        }
        var spec: [String: JSON] = ["interactive": false]
        if exec.setting("provideClusterInfo") == "true" { spec["cluster"] = clusterInfo }
        let request: JSON = ["apiVersion": .text(version), "kind": "ExecCredential", "spec": .object(spec)]
        command.environment["KUBERNETES_EXEC_INFO"] = String(decoding: try request.encoded(), as: UTF8.self)
        guard let defect = command.defect(in: environment.merging(command.environment) { $1 }) else { return command }
        let hint: String = exec.setting("installHint")?.trimmed ?? "install it, or write its full path"
        throw PortError(.rejected, "its exec plugin cannot run: \(defect); \(hint.oneLine(atMost: 250))")
    }

    private var clusterInfo: JSON {
        let authority: [UInt8]? = cluster.setting("certificate-authority").flatMap {
            TextFile.bytes(resolve($0), atMost: TextFile.maxSize)
        }
        var info: [String: String?] = ["certificate-authority-data": authority.map { Data($0).base64EncodedString() }]
        for key in ["server", "tls-server-name", "proxy-url", "certificate-authority-data"] {
            if let value = cluster.setting(key) { info[key] = value }
        }
        return .object(info.compactMapValues { $0.map(JSON.text) })
    }

    func requireSupportedCredentials() throws(PortError) {
        for (key, title) in [("auth-provider", "auth-provider plugins are"), ("as", "impersonation is")]
        where user.section(key) != nil {
            throw PortError(.rejected, "\(title) not supported: use a token, a client certificate or an exec plugin")
        }
        guard cluster.setting("insecure-skip-tls-verify") != "true" else {
            throw PortError(.rejected, "insecure-skip-tls-verify is not supported: set certificate-authority instead")
        }
    }
}

extension Tree? {
    /// kubectl writes unset keys as `null` or `""`.
    fileprivate func section(_ key: String) -> Tree? {
        self?.entries?.first { $0.key == key && !$0.value.isNothing && $0.value.text != "" }?.value
    }

    fileprivate func setting(_ key: String) -> String? { section(key)?.text }
}
