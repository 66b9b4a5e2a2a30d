import Domain

/// Serves monitoring systems that scrape a controller.
package protocol MetricsSource: Sendable {
    /// Whether it has read the journal, and answers.
    var hasStarted: Bool { get async }
    /// Whether it leads, as its store has confirmed within the last seconds.
    var leadsForCertain: Bool { get async }
    func metrics() async -> Metrics
}
