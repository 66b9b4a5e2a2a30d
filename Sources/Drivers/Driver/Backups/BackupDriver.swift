import AgentState
import Domain
import Ports

/// One set of backups of agent.yaml. `DriverFactory` chooses the implementation.
package protocol BackupDriver: Restorer, Sendable {
    /// Compares the backups with the limits, or says why that is not possible. Always returns within `limit`.
    func judge(by limits: BackupLimits, within limit: Duration) async -> Result<BackupJudgement, BackupFault>

    /// Why a restore, or a test of one, would fail; `nil` if no reason is known. It may block on a disk.
    var restoreDefect: String? { get }

    /// Why a restored copy could not replace the original; `nil` if no reason is known. It may block on a disk.
    var switchDefect: String? { get }

    /// Restores the newest backup into a temporary server, runs the queries there, and removes the server.
    ///
    /// - Parameters:
    ///   - queries: none may return NULL, false, 0 or no row.
    ///   - directories: where the agent keeps its state.
    ///   - print: prints a line of hook output.
    /// - Throws: why the backup is unusable or could not be tested.
    func testRestore(
        queries: [String],
        noting directories: AgentDirectories,
        print: @escaping @Sendable (String) -> Void
    ) async throws(PortError)
}

extension BackupDriver {
    package var switchDefect: String? { nil }
}

/// What a check of backups demands.
package struct BackupLimits: Hashable, Sendable {
    /// How much a restore may lose.
    package var age: Duration?
    /// How far back a restore must be possible.
    package var depth: Duration?
    /// The least size of the newest backup, in percent of its predecessors' size.
    package var size: Int

    package init(age: Duration? = nil, depth: Duration? = nil, size: Int = 50) {
        self.age = age
        self.depth = depth
        self.size = size
    }

    package init(_ parameters: Parameters) {
        func duration(_ name: String) -> Duration? { parameters[name]?.scalarText.flatMap { Duration(text: $0) } }
        let size = parameters["size_below"]?.scalarText.flatMap { Int($0) }
        self.init(age: duration("age_above"), depth: duration("keep"), size: size ?? BackupLimits().size)
    }
}

/// The state of backups, measured against the limits of a check.
package struct BackupJudgement: Hashable, Sendable {
    /// Everything that is wrong with them.
    package var problems: [String]
    /// Shown to operators if there are no complaints.
    package var summary: String
    package var figures: [String: Double]
    /// The backups that can be restored.
    package var points: [RecoveryPoint]
    /// Advice for `holdfast ready`.
    package var notes: [String] = []

    package init(problems: [String], summary: String, figures: [String: Double], points: [RecoveryPoint] = []) {
        self.points = points
        self.problems = problems
        self.summary = summary
        self.figures = figures
    }
}

/// Why backups cannot be judged.
package struct BackupFault: Error, Hashable {
    package var message: String
    /// The agent lacks the permission or the means to read them, which says nothing about the backups.
    package var isOurs: Bool

    package init(message: String, isOurs: Bool) {
        self.message = message
        self.isOurs = isOurs
    }
}

extension Duration {
    /// Rounded for display: a duration of days needs no seconds.
    package var rough: String {
        let seconds = wholeMilliseconds / 1000
        let unit: Int64 = seconds >= 2 * 86_400 ? 3600 : seconds >= 2 * 3600 ? 60 : 1
        return Duration.seconds(seconds / unit * unit).text
    }
}

extension Int64 {
    /// For display, in the unit with the fewest digits.
    package var asSize: String {
        let units = ["bytes", "kB", "MB", "GB", "TB"]
        var (size, unit) = (self, 0)
        while size >= 10_000, unit < units.count - 1 { (size, unit) = (size / 1000, unit + 1) }
        return "\(size) \(units[unit])"
    }
}
