import Domain

/// The values of `--timings`.
enum Timings: String, Codable, Sendable {
    /// `FastTimings`, where they apply.
    case standard
    /// The built-in defaults, which fail over later but ride out more packet loss.
    case tolerant
}

/// The timings of a first plan that fails over automatically, with three controllers and nftables fences.
///
/// They confirm the loss of a region while its lease runs out, so that the lease alone determines the failover time.
enum FastTimings {
    /// The lease outlasts three TCP retransmissions in a row. An nftables fence closes within 420 ms. `confirm` is the
    /// least that lint accepts for these checks, and `recover` is what the default `confirm` implies.
    static let detection: String = """

        detection:                               # faster than the defaults; remove it on an unreliable network
          confirm: 2100ms
          recover: 20s
          lease: {ttl: 4500ms, fence_timeout: 500ms}   # enough for nftables; other fences need longer

        """

    /// The page keeps the default timeout, because it may be slow.
    static let webCheck: String = "    every: 500ms\n"

    /// The kernel answers a handshake even for a slow or stopped application, so this check can give up sooner.
    static let hostCheck: String = """
            every: 500ms
            timeout: 1500ms                      # outlasts one lost packet
            down_after: 1

        """

    /// Makes up for the earlier verdict: a restart or a stall that the defaults tolerate starts no failover either.
    static let minRestartGrace: Duration = .seconds(5)
}

extension Placement {
    var allowsFastTimings: Bool { isAutomatic && !hasSingleController }
}

extension ApplicationOutline {
    var hasFastTimings: Bool { workload == nil && timings == .standard && placement.allowsFastTimings }

    /// Whether other regions also probe the page's port by TCP.
    var hasHostCheck: Bool { startup.needsDatabase || hasFastTimings }

    var restartGrace: Duration? {
        hasFastTimings ? max(startup.time ?? .zero, FastTimings.minRestartGrace) : startup.time
    }
}
