import Driver
import AWS
import AgentFile
import Domain
import HTTP
import Host
import PostgresDriver

// The checks `postgres` and `postgres.replication` of an Amazon RDS instance, based on what the AWS API reports.
extension RDSPostgres {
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
            return Observation(
                outcome: check.isExceeded("fail_above", by: lag) ? .failed : .passed,
                summary: "\(state.summary), at most \(lag.roundedText) behind",
                took: ContinuousClock.now - start,
                figures: [ReplicationFigure.lag.rawValue: lag / .seconds(1)]
            )
        } catch {
            return .notRun("AWS cannot be queried: \(error.message)")
        }
    }

    private static let minute = Duration.seconds(60)
}
