import Domain

extension FindingCode {
    package static let activeRegion: FindingCode = "active-region"
    package static let noStandby: FindingCode = "no-standby"
    package static let noAgents: FindingCode = "no-agents"
    package static let controllerPlacement: FindingCode = "controller-placement"
}

/// One region serves, and a scenario that moves the application needs another.
struct RoleRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let regions = context.plan.regions
        let path = PlanPath.root["regions"]
        var findings: [Finding] = []
        let active = regions.filter { $0.role == .active }.map(\.id.rawValue)
        if active.count != 1 {
            let present = active.isEmpty ? "none is" : "\(active.joined(separator: " and ")) are"
            let message =
                "exactly one region must be active, but \(present); set role: active for one and standby for the others"
                + (active.isEmpty ? "" : ", or describe sites that all serve as one region")
            findings.append(Finding(.error, .activeRegion, at: path, message))
        }
        if context.plan.isSingleSite, let moving = context.plan.scenarios.first(where: \.movesRegion) {
            let message =
                "no region can take over; set role: standby for at least one, or write failover: false in \(moving.id)"
            findings.append(Finding(.error, .noStandby, at: path, message))
        }
        return findings
    }
}

/// A region without agents can neither be monitored nor fenced. Most often its name is misspelt.
struct RegionWithoutAgentsRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        // Such a plan only reserves the lease, for agents that are about to start.
        guard !context.plan.isWatchOnly || !context.plan.checks.isEmpty else { return [] }
        let named = Set(context.plan.regions.map(\.id))
        let others = Set((context.facts.agents ?? []).map(\.region)).subtracting(named).map(\.rawValue).sorted()
        let fewest = context.plan.movesAutomatically ? AutomaticRule.minAgents : 1
        return context.regionsWithoutAgents.map { region in
            let path = PlanPath.root["regions"][region]
            if context.facts.silentAgents[region, default: 0] >= fewest {
                let message =
                    "no agent in \(region) has connected yet, so it is not checked whether they have what the plan needs"
                return Finding(.warning, .noAgents, at: path, message)
            }
            let remedy =
                region.rawValue.suggestion(among: others) ?? "set some up, take drained ones back, or correct the name"
            return Finding(.error, .noAgents, at: path, "no agent is in use in \(region); \(remedy)")
        }
    }
}

/// Controllers must survive the region they monitor (safety contract, 3.3; failure F7).
struct ControllerRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        guard let controllers = context.facts.controllers, !controllers.isEmpty else { return [] }
        return (controllers.count == 1 ? single(controllers, context) : several(controllers, context))
            + misplaced(controllers, context)
    }

    /// A controller may run in a region that no plan names; one of nearly the same name is a mistake.
    private func misplaced(_ controllers: [ControllerID: RegionID], _ context: LintContext) -> [Finding] {
        let names = context.plan.regions.map(\.id.rawValue)
        return controllers.sorted { $0.key < $1.key }.compactMap { controller, region in
            guard !names.contains(region.rawValue), let suggestion = region.rawValue.suggestion(among: names) else {
                return nil
            }
            let message = "controller \(controller) is in \(region) by its own file (region); \(suggestion)"
            return Finding(.warning, .controllerPlacement, at: PlanPath.root["regions"], message)
        }
    }

    private func several(_ controllers: [ControllerID: RegionID], _ context: LintContext) -> [Finding] {
        let numbers = Dictionary(grouping: controllers.values, by: { $0 }).mapValues(\.count)
        return numbers.sorted { $0.key < $1.key }.filter { $1 * 2 > controllers.count }.map { region, number in
            let message = """
                \(number) of \(controllers.count) controllers are in \(region), so there is no quorum if it fails; \
                move some to other regions
                """
            return Finding(
                context.plan.isSingleSite ? .warning : .error,
                .controllerPlacement,
                at: PlanPath.root["regions"][region],
                message
            )
        }
    }

    private func single(_ controllers: [ControllerID: RegionID], _ context: LintContext) -> [Finding] {
        let path = PlanPath.root["regions"]
        let inside = context.servingRegions.filter { controllers.values.contains($0.id) }.map { region in
            let isTolerable: Bool = context.plan.fencing == .confirmed && !context.plan.movesAutomatically
            let remedy: String =
                isTolerable ? "a failover from there needs holdfast control-plane restore first" : "move it elsewhere"
            let message = "the only controller is in \(region.id) and would fail with it; \(remedy)"
            return Finding(
                context.plan.isSingleSite || isTolerable ? .warning : .error,
                .controllerPlacement,
                at: path[region.id],
                message
            )
        }
        let ttl = context.plan.detection.lease.ttl.text
        let cost = context.plan.fencing == .lease ? "customers cannot write after \(ttl), " : ""
        let message = """
            while the only controller is down or cut off, \(cost)nothing is moved, and no one is paged; run three, or at least \
            set dead_man in controller.yaml
            """
        return inside + [Finding(.warning, .controllerPlacement, at: path, message)] + self.ttl(context)
    }

    /// While the only controller is down, no lease is renewed; before a planned restart it grants long ones.
    private func ttl(_ context: LintContext) -> [Finding] {
        guard context.plan.fencing == .lease, context.plan.detection.lease.ttl < Self.singleControllerTTL else {
            return []
        }
        let message = "if the only controller crashes, the active region may be fenced; write at least 15s"
        return [Finding(.warning, .leaseTooShort, at: LintContext.detection["lease"]["ttl"], message)]
    }

    private static let singleControllerTTL = Duration.seconds(15)
}
