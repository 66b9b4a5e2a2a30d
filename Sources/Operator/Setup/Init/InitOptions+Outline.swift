import Client
import Domain

extension InitOptions {
    /// Builds the outline from the options, and prompts on a terminal for missing ones.
    func outline(in environment: CommandEnvironment) async throws(CommandFailure) -> ClusterOutline {
        let isComplete = self.cluster != nil && self.active != nil && !self.standby.isEmpty
        let interview = Interview(
            environment: environment,
            isAsking: !isComplete && environment.terminal.isInteractive
        )
        let cluster = try await interview.answer(Questions.cluster, given: cluster, as: Self.name)
        let application = try await interview.answer(
            Questions.application(defaultAnswer: cluster),
            given: application,
            as: Self.name
        )
        var active = try await interview.answer(Questions.active, given: active) { text throws(CommandFailure) in
            try RegionHosts(text)
        }
        var standby = try await interview.answer(Questions.standby, given: standby.last) {
            text throws(CommandFailure) in
            try RegionHosts(text, besides: [active])
        }
        let witness = try await interview.answer(Questions.witness, given: witness.last) {
            text throws(CommandFailure) in
            try text.isEmpty ? nil : RegionHosts(text, besides: [active, standby])
        }
        let patroni: PatroniSetUp? = try await settings.findPatroni(active, standby, witness, prefix: "", environment)
        (active, standby) = (patroni?.active.region ?? active, patroni?.standby.region ?? standby)
        let fencing: Fencing = try await settings.fencing(interview, default: .lease)
        // No quorum survives the loss of either of two sites. A controller in the standby survives that of the active
        // one, and with confirmed fencing its own loss stops no writes.
        let isTwoSites: Bool = fencing == .confirmed && witness == nil
        let count = try await interview.answer(
            Questions.controllers(defaultAnswer: self.controller == nil && !isTwoSites ? "3" : "1", fencing),
            given: controllers,
            as: Self.count
        )
        let mayUseStandby: Bool = fencing == .confirmed && count == 1
        let defaultPlace: String =
            witness.map { "\($0.region)=\($0.first)" }
            ?? (mayUseStandby ? "\(standby.region)=\(standby.hosts.last ?? standby.first)" : "")
        let controller = try await interview.answer(
            Questions.controller(defaultAnswer: defaultPlace, mayUseStandby: mayUseStandby),
            given: controller
        ) {
            text throws(CommandFailure) in
            let isInStandby: Bool = mayUseStandby && text.hasPrefix("\(standby.region)=")
            return try Self.controller(text, outside: isInStandby ? [active] : [active, standby])
        }
        let placement = Placement(
            active: active,
            standby: standby,
            witness: witness,
            fencing: fencing,
            hasSingleController: count == 1
        )
        return ClusterOutline(
            cluster: cluster,
            controllers: Self.topology(
                [controller] + (count == 1 ? [] : [active, standby]),
                avoiding: patroni?.members.map(\.host) ?? []
            ),
            operatorName: try operatorName(in: environment),
            first: try await settings.outline(of: ApplicationID(application), prefix: "", placement, patroni, interview)
        )
    }

    /// Root does not identify an individual, so `SUDO_USER` takes precedence.
    func operatorName(in environment: CommandEnvironment) throws(CommandFailure) -> OperatorName {
        if let name = self.operator { return OperatorName(try Self.name(name)) }
        let names = ["SUDO_USER", "USER"].compactMap { environment.variables[$0].map { OperatorName($0) } }
        return names.first { $0.isWellFormed } ?? "operator"
    }
}

// Parsers for user input.
extension InitOptions {
    private static func name(_ text: String) throws(CommandFailure) -> String {
        try name(text, example: "--application shop")
    }

    static func name(_ text: String, example: String) throws(CommandFailure) -> String {
        guard !text.isEmpty else {
            throw CommandFailure(.usage, "write a name, as in holdfast init acme \(example)")
        }
        guard ApplicationID(text).isWellFormed else {
            throw CommandFailure(.usage, "\"\(text)\" is not valid: \(RegionHosts.rule)")
        }
        return text
    }

    private static func count(_ text: String) throws(CommandFailure) -> Int {
        guard let count = Int(text), [1, 3].contains(count) else {
            throw CommandFailure(.usage, "write 3, or 1; two more can be added later")
        }
        return count
    }

    /// Places each controller on the last host of its region, so that etcd does not compete with a database for the
    /// disk. Patroni's members are avoided for the same reason.
    private static func topology(_ places: [RegionHosts], avoiding members: [HostAddress]) -> ControllerTopology {
        ControllerTopology(
            all: places.enumerated().map { index, place in
                ControllerNode(
                    id: ControllerID("c\(index + 1)"),
                    region: place.region,
                    host: place.hosts.last { !members.contains($0) } ?? place.hosts.last ?? place.first
                )
            }
        )
    }

    private static func controller(
        _ text: String,
        outside serving: [RegionHosts]
    ) throws(CommandFailure) -> RegionHosts {
        let regions = serving.map(\.region)
        guard !text.isEmpty else {
            let reason =
                "name a host outside \(regions.map(\.rawValue).joined(separator: " and ")), as REGION=HOST. "
                + "With only two sites, use --fencing confirmed and one controller"
            throw CommandFailure(.usage, "there is no witness whose host could run it: \(reason)")
        }
        let controller = try RegionHosts(text)
        guard controller.hosts.count == 1 else {
            throw CommandFailure(.usage, "name one host: the other controllers run in the regions that serve")
        }
        guard !regions.contains(controller.region) else {
            throw CommandFailure(.usage, "it would fail with \(controller.region): name a host in another region")
        }
        guard !serving.flatMap(\.hosts).contains(controller.first) else {
            throw CommandFailure(
                .usage,
                "\(controller.first) is in a region that serves: name a host in \(controller.region)"
            )
        }
        return controller
    }
}

private enum Questions {
    typealias Question = Interview.Question

    static let cluster = Question(option: "cluster", text: "Name of the cluster that guards all your applications")
    static func application(defaultAnswer: String) -> Question {
        Question(option: "--application", text: "First application", defaultAnswer: defaultAnswer)
    }
    static let active = Question(
        option: "--active",
        text: "Region that serves, and its hosts, such as us-east-1=10.1.0.5,10.1.0.6 (first the one with the web page)"
    )
    static let standby = Question(option: "--standby", text: "Region that takes over, likewise")
    static let witness = Question(
        option: "--witness",
        text: "Region that only watches, likewise (none: an operator approves each failover)"
    )
    static func controllers(defaultAnswer: String, _ fencing: Fencing) -> Question {
        Question(
            option: "--controllers",
            text:
                "Number of controllers (with 1, the loss of its host \(fencing == .lease ? "keeps customers from writing" : "stops monitoring"))",
            defaultAnswer: defaultAnswer
        )
    }
    static func controller(defaultAnswer: String, mayUseStandby: Bool) -> Question {
        Question(
            option: "--controller",
            text:
                "Region and host of the controller outside \(mayUseStandby ? "the active region" : "the regions that serve"), such as eu-west-1=10.3.0.5",
            defaultAnswer: defaultAnswer
        )
    }
}
