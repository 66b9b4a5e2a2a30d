import Domain

extension FindingCode {
    package static let badThreshold: FindingCode = "bad-threshold"
    package static let runsNowhere: FindingCode = "runs-nowhere"
    package static let notRegional: FindingCode = "not-regional"
    package static let tooManyChecks: FindingCode = "too-many-checks"
    package static let ownDatabaseOnly: FindingCode = "own-database-only"
    package static let failsWithItsSource: FindingCode = "fails-with-its-source"
}

/// A check must be run somewhere, probe the region it is about, and not flap.
struct CheckRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.plan.checks.flatMap { thresholds($0) + places($0, context) } + number(context)
    }

    private func thresholds(_ check: CheckDefinition) -> [Finding] {
        let path = LintContext.checks[check.id]
        let wrong = [("down_after", check.downAfter), ("up_after", check.upAfter)].filter { !Self.results.contains($1) }
        guard wrong.isEmpty else {
            return wrong.map { name, _ in
                let message =
                    "must be a number of results from \(Self.results.lowerBound) to \(Self.results.upperBound)"
                return Finding(.error, .badThreshold, at: path[name], message)
            }
        }
        guard check.upAfter < check.downAfter else { return [] }
        let message = "it recovers faster than it fails, so it flaps; write at least \(check.downAfter)"
        return [Finding(.warning, .badThreshold, at: path["up_after"], message)]
    }

    private func places(_ check: CheckDefinition, _ context: LintContext) -> [Finding] {
        let path = LintContext.checks[check.id]
        guard !check.from.isEmpty else {
            return [Finding(.error, .runsNowhere, at: path["from"], "no agent runs it; write from: [local, vantage]")]
        }
        // A bad release would move the region, and one that is cut off would still be seen up.
        guard check.uses.kind?.queriesAWS != true || !check.from.contains(.vantage) else {
            let message = "AWS does not show whether customers reach the region; write from: local"
            return [Finding(.error, .notRegional, at: path["from"], message)]
        }
        let seesStandby = context.vantageChecks.contains { $0.isOnlyForActive != true }
        guard check.isOnlyForActive != true || !check.from.contains(.vantage) || seesStandby else {
            let message = """
                other regions must be able to tell whether the standby is up; add a check of the same port: \
                {uses: tcp, with: {address: …, allow_refused: true}, critical: true, from: vantage}
                """
            return [Finding(.error, .notRegional, at: path["from"], message)]
        }
        guard check.uses.kind?.findsItsRegion != true else { return [] }
        let use = LintUse(check.uses, check.with, at: path, templates: .check)
        let probesRegion = use.texts.contains { text, _ in
            (try? Template(text))?.paths.contains { $0 != .application } ?? true
        }
        guard check.from.contains(.vantage), !probesRegion else { return [] }
        let message =
            "it checks the same address for every region; use {{region.endpoints.NAME}}"
        return [Finding(.warning, .notRegional, at: path["with"], message)]
    }

    /// One report carries a limited number of checks (handbook, 4.1).
    private func number(_ context: LintContext) -> [Finding] {
        let local = context.plan.checks.count { $0.from.contains(.local) }
        let vantage = context.plan.checks.count { $0.from.contains(.vantage) }
        let number = local + vantage * context.servingRegions.count
        guard number > AgentReport.mostChecks else { return numberWithOthers(context) }
        let message =
            "an agent would report \(number) results, but a report holds \(AgentReport.mostChecks); remove some checks"
        return [Finding(.error, .tooManyChecks, at: LintContext.checks, message)]
    }

    /// An agent runs the checks of all plans. Beyond the limit, regions are not monitored, and nothing moves by itself.
    private func numberWithOthers(_ context: LintContext) -> [Finding] {
        let most: Int = AgentReport.mostChecks
        let crowded = context.plan.regions.firstNonNil { region -> (region: RegionID, number: Int)? in
            let number = context.plan.checksRun(in: region.id) + context.facts.checksOfOthers[region.id, default: 0]
            return number > most ? (region.id, number) : nil
        }
        guard let (region, number) = crowded else { return [] }
        let message =
            "with those of other plans, an agent in \(region) has \(number) checks, but runs \(most): the applications "
            + "whose names come last are not watched from there, and do not fail over automatically; remove some checks"
        return [Finding(.warning, .tooManyChecks, at: LintContext.checks, message)]
    }

    private static let results = 1...100
}

extension LintContext {
    /// A check by which other regions judge an application that answers only where it is active, so that every move has to start it.
    var checkOfActiveApplication: CheckDefinition? { vantageChecks.first { $0.isOnlyForActive == true } }
}

extension Plan {
    /// How many checks an agent of that region runs for it.
    package func checksRun(in region: RegionID) -> Int {
        guard let own = self.region(region) else { return 0 }
        let others = regions.count { $0.role != .witness && $0.id != region }
        let local = own.role == .witness ? 0 : checks.count { $0.from.contains(.local) }
        return local + others * checks.count { $0.from.contains(.vantage) }
    }
}

/// An agent probes databases on its own host, which says nothing about another region.
struct DatabaseCheckRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.plan.checks.filter { $0.uses.kind?.probesDatabase ?? false }.flatMap { check in
            places(of: check) + dependence(of: check)
        }
    }

    private func places(of check: CheckDefinition) -> [Finding] {
        guard check.from.contains(.vantage) else { return [] }
        let message =
            "agents of other regions would check their own database instead of this region's; write from: [local]"
        return [Finding(.error, .ownDatabaseOnly, at: LintContext.checks[check.id]["from"], message)]
    }

    /// A standby falls behind because its source is gone. That must not make it unfit to take over (failure F11).
    private func dependence(of check: CheckDefinition) -> [Finding] {
        guard check.uses.kind?.measure == .replicationLag,
            let limit = check.with["fail_above"]?.scalarText,
            let duration = Duration(text: limit)
        else { return [] }
        let message = """
            this check fails \(duration.text) after its source is gone, and then holds the failover; remove fail_above, \
            because the rpo decides, or use warn_above
            """
        return [Finding(.warning, .failsWithItsSource, at: LintContext.checks[check.id]["with"]["fail_above"], message)]
    }
}
