import Domain

/// Whether an application is active in a region, as CloudWatch of that region knows it: a metric that agents publish,
/// and an alarm that is in the ALARM state while they report inactive. A health check of Route 53 follows the alarm.
package struct RegionActivity: Hashable, Sendable {
    package let alarm: CloudWatchAlarm
    private let application: ApplicationID
    private let cluster: String
    private let origin: String

    /// - Parameters:
    ///   - application: whose it is.
    ///   - cluster: whose agents count.
    ///   - region: as AWS names it.
    ///   - endpoint: another URL of CloudWatch; `nil` for AWS itself.
    package init(of application: ApplicationID, cluster: String, in region: String, endpoint: String? = nil) {
        self.application = application
        self.cluster = cluster
        alarm = CloudWatchAlarm("holdfast-\(application)-not-active-\(cluster)", in: region, endpoint: endpoint)
        origin = endpoint ?? CloudWatchAlarm.origin(in: region)
    }

    /// One data point of the metric.
    package func publishing(_ isActive: Bool) -> AWSRequest {
        let datum: [(String, String)] = metric + [("Value", isActive ? "1" : "0")]
        return request("PutMetricData", datum.map { ("MetricData.member.1.\($0)", $1) })
    }

    /// Creates or repairs the alarm. One agent that reports active is enough. Route 53 supports no period shorter than
    /// a minute.
    package var makingAlarm: AWSRequest {
        let settings = [
            ("AlarmName", alarm.name), ("Statistic", "Maximum"), ("Period", "60"), ("EvaluationPeriods", "1"),
            ("ComparisonOperator", "LessThanThreshold"), ("Threshold", "1"), ("TreatMissingData", "missing"),
            ("AlarmDescription", "Route 53 follows this alarm. It is always on in the standby region."),
        ]
        return request("PutMetricAlarm", settings + metric)
    }

    /// Parses an error response.
    package func refusal(status: Int, _ response: [UInt8]) -> AWSFailure {
        AWSFailure(xml: response, status: status, needing: "the rights that holdfast plan iam prints")
    }

    private var metric: [(String, String)] {
        [
            ("MetricName", "Active"),
            ("Dimensions.member.1.Name", "Application"), ("Dimensions.member.1.Value", application.rawValue),
            ("Dimensions.member.2.Name", "Cluster"), ("Dimensions.member.2.Value", cluster),
        ]
    }

    private func request(_ action: String, _ parameters: [(String, String)]) -> AWSRequest {
        let form = [("Action", action), ("Version", "2010-08-01"), ("Namespace", "Holdfast")] + parameters
        return AWSRequest(form: form.map { AWSRequest.Pair($0, $1) }, to: origin)
    }
}

/// A health check of Route 53 that follows an alarm of CloudWatch.
package struct AlarmHealthCheck: Hashable, Sendable {
    /// How it counts while the alarm has no data.
    package enum Silence: String, Hashable, Sendable {
        case unhealthy = "Unhealthy"
        case asBefore = "LastKnownStatus"
    }

    package let alarm: String
    package let region: String
    package let silence: Silence

    package init(following alarm: CloudWatchAlarm, silence: Silence) {
        (self.alarm, region, self.silence) = (alarm.name, alarm.region, silence)
    }

    /// `nil` for other kinds, and for one that was inverted or disabled.
    fileprivate init?(_ settings: XMLNode) {
        guard let identifier = settings.first("AlarmIdentifier"), let alarm = identifier["Name"],
            let region = identifier["Region"],
            let silence = settings["InsufficientDataHealthStatus"].flatMap({ Silence(rawValue: $0) }),
            settings["Inverted"]?.lowercased() != "true", settings["Disabled"]?.lowercased() != "true"
        else { return nil }
        (self.alarm, self.region, self.silence) = (alarm, region, silence)
    }
}

extension Route53 {
    package func healthChecks(from marker: String?) -> AWSRequest {
        request("/healthcheck", marker.map { [("marker", $0)] } ?? [])
    }

    /// - Parameters:
    ///   - check: what it is to follow.
    ///   - reference: an idempotency key.
    /// - Returns: the request, to be signed.
    package func creating(_ check: AlarmHealthCheck, reference: String) -> AWSRequest {
        let alarm = "<Region>\(XMLNode.escape(check.region))</Region><Name>\(XMLNode.escape(check.alarm))</Name>"
        let settings = """
            <Type>CLOUDWATCH_METRIC</Type><AlarmIdentifier>\(alarm)</AlarmIdentifier>\
            <InsufficientDataHealthStatus>\(check.silence.rawValue)</InsufficientDataHealthStatus>
            """
        let content =
            "<CallerReference>\(reference)</CallerReference><HealthCheckConfig>\(settings)</HealthCheckConfig>"
        return post("/healthcheck", "CreateHealthCheckRequest", content)
    }

    package func status(ofHealthCheck id: String) -> AWSRequest { request("/healthcheck/\(id)/status") }

    /// Whether any of Route 53's checkers finds it healthy, since a minority of them is enough; `nil` without reports.
    /// A report is a sentence that begins with `Success` or `Failure`.
    package static func isHealthy(in response: [UInt8]) -> Bool? {
        let observations = XMLNode(response)?.first("HealthCheckObservations")?.all("HealthCheckObservation") ?? []
        let verdicts = Set(observations.map { $0.first("StatusReport")?["Status"]?.prefix(before: ":") })
        return verdicts.contains("Success") ? true : verdicts == ["Failure"] ? false : nil
    }

    /// Those of either response that follow an alarm, by their ids, and where the next page begins; `nil` for anything
    /// else.
    package static func healthChecks(in answer: [UInt8]) -> (found: [String: AlarmHealthCheck], next: String?)? {
        guard let answer = XMLNode(answer) else { return nil }
        var found: [String: AlarmHealthCheck] = [:]
        for node in answer.all("HealthCheck") + answer.all("HealthChecks").flatMap({ $0.all("HealthCheck") }) {
            if let id = node["Id"] { found[id] = node.first("HealthCheckConfig").flatMap { AlarmHealthCheck($0) } }
        }
        return (found, answer["IsTruncated"] == "true" ? answer["NextMarker"] : nil)
    }
}
