import Driver
import AWS
import AgentFile
import HTTP

extension DatabaseDefinition.RDS {
    /// Asks about the instance that takes the place of this one after a move; `nil` if agent.yaml names none.
    var sourceClient: RDSClient? {
        guard let source = own.source else { return nil }
        return RDSClient(source.instance, at: shared.leading(to: source), over: WebClient())
    }
}

/// Asks Amazon RDS about one instance.
struct RDSClient: Sendable {
    let instance: RDSInstance
    private let client: AWSClient
    private let limit: Duration

    /// - Parameters:
    ///   - name: the instance.
    ///   - service: how to reach RDS.
    ///   - web: the client for its requests.
    ///   - limit: how long a question may take; a step has time.
    init(
        _ name: String,
        at service: AWSServiceDefinition,
        over web: WebClient,
        within limit: Duration = .seconds(60)
    ) {
        self.limit = limit
        instance = RDSInstance(name, in: service.regionCode, endpoint: service.origin)
        client = service.makeClient(of: "rds", over: web)
    }

    func state() async throws(AWSFailure) -> RDSInstance.State {
        try instance.state(in: try await ask(instance.reading))
    }

    /// Those of all instances of its region.
    func states() async throws(AWSFailure) -> [RDSInstance.State] {
        try await pages(instance.readingAll, instance.states)
    }

    /// What all pages of a list contain.
    ///
    /// - Parameters:
    ///   - request: asks for the page that begins there.
    ///   - read: reads a page, and where the next one begins.
    /// - Returns: their contents.
    /// - Throws: why the list is incomplete.
    func pages<Item>(
        _ request: (String?) -> AWSRequest,
        _ read: ([UInt8]) throws(AWSFailure) -> ([Item], next: String?)
    ) async throws(AWSFailure) -> [Item] {
        var (all, next) = ([Item](), String?.none)
        for _ in 0..<Self.maxPages {
            let page = try read(try await ask(request(next)))
            (all, next) = (all + page.0, page.next)
            if next == nil { return all }
        }
        throw AWSFailure("\(instance.region) has more than \(all.count) of them")
    }

    func ask(_ request: AWSRequest, within limit: Duration? = nil) async throws(AWSFailure) -> [UInt8] {
        try await client.ask(request, within: limit ?? self.limit) { instance.refusal(status: $0.status ?? 0, $0.body) }
    }

    /// The URL by which RDS can make the request in another region.
    func presign(_ request: AWSRequest) async throws(AWSFailure) -> String { try await client.presign(request) }

    /// AWS allows 40 instances in a region, and some hundreds on request.
    private static let maxPages = 40
}

/// Waits for Amazon RDS, which takes seconds for some changes and hours for others. It polls less often while nothing changes.
struct RDSWait {
    let print: @Sendable (String) -> Void
    private var last = ""
    private var pause = Self.minPollInterval

    init(print: @escaping @Sendable (String) -> Void) { self.print = print }

    /// - Parameter status: what is waited for.
    mutating func pause(_ status: String) async {
        pause = status == last ? min(pause * 2, Self.maxPollInterval) : Self.minPollInterval
        last = status
        print(status)
        try? await Task.sleep(for: pause)
    }

    private static let minPollInterval = Duration.milliseconds(500)
    private static let maxPollInterval = Duration.seconds(30)
}
