import Domain

/// The operator procedures common to all scenarios: when paged, when a runbook is stuck, afterwards, and without
/// Holdfast.
struct Procedures {
    let plan: Plan

    private var name: String { plan.application.rawValue }
    private var moves: Bool { plan.scenarios.contains(where: \.movesRegion) }
    private static let reason = "--reason \"…\""

    var whenPaged: [Document.Block] {
        let rows: [(String, String)] = [
            ("see what is wrong, and the next command", "holdfast status"),
            ("say that you work on it, which stops the escalation", "holdfast incidents ack INC-1"),
            ("say yes to a question", "holdfast approve Q-1"), ("say no", "holdfast reject Q-1"),
            ("see why a step has failed", "holdfast executions show \(name)-1"),
            ("watch a runbook", "holdfast executions follow \(name)-1"),
            (
                "try a failed step again, once you have removed its cause",
                "holdfast executions retry \(name)-1 STEP \(Self.reason)"
            ),
            (
                "go on without it, once you have done it by hand or know that it is not needed",
                "holdfast executions skip \(name)-1 STEP \(Self.reason)"
            ),
            (
                "abort a runbook; nothing is undone, and in the middle of a move no region serves",
                "holdfast executions abort \(name)-1 \(Self.reason)"
            ),
            ("tell the others what you know", "holdfast incidents note INC-1 \"…\""),
            ("keep Holdfast from starting anything", "holdfast freeze \(name) \(Self.reason)"),
            ("end the freeze", "holdfast unfreeze \(name) \(Self.reason)"),
        ]
        return [
            .heading(2, "When you are paged"),
            .paragraph([
                "The page and ", .code("holdfast status"),
                .text(" have the real numbers for INC-1, Q-1 and \(name)-1."),
            ]),
            .table(["To", "Run"], rows: rows.map { [[.text($0)], [.code($1)]] }),
            .paragraph([
                "A move that is held or denied says why, and names the option that accepts it, such as ",
                .code("--accept-loss 22m"), ". While one runbook is open, no other starts.",
            ]),
        ]
    }

    var afterwards: [Document.Block] {
        let due = plan.communications.postMortem.map { " within \($0.text)" } ?? ""
        let items: [Document.Prose] = [
            [
                "See that every step has succeeded, also those that may fail: ",
                .code("holdfast executions show \(name)-1"), ".",
            ],
            [
                "Write the report, with timeline and times: ", .code("holdfast report INC-1"),
                ". Add the root cause with ", .code("holdfast incidents note"), ".",
            ],
            [.text("Invite people to the post-mortem\(due): "), .code("holdfast report INC-1 --invitation"), "."],
            [
                "Record each action item that you agree on: ",
                .code("holdfast actions add \"…\" --incident INC-1 --owner NAME --due 14d"), ".",
            ],
            ["Update this plan, apply it, and say so: ", .code("holdfast plan review \(name) \(Self.reason)"), "."],
        ]
        return [.heading(2, "After a recovery"), .list(items)] + failback
    }

    private var failback: [Document.Block] {
        guard moves, let home = plan.home else { return [] }
        let promotions = plan.scenarios.filter(\.movesRegion).flatMap(\.runbook).filter {
            $0.action.databaseAction == .promote
        }
        let rejoins = promotions.compactMap { $0.action.with["database"]?.scalarText }.unique.map {
            database -> Document.Prose in
            [
                .text("When \(home) is back, run on an agent's host there: "),
                .code("holdfast-agent database rejoin \(database)"),
                ". It keeps what was written only there, and says where; delete that when you no longer need it.",
            ]
        }
        let rest: [Document.Prose] =
            [
                ["Wait until ", .code("holdfast ready"), " says yes."],
                [
                    "At a quiet time: ", .code("holdfast failback \(name) \(Self.reason)"),
                    ". Customers cannot write meanwhile.",
                ],
            ]
        return [
            .heading(3, "Failback"),
            .paragraph([
                "Holdfast never fails back automatically, and until then there may be no standby. A region that returns stays fenced."
            ]),
            .list(rejoins + rest),
        ]
    }

    var withoutHoldfast: [Document.Block] {
        let start: Document.Prose = [
            "If no controller answers, bring one back first: ", .code("systemctl start holdfast-controller"),
            " on its host. If that fails, do the steps of the column \"By hand\" from top to bottom; ",
            .code("holdfast-agent"), " needs no controller.",
        ]
        let heading = Document.Block.heading(2, "When Holdfast is unavailable")
        guard moves else { return [heading, .paragraph(start)] }
        let isLeased = plan.fencing == .lease
        let stop: Document.Prose = [
            "First stop every controller that you can reach, and keep it stopped: ",
            .code("systemctl disable --now holdfast-controller"), ".",
        ]
        let certain: Document.Prose = [
            "Two regions that write destroy data. Move only if the old region takes no writes: its database is off and cannot restart",
            isLeased
                ? ", or most controllers have been off for ten minutes, which closes its fences unless it is paused. Controllers that you cannot reach may still run."
                : ".",
        ]
        let opening: Document.Prose = [
            "After the promotion, open the fences in the new region, and in no other. On its hosts, run ",
            .code("systemctl disable --now holdfast-agent"),
            " and ", .code("holdfast-agent fence open \(name)"), ", which states the risk.",
        ]
        let end: Document.Prose = [
            "Afterwards do not simply start the controllers: they would route customers back. Restore them with ",
            .code("holdfast control-plane restore"), " and ",
            .code("holdfast declare"), ", as ", .code("/usr/share/doc/holdfast/guide/on-call/control-plane.md"),
            " says.",
        ]
        return [heading, .paragraph(start), .list([stop, certain] + (plan.fencing != .none ? [opening] : []) + [end])]
    }
}
