import Domain
import Host
import Ports

/// What reading one backup has shown.
package struct BackupContents: Sendable {
    /// The disk space that a restored copy needs.
    package var bytes: UInt64?
    /// What its driver needs to restore it.
    package var details: [String: String]

    package init(bytes: UInt64?, details: [String: String]) {
        self.bytes = bytes
        self.details = details
    }
}

/// Remembers which backups are intact, because reading one may take much longer than a check.
package actor BackupInspections {
    typealias Outcome = Result<BackupContents, PortError>
    typealias Inspection = @Sendable () async throws(PortError) -> BackupContents

    private var outcomes: [RecoveryPoint: (outcome: Outcome, expiry: Instant)] = [:]
    private var isBusy: Bool = false
    private let clock = SystemTime()

    package init() {}

    /// The remembered outcome, or else that of a new inspection.
    func outcome(for point: RecoveryPoint, of inspect: Inspection) async -> Outcome {
        if let known = current(for: point) { return known }
        let outcome: Outcome
        do throws(PortError) { outcome = .success(try await inspect()) } catch { outcome = .failure(error) }
        outcomes[point.identity] = (outcome, clock.instant + Self.lifetime(of: outcome))
        return outcome
    }

    /// The same, but at the deadline it returns the previous outcome, if any. The inspection continues for a later call.
    func outcome(for point: RecoveryPoint, until deadline: Instant, of inspect: @escaping Inspection) async -> Outcome?
    {
        while current(for: point) == nil {
            if !isBusy {
                isBusy = true
                Task {
                    _ = await outcome(for: point, of: inspect)
                    isBusy = false
                }
            }
            guard clock.instant < deadline, (try? await Task.sleep(for: .milliseconds(50))) != nil else { break }
        }
        return outcomes[point.identity]?.outcome
    }

    /// The points without those that are known to be damaged. It forgets all other backups.
    func intact(among points: [RecoveryPoint]) -> [RecoveryPoint] {
        let listed: Set<RecoveryPoint> = Set(points.map(\.identity))
        outcomes = outcomes.filter { listed.contains($0.key) }
        return points.compactMap { point in
            var sized: RecoveryPoint = point
            switch outcomes[point.identity]?.outcome {
            case .failure(let error): if error.code == .damaged { return nil }
            case .success(let contents): sized.bytes = point.bytes ?? contents.bytes
            case nil: break
            }
            return sized
        }
    }

    private func current(for point: RecoveryPoint) -> Outcome? {
        outcomes[point.identity].flatMap { $0.expiry > clock.instant ? $0.outcome : nil }
    }

    /// Storage decays slowly, operators repair it within minutes, and an outage may end at any time.
    private static func lifetime(of outcome: Outcome) -> Duration {
        guard case .failure(let error) = outcome else { return CommandLimits.day }
        return error.code == .unavailable ? .seconds(20) : .seconds(300)
    }
}

extension RecoveryPoint {
    /// Without what may change while the backup stays the same.
    fileprivate var identity: RecoveryPoint { RecoveryPoint(backup: backup, time: time) }
}
