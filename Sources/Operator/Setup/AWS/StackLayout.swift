import ArgumentParser
import Client
import Domain

/// The regions, networks and hosts of a cluster on AWS. Stored in set-up.json.
struct StackLayout: Codable, Hashable, Sendable {
    enum Level: String, Codable, CaseIterable, ExpressibleByArgument {
        /// One host in each region, and one controller.
        case monitored
        /// Two hosts and a controller in each of three regions.
        case automatic
    }

    let cluster: String
    /// The region of the first controller comes first.
    let regions: [StackRegion]

    /// The template has routes to two peers.
    static let maxRegions: Int = 3
    /// Where `stack connect` forwards the controllers.
    static let tunnelAddress: String = "127.0.0.1"
    private static let firstTunnelPort: Int = 17421

    /// The local port of each controller's tunnel, in the order of the regions.
    var tunnelPorts: [Int] { regions.filter { $0.controller != nil }.indices.map { Self.firstTunnelPort + $0 } }

    init(_ cluster: String, _ level: Level, for plan: Plan, controller: String?, options: StackOptions)
        throws(CommandFailure)
    {
        guard cluster.wholeMatch(of: /[A-Za-z0-9-]+/) != nil else {
            throw CommandFailure(.usage, "\(cluster) cannot name a CloudFormation stack: use letters, digits and '-'")
        }
        let withAgents: [RegionID] = plan.regions.filter { region in
            region.role != .standby || region.runFrom == nil || options.agent.contains { $0.hasPrefix("\(region.id)=") }
        }.map(\.id)
        let outside: RegionID = try Self.controllerRegion(controller, level, plan)
        // A quorum needs three regions, so a cold standby gets hosts too.
        let planned: [RegionID] = level == .automatic ? plan.regions.map(\.id) : withAgents
        let names: [RegionID] = [outside] + planned.filter { $0 != outside }
        guard names.count == Self.maxRegions || level == .monitored && names.count < Self.maxRegions else {
            let limit: String = level == .automatic ? "exactly" : "at most"
            throw CommandFailure(
                .usage,
                "--aws \(level.rawValue) deploys to \(limit) three regions, but the plan needs \(names.count): "
                    + "give it one active, one standby and one witness region"
            )
        }
        let settings: [RegionID: String] = try RegionOption.values(of: "--network", options.network, among: names)
        var regions: [StackRegion] = []
        for (index, name) in names.enumerated() {
            var region = StackRegion(
                id: name,
                name: name.rawValue,
                range: "10.\(251 + index).0.0/\(StackRegion.prefixLength)",
                controller: index == 0 || level == .automatic ? ControllerID("c\(index + 1)") : nil,
                hasAgents: planned.contains(name)
            )
            try region.configure(settings[name] ?? "", hostCount: level == .automatic ? 2 : 1, besides: regions)
            regions.append(region)
        }
        (self.cluster, self.regions) = (cluster, regions)
    }

    /// Only a single site may hold its own controller (safety contract, 3.3).
    private static func controllerRegion(_ option: String?, _ level: Level, _ plan: Plan) throws(CommandFailure)
        -> RegionID
    {
        let witness: RegionID? = plan.regions.first { $0.role == .witness }?.id
        if level == .automatic {
            guard option == nil else {
                throw CommandFailure(.usage, "--aws automatic has a controller in each region: remove --controller")
            }
            guard let witness else {
                throw CommandFailure(
                    .usage,
                    "--aws automatic needs a witness: add a third region to the plan, such as eu-west-1: {role: witness}"
                )
            }
            return witness
        }
        let serving: [RegionID] = plan.regions.filter { $0.role != .witness }.map(\.id)
        guard let region = option.map({ RegionID($0) }) ?? witness ?? serving.first, region.isWellFormed,
            plan.isSingleSite || !serving.contains(region)
        else {
            let names: String = serving.map(\.rawValue).joined(separator: " and ")
            throw CommandFailure(
                .usage,
                "the controller must survive the loss of a region: name an AWS region other than \(names) with --controller REGION"
            )
        }
        return region
    }
}

/// One region's stack.
struct StackRegion: Codable, Hashable, Sendable {
    /// Its name in the plan.
    let id: RegionID
    /// Its name on AWS.
    var name: String
    /// The addresses of its two subnets.
    var range: String
    /// Runs on the first host.
    let controller: ControllerID?
    let hasAgents: Bool
    var subnets: [String] = []
    /// One in each subnet, or only in the first.
    var hosts: [String] = []
    /// `nil` if the stack creates one.
    var vpc: String?
    /// `nil` if the hosts have public addresses.
    var natGateway: String?
    /// The security group that is to admit the hosts to the database.
    var databaseGroup: String?

    /// Two subnets of the smallest size that AWS allows.
    static let prefixLength: Int = 27
    private static let subnetSize: UInt8 = 16
    /// AWS reserves the first four addresses of a subnet.
    private static let hostOffset: UInt8 = 5

    /// Applies the value of `--network`, whose items are recognised by their form.
    fileprivate mutating func configure(_ text: String, hostCount: Int, besides others: [StackRegion])
        throws(CommandFailure)
    {
        let option: String = "--network \(id)"
        func failure(_ message: String) -> CommandFailure { CommandFailure(.usage, "\(option): \(message)") }
        var items: [String] = text.split(separator: ",").map(String.init)
        func take(_ form: Regex<Substring>) -> String? {
            items.firstIndex { $0.wholeMatch(of: form) != nil }.map { items.remove(at: $0) }
        }
        let regionForm: Regex<Substring> = /[a-z]{2,4}(?:-[a-z]+){1,2}-[0-9]/
        (vpc, natGateway) = (take(/vpc-[0-9a-f]{8,17}/), take(/nat-[0-9a-f]{8,17}/))
        databaseGroup = take(/sg-[0-9a-f]{8,17}/)
        name = take(regionForm) ?? name
        let given: String? = take(/[0-9.]+\/[0-9]+/)
        if let item = items.first {
            throw failure(
                "unexpected \"\(item)\": write at most one each of an IPv4 range, vpc-ID, sg-ID, nat-ID and an AWS region"
            )
        }
        guard name.wholeMatch(of: regionForm) != nil else {
            throw CommandFailure(.usage, "\(id) is not an AWS region: say where it is, as in \(option)=us-east-1")
        }
        guard vpc != nil || natGateway == nil && databaseGroup == nil else {
            throw failure("a security group or NAT gateway belongs to an existing VPC: add its vpc-ID")
        }
        if let vpc, given == nil { throw failure("add an unused /27 range of \(vpc), such as 10.1.255.0/27") }
        range = given ?? range
        guard let start = AddressPrefix(range)?.address, range == "\(start)/\(Self.prefixLength)" else {
            throw failure("\(range) is not a /27 network: write one like 10.1.255.0/27 or 10.1.255.32/27")
        }
        if let other = others.first(where: { [range, name] in $0.range == range || $0.name == name }) {
            throw failure("\(other.id) already has \(other.name == name ? name : range): choose another")
        }
        func address(_ offset: UInt8) -> String {
            zip(start.octets, [0, 0, 0, offset]).map { String($0 + $1) }.joined(separator: ".")
        }
        let offsets: [UInt8] = [0, Self.subnetSize]
        subnets = offsets.map { "\(address($0))/\(Self.prefixLength + 1)" }
        hosts = offsets.prefix(hostCount).map { address($0 + Self.hostOffset) }
    }
}

/// Repeatable options of the form `REGION=VALUE`.
enum RegionOption {
    static func values(of option: String, _ texts: [String], among regions: [RegionID]) throws(CommandFailure)
        -> [RegionID: String]
    {
        var values: [RegionID: String] = [:]
        for text in texts {
            let parts: [String] = text.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2 else { throw CommandFailure(.usage, "\(option) \(text): write REGION=VALUE") }
            guard regions.contains(RegionID(parts[0])) else {
                let remedy: String = parts[0].remedy(among: regions.map(\.rawValue))
                throw CommandFailure(.usage, "\(option): the cluster has no such hosts in \(parts[0]); \(remedy)")
            }
            guard values.updateValue(parts[1], forKey: RegionID(parts[0])) == nil else {
                throw CommandFailure(.usage, "\(option) names \(parts[0]) twice: give it once for each region")
            }
        }
        return values
    }
}
