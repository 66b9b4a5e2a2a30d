import Domain

extension FindingCode {
    package static let verifyPinnedFirst: FindingCode = "verify-pinned-first"
    package static let nothingToPin: FindingCode = "nothing-to-pin"
    package static let verifyBesideMove: FindingCode = "verify-beside-move"
    package static let startNotAwaited: FindingCode = "start-not-awaited"
}

/// After a change of DNS the target itself is verified first, since resolvers may still point to the old side (rule
/// C6).
struct VerificationRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap { runbook in
            let moves = (runbook.steps(.hook) + runbook.steps(.promote) + runbook.steps(.dnsFailover))
                .map(\.step.id)
            let afterMove = runbook.graph.downstream(of: moves)
            return runbook.steps(.httpVerify).flatMap { step, path in
                (afterMove.contains(step.id) ? [] : beside(step, at: path, moves, runbook))
                    + (isPinned(step)
                        ? addresses(for: step, at: path, context)
                        : order(of: step, at: path, runbook, context))
            } + start(in: runbook, context)
        }
    }

    /// The application's checks count from the end of the runbook on: if it is still starting then, the move pages as an outage.
    private func start(in runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        guard runbook.scenario.movesRegion, let check = context.checkOfActiveApplication else { return [] }
        // A port on which nothing listens fails each attempt at once.
        let waits = runbook.steps(.httpVerify).map { step, _ in step.backoffs }
        guard !waits.contains(where: { $0 >= Self.typicalStartTime }) else { return [] }
        let message = """
            check \(check.id) passes only when the application has started, and no http.verify step waits \(Self.typicalStartTime.text) for that; \
            give one retry: {attempts: 35, backoff: 2s, longest_backoff: 10s}
            """
        return [Finding(.warning, .startNotAwaited, at: runbook.path["runbook"], message)]
    }

    private static let typicalStartTime = Duration.seconds(60)

    /// Where neither waits for the other, the order was probably forgotten.
    private func beside(_ step: Step, at path: PlanPath, _ moves: [StepID], _ runbook: LintRunbook) -> [Finding] {
        guard runbook.scenario.movesRegion, !moves.isEmpty else { return [] }
        let later = runbook.graph.downstream(of: [step.id])
        let beside = moves.filter { !later.contains($0) }
        guard !beside.isEmpty else { return [] }
        let names = beside.map(\.rawValue).joined(separator: ", ")
        let message = "runs at the same time as \(names), and proves nothing about them; add \(names) to its needs"
        return [Finding(.warning, .verifyBesideMove, at: path["needs"], message)]
    }

    private func isPinned(_ step: Step) -> Bool {
        switch step.action.with["pinned"] {
        case .flag(let isPinned): isPinned
        case .list: true
        case .text, .number, .table, .nothing, nil: false
        }
    }

    private func order(
        of step: Step,
        at path: PlanPath,
        _ runbook: LintRunbook,
        _ context: LintContext
    ) -> [Finding] {
        let moved = Set(runbook.steps(.dnsFailover).compactMap { $0.step.action.with.text("record") })
        let names = context.plan.dns.filter { moved.contains($0.id.rawValue) }.flatMap(\.records)
            .map { HostName.canonical($0.name) }
        guard let host = host(of: step), names.contains(host) else { return [] }
        let upstream = runbook.graph.upstream(of: step.id)
        let isTargetVerified = runbook.steps(.httpVerify).contains { other, _ in
            upstream.contains(other.id) && (isPinned(other) || asksTarget(other))
        }
        guard !isTargetVerified else { return [] }
        let message = """
            resolvers may still send \(host) to the old region, so this proves little; \
            add a step before it that makes the same request with pinned: true
            """
        return [Finding(.warning, .verifyPinnedFirst, at: path["with"]["url"], message)]
    }

    private func addresses(for step: Step, at path: PlanPath, _ context: LintContext) -> [Finding] {
        guard step.action.with["pinned"] == .flag(true), let host = host(of: step) else { return [] }
        let records = context.plan.dns.flatMap(\.records).filter {
            $0.type != .cname && HostName.canonical($0.name) == host
        }
        guard records.isEmpty else { return [] }
        let message = "the plan has no A or AAAA record \(host) to take an address from; write pinned: [ADDRESS]"
        return [Finding(.error, .nothingToPin, at: path["with"]["pinned"], message)]
    }

    private func host(of step: Step) -> String? {
        step.action.with.text("url").flatMap { WebAddress($0) }.map { HostName.canonical($0.host) }
    }

    private func asksTarget(_ step: Step) -> Bool {
        guard let url = step.action.with.text("url"), let template = try? Template(url) else { return false }
        return template.paths.contains { path in
            if case .endpoint(.target, _) = path { true } else { false }
        }
    }
}
