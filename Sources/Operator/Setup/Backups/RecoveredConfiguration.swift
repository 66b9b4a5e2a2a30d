import AgentFile
import Client
import Domain

/// Gives an empty database server the configuration of the lost one, if it starts with that.
struct RecoveredConfiguration {
    /// How to restart the server, and to see that it has started.
    struct Control {
        let data: String
        let stop: [String]
        let start: [String]
        let isUp: () async -> Bool
    }

    /// The text of each file that differs from this server's.
    private let files: [String: String]
    private let host: any StandaloneHost

    /// `hasArchive` says whether pgBackRest restores the data directory, with Holdfast's own archiving in it.
    init(_ stored: [String: String], hasArchive: Bool, on host: any StandaloneHost) {
        let wanted: [String: String] = stored.filter {
            !hasArchive || !$0.key.hasSuffix(StoredConfiguration.alterSystemFile)
        }
        files = wanted.mapValues { Self.isolating($0, hasArchive: hasArchive) }.filter { path, text in
            StoredConfiguration.settings(in: text) != StoredConfiguration.settings(in: (try? TextFile.read(path)) ?? "")
        }
        self.host = host
    }

    /// The empty server must not write into the old one's WAL archive, join its cluster, or wait for its replicas.
    static func isolating(_ text: String, hasArchive: Bool) -> String {
        let prefixes: [String] =
            ["archive_command", "archive_library", "synchronous_standby_names", "wsrep", "group_replication"]
            + (hasArchive ? [] : ["archive_mode"])
        return text.split(whereSeparator: \.isNewline).map { line in
            let setting: String = line.drop(while: \.isWhitespace).lowercased().replacing("-", with: "_")
            let isShared: Bool = prefixes.contains { setting.trimmingPrefix("loose_").hasPrefix($0) }
            return isShared ? "# Disabled by holdfast recover: \(line)\n" : "\(line)\n"
        }.joined()
    }

    /// It can be repeated.
    ///
    /// - Returns: a sentence for each change that the operator should know of.
    func apply(by control: Control) async throws(CommandFailure) -> [String] {
        let paths: [String] = files.keys.sorted()
        guard !paths.isEmpty else { return [] }
        let names: String = paths.joined(separator: ", ")
        _ = await host.run(control.stop, input: "")
        for path in paths { try await run(Self.install, path, control.data, input: files[path] ?? "") }
        if await start(by: control) {
            let disabled: String =
                files.values.joined().contains("# Disabled by") ? ", without archiving and replication" : ""
            return ["restored the configuration in \(names)\(disabled); earlier files end in .before-recovery"]
        }
        _ = await host.run(control.stop, input: "")
        for path in paths { try await run(Self.revert, path) }
        let problem: String = "the server does not start with the lost one's configuration"
        guard await start(by: control) else {
            throw CommandFailure(.failed, "\(problem), nor with its own; see its log")
        }
        let kept: String = paths.map { "\($0).recovered" }.joined(separator: ", ")
        throw CommandFailure(
            .failed,
            "\(problem); see its log, copy what it needs from \(kept), and repeat this command with --keep-configuration"
        )
    }

    private func start(by control: Control) async -> Bool {
        guard await host.run(control.start, input: "").hasSucceeded else { return false }
        for _ in 0..<60 {
            if await control.isUp() { return true }
            guard (try? await Task.sleep(for: .milliseconds(500))) != nil else { break }
        }
        return false
    }

    private func run(_ script: String, _ arguments: String..., input: String = "") async throws(CommandFailure) {
        let answer: HostAnswer = await host.run(["sh", "-ec", script, "sh"] + arguments, input: input)
        guard answer.hasSucceeded else {
            throw CommandFailure(.failed, "\(arguments[0]) cannot be replaced: \(answer.lastLine)")
        }
    }

    /// A file keeps its owner and mode. A new one may have a password, so only the server's user can read it.
    private static let install: String = """
        mkdir -p "${1%/*}"
        if [ ! -e "$1" ]; then install -m 600 -o "$(stat -Lc %u "$2")" /dev/null "$1"; fi
        [ -e "$1.before-recovery" ] || cp -p "$1" "$1.before-recovery"
        cat >"$1"
        """
    private static let revert: String =
        #"cp -p "$1" "$1.recovered"; cat "$1.before-recovery" >"$1"; rm "$1.before-recovery""#
}
