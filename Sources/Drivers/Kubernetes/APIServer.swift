import Cryptography
import Domain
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
    var tls: TLSContext?
    var token: Secret?
    var proxies = Proxies([:])

    /// The cluster of this pod, as its service account.
    init(environment: [String: String]) throws(PortError) {
        guard let host = environment["KUBERNETES_SERVICE_HOST"], let port = environment["KUBERNETES_SERVICE_PORT"]
        else {
            throw PortError(.rejected, "this is not a Kubernetes pod: add kubeconfig: FILE next to the namespace")
        }
        let directory: String = "/var/run/secrets/kubernetes.io/serviceaccount"
        url = "https://\(host.contains(":") ? "[\(host)]" : host):\(port)"
        token = try Self.token(try Self.read("\(directory)/token", remedy: "set automountServiceAccountToken: true"))
        tls = try Self.load(.web(trust: .file("\(directory)/ca.crt")), inline: [:])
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
        var inline: [String: Secret] = [:]
        func source(_ key: String, in section: Tree?) throws(PortError) -> String? {
            guard let text = section.setting("\(key)-data") else { return section.setting(key).map(config.resolve) }
            guard let pem = Base64.decode(text.filter { !$0.isWhitespace }) else {
                throw PortError(.rejected, "\(key)-data is not Base64: export the kubeconfig again")
            }
            inline["\(key)-data"] = Secret(pem)
            return "\(key)-data"
        }
        let authority: String? = try source("certificate-authority", in: config.cluster)
        var identity: TLSConfiguration.Identity?
        if let certificate = try source("client-certificate", in: config.user),
            let key = try source("client-key", in: config.user)
        {
            identity = TLSConfiguration.Identity(certificateFile: certificate, keyFile: key)
        }
        guard token != nil || identity != nil else {
            throw PortError(
                .rejected,
                "the context's user needs token, tokenFile, or client-certificate with client-key"
            )
        }
        tls = try Self.load(.web(trust: authority.map { .file($0) } ?? .system, identity: identity), inline: inline)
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

    private static func load(_ configuration: TLSConfiguration, inline: [String: Secret]) throws(PortError)
        -> TLSContext
    {
        do throws(TLSError) { return try TLSContext(configuration, inline: inline) } catch {
            throw PortError(.rejected, error.message)
        }
    }
}

/// One context of a kubeconfig.
private struct Kubeconfig {
    let cluster: Tree?
    let user: Tree?
    private let directory: String

    /// `current-context` is ignored: it changes whenever an operator looks at another cluster.
    init(_ text: String, at path: String, context wanted: String?) throws(PortError) {
        let file: Tree?
        do throws(YAMLSyntaxError) { file = try Tree(yaml: text, ignoresTags: true) } catch {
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
        directory = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
        guard cluster != nil else { throw PortError(.rejected, "the cluster of context \(name) is missing: add it") }
    }

    func resolve(_ path: String) -> String { path.hasPrefix("/") ? path : directory + path }

    func requireSupportedCredentials() throws(PortError) {
        let unsupported: [(key: String, title: String)] = [
            ("exec", "exec plugins are"), ("auth-provider", "auth-provider plugins are"), ("as", "impersonation is"),
        ]
        if let found = unsupported.first(where: { user.section($0.key) != nil }) {
            let remedy: String = "use a context with a service account's token, a tokenFile or a client certificate"
            throw PortError(.rejected, "\(found.title) not supported: \(remedy)")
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
