import Client
import Domain
import FoundationEssentials
import Ports
import Setup
import TimeZones

/// `holdfast recover --as-of`: undoes what has happened to a repository since a time.
struct RepositoryRollback {
    let search: RepositorySearch
    private var sheet: RecoverySheet { search.sheet }
    private var environment: CommandEnvironment { search.environment }

    /// It happens once: a repeated command would hide the backups that this server has taken meanwhile.
    func run(to text: String) async throws(CommandFailure) {
        guard case .success(let time)? = TypedTime.read(text, now: nil), time <= environment.now else {
            throw CommandFailure(.usage, "--as-of: write a past time with its zone, such as 2026-11-23T08:15:00Z")
        }
        let root: String = StandalonePaths.permanentRoot
        let note: String = "\(root)/rollback-\(String(sheet.location.fingerprint, radix: 36))"
        if (try? TextFile.read(note)) == "\(time)" { return }
        let plans: [StandalonePaths] = (try? await search.run(for: []).map(\.files.paths)) ?? []
        if let paths = plans.first(where: { TextFile.exists($0.agents) }) {
            throw CommandFailure(
                .refused,
                "--as-of: this server already uses the repository, in \(paths.state); use a blank server"
            )
        }
        let host: any StandaloneHost = try environment.requireHost()
        let count: Int?
        do throws(PortError) {
            count = try await host.rollBack(sheet.repository, to: time, variables: environment.variables)
        } catch { throw CommandFailure(.failed, error.message) }
        guard let count else {
            let remedy: String = "on its server, move away the files that were added since then, and omit --as-of"
            throw CommandFailure(.usage, "--as-of: only S3 records when each object has changed; \(remedy)")
        }
        try? FileManager.default.createDirectory(
            atPath: root,
            withIntermediateDirectories: true,
            attributes: [.posixPermissions: 0o700]
        )
        try TextFile.replace(note, with: "\(time)", .ownerOnly)
        environment.print(
            StyledText("rolled back \(count) objects to \(time.text); their later versions remain, for a later --as-of")
        )
    }
}
