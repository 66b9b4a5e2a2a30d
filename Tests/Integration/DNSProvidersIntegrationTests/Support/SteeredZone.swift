import AWS
import DNSProviders
import Domain
import HTTP
import Host
import MockAWS
import Ports
import Synchronization
import TestSupport
import Testing

/// A steered record of an application of its own in the cluster `prod`, and the agents that report about it.
struct SteeredZone {
    /// Lets a test skip a controller's waits.
    final class Clock: TimeSource {
        let skipped = Mutex(Duration.zero)

        var now: Moment {
            Moment(instant: WallClock().now.instant + skipped.withLock { $0 }, wall: WallClock().now.wall)
        }
        func sleep(until instant: Instant) async throws { try await Task.sleep(for: instant - now.instant) }
    }

    /// What an agent publishes.
    struct Report {
        var region: RegionID
        var isActive: Bool
        var cluster: String = "prod"
    }

    static let addresses: [RegionID: [String]] = ["us-east-1": ["192.0.2.1"], "us-west-2": ["198.51.100.7"]]
    private static let shared = Result { try LocalAWS() }

    let zone: HostedZone
    let application: ApplicationID
    let clock = Clock()
    private let credentials: String
    private let group: DNSGroup

    init(_ application: ApplicationID, _ sets: [String] = []) throws {
        self.application = application
        zone = try HostedZone(sets, at: try Self.shared.get())
        group = try zone.group(["zone_id": .text(zone.id), "steered": .flag(true)])
        credentials = try #require(group.with["credentials_file"]?.scalarText)
    }

    /// That of a controller which has just started.
    func steering(_ values: [RegionID: [String]] = addresses, cluster: String = "prod") throws -> any DNSSteering {
        var group = group
        group.records = [DNSRecordPlan(name: "www.example.com", type: .a, ttl: .seconds(5), values: values)]
        let factory = DNSGroupProviderFactory(time: clock, cluster: cluster)
        return try #require(try factory.steering(of: group, for: application))
    }

    func token(_ epoch: Epoch, _ region: RegionID) -> DNSToken {
        DNSToken(application: application, epoch: epoch, region: region)
    }

    /// Agents publish this, and the others nothing, until the condition holds.
    func report(_ reports: [Report], until holds: () async throws -> Bool) async throws {
        let end = SystemTime().instant + .seconds(180)
        repeat {
            for report in reports {
                let activity = activity(in: report.region, of: report.cluster)
                _ = try await ask(activity.publishing(report.isActive), activity)
            }
            try #require(SystemTime().instant < end)
            try await Task.sleep(for: .milliseconds(500))
        } while try await !holds()
    }

    func adopt(by steering: any DNSSteering, under token: DNSToken, while reports: [Report]) async throws {
        try await report(reports) { (try? await steering.adopt(under: token, override: nil)) != nil }
    }

    func alarm(in region: RegionID, of cluster: String = "prod") async throws -> CloudWatchAlarm.State {
        let activity = activity(in: region, of: cluster)
        return try activity.alarm.state(in: try await ask(activity.alarm.reading, activity)).state
    }

    /// Where Route 53 sends customers now.
    var region: RegionID? {
        get throws {
            let answers = try zone.aws.answers(in: zone.id)
            return Self.addresses.first { answers.contains("www.example.com. A 5 \($0.value[0])") }?.key
        }
    }

    private func activity(in region: RegionID, of cluster: String) -> RegionActivity {
        RegionActivity(of: application, cluster: cluster, in: region.rawValue, endpoint: zone.aws.endpoint)
    }

    private func ask(_ request: AWSRequest, _ activity: RegionActivity) async throws -> [UInt8] {
        let client = AWSClient(
            "monitoring",
            in: activity.alarm.region,
            .file(credentials, profile: "default"),
            trustFile: nil,
            over: WebClient()
        )
        let end = SystemTime().instant + .seconds(60)
        return try await client.ask(request, longest: 1 << 20, within: .seconds(60), until: end) {
            activity.refusal(status: $0.status ?? 0, $0.body)
        }
    }
}
