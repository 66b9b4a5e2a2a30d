import Client
import Domain

/// The hosts of `holdfast init --from`, matched with the regions of the plan.
struct MonitoredHosts {
    let regions: [RegionHosts]
    let controller: ControllerNode

    var topology: ControllerTopology { ControllerTopology(all: [controller]) }

    init(_ options: InitOptions, for plan: Plan) throws(CommandFailure) {
        try Self.refusePlanSettings(in: options)
        let given: [(role: PlannedRegion.Role, texts: [String])] = [
            (.active, options.active.map { [$0] } ?? []), (.standby, options.standby), (.witness, options.witness),
        ]
        var regions: [RegionHosts] = []
        for (role, texts) in given {
            do throws(CommandFailure) {
                for text in texts { regions.append(try Self.region(text, role, in: plan, besides: regions)) }
            } catch {
                throw CommandFailure(.usage, "--\(role.rawValue): \(error.message)")
            }
        }
        for region in plan.regions where !regions.contains(where: { $0.region == region.id }) {
            guard region.role != .standby || region.runFrom == nil else { continue }
            let option: String = "--\(region.role.rawValue) \(region.id)=HOST"
            throw CommandFailure(.usage, "\(region.id) needs a host for its agent: add \(option)")
        }
        self.regions = regions
        do throws(CommandFailure) {
            let place: RegionHosts = try Self.controller(options.controller, among: regions, plan)
            controller = ControllerNode(id: "c1", region: place.region, host: place.first)
        } catch {
            throw CommandFailure(.usage, "--controller: \(error.message)")
        }
    }

    static func refusePlanSettings(in options: InitOptions) throws(CommandFailure) {
        let new: ApplicationOptions = options.settings
        let settings: KeyValuePairs<String, String?> = [
            "application": options.application, "writes": new.writes, "postgres": new.postgres,
            "web": new.web, "needs-database": new.needsDatabase ? "" : nil, "start-time": new.startTime,
            "take-over": new.takeOver, "dns": new.dns, "dns-server": new.dnsServer,
            "dns-zone": new.dnsZone, "dns-key": new.dnsKey, "alerts": new.alerts, "fencing": new.fencing,
            "watch-only": new.watchOnly ? "" : nil, "files": new.files.first, "files-exclude": new.filesExclude.first,
            "job": new.job.first, "timings": new.timings, "patroni": new.patroni ? "" : nil,
        ]
        if let option = settings.first(where: { $0.value != nil }) {
            throw CommandFailure(.usage, "--\(option.key) is for a new plan: with --from, edit your plan instead")
        }
        guard options.controllers ?? "1" == "1" else {
            throw CommandFailure(.usage, "--from sets up one controller: add two later with holdfast add-controllers")
        }
    }

    /// The region's name is optional if no other has its role.
    private static func region(
        _ text: String,
        _ role: PlannedRegion.Role,
        in plan: Plan,
        besides others: [RegionHosts]
    ) throws(CommandFailure) -> RegionHosts {
        let names: [String] = plan.regions.filter { $0.role == role }.map(\.id.rawValue)
        guard let first = names.first else {
            throw CommandFailure(.usage, "the plan has no \(role.rawValue) region: add one, or leave this option out")
        }
        let isNamed: Bool = text.contains("=") || names.count > 1
        let hosts = try RegionHosts(isNamed ? text : "\(first)=\(text)", besides: others)
        guard names.contains(hosts.region.rawValue) else {
            let remedy: String = hosts.region.rawValue.remedy(among: names)
            throw CommandFailure(.usage, "the plan has no \(role.rawValue) region \(hosts.region); \(remedy)")
        }
        return hosts
    }

    /// Only a single site may hold its own controller (safety contract, 3.3).
    private static func controller(
        _ text: String?,
        among regions: [RegionHosts],
        _ plan: Plan
    ) throws(CommandFailure) -> RegionHosts {
        let serving: [RegionID] = plan.isSingleSite ? [] : plan.regions.filter { $0.role != .witness }.map(\.id)
        let place: RegionHosts? =
            try text.map { text throws(CommandFailure) in try RegionHosts(text) }
            ?? regions.first { plan.region($0.region)?.role == .witness } ?? regions.first
        guard let place, !serving.contains(place.region) else {
            let names: String = serving.map(\.rawValue).joined(separator: " and ")
            throw CommandFailure(
                .usage,
                "the controller must survive the loss of a region: name a host outside \(names), such as office=10.3.0.5"
            )
        }
        guard text == nil || place.hosts.count == 1 else { throw CommandFailure(.usage, "name one host") }
        if let other = regions.first(where: { $0.region != place.region && $0.hosts.contains(place.first) }) {
            throw CommandFailure(.usage, "\(place.first) is in \(other.region): name a host in \(place.region)")
        }
        return place
    }
}
