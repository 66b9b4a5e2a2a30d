import AWS
import HTTP
import Ports

/// An instance of Amazon RDS, as agent.yaml defines it. How to reach the service stands beside it.
package struct RDSDefinition: Sendable, Codable {
    /// Its identifier.
    var instance: String
    /// How many days its automatic backups are kept after a promotion; 7 where the file does not say.
    var backupDays: Int?
    /// Whether it gets a standby in another zone after a promotion.
    var isMultiAZ: Bool?
    /// The instance that takes its place after a move, and whose replica it then becomes; `nil` where people see to that.
    var source: Source?

    /// Another instance, for which the same credentials count.
    struct Source: Sendable, Codable {
        var instance: String
        var region: String
        var endpoint: String?
    }

    private enum CodingKeys: String, CodingKey {
        case instance, source
        case backupDays = "backup_days"
        case isMultiAZ = "multi_az"
    }

    /// - Parameters:
    ///   - place: where agent.yaml defines it.
    ///   - service: how to reach RDS.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    func validate(at place: String, _ service: AWSServiceDefinition) throws(PortError) {
        try Self.validate(instance, at: place)
        guard backupDays.map({ (0...35).contains($0) }) ?? true else {
            throw PortError(.rejected, "\(place).backup_days: write a number from 0 to 35")
        }
        guard service.region != nil else {
            throw PortError(.rejected, "\(place).region: write where it is, such as eu-west-1")
        }
        try service.validate(at: place)
        guard let source else { return }
        try Self.validate(source.instance, at: "\(place).source")
        try service.leading(to: source).validate(at: "\(place).source")
        guard source.instance.lowercased() != instance.lowercased() || source.region != service.region else {
            throw PortError(.rejected, "\(place).source: name the other instance, which takes the place of this one")
        }
    }

    static func validate(_ instance: String, at place: String, _ key: String = "instance") throws(PortError) {
        guard instance.wholeMatch(of: /[A-Za-z][A-Za-z0-9-]*/) == nil else { return }
        throw PortError(.rejected, "\(place).\(key): write its identifier only, such as printapp-db-replica")
    }
}

extension AWSServiceDefinition {
    /// How to reach RDS about the other instance.
    func leading(to source: RDSDefinition.Source) -> AWSServiceDefinition {
        var service = self
        (service.region, service.endpoint) = (source.region, source.endpoint)
        return service
    }
}

extension DatabaseDefinition {
    /// Asks about the instance that takes the place of this one after a move; `nil` where agent.yaml names none.
    var sourceClient: RDSClient? {
        guard let rds, let source = rds.own.source else { return nil }
        return RDSClient(source.instance, at: rds.shared.leading(to: source), over: WebClient())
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
        for _ in 0..<Self.mostPages {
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
    private static let mostPages = 40
}

/// Waits for Amazon RDS, which takes seconds for some changes and hours for others. It looks more seldom while nothing changes.
struct RDSWait {
    let print: @Sendable (String) -> Void
    private var last = ""
    private var pause = Self.shortest

    init(print: @escaping @Sendable (String) -> Void) { self.print = print }

    /// - Parameter news: what is waited for.
    mutating func pause(_ news: String) async {
        pause = news == last ? min(pause * 2, Self.longest) : Self.shortest
        last = news
        print(news)
        try? await Task.sleep(for: pause)
    }

    private static let shortest = Duration.milliseconds(500)
    private static let longest = Duration.seconds(30)
}
