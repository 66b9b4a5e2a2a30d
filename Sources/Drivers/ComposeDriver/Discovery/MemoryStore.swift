import Domain
import Driver
import DumpDriver
import FileDriver
import Ports

/// A container that runs nothing but Redis, Valkey or memcached, whose files may not have what it holds in memory.
struct MemoryStore: Sendable {
    enum Coverage: Equatable, Sendable {
        /// `BGSAVE` at the cut writes this file of the host.
        case snapshot(Directory)
        /// Its append-only file is always current.
        case files
        /// It cannot be asked, and saves its data only now and then, and when it is stopped.
        case unknown
        case none(Risk)
    }

    enum Risk: String {
        case noVolume = "its data is on no volume that is backed up"
        case noPersistence = "its persistence is off"
        case reconfigured = "a restart would revert its CONFIG SET, and may not load its data"
    }

    private(set) var coverage: Coverage = .none(.noVolume)
    private let place: Place
    private let client: String
    private let password: String

    /// `saved` returns where the backup has a path of the container.
    init?(_ container: Container, _ docker: Docker, saved: (Directory) -> Directory?) async {
        let processes: [Container.Process] = container.processes
        // Health checks have sessions of their own.
        let own: [Container.Process] = processes.filter {
            $0.session == processes.first?.session && !Self.shells.contains($0.program) && !$0.program.hasSuffix(".sh")
        }
        guard let server = own.first, own.allSatisfy({ Self.servers.contains($0.program) }) else { return nil }
        let arguments: String = container.json.strings("Args").joined(separator: "\n")
        let variables: [String: String] = container.variables
        let given: Substring? = arguments.firstMatch(of: #/--requirepass\s+["']?([^\s"']+)/#)?.1
        // A shell may expand it.
        password =
            given.map { variables[$0.filter { !"${}".contains($0) }] ?? String($0) }
            ?? ["REDIS_PASSWORD", "VALKEY_PASSWORD"].firstNonNil { variables[$0] } ?? ""
        (place, client) = (
            docker.place(container.id, named: container.service), server.program.replacing("-server", with: "-cli")
        )
        guard server.program != "memcached", let directory = saved(Directory(path: server.directory)) else { return }
        let answer: String? = try? await ask(
            "cli config get save; cli config get appendonly; cli config get dbfilename; cli info commandstats"
        )
        let file: Substring? = answer?.firstMatch(of: #/(?m)^dbfilename\n(.+)/#)?.1
        let settings: String = file == nil ? arguments : answer ?? ""
        if settings.contains(#/appendonly\s+["']?yes/#) {
            let isChanged: Bool =
                settings.contains("cmdstat_config|set:")
                && !settings.contains(#/cmdstat_config\|rewrite:.*failed_calls=0/#)
            coverage = isChanged ? .none(.reconfigured) : .files
        } else if settings.contains(#/(?m)save\s(""|''|$)/#) {
            coverage = .none(.noPersistence)
        } else {
            coverage = file.map { .snapshot(directory.appending(String($0))) } ?? .unknown
        }
    }

    var snapshotFile: Directory? { if case .snapshot(let file) = coverage { file } else { nil } }

    /// Makes it fork at the cut, and returns when that snapshot is in its file.
    func snapshot(at cut: Cut) async throws(PortError) {
        try await cut.awaitFiles()
        try await ask("settle")
        try await cut.awaitHold()
        try await ask(
            "until cli bgsave | grep -q 'saving started'; do cli info persistence | grep -q '_in_progress:1' || exit 1; sleep 0.02; done"
        )
        cut.reach(.fixed)
        guard try await ask("settle; cli info persistence").contains("rdb_last_bgsave_status:ok") else {
            throw place.refusal("BGSAVE has failed; see its log")
        }
    }

    @discardableResult
    private func ask(_ commands: String) async throws(PortError) -> String {
        let prelude: String = """
            IFS= read -r password; [ -z "$password" ] || export REDISCLI_AUTH="$password"; client=$1
            cli() { "$client" "$@" 2>/dev/null; }
            settle() { while cli info persistence | grep -q rdb_bgsave_in_progress:1; do sleep 0.05; done; }
            """
        return try await (coverage == .none(.noVolume) ? place : place.patient).script(
            "\(prelude)\n\(commands)",
            client,
            input: "\(password)\n"
        )
    }

    private static let shells: Set<String> = ["sh", "ash", "dash", "bash"]
    private static let servers: Set<String> = ["redis-server", "valkey-server", "memcached"]
}
