/// Metrics for a monitoring system, in the text format of Prometheus
/// (https://prometheus.io/docs/instrumenting/exposition_formats/).
package struct Metrics: Sendable {
    package typealias Labels = KeyValuePairs<String, String>

    /// In the order of their first samples.
    private var names: [String] = []
    /// The format requires all samples of a name together, below its header.
    private var families: [String: String] = [:]

    package init() {}

    package static let contentType = "text/plain; version=0.0.4; charset=utf-8"

    package var text: String { names.compactMap { families[$0] }.joined() }

    /// An unknown value is omitted, never reported as zero.
    package mutating func gauge(_ name: String, _ help: String, _ labels: Labels = [:], _ value: Double?) {
        guard let value else { return }
        add(Self.sample(name, labels, value), to: name, "gauge", help)
    }

    package mutating func gauge(_ name: String, _ help: String, _ labels: Labels = [:], is flag: Bool?) {
        gauge(name, help, labels, flag.map { $0 ? 1 : 0 })
    }

    package mutating func gauge(_ name: String, _ help: String, _ labels: Labels = [:], seconds: Duration?) {
        gauge(name, help, labels, seconds.map { $0 / .seconds(1) })
    }

    package mutating func counter(_ name: String, _ help: String, _ labels: Labels = [:], _ count: Int) {
        add(Self.sample(name, labels, Double(count)), to: name, "counter", help)
    }

    package mutating func histogram(_ name: String, _ help: String, _ times: Histogram) {
        let buckets = zip(times.bounds.map { "\($0 / .seconds(1))" } + ["+Inf"], times.counts + [times.count])
        let samples =
            buckets.map { Self.sample("\(name)_bucket", ["le": $0], Double($1)) }
            + [
                Self.sample("\(name)_sum", [:], times.sum / .seconds(1)),
                Self.sample("\(name)_count", [:], Double(times.count)),
            ]
        add(samples.joined(), to: name, "histogram", help)
    }

    private mutating func add(_ samples: String, to name: String, _ type: String, _ help: String) {
        if families[name] == nil {
            names.append(name)
            families[name] = "# HELP holdfast_\(name) \(help)\n# TYPE holdfast_\(name) \(type)\n"
        }
        families[name, default: ""] += samples
    }

    private static func sample(_ name: String, _ labels: Labels, _ value: Double) -> String {
        let pairs = labels.map { "\($0)=\"\(escaped($1))\"" }.joined(separator: ",")
        return "holdfast_\(name)\(pairs.isEmpty ? "" : "{\(pairs)}") \(value)\n"
    }

    private static func escaped(_ text: String) -> String {
        text.unicodeScalars.map { $0 == "\n" ? "\\n" : $0 == "\"" || $0 == "\\" ? "\\\($0)" : "\($0)" }.joined()
    }
}

// Metrics common to agents and controllers.
extension Metrics {
    package mutating func add(certificate: String, endingAt end: Timestamp?) {
        let seconds = end.map { Double($0.milliseconds / 1000) }
        gauge(
            "certificate_expiry_timestamp_seconds",
            "When a certificate expires.",
            ["certificate": certificate],
            seconds
        )
    }

    package mutating func add(_ resources: [HostResource]) {
        for resource in resources {
            let labels: Labels = ["supply": resource.subject]
            gauge(
                "supply_left_ratio",
                "Remaining capacity of a disk, of connections, or of a slot's WAL.",
                labels,
                resource.percentLeft / 100
            )
            gauge("supply_enough_ratio", "Below this ratio it counts as running low.", labels, resource.enough / 100)
        }
    }
}

/// A distribution of durations.
package struct Histogram: Sendable {
    fileprivate let bounds: [Duration]
    /// How many took no longer than each bound.
    fileprivate var counts: [Int]
    fileprivate var count = 0
    fileprivate var sum = Duration.zero

    /// - Parameter bounds: the shortest first.
    package init(bounds: [Duration]) { (self.bounds, counts) = (bounds, bounds.map { _ in 0 }) }

    package mutating func note(_ took: Duration) {
        for index in bounds.indices where took <= bounds[index] { counts[index] += 1 }
        count += 1
        sum += took
    }
}
