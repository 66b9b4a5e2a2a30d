import Domain

extension FindingCode {
    package static let controllerPlacement: FindingCode = "controller-placement"
}

/// Controllers must survive the region they watch (safety contract, 3.3; failure F7).
struct ControllerRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        guard let controllers = context.facts.controllers, !controllers.isEmpty else { return [] }
        return (controllers.count == 1 ? single(controllers, context) : several(controllers))
            + misplaced(controllers, context)
    }

    /// A controller may stand in a region that no plan names; one of nearly the same name is a mistake.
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

    private func several(_ controllers: [ControllerID: RegionID]) -> [Finding] {
        let numbers = Dictionary(grouping: controllers.values, by: { $0 }).mapValues(\.count)
        return numbers.sorted { $0.key < $1.key }.filter { $1 * 2 > controllers.count }.map { region, number in
            let message = """
                \(number) of \(controllers.count) controllers are in \(region), so there is no quorum if it fails; \
                move some to other regions
                """
            return Finding(.error, .controllerPlacement, at: PlanPath.root["regions"][region], message)
        }
    }

    private func single(_ controllers: [ControllerID: RegionID], _ context: LintContext) -> [Finding] {
        let path = PlanPath.root["regions"]
        let inside = context.servingRegions.filter { controllers.values.contains($0.id) }.map { region in
            let message = "the only controller is in \(region.id) and would fail with it; move it elsewhere"
            return Finding(.error, .controllerPlacement, at: path[region.id], message)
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
