import Domain
import Driver
import DumpDriver
import FileDriver
import FoundationEssentials
import Host
import Ports

extension MySQLHost {
    private struct KeyringSettings: Codable {
        let path: String
        let isReadOnly: Bool

        private enum CodingKeys: String, CodingKey {
            case path
            case isReadOnly = "read_only"
        }
    }

    /// The options that keep a copy's server from production's keyring file.
    ///
    /// MySQL loads that component whatever `--no-defaults` says, and finds its settings beside the library. So the copy
    /// gets a plugin directory of its own. Keys that it adds would be lost in a switch, so only the load of a dump may add any.
    func privateKeyring() async throws(PortError) -> [String] {
        guard !flavor.isMariaDB else { return [] }
        let help: String = try await site.place.script("mysqld --no-defaults --verbose --help 2>/dev/null || :")
        let usual: Substring = help.firstMatch(of: #/\nplugin-dir +(.*)/#)?.1 ?? ""
        let plugins = Directory(path: try await variables()["plugin_dir"] ?? String(usual))
        let name: String = "component_keyring_file.cnf"
        guard let text = TextFile.read(plugins.appending(name).path),
            let shared = try? JSONDecoder().decode(KeyringSettings.self, from: Data(text.utf8))
        else { return [] }
        let own: Directory = site.work.appending("plugins")
        let settings = KeyringSettings(path: "\(own)/keys/keyring", isReadOnly: site.isPhysical)
        let reader: String = ShellText.line((Account(name: site.control.owner)?.launcher ?? []) + ["cat"])
        let script: String = """
            set -e; umask 022; mkdir -p -m 711 "${2%/*}"; mkdir "$2" "$2/keys"; cat >"$2/\(name)"
            ln -s "$1"/*.so "$2/"; chmod 700 "$2/keys"; \(reader) "$3" >"$2/keys/keyring"; chown -hR "$4:" "$2/keys"
            """
        let json = String(decoding: (try? JSONEncoder().encode(settings)) ?? Data(), as: UTF8.self)
        try await site.place.script(script, plugins.path, own.path, shared.path, site.control.owner, input: json)
        return ["--plugin-dir=\(own)"]
    }
}
