import AgentFile
import AgentState
import ConfigurationFile
import Domain
import DriverFactory
import FileDriver
import FoundationEssentials

extension AgentConfiguration {
    /// The state, the configuration, credentials, backups and databases: what no switch of a directory may replace.
    /// Hooks, parameters and replicated directories belong to the application, and may be restored with it.
    package func protectedPaths(in path: String) -> [ProtectedPath] {
        let backups: [BackupName: BackupDefinition] = shared.own.backups?.mapValues(\.definition) ?? [:]
        guard backups.values.contains(where: { $0.files != nil || $0.engine != nil || $0.compose != nil }) else {
            return []
        }
        let standalone = StandaloneFiles(beside: path)
        let program: String? = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
        let settings: PathSettings? = try? JSONDecoder().decode(PathSettings.self, from: JSONEncoder().encode(self))
        var paths: [ProtectedPath] = standalone?.protectedPaths ?? agentPaths(in: path)
        if let program { paths.append(ProtectedPath(program, "Holdfast's program")) }
        for (name, backup) in backups.sorted(by: { $0.key < $1.key }) {
            guard let files = backup.files else { continue }
            paths.append(ProtectedPath(production: files.path.path, "backups.\(name).files.path"))
        }
        return paths + (settings?.paths ?? [])
    }

    private func agentPaths(in path: String) -> [ProtectedPath] {
        let tls: CertificateFiles = certificates(beside: path)
        return [
            ProtectedPath(URL(filePath: path).path, "the configuration"),
            ProtectedPath(fencing.directories.state, "state_dir"),
            ProtectedPath(fencing.directories.runtime, "runtime_dir"),
            ProtectedPath(tls.certificate.path, "tls.certificate"),
            ProtectedPath(tls.key.path, "tls.key"),
            ProtectedPath(tls.trust.path, "tls.trust"),
        ]
    }
}

/// Collects paths from the encoded configuration, so that new settings, arguments and variables are covered too.
private struct PathSettings: Decodable {
    let paths: [ProtectedPath]

    init(from decoder: any Decoder) throws {
        if let text = try? String(from: decoder) {
            let keys: [String] = decoder.codingPath.enumerated().filter { $0.offset < 2 || $0.element.intValue == nil }
                .map(\.element.stringValue)
            let prefix: Substring = text.prefix { $0 != "/" }
            let isPath: Bool =
                text.contains("/" as Character) && (["", "local:", "file:"].contains(prefix) || prefix.hasSuffix("="))
            let path = ProtectedPath(String(text[prefix.endIndex...]), keys.joined(separator: "."))
            paths = isPath && Self.isProtected(keys) ? [path] : []
        } else if let section = try? [String: PathSettings](from: decoder) {
            paths = section.sorted { $0.key < $1.key }.flatMap(\.value.paths)
        } else {
            paths = (try? [PathSettings](from: decoder))?.flatMap(\.paths) ?? []
        }
    }

    private static func isProtected(_ keys: [String]) -> Bool {
        guard let section = keys.first, let key = keys.last else { return false }
        if section == "backups", keys.dropFirst(2).first == "compose" { return false }
        if section == "backups" || section == "databases" { return !exempt.contains(key) }
        return credentials.contains(key)
    }

    /// Two sets may restore one directory, and commands may name the application's own files, such as compose.yaml.
    private static let exempt: Set<String> = [
        "path", "root", "names", "ignore", "member", "prefix", "stop", "start", "before",
    ]
    private static let credentials: Set<String> = ["dsn_file", "credentials_file", "kubeconfig", "revocation_list"]
}
