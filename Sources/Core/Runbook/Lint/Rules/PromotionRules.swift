import Domain

extension FindingCode {
    package static let notPromoted: FindingCode = "not-promoted"
    package static let dnsBeforePromotion: FindingCode = "dns-before-promotion"
    package static let staleParameter: FindingCode = "stale-parameter"
    package static let twoPrimaries: FindingCode = "two-primaries"
    package static let fencesTarget: FindingCode = "fences-target"
    package static let missesLastWrites: FindingCode = "misses-last-writes"
    package static let unfencedMove: FindingCode = "unfenced-move"
    package static let rejoinsTarget: FindingCode = "rejoins-target"
    package static let clientsWaitForRejoin: FindingCode = "clients-wait-for-rejoin"
}

/// A standby of the data must be promoted before clients are redirected to it.
struct PromotionRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.filter { $0.scenario.movesRegion }.flatMap {
            unpromoted(by: $0, context) + missing(in: $0, context) + late(in: $0) + silent(in: $0, context)
        }
    }

    /// Databases that agents know, and that would stay standbys after the move.
    private func unpromoted(by runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        let promoted = runbook.steps(.promote).compactMap { $0.step.action.with.text("database") }
        // Only the agent knows which database a restored copy replaces. Completion shows whether all take writes.
        guard runbook.steps(.backup(.switchOver)).isEmpty else { return [] }
        let mayBePromoted = !runbook.steps(.hook).isEmpty
        return context.plan.regions.filter { $0.role == .standby }.flatMap { region in
            context.databasesToPromote(in: region.id).filter { !promoted.contains($0.rawValue) }.map { name in
                let message = """
                    no postgres.promote step promotes the database \(name) of \(region.id)\(mayBePromoted ? "; unless a hook does" : ""), \
                    no write works there after the move; add {id: promote-\(name), uses: postgres.promote, \
                    with: {region: "{{target}}", database: \(name)}}
                    """
                return Finding(
                    mayBePromoted ? .note : .warning,
                    .notPromoted,
                    at: runbook.path["runbook"],
                    message
                )
            }
        }
    }

    /// The fallback for when agents do not report their databases.
    private func missing(in runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        guard !context.knowsDatabases, runbook.steps(.backup(.switchOver)).isEmpty, runbook.steps(.promote).isEmpty,
            runbook.steps(.hook).isEmpty,
            context.plan.checks.contains(where: { $0.uses.kind?.readsReplication == true })
        else { return [] }
        let message = "nothing promotes the target's standby; add a postgres.promote step, or a hook that promotes it"
        return [Finding(.warning, .notPromoted, at: runbook.path["runbook"], message)]
    }

    /// A parameter may still have the value that another runbook set when a server in the target was replaced.
    private func silent(in runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        guard !runbook.steps(.promote).isEmpty else { return [] }
        let replacing = context.runbooks.filter { !$0.scenario.movesRegion && !$0.steps(.promote).isEmpty }
        return Set(replacing.flatMap(\.parameters)).subtracting(runbook.parameters).sorted().map { name in
            let message = """
                the application in the target may still use a server that was replaced there earlier; add a parameter.set \
                step for \(name) after the promotion
                """
            return Finding(.warning, .staleParameter, at: runbook.path["runbook"], message)
        }
    }

    private func late(in runbook: LintRunbook) -> [Finding] {
        let promotions = runbook.steps(.promote).map(\.step.id)
        guard let first = promotions.first else { return [] }
        return runbook.steps(.dnsFailover).compactMap { step, path in
            guard runbook.graph.upstream(of: step.id).isDisjoint(with: promotions) else { return nil }
            let message = "clients may arrive before the standby takes writes; add \(first) to its needs"
            return Finding(.warning, .dnsBeforePromotion, at: path["needs"], message)
        }
    }
}

extension LintContext {
    fileprivate var knowsDatabases: Bool { facts.agents?.contains { !$0.databases.isEmpty } ?? false }

    /// The databases that accept writes in the active region but not in this one, as far as agents can tell. A spare
    /// accepts none in either.
    fileprivate func databasesToPromote(in region: RegionID) -> [DatabaseName] {
        let active = plan.regions.filter { $0.role == .active }.map(\.id)
        let known = facts.agents ?? []
        let sources = known.filter { active.contains($0.region) }.flatMap(\.databases)
        let own = known.filter { $0.region == region }.flatMap(\.databases)
        let standbys = Set(own.map(\.name)).subtracting(own.filter { $0.takesWrites == true }.map(\.name))
        return standbys.intersection(sources.filter { $0.takesWrites != false }.map(\.name)).sorted()
    }
}

extension LintRunbook {
    /// The parameters that it sets.
    fileprivate var parameters: [String] { steps(.parameterSet).compactMap { $0.step.action.with.text("parameter") } }

    /// The steps that end a server's writes for certain; where there is no fence, a hook may do it.
    fileprivate var ends: Set<StepID> {
        let fences = steps(.fence)
        let ending = (fences.isEmpty ? steps(.hook) : fences).map(\.step)
        return Set(ending.filter { $0.onFailure != .continue && $0.condition == nil }.map(\.id))
    }
}

/// If a server replaces another one in its own region, only the runbook can end the writes of the old one, because both are
/// under the same lease.
struct FenceRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap { unfenced(in: $0) + misplaced(in: $0) + missingWALWait(in: $0) }
            + loss(byPlannedMovesIn: context)
    }

    /// Between two healthy regions no data need be lost.
    private func loss(byPlannedMovesIn context: LintContext) -> [Finding] {
        let moving = context.runbooks.filter { $0.scenario.movesRegion }
        guard let runbook = moving.first(where: { $0.scenario.id == "switchover" }) ?? moving.first,
            let promotion = runbook.steps(.promote).first?.step.id,
            runbook.graph.upstream(of: promotion).isDisjoint(with: runbook.ends)
        else { return [] }
        let remedy =
            "add a scenario switchover that begins with postgres.fence of the source and ends with its postgres.rejoin"
        let message = "planned moves use this runbook too and may lose the last writes; \(remedy)"
        return [Finding(.warning, .unfencedMove, at: runbook.path["runbook"], message)]
    }

    private func unfenced(in runbook: LintRunbook) -> [Finding] {
        guard !runbook.scenario.movesRegion else { return [] }
        return runbook.steps(.promote).compactMap { step, path in
            guard runbook.graph.upstream(of: step.id).isDisjoint(with: runbook.ends) else { return nil }
            let message = """
                the server that it replaces may go on taking writes, under the same lease; add a postgres.fence step for \
                that one, without if: or on_failure: continue, and add it to needs
                """
            return Finding(.error, .twoPrimaries, at: path["needs"], message)
        }
    }

    private func misplaced(in runbook: LintRunbook) -> [Finding] {
        let promoted = runbook.steps(.promote).map(\.step.action.server)
        return runbook.steps(.fence).compactMap { step, path in
            let isTarget = runbook.scenario.movesRegion && step.action.with.path("region") == .region(.target)
            guard isTarget || promoted.contains(step.action.server) else { return nil }
            let message = "this fences the server that must take writes; fence the one that it replaces"
            return Finding(.error, .fencesTarget, at: path["with"], message)
        }
    }

    /// A fenced server reports its WAL end position and keeps streaming. If the fence step is allowed to fail, there
    /// may be no position.
    private func missingWALWait(in runbook: LintRunbook) -> [Finding] {
        let fences = runbook.steps(.fence).map(\.step).filter { $0.onFailure != .continue }
        return runbook.steps(.promote).compactMap { step, path in
            let upstream = runbook.graph.upstream(of: step.id)
            guard !step.waitsForLastWrite else { return nil }
            let database: String? = step.action.with.text("database")
            if let demotion = fences.first(where: {
                $0.outputs.contains("token") && $0.action.with.text("database") == database
            }) {
                let message: String = """
                    without the token CloudNativePG fails over, which may lose the last writes; write \
                    promotion_token: "{{steps.\(demotion.id).outputs.token}}"
                    """
                return Finding(.error, .missesLastWrites, at: path["with"], message)
            }
            guard let fence = fences.map(\.id).first(where: upstream.contains) else { return nil }
            let message = """
                it may lack the last writes of the fenced server; write at_least: "{{steps.\(fence).outputs.lsn}}", and outputs: [lsn] \
                in \(fence) (on CloudNativePG: promotion_token, and the output token)
                """
            return Finding(.warning, .missesLastWrites, at: path["with"], message)
        }
    }
}

extension Action {
    /// Which server it is about, as the plan writes it.
    var server: [String?] { [with.text("region"), with.text("database")] }
}

/// Only a server that was replaced becomes a standby, and clients must not wait for that.
struct RejoinRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap { target(of: $0) + waiting(in: $0) }
    }

    private func target(of runbook: LintRunbook) -> [Finding] {
        runbook.steps(.rejoin).compactMap { step, path in
            guard step.action.with.path("region") == .region(.target) else { return nil }
            let message = "the target's server takes writes and must not rejoin; write region: \"{{source}}\""
            return Finding(.error, .rejoinsTarget, at: path["with"]["region"], message)
        }
    }

    private func waiting(in runbook: LintRunbook) -> [Finding] {
        let rejoins = Set(runbook.steps(.rejoin).map(\.step.id))
        return runbook.steps(.dnsFailover).compactMap { step, path in
            guard !runbook.graph.upstream(of: step.id).isDisjoint(with: rejoins) else { return nil }
            let message = "clients wait for the rejoin, which may copy all data of a server; run the rejoin last"
            return Finding(.warning, .clientsWaitForRejoin, at: path["needs"], message)
        }
    }
}
