import Domain
import FoundationEssentials

/// An alarm of Amazon CloudWatch, of either kind (API Reference, 2010-08-01).
package struct CloudWatchAlarm: Hashable, Sendable {
    package enum State: String, Hashable, Sendable {
        case ok = "OK"
        case on = "ALARM"
        /// It has just been made, or its metric has no data.
        case unknown = "INSUFFICIENT_DATA"
    }

    package let name: String
    package let region: String
    private let origin: String

    /// - Parameters:
    ///   - name: as CloudWatch lists it.
    ///   - region: where it is.
    ///   - endpoint: another URL of the service; `nil` for AWS itself.
    package init(_ name: String, in region: String, endpoint: String? = nil) {
        self.name = name
        self.region = region
        origin = endpoint ?? Self.origin(in: region)
    }

    /// Where CloudWatch is.
    static func origin(in region: String) -> String {
        "https://monitoring.\(region).\(AWSRequest.domain(of: region))"
    }

    /// Requests its state.
    package var reading: AWSRequest {
        AWSRequest(
            form: [
                AWSRequest.Pair("Action", "DescribeAlarms"), AWSRequest.Pair("Version", "2010-08-01"),
                AWSRequest.Pair("AlarmNames.member.1", name), AWSRequest.Pair("AlarmTypes.member.1", "MetricAlarm"),
                AWSRequest.Pair("AlarmTypes.member.2", "CompositeAlarm"),
            ],
            to: origin
        )
    }

    /// Reads the response to ``reading``.
    ///
    /// - Returns: its state, and the service's reason for it.
    /// - Throws: if there is no such alarm.
    package func state(in response: [UInt8]) throws(AWSFailure) -> (state: State, reason: String) {
        guard let result = XMLNode(response)?.first("DescribeAlarmsResult") else {
            throw AWSFailure("the answer is not one of CloudWatch", isOurs: true)
        }
        let alarms = (result.all("MetricAlarms") + result.all("CompositeAlarms")).flatMap { $0.all("member") }
        guard let alarm = alarms.first(where: { $0["AlarmName"] == name }),
            let state = alarm["StateValue"].flatMap({ State(rawValue: $0) })
        else {
            throw AWSFailure("there is no alarm \(name) in \(region): correct its name or aws_region", isOurs: true)
        }
        return (state, alarm["StateReason"] ?? "")
    }

    /// Parses an error response.
    package func refusal(status: Int, _ response: [UInt8]) -> AWSFailure {
        AWSFailure(xml: response, status: status, needing: "cloudwatch:DescribeAlarms")
    }
}

/// A metric of Amazon CloudWatch, summed up for periods of equal length (API Reference, 2010-08-01).
package struct CloudWatchMetric: Hashable, Sendable {
    /// Such as `AWS/Lambda`.
    package var namespace: String
    package var name: String
    /// What it is measured of, such as `FunctionName`.
    package var dimensions: [String: String]
    /// `Sum`, `Average`, `Maximum`, `Minimum` or `SampleCount`.
    package var statistic: String
    package var period: Duration

    package init(
        _ name: String,
        of namespace: String,
        _ dimensions: [String: String],
        _ statistic: String,
        each period: Duration
    ) {
        self.name = name
        self.namespace = namespace
        self.dimensions = dimensions
        self.statistic = statistic
        self.period = period
    }

    /// Requests the periods of this time.
    ///
    /// - Parameters:
    ///   - time: both ends lie between two periods.
    ///   - region: where the metric is.
    ///   - endpoint: another URL of the service; `nil` for AWS itself.
    /// - Returns: the request, to be signed.
    package func reading(_ time: Range<Timestamp>, in region: String, endpoint: String? = nil) -> AWSRequest {
        var form = [
            ("Action", "GetMetricStatistics"), ("Version", "2010-08-01"), ("Namespace", namespace),
            ("MetricName", name), ("Statistics.member.1", statistic), ("Period", "\(period.components.seconds)"),
            ("StartTime", time.lowerBound.description), ("EndTime", time.upperBound.description),
        ]
        for (index, dimension) in dimensions.sorted(by: { $0.key < $1.key }).enumerated() {
            form.append(("Dimensions.member.\(index + 1).Name", dimension.key))
            form.append(("Dimensions.member.\(index + 1).Value", dimension.value))
        }
        let origin = endpoint ?? CloudWatchAlarm.origin(in: region)
        return AWSRequest(form: form.map { AWSRequest.Pair($0, $1) }, to: origin)
    }

    /// The value of the newest period that has one, and when that began; `nil` if none has.
    ///
    /// - Throws: if the response is something else.
    package func newest(in response: [UInt8]) throws(AWSFailure) -> (at: Timestamp, value: Double, unit: String?)? {
        guard let result = XMLNode(response)?.first("GetMetricStatisticsResult") else {
            throw AWSFailure("the answer is not one of CloudWatch", isOurs: true)
        }
        let points = result.all("Datapoints").flatMap { $0.all("member") }.compactMap { point in
            point["Timestamp"].flatMap { Timestamp(ofAWS: $0) }.flatMap { time in
                point[statistic].flatMap { Double($0) }.map { (at: time, value: $0, unit: point["Unit"]) }
            }
        }
        return points.max { $0.at < $1.at }
    }

    /// Parses an error response.
    package static func refusal(status: Int, _ response: [UInt8]) -> AWSFailure {
        AWSFailure(xml: response, status: status, needing: "cloudwatch:GetMetricStatistics")
    }
}

/// A search in a group of Amazon CloudWatch Logs (API Reference, 2014-03-28).
package struct LogSearch: Hashable, Sendable {
    /// Such as `/aws/lambda/printapp-api`.
    package var group: String
    /// As CloudWatch Logs writes filters, such as `ERROR`.
    package var pattern: String

    package init(_ pattern: String, in group: String) {
        self.pattern = pattern
        self.group = group
    }

    /// One page of what was found. It may be empty although others follow.
    package struct Page: Hashable, Sendable, Decodable {
        package struct Event: Hashable, Sendable, Decodable {
            package var message: String
        }

        package var events: [Event]
        /// Where the next page begins.
        package var nextToken: String?
    }

    /// - Parameters:
    ///   - start: events before it do not count.
    ///   - token: the beginning of the page; `nil` for the first.
    ///   - region: where the group is.
    ///   - endpoint: another URL of the service; `nil` for AWS itself.
    /// - Returns: the request, to be signed.
    package func reading(
        since start: Timestamp,
        from token: String?,
        in region: String,
        endpoint: String? = nil
    ) -> AWSRequest {
        let question = Query(
            logGroupName: group,
            filterPattern: pattern,
            startTime: start.milliseconds,
            nextToken: token
        )
        return AWSRequest(
            .post,
            origin: endpoint ?? "https://logs.\(region).\(AWSRequest.domain(of: region))",
            path: "/",
            headers: [
                AWSRequest.Pair("content-type", "application/x-amz-json-1.1"),
                AWSRequest.Pair("x-amz-target", "Logs_20140328.FilterLogEvents"),
            ],
            // Encoding strings cannot fail.
            body: (try? JSONEncoder().encode(question)).map { Array($0) } ?? []
        )
    }

    /// - Throws: if the response is something else.
    package func page(in response: [UInt8]) throws(AWSFailure) -> Page {
        guard let page = try? JSONDecoder().decode(Page.self, from: Data(response)) else {
            throw AWSFailure("the answer is not one of CloudWatch Logs", isOurs: true)
        }
        return page
    }

    /// Parses an error response.
    package func refusal(status: Int, _ response: [UInt8]) -> AWSFailure {
        let refusal = JSONRefusal(response, status: status)
        guard refusal.code != "ResourceNotFoundException" else {
            return AWSFailure("there is no log group \(group) there: correct group or aws_region", isOurs: true)
        }
        return AWSFailure(code: refusal.code, refusal.message, status: status, needing: "logs:FilterLogEvents")
    }

    private struct Query: Encodable {
        var logGroupName: String
        var filterPattern: String
        var startTime: Int64
        var nextToken: String?
    }
}
