import Domain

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

    /// Asks for the periods of this time.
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

    /// The value of the newest period that has one, and when that began; `nil` where none has.
    ///
    /// - Throws: where the answer is something else.
    package func newest(in answer: [UInt8]) throws(AWSFailure) -> (at: Timestamp, value: Double)? {
        guard let result = XMLNode(answer)?.first("GetMetricStatisticsResult") else {
            throw AWSFailure("the answer is not one of CloudWatch", isOurs: true)
        }
        let points = result.all("Datapoints").flatMap { $0.all("member") }.compactMap { point in
            point["Timestamp"].flatMap { Timestamp(ofAWS: $0) }.flatMap { time in
                point[statistic].flatMap { Double($0) }.map { (at: time, value: $0) }
            }
        }
        return points.max { $0.at < $1.at }
    }

    /// Reads a refusal.
    package static func refusal(status: Int, _ answer: [UInt8]) -> AWSFailure {
        AWSFailure(xml: answer, status: status, needing: "cloudwatch:GetMetricStatistics")
    }
}
