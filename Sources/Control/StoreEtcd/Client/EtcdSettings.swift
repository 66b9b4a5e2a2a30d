import ConfigurationFile
import Cryptography
import FoundationEssentials
import Ports
import TLS

/// The settings for etcd, from the section `etcd:` of controller.yaml, with its files already read.
package struct EtcdSettings: Sendable {
    /// URLs such as `https://etcd-1.example:2379`: the first is preferred, the others are for when it fails.
    package let endpoints: [String]
    /// The CAs that etcd's certificates come from; `nil` for the system's.
    package let trustFile: String?
    /// A client certificate and its key; `nil` if etcd asks for none.
    package let identity: TLSConfiguration.Identity?
    /// The user of this cluster's controllers in etcd; `nil` if its authentication is off.
    package let account: Account?
    /// The timeout for one member. Tests, which run on busy machines, use a longer one.
    var timeLimit = EtcdClient.defaultRequestTimeout

    /// A user of etcd and its password.
    package struct Account: Sendable {
        package var user: String
        package var password: Secret

        package init(user: String, password: Secret) {
            self.user = user
            self.password = password
        }
    }

    /// - Throws: ``PortError`` `.rejected` for a URL that no etcd can have.
    package init(
        endpoints: [String],
        trustFile: String? = nil,
        identity: TLSConfiguration.Identity? = nil,
        account: Account? = nil
    ) throws(PortError) {
        guard !endpoints.isEmpty else {
            throw PortError(.rejected, "etcd.endpoints names no etcd: write one or more URLs, https://HOST:2379")
        }
        for endpoint in endpoints {
            guard let parts = URLComponents(string: endpoint), parts.scheme == "https" || parts.scheme == "http",
                parts.host?.isEmpty == false, parts.path.isEmpty || parts.path == "/", parts.query == nil,
                parts.user == nil, parts.password == nil
            else { throw PortError(.rejected, "\(endpoint) is not the URL of an etcd: write https://HOST:2379") }
        }
        self.endpoints = endpoints.map { $0.hasSuffix("/") ? String($0.dropLast()) : $0 }
        self.trustFile = trustFile
        self.identity = identity
        self.account = account
    }
}

extension EtcdSettings {
    /// `nil` if no endpoint is encrypted.
    var tls: TLSConfiguration? {
        guard endpoints.contains(where: { $0.hasPrefix("https:") }) else { return nil }
        return .web(trust: trustFile.map { .file($0) } ?? .system, identity: identity)
    }
}

extension EtcdSection {
    /// The settings that the store takes, with the password read.
    ///
    /// - Throws: ``PortError`` `.rejected` for a file that cannot be read, and for a setting whose counterpart is
    ///   missing.
    package var settings: EtcdSettings {
        get throws(PortError) {
            try EtcdSettings(
                endpoints: endpoints,
                trustFile: trust?.path,
                identity: try TLSConfiguration.Identity(certificate, key, of: "etcd"),
                account: try account
            )
        }
    }

    private var account: EtcdSettings.Account? {
        get throws(PortError) {
            switch (user, passwordFile) {
            case (nil, nil): return nil
            case (let user?, let path?):
                guard let data = try? ConfigurationFile.bytes(of: path.path, atMost: 4096) else {
                    throw PortError(
                        .rejected,
                        "\(path) cannot be read, or contains no password: check etcd.password_file"
                    )
                }
                let line = SavedValue.text(of: data).prefix { !$0.isNewline }
                return EtcdSettings.Account(user: user, password: Secret(line.utf8))
            case (nil, _), (_, nil):
                throw PortError(.rejected, "etcd.user and etcd.password_file go together: set both")
            }
        }
    }
}
