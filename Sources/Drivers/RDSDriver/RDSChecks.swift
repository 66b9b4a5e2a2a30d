import Driver
import AWS
import AgentFile
import Domain
import HTTP
import Host
import Synchronization

/// The checks `postgres` and `postgres.replication` of an Amazon RDS instance, based on what the AWS API reports.
struct RDSChecks: Sendable {
    private let rds: DatabaseDefinition.RDS
    private let web: WebClient
    private let zones = KnownZones()

    init(_ rds: DatabaseDefinition.RDS, over web: WebClient) {
        self.rds = rds
        self.web = web
    }

    /// Judges by the instance's status. No answer from RDS is not a sign of failure.
    func observeInstance(for check: AssignedCheck) async -> Observation {
        let client = RDSClient(rds.own.instance, at: rds.shared, over: web, within: check.timeout)
        let start = ContinuousClock.now
        do throws(AWSFailure) {
            let state = try await client.state()
            return Observation(
                outcome: state.isDown ? .failed : .passed,
                summary: state.summary,
                took: ContinuousClock.now - start
            )
        } catch {
            return .notRun("RDS cannot be queried: \(error.message)")
        }
    }

    /// By the replica's lag, which CloudWatch measures every minute.
    func observeReplica(for check: AssignedCheck) async -> Observation {
        let (start, now) = (ContinuousClock.now, SystemTime().wall)
        do throws(AWSFailure) {
            let state = try await RDSClient(rds.own.instance, at: rds.shared, over: web, within: check.timeout / 2)
                .state()
            guard state.source != nil else {
                return Observation(outcome: .passed, summary: state.summary, took: ContinuousClock.now - start)
            }
            let metric = CloudWatchMetric(
                "ReplicaLag",
                of: "AWS/RDS",
                ["DBInstanceIdentifier": state.name],
                "Maximum",
                each: Self.minute
            )
            let time = (now + Self.minute * -5).floored(to: Self.minute)..<now.floored(to: Self.minute)
            let region = rds.shared.regionCode
            let client = rds.shared.makeClient(of: "monitoring", over: web)
            let response = try await client.ask(
                metric.reading(time, in: region, endpoint: rds.shared.origin),
                within: check.timeout / 2
            ) {
                CloudWatchMetric.refusal(status: $0.status ?? 0, $0.body)
            }
            guard let newest = try metric.newest(in: response), newest.value >= 0 else {
                return .notRun("\(state.summary), and CloudWatch does not know its lag")
            }
            // It had this lag at some moment of that minute.
            let lag = Duration.seconds(newest.value) + (now - newest.at)
            let limit = check.with["fail_above"]?.scalarText.flatMap { Duration(text: $0) }
            return Observation(
                outcome: limit.map { lag > $0 } == true ? .failed : .passed,
                summary: "\(state.summary), at most \(lag.roundedText) behind",
                took: ContinuousClock.now - start,
                figures: [ReplicationFigure.lag.rawValue: lag / .seconds(1)]
            )
        } catch {
            return .notRun("AWS cannot be queried: \(error.message)")
        }
    }

    /// With a warning where `multi_az` asks for a standby in another zone that the instance does not have: RDS may have been too busy for
    /// that at its promotion.
    func addingZones(to seen: Observation, _ check: AssignedCheck) async -> Observation {
        guard seen.outcome == .passed, rds.own.isMultiAZ == true else { return seen }
        let client = RDSClient(rds.own.instance, at: rds.shared, over: web, within: (check.timeout - seen.took) / 2)
        let place = "--db-instance-identifier \(rds.own.instance) --region \(rds.shared.regionCode)"
        guard await zones.isInOne(place, asking: client) else { return seen }
        return seen.warning(
            "it has no standby in another zone: aws rds modify-db-instance \(place) --multi-az --apply-immediately"
        )
    }

    private static let minute = Duration.seconds(60)
}

/// Which primaries are in a single availability zone, as RDS reported in the last few minutes.
private final class KnownZones: Sendable {
    private let known = Mutex<[String: (isInOne: Bool, until: Instant)]>([:])

    fileprivate func isInOne(_ instance: String, asking client: RDSClient) async -> Bool {
        let (now, before) = (SystemTime().instant, known.withLock { $0[instance] })
        if let before, now < before.until { return before.isInOne }
        let state = try? await client.state()
        let isInOne =
            state.map { $0.source == nil && !$0.isMultiAZ && $0.status == "available" } ?? before?.isInOne ?? false
        known.withLock { $0[instance] = (isInOne, now + .seconds(300)) }
        return isInOne
    }
}
