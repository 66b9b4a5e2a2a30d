import Domain
import Foundation
import MockAWS
import TestSupport
import Testing

@testable import Checks

/// The checks `cloudwatch.…`, at CloudWatch as moto has it.
struct AWSCloudWatchCheckTests {
    private static let aws = Result { try LocalAWS() }

    private static func probe(
        _ more: Parameters,
        by kind: String = "cloudwatch.alarm",
        secret: String? = nil
    ) async throws -> Observation {
        let (aws, scratch) = (try aws.get(), try Scratch())
        let keys = "aws_access_key_id = \(aws.accessKey)\naws_secret_access_key = \(secret ?? aws.secretKey)\n"
        try scratch.write("credentials", "[default]\n\(keys)")
        let own: Parameters = ["credentials_file": .text(scratch.file("credentials")), "endpoint": .text(aws.endpoint)]
        let parameters = own.merging(more) { $1 }
        let check = AssignedCheck.sample(kind, parameters, id: "errors", timeout: .seconds(30))
        return await LocalCheckRunner().run(check)
    }

    @Test(arguments: [
        ("OK", Observation.Outcome.passed, "the alarm web-5xx&more-OK is off"),
        ("ALARM", .failed, "the alarm web-5xx&more-ALARM is on: 7 errors in a minute"),
        ("INSUFFICIENT_DATA", .notRun, "too little data"),
    ])
    func theStateOfTheAlarmDecides(state: String, outcome: Observation.Outcome, message: String) async throws {
        let name = "web-5xx&more-\(state)"
        try Self.aws.get().setAlarm(name, state)
        let observation = try await Self.probe(["alarm": .text(name)])
        #expect(observation.outcome == outcome)
        #expect(observation.summary.contains(message), "\(observation.summary)")
    }

    @Test func aDistributionPassesOnlyByTheNamesThatItHas() async throws {
        let origin = #"{"Id": "o", "DomainName": "x.s3.amazonaws.com", "S3OriginConfig": {"OriginAccessIdentity": ""}}"#
        let forwarded = #""ForwardedValues": {"QueryString": false, "Cookies": {"Forward": "none"}}"#
        let behaviour = #""TargetOriginId": "o", "ViewerProtocolPolicy": "allow-all", \#(forwarded), "MinTTL": 0"#
        let settings = """
            "CallerReference": "looked-at", "Comment": "", "Enabled": true, "Aliases": {"Quantity": 1, "Items": ["www.example.com"]}, \
            "Origins": {"Quantity": 1, "Items": [\(origin)]}, "DefaultCacheBehavior": {\(behaviour)}
            """
        let made = try Self.aws.get().call(
            "cloudfront",
            "create_distribution",
            #"{"DistributionConfig": {\#(settings)}}"#
        )
        let id = String(try #require(made.firstMatch(of: /"Id": "([A-Z0-9]+)"/)?.1))
        for (parameters, outcome, message) in [
            (["distribution": .text(id), "alias": "www.example.com"], .passed, "the distribution \(id) is "),
            (["distribution": .text(id), "alias": "shop.example.com"], .failed, "does not answer to shop.example.com"),
            (["distribution": "ENONE"], .notRun, "there is no distribution ENONE"),
        ] as [(Parameters, Observation.Outcome, String)] {
            let observation = try await Self.probe(parameters, by: "cloudfront")
            #expect(observation.outcome == outcome && observation.summary.contains(message), "\(observation.summary)")
        }
    }

    @Test func aQueryErrorIsNotAFailedCheck() async throws {
        try Self.aws.get().setAlarm("web", "ALARM")
        for (parameters, secret, message) in [
            (["alarm": "wbe"], nil, "there is no alarm wbe in us-east-1"),
            (["alarm": "web", "aws_region": "eu-west-1"], nil, "there is no alarm web in eu-west-1"),
            (["alarm": "web"], "wrong", "the credentials are refused"),
            (["alarm": "web", "endpoint": .text("http://127.0.0.1:\(freePort())")], nil, "CloudWatch does not tell"),
        ] as [(Parameters, String?, String)] {
            let observation = try await Self.probe(parameters, secret: secret)
            #expect(observation.outcome == .notRun)
            #expect(observation.summary.contains(message), "\(observation.summary)")
        }
    }

    @Test(
        arguments: [
            (["above": .number(6.5)], Observation.Outcome.failed, "Sum of Errors is 7, above 6.5"),
            (["above": 7], .passed, "Sum of Errors is 7"),
            (["below": 8, "statistic": "Maximum"], .failed, "Maximum of Errors is 4, below 8"),
            (["above": 1, "dimensions": .table(["FunctionName": "other"])], .notRun, "Sum of Errors has no data"),
            (
                ["above": 1, "dimensions": .table(["FunctionName": "other"]), "no_data": "passes"], .passed,
                "has no data"
            ),
        ] as [(Parameters, Observation.Outcome, String)]
    )
    func aMetricIsComparedWithItsLimit(
        more: Parameters,
        outcome: Observation.Outcome,
        message: String
    ) async throws {
        let time = Date(timeIntervalSinceNow: -150).ISO8601Format()
        let name = "Web-\(UUID())"
        let data = [3, 4].map {
            #"{"MetricName": "Errors", "Value": \#($0), "Timestamp": "\#(time)", "Dimensions": [{"Name": "FunctionName", "Value": "web"}]}"#
        }
        let all = data.joined(separator: ", ")
        try Self.aws.get().call("cloudwatch", "put_metric_data", #"{"Namespace": "\#(name)", "MetricData": [\#(all)]}"#)
        let metric: Parameters = [
            "namespace": .text(name), "metric": "Errors", "dimensions": .table(["FunctionName": "web"]), "period": "1m",
        ]
        let observation = try await Self.probe(metric.merging(more) { $1 }, by: "cloudwatch.metric")
        #expect(observation.outcome == outcome)
        #expect(observation.lookback.map { $0 >= .seconds(150) } == (outcome == .failed ? true : nil))
        #expect(observation.summary.contains(message), "\(observation.summary)")
    }

    @Test(arguments: [
        (5_000_000, "Milliseconds", true), (5000, "Seconds", true), (-1, "Seconds", false), (5000, "Count", false),
    ])
    func aLagIncludesTheAgeOfItsDataPoint(value: Int, unit: String, isKnown: Bool) async throws {
        let (time, name) = (Date(timeIntervalSinceNow: -150).ISO8601Format(), "Lag-\(UUID())")
        let point = #"{"MetricName": "Lag", "Value": \#(value), "Unit": "\#(unit)", "Timestamp": "\#(time)"}"#
        try Self.aws.get().call(
            "cloudwatch",
            "put_metric_data",
            #"{"Namespace": "\#(name)", "MetricData": [\#(point)]}"#
        )
        let metric: Parameters = ["namespace": .text(name), "metric": "Lag", "statistic": "Maximum", "is_lag": true]
        let lag = try await Self.probe(metric, by: "cloudwatch.metric").figure(.lag)
        #expect(lag.map((5150.0..<6000).contains) == (isKnown ? true : nil))
    }

    @Test func matchesInALogAreCounted() async throws {
        let (aws, group) = (try Self.aws.get(), "/aws/lambda/\(UUID())")
        try aws.call("logs", "create_log_group", #"{"logGroupName": "\#(group)"}"#)
        try aws.call("logs", "create_log_stream", #"{"logGroupName": "\#(group)", "logStreamName": "a"}"#)
        let now = Int(Date().timeIntervalSince1970 * 1000)
        let events = [(3_600_000, "ERROR old"), (2000, "ERROR one\\nmore"), (1000, "ERROR two"), (500, "all is well")]
        let list = events.map { #"{"timestamp": \#(now - $0), "message": "\#($1)"}"# }.joined(separator: ", ")
        let place = #""logGroupName": "\#(group)", "logStreamName": "a""#
        try aws.call("logs", "put_log_events", #"{\#(place), "logEvents": [\#(list)]}"#)
        for (most, outcome, message) in [
            (0, .failed, "more than 0 matches of ERROR in 5m, such as: ERROR one"),
            (2, .passed, "2 matches of ERROR in 5m"),
        ] as [(Double, Observation.Outcome, String)] {
            let search: Parameters = ["group": .text(group), "pattern": "ERROR", "above": .number(most)]
            let observation = try await Self.probe(search, by: "cloudwatch.logs")
            #expect(observation.outcome == outcome)
            #expect(observation.summary.hasSuffix(message), "\(observation.summary)")
        }
        let missing = try await Self.probe(["group": "none", "pattern": "ERROR"], by: "cloudwatch.logs")
        #expect(missing.outcome == .notRun && missing.summary.contains("there is no log group none"))
    }
}
