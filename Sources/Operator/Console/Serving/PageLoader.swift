import Client
import Domain

/// Keeps a slow page loading between two requests of a browser, so that it arrives however long the controllers take.
///
/// A load belongs to one request at a time and is delivered once, because its forms carry idempotency keys.
actor PageLoader {
    /// Requests with equal keys may continue each other's loads.
    struct Key: Hashable, Sendable {
        let session: String
        let path: [String]
        let fields: [String: String]
        /// The source of the status. When that changes, a load may be stuck at the previous one.
        let controller: ControllerID?
    }

    enum Progress: Sendable {
        case finished(Result<Page, CommandFailure>)
        case waiting(for: Duration)
    }

    private struct Load: Sendable {
        let key: Key
        let startedAt: Instant
        let task: Task<(result: Result<Page, CommandFailure>, at: Instant), Never>
    }

    private let environment: CommandEnvironment
    /// The loads that no request is waiting for, the oldest first.
    private var parked: [Load] = []

    init(in environment: CommandEnvironment) { self.environment = environment }

    /// Waits briefly for the page. `render` must only send queries.
    func load(_ key: Key, render: @escaping @Sendable () async -> Result<Page, CommandFailure>) async -> Progress {
        while true {
            let load: Load =
                parked.firstIndex { $0.key == key }.map { parked.remove(at: $0) }
                ?? Load(key: key, startedAt: now, task: Task { (result: await render(), at: self.now) })
            guard let end = await environment.result(within: Self.maxWait, of: { await load.task.value }) else {
                parked.append(load)
                if parked.count > Self.maxParked { parked.removeFirst().task.cancel() }
                return .waiting(for: now - load.startedAt)
            }
            if now - end.at < PolledStatus.staleAfter { return .finished(end.result) }
        }
    }

    private var now: Instant { environment.time.now.instant }

    /// Two requests in a row must end before live.js calls the page stale.
    private static let maxWait: Duration = .seconds(2)
    /// More than the tabs that an operator has open.
    private static let maxParked: Int = 64
}
