import ConfigurationFile
import Domain
import Ports

/// How Holdfast takes a set of backups itself, as agent.yaml defines it.
package struct TakeDefinition: Sendable, Codable {
    /// A backup is kept if any of these keeps it.
    package struct Retention: Sendable, Codable {
        package var within: ConfiguredDuration?
        package var hourly: Int?
        package var daily: Int?
        package var weekly: Int?
        package var monthly: Int?
    }

    /// `nil` if backups are taken only on request.
    package var every: ConfiguredDuration?
    /// How often the server's log is archived between backups; `nil` if Holdfast archives none.
    package var logEvery: ConfiguredDuration?
    /// A `WeeklyWindow`.
    var window: String?
    /// The application whose lease this host needs; `nil` on a host without fences.
    package var application: ApplicationID?
    /// Runs first, for example to export the state of the infrastructure.
    package var before: ConfiguredCommand?
    /// Further repositories that receive every backup.
    package var copies: [ResticDefinition]?
    /// Without it, nothing is deleted.
    package var retention: Retention?
    /// Whether the check passes although no repository is on another host.
    package var allowLocal: Bool?

    private enum CodingKeys: String, CodingKey {
        case every, window, application, before, copies, retention
        case logEvery = "log_every"
        case allowLocal = "allow_local"
    }

    /// When the backup after one that started at `last` is due; `nil` without a schedule.
    package func due(after last: Timestamp) -> Timestamp? {
        guard let every = every?.value else { return nil }
        guard let window = window.flatMap({ WeeklyWindow($0) }) else { return last + every }
        // Counting from the window's start keeps a daily backup from drifting out of it.
        let previous: Timestamp? = window.next(endingAfter: last + (window.length - .seconds(86_399)))?.lowerBound
        let earliest: Timestamp = (every > window.length ? min(previous ?? last, last) : last) + every
        return max(earliest, window.next(endingAfter: earliest)?.lowerBound ?? earliest)
    }

    /// `repository` is that of the set; `nil` unless it is kept in restic.
    func validate(at key: String, into repository: ResticDefinition?) throws(PortError) {
        if let every, !(Duration.seconds(10)...Duration.seconds(366 * 86_400)).contains(every.value) {
            throw PortError(.rejected, "\(key).every: write a duration from 10s to 366d")
        }
        if let interval = logEvery?.value, interval < .seconds(10) || interval > every?.value ?? .zero {
            throw PortError(.rejected, "\(key).log_every: set every, and write a duration from 10s to that")
        }
        if let window, WeeklyWindow(window) == nil || every == nil {
            throw PortError(.rejected, "\(key).window: write hours in UTC, such as 03:00-04:00, and set every")
        }
        if before?.words.isEmpty == true {
            throw PortError(.rejected, "\(key).before: write a program and its arguments")
        }
        if let retention {
            let counts: [Int] = [retention.hourly, retention.daily, retention.weekly, retention.monthly].compactMap(
                \.self
            )
            guard counts.allSatisfy({ $0 > 0 }), retention.within.map({ $0.value > .zero }) ?? !counts.isEmpty else {
                throw PortError(
                    .rejected,
                    "\(key).retention: set within, hourly, daily, weekly or monthly, each above zero"
                )
            }
        }
        guard let repository else {
            if copies == nil { return }
            throw PortError(.rejected, "\(key).copies: is for restic; write pgbackrest.copies")
        }
        let all: [ResticDefinition] = [repository] + (copies ?? [])
        guard all.allSatisfy({ $0.host == nil && $0.tag == nil }) else {
            throw PortError(.rejected, "\(key): Holdfast finds its own snapshots; remove restic's host and tag")
        }
        guard Set(all.map(\.repository)).count == all.count else {
            throw PortError(.rejected, "\(key).copies: a repository is named twice; remove one")
        }
        for copy in copies ?? [] {
            try copy.validate(at: "\(key).copies")
            let clash: String? = copy.environment?.filter { repository.environment?[$0.key] ?? $0.value != $0.value }
                .keys.min()
            guard let clash else { continue }
            let reason: String = "restic copy has one environment for both repositories"
            throw PortError(.rejected, "\(key).copies: \(reason); give \(clash) the same value in each")
        }
    }
}
