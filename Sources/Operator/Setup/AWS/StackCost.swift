import FoundationEssentials

/// The monthly cost of a cluster's stacks with the template's defaults, in US dollars.
///
/// The guide's start/aws.md names the sources of the prices.
struct StackCost: Encodable {
    struct Item: Encodable {
        let name: String
        let dollars: Int
    }

    let pricesDate: String = "2026-07-20"
    let pricesRegion: String = "us-east-1"
    let items: [Item]
    let dollars: Int

    private static let hours: Double = 730
    private static let instanceHour: Double = 0.0208
    private static let addressHour: Double = 0.005
    private static let gigabyteMonth: Double = 0.08
    /// The root volume and the state volume.
    private static let gigabytesPerHost: Int = 16 + 10

    init(_ layout: StackLayout) {
        let hosts: Int = layout.regions.flatMap(\.hosts).count
        let addresses: Int = layout.regions.filter { $0.natGateway == nil }.flatMap(\.hosts).count
        let usage: [(count: Int, unit: String, price: Double)] = [
            (hosts, "× t3.small", Self.instanceHour * Self.hours),
            (hosts * Self.gigabytesPerHost, "GB of gp3", Self.gigabyteMonth),
            (addresses, "× public IPv4", Self.addressHour * Self.hours),
        ]
        items = usage.filter { $0.count > 0 }.map {
            Item(name: "\($0.count) \($0.unit)", dollars: Int((Double($0.count) * $0.price).rounded()))
        }
        dollars = items.map(\.dollars).reduce(0, +)
    }

    var lines: [String] {
        [
            "Cost: about $\(dollars) a month (\(items.map { "\($0.name) $\($0.dollars)" }.joined(separator: ", "))).",
            "These are on-demand prices of \(pricesDate) for \(pricesRegion); most regions cost more. "
                + "Data transfer, CloudWatch, Route 53 and tax are extra.",
        ]
    }
}
