import AWS
import Domain
import Ports

/// The CloudWatch alarms and Route 53 health checks that carry the agents' reports to steered records.
struct SteeringSignals {
    let application: ApplicationID
    let cluster: String
    let provider: Route53Provider

    // MARK: Alarms

    func alarmName(in region: RegionID) -> String { activity(in: region).alarm.name }

    /// Reads an alarm. With `repairing`, it is created or reset to its settings first.
    func reading(in region: RegionID, repairing: Bool) async throws(PortError) -> SteeringAlarms.Reading {
        let activity: RegionActivity = activity(in: region)
        do throws(AWSFailure) {
            if repairing { _ = try await ask(activity.makingAlarm, of: activity) }
            let response: [UInt8] = try await ask(activity.alarm.reading, of: activity)
            return switch (try? activity.alarm.state(in: response))?.state {
            case .ok: .active
            case .on: .inactive
            case .unknown: .silent
            case nil: .missing
            }
        } catch {
            guard error.isTransient else { throw PortError(.rejected, "CloudWatch in \(region): \(error.message)") }
            return .unreachable
        }
    }

    private func activity(in region: RegionID) -> RegionActivity {
        RegionActivity(
            of: application,
            cluster: cluster,
            in: region.rawValue,
            endpoint: provider.settings.endpoint
        )
    }

    private func ask(_ request: AWSRequest, of activity: RegionActivity) async throws(AWSFailure) -> [UInt8] {
        let settings: Route53Settings = provider.settings
        let client = AWSClient(
            "monitoring",
            in: activity.alarm.region,
            settings.credentials,
            trustFile: nil,
            over: provider.web
        )
        // The region may be lost, and an operator may be waiting.
        let end: Instant = provider.time.now.instant + settings.timeout
        return try await client.ask(request, longest: 1 << 20, within: settings.timeout, until: end) {
            activity.refusal(status: $0.status ?? 0, $0.body)
        }
    }

    // MARK: Health checks

    /// Those of the account that follow an alarm, by their ids.
    func healthChecks() async throws(PortError) -> [String: AlarmHealthCheck] {
        var all: [String: AlarmHealthCheck] = [:]
        var marker: String?
        repeat {
            let response: [UInt8] = try await provider.ask(provider.service.healthChecks(from: marker))
            guard let page = Route53.healthChecks(in: response) else {
                throw PortError(.unavailable, "Route 53 does not answer with health checks")
            }
            all.merge(page.found) { first, _ in first }
            marker = page.next
        } while marker != nil
        return all
    }

    /// Whether a record has a health check that follows this cluster's alarm, with the settings that Holdfast gave it.
    func followsAlarm(_ side: RecordSet.Failover, among known: [String: AlarmHealthCheck]) -> Bool {
        guard let check = known[side.healthCheck] else { return false }
        let alarm: CloudWatchAlarm = activity(in: RegionID(side.name)).alarm
        return check == AlarmHealthCheck(following: alarm, silence: side.isPrimary ? .unhealthy : check.silence)
    }

    /// The id of such a health check, which is created if missing. None is ever updated, because no token fences that.
    func healthCheck(
        of region: RegionID,
        silence: AlarmHealthCheck.Silence,
        _ known: inout [String: AlarmHealthCheck]
    ) async throws(PortError) -> String {
        let wanted = AlarmHealthCheck(following: activity(in: region).alarm, silence: silence)
        if let id = known.filter({ $0.value == wanted }).keys.min() { return id }
        let digest = String("\(wanted.alarm) \(region) \(silence.rawValue)".fingerprint, radix: 16)
        let reference: String = "holdfast-\(provider.time.now.wall.milliseconds)-\(digest)"
        let response: [UInt8] = try await provider.ask(provider.service.creating(wanted, reference: reference))
        guard let id = Route53.healthChecks(in: response)?.found.keys.first else {
            throw PortError(.unavailable, "Route 53 does not answer with a health check")
        }
        known[id] = wanted
        return id
    }

    /// `nil` if Route 53 shows no report of its checkers.
    func isHealthy(_ id: String) async throws(PortError) -> Bool? {
        Route53.isHealthy(in: try await provider.ask(provider.service.status(ofHealthCheck: id)))
    }
}

/// What the alarms of the active region and of the standby show.
struct SteeringAlarms {
    enum Reading {
        case active, inactive
        /// The alarm has no data.
        case silent
        /// There is no such alarm.
        case missing
        /// CloudWatch does not answer in that region.
        case unreachable
    }

    let active: Reading
    let standby: Reading

    /// Whether the active region reports that it is, and the standby does not.
    var showAssignment: Bool { active == .active && standby != .active }

    /// What operators should know before the next move.
    func warnings(standby region: RegionID) -> [String] {
        let silence: String =
            "the alarm in \(region) shows no data, so a move there depends on Route 53 accepting changes; "
            + "if the check steering passes there, give it credentials for the AWS account of the zone"
        return standby == .silent || standby == .unreachable ? [silence] : []
    }
}
