import Client
import Domain
import OperatorAPI
import Reports

extension Field where Value == Bool {
    fileprivate static let dryRun = boolean("dryRun", "Show what would happen, and change nothing.")
}

extension Field where Value == StepID {
    fileprivate static let step = name("step", "The step's id in the runbook.", example: "dns")
}

extension Field where Value == AgentID {
    static let agent = name("agent", "The agent's id.", example: "east-1")
}

extension Field where Value == Duration {
    fileprivate static let freeze = duration("for", "For how long; by default until it is ended.", example: "2h")
    fileprivate static let acceptedLoss: Field = duration(
        "acceptedLoss",
        "The greatest loss of data that you accept. Messages call it `--accept-loss`.",
        example: "22m"
    )
}

extension Field where Value == [GateOverride] {
    fileprivate static let overrides: Field = Field<GateOverride>.override.list(
        "overrides",
        "Gates and findings to override. Messages call it `--override`."
    )
}

extension Field where Value == ControllerID {
    fileprivate static let controller = name("controller", "The controller's id.", example: "c4")
}

extension Input {
    /// An optional reason, for commands where the CLI does not require one either.
    fileprivate func anyReason() throws(CommandFailure) -> String { try maybe(.reason) ?? "no reason given" }
}

// The routes for mutating commands.
extension Route {
    static let commands = recovery + incidents + administration + maintenance

    private static let recovery: [Route] = [
        post(
            "/applications/{application}/moves",
            "move",
            "Moves it to another region.",
            like: "failover|switchover|failback {application}",
            shows: [MoveView.self]
        ) {
            input throws(CommandFailure) in
            .move(
                MoveRequest(
                    kind: try input.take(.choice("kind", "A failover leaves a failed region; the others are planned.")),
                    application: try input.take(.application),
                    target: try input.maybe(
                        .name("target", "By default the plan decides. Messages call it `--to`.", example: "us-west-2")
                    ),
                    reason: try input.take(.reason),
                    acceptedLoss: try input.maybe(.acceptedLoss),
                    overrides: try input.maybe(.overrides) ?? [],
                    dryRun: try input.maybe(.dryRun) ?? false,
                    inputs: try input.maybe(.inputs) ?? [:],
                    stoppedRegion: try input.maybe(
                        .name(
                            "sourceStopped",
                            "With fail-open fences: the active region, whose hosts you have stopped. Messages call it `--source-stopped`.",
                            example: "us-east-1"
                        )
                    )
                )
            )
        },
        post(
            "/applications/{application}/scenarios/{scenario}/run",
            "runScenario",
            "Runs a scenario that moves nothing.",
            like: "run {application} {scenario}",
            shows: [RunView.self, ExecutionProgress.self]
        ) {
            input throws(CommandFailure) in
            var run = RunRequest(
                try input.take(.name("scenario", "As in the plan.", example: "application-failure")),
                application: try input.take(.application),
                reason: try input.take(.reason),
                dryRun: try input.maybe(.dryRun) ?? false
            )
            run.inputs = try input.maybe(.inputs) ?? [:]
            run.acceptedLoss = try input.maybe(.acceptedLoss)
            run.overrides = try input.maybe(.overrides) ?? []
            run.restoreOnly =
                try input.maybe(.boolean("restoreOnly", "Restore and verify a copy, and leave production as it is."))
                ?? false
            return run.command
        },
        post(
            "/applications/{application}/backups",
            "takeBackups",
            "Backs up its data now.",
            like: "backup --application {application}",
            shows: [ExecutionProgress.self]
        ) {
            input throws(CommandFailure) in
            .upkeep(.take, application: try input.take(.application), reason: try input.take(.reason))
        },
        post(
            "/executions/{execution}/undo",
            "undoExecution",
            "Puts back the data that its restore has replaced.",
            like: "executions undo {execution}",
            shows: [RunView.self, ExecutionProgress.self]
        ) {
            input throws(CommandFailure) in
            .undo(
                try input.take(.execution),
                reason: try input.take(.reason),
                dryRun: try input.maybe(.dryRun) ?? false,
                acceptedLoss: try input.maybe(.acceptedLoss)
            )
        },
        post(
            "/applications/{application}/drills/{drill}/run",
            "runDrill",
            "Runs a drill now.",
            like: "drill run {application} {drill}",
            shows: [MoveView.self, ExecutionProgress.self]
        ) {
            input throws(CommandFailure) in
            .drill(
                try input.take(.name("drill", "As in the plan.", example: "weekly-restore")),
                application: try input.take(.application),
                reason: try input.anyReason()
            )
        },
        answer,
        post(
            "/executions/{execution}/retry",
            "retryStep",
            "Tries a failed step again.",
            like: "executions retry {execution} STEP"
        ) {
            input throws(CommandFailure) in
            .retry(
                try input.take(.execution),
                step: try input.take(.step),
                reason: try input.take(.reason),
                acceptedLoss: try input.maybe(.acceptedLoss)
            )
        },
        post(
            "/executions/{execution}/skip",
            "skipStep",
            "Goes on without a failed step.",
            like: "executions skip {execution} STEP"
        ) {
            input throws(CommandFailure) in
            .skip(
                try input.take(.execution),
                step: try input.take(.step),
                reason: try input.take(.reason),
                acceptedLoss: try input.maybe(.acceptedLoss)
            )
        },
        post(
            "/executions/{execution}/abort",
            "abortExecution",
            "Stops its steps; nothing is moved back.",
            like: "executions abort {execution}"
        ) {
            input throws(CommandFailure) in .abort(try input.take(.execution), reason: try input.take(.reason))
        },
        post("/freeze", "freezeAll", "Stops automatic actions and new moves of all applications.", like: "freeze") {
            input throws(CommandFailure) in
            .freeze(application: nil, reason: try input.take(.reason), duration: try input.maybe(.freeze))
        },
        post("/unfreeze", "unfreezeAll", "Ends the freeze of everything.", like: "unfreeze") {
            input throws(CommandFailure) in .unfreeze(application: nil, reason: try input.take(.reason))
        },
        post(
            "/applications/{application}/freeze",
            "freeze",
            "Stops its automatic actions and new moves.",
            like: "freeze {application}"
        ) {
            input throws(CommandFailure) in
            .freeze(
                application: try input.take(.application),
                reason: try input.take(.reason),
                duration: try input.maybe(.freeze)
            )
        },
        post("/applications/{application}/unfreeze", "unfreeze", "Ends its freeze.", like: "unfreeze {application}") {
            input throws(CommandFailure) in
            .unfreeze(application: try input.take(.application), reason: try input.take(.reason))
        },
        post(
            "/applications/{application}/declare",
            "declare",
            "Declares where it is active, after a restore.",
            like: "declare {application}"
        ) {
            input throws(CommandFailure) in
            .declare(
                application: try input.take(.application),
                active: try input.take(.name("active", "The region that has the newest data.", example: "us-east-1")),
                reason: try input.take(.reason)
            )
        },
    ]

    private static let answer = Route(
        method: "POST",
        path: "/questions/{question}/answer",
        name: "answerQuestion",
        summary: "Says yes or no to an open question.",
        commandLine: "approve|reject {question}",
        output: .report([])
    ) { input throws(CommandFailure) in
        let question: QuestionID = try input.take(.name("question", "The question's id.", example: "Q-1"))
        let isApproved = try input.take(.boolean("isApproved", "Whether it is a yes."))
        let command = OperatorCommand.answer(
            question,
            isApproved: isApproved,
            reason: try input.anyReason(),
            inputs: try input.maybe(.inputs)
        )
        let meaning =
            "The loss shown in the briefing that the operator has read. If a yes would cost clearly more by now, nothing is done."
        let seen = try input.maybe(.duration("seenLoss", meaning, example: "41s", mayBeZero: true))
        return Work(command: command) { caller throws(CommandFailure) in
            if let seen, isApproved { try await caller.require(seen, isLossOf: question) }
            return try await caller.submit(command)
        }
    }

    private static let incidents: [Route] = [
        post(
            "/incidents/{incident}/acknowledge",
            "acknowledgeIncident",
            "Stops its escalation.",
            like: "incidents ack {incident}"
        ) {
            input throws(CommandFailure) in .acknowledge(try input.take(.incident))
        },
        post(
            "/incidents/{incident}/note",
            "noteOnIncident",
            "Adds a note to its timeline.",
            like: "incidents note {incident} TEXT"
        ) {
            input throws(CommandFailure) in
            .note(
                try input.take(.incident),
                text: try input.take(.text("text", "The note.", example: "The provider knows."))
            )
        },
        post("/incidents/{incident}/resolve", "resolveIncident", "Ends it.", like: "incidents resolve {incident}") {
            input throws(CommandFailure) in .resolve(try input.take(.incident), reason: try input.take(.reason))
        },
        post(
            "/incidents/{incident}/hand-over",
            "handOverIncident",
            "Hands it over to another incident commander.",
            like: "incidents hand-over {incident} PERSON"
        ) {
            input throws(CommandFailure) in
            .handOver(
                try input.take(.incident),
                to: try input.take(.name("to", "The name in the person's certificate.", example: "jane"))
            )
        },
        post("/actions", "addAction", "Records an action item.", like: "actions add TEXT") {
            input throws(CommandFailure) in
            .promise(
                text: try input.take(.text("text", "What is to be done.", example: "Add a second resolver")),
                owner: try input.take(.text("owner", "Who does it.", example: "jane", longest: 200)),
                due: try input.take(.day("due", "When it is due.")),
                incident: try input.maybe(.incident),
                application: try input.maybe(.application)
            )
        },
        post("/actions/{action}/done", "finishAction", "Marks it as done.", like: "actions done {action}") {
            input throws(CommandFailure) in
            .finishAction(
                try input.take(.name("action", "The action's id.", example: "A-1")),
                reason: try input.maybe(.reason) ?? "done"
            )
        },
        post(
            "/applications/{application}/plan/review",
            "reviewPlan",
            "Records that the applied plan was reviewed.",
            like: "plan review {application}"
        ) {
            input throws(CommandFailure) in .reviewPlan(try input.take(.application), reason: try input.take(.reason))
        },
    ]

    private static let administration: [Route] = [
        post(
            "/applications/{application}/plan/remove",
            "removePlan",
            "Removes its plan, and keeps its history.",
            like: "plan remove {application}"
        ) {
            input throws(CommandFailure) in .removePlan(try input.take(.application), reason: try input.take(.reason))
        },
        post(
            "/plans",
            "applyPlan",
            "Applies a plan to the application that it names.",
            like: "plan apply FILE",
            shows: [PlanChangeView.self]
        ) {
            input throws(CommandFailure) in
            .applyPlan(
                source: try input.take(
                    .text(
                        "source",
                        "The plan (YAML), with no text in other files.",
                        example: "version: 1",
                        longest: 1 << 20
                    )
                ),
                fileName: "source",
                reason: try input.take(.reason),
                dryRun: try input.maybe(.dryRun) ?? false,
                overrides: try input.maybe(
                    Field<PlanOverride>.choice("", "").list(
                        "overrides",
                        "What you accept. Messages call it `--override`."
                    )
                )
            )
        },
        post(
            "/applications/{application}/dns/{group}/adopt",
            "adoptDNS",
            "Adopts a group of DNS records.",
            like: "dns adopt {application} {group}"
        ) {
            input throws(CommandFailure) in
            .adoptDNS(
                application: try input.take(.application),
                group: try input.take(.name("group", "As under dns in the plan.", example: "public")),
                override: try input.maybe(
                    .text("override", "The fingerprint that a refusal has named.", example: "1a2b", longest: 200)
                ),
                reason: try input.take(.reason)
            )
        },
        post(
            "/applications/{application}/dns/{group}/fallback",
            "fallBackDNS",
            "Replaces steered DNS records with plain ones.",
            like: "dns fallback {application} {group}"
        ) {
            input throws(CommandFailure) in
            .fallBackDNS(
                application: try input.take(.application),
                group: try input.take(.name("group", "As under dns in the plan.", example: "public")),
                override: try input.maybe(
                    .text("override", "The fingerprint that a refusal has named.", example: "1a2b", longest: 200)
                ),
                reason: try input.take(.reason)
            )
        },
        post(
            "/agents/{agent}/drain",
            "drainAgent",
            "Takes it out of service; its fences close.",
            like: "agents drain {agent}"
        ) {
            input throws(CommandFailure) in .drain(agent: try input.take(.agent), reason: try input.take(.reason))
        },
        post("/agents/{agent}/undrain", "undrainAgent", "Returns it to service.", like: "agents undrain {agent}") {
            input throws(CommandFailure) in
            .undrain(
                agent: try input.take(.agent),
                hasRejoined: try input.maybe(.boolean("rejoined", "Its replaced database has rejoined as a standby."))
                    ?? false,
                reason: try input.take(.reason)
            )
        },
        post(
            "/channels/{channel}/test",
            "testChannel",
            "Sends a test page; each request sends one, even with the same key.",
            like: "notify test {channel}"
        ) {
            input throws(CommandFailure) in
            .testChannel(
                try input.take(.name("channel", "As in the plan.", example: "on-call")),
                application: try input.maybe(.application)
            )
        },
        post(
            "/controllers/add",
            "addControllers",
            "Adds running controllers to the voting members.",
            like: "controllers add ID"
        ) {
            input throws(CommandFailure) in
            .changeControllers(
                .add(try input.take(Field.controller.list("controllers", "Their ids.", least: 1))),
                reason: try input.take(.reason)
            )
        },
        post(
            "/controllers/remove",
            "removeControllers",
            "Removes them from the voting members.",
            like: "controllers remove ID"
        ) {
            input throws(CommandFailure) in
            .changeControllers(
                .remove(try input.take(Field.controller.list("controllers", "Their ids.", least: 1))),
                reason: try input.take(.reason)
            )
        },
        post(
            "/controllers/{controller}/replace",
            "replaceController",
            "Replaces it with another voting member.",
            like: "controllers replace {controller} ID"
        ) {
            input throws(CommandFailure) in
            let new: ControllerID = try input.take(
                .name("with", "The running controller that takes its place.", example: "c5")
            )
            return .changeControllers(.replace(try input.take(.controller), with: new), reason: try input.take(.reason))
        },
        post(
            "/controllers/cancel",
            "cancelChange",
            "Cancels the membership change that is in progress.",
            like: "controllers cancel"
        ) {
            input throws(CommandFailure) in .changeControllers(.cancel, reason: try input.take(.reason))
        },
        addToken,
        post("/tokens/{token}/remove", "removeToken", "Revokes it immediately.", like: "token remove {token}") {
            input throws(CommandFailure) in
            .removeToken(try input.take(.name("token", "Its name.", example: "ci")), reason: try input.anyReason())
        },
    ]

    private static let addToken = Route(
        method: "POST",
        path: "/tokens",
        name: "addToken",
        summary: "Creates a token that expires no later than yours. It is shown once, so a repetition is refused.",
        commandLine: "token add NAME",
        output: .view(Token.Report.self)
    ) { input throws(CommandFailure) in
        let token = Token()
        let command = OperatorCommand.addToken(
            try input.take(.name("name", "For the journal.", example: "ci", longest: 63)),
            digest: token.digest,
            may: try input.take(Field<RoleName>.choice("may", "What it allows.")).role,
            lasts: try input.take(.duration("for", "How long it is valid.", example: "1h")),
            reason: try input.anyReason()
        )
        return Work(command: command) { caller throws(CommandFailure) in
            do throws(CommandFailure) { return try .json(token.report(try await caller.cluster.send(command))) } catch {
                guard error.detail == .call(.keyReused) else { throw error }
                let remedy =
                    "if that has added this token, it cannot be shown again: remove it, and add it with another key"
                var failure = CommandFailure(.refused, "the key was used before; \(remedy)")
                failure.detail = error.detail
                throw failure
            }
        }
    }
}

extension Route.Caller {
    /// A closed question is left to the controllers, which know whether this same request closed it.
    fileprivate func require(_ seen: Duration, isLossOf question: QuestionID) async throws(CommandFailure) {
        let status = try await cluster.ask(.status)
        guard status.questions.contains(where: { $0.id == question }) else { return }
        let choices = status.choices(selectedBy: ["approve", question.rawValue]).map(\.choice)
        guard let objection = ConfirmedCost(loss: seen).objection(to: ConfirmedCost(choices)) else { return }
        var failure = CommandFailure(.refused, "\(objection): nothing was done; check again")
        failure.detail = .changed
        throw failure
    }
}
