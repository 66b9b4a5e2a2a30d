import Domain

extension JournalEvent {
    /// One event of every kind, and of every shape that its values can take.
    static let samples: [JournalEvent] = leases + executions + people

    private static let step = Step(
        id: "promote",
        action: Action(
            uses: "hook",
            with: [
                "text": "a/b \"quoted\" \u{1F600}\n", "number": .number(1.5), "flag": true, "list": ["a", 1, false],
                "table": .table(["x": .nothing, "y": .table([:])]),
            ]
        ),
        needs: ["first"],
        condition: "steps.first.outputs.x",
        retry: RetryPolicy(attempts: 3, backoff: .milliseconds(250)),
        onFailure: .stop,
        compensation: Action(uses: "hook"),
        outputs: ["x"]
    )

    private static let wholePlan = Plan(
        application: "shop",
        objectives: Objectives(rto: .seconds(3600), rpo: nil),
        regions: [PlannedRegion(id: "east", role: .active, endpoints: ["web": "https://east.example.com"])],
        scenarios: [
            Scenario(
                id: "region-failure",
                when: Trigger(verdicts: [.failed], standing: .seconds(4)),
                mode: .automatic,
                movesRegion: true,
                runbook: [step]
            )
        ],
        drills: [Drill(id: "rehearsal", scenario: "region-failure", every: .seconds(604_800))],
        communications: Communications(
            contacts: [Contact(id: "bob", name: "Bob", role: "DevOps Lead", phone: "+1", email: "bob@example.com")],
            onCall: Rota(turns: ["bob"], from: "2026-12-21", zone: "Europe/Berlin"),
            escalation: [Escalation(to: ["bob"], after: .seconds(900))],
            announcements: [Announcement(channel: "page", text: "down", over: "up", publishAfter: .seconds(600))]
        ),
        reviews: .seconds(7_776_000)
    )

    private static func proposal(_ cause: FailoverCause) -> Proposal {
        var proposal = Proposal.shop(1)
        proposal.cause = cause
        return proposal
    }

    private static let order = Attribution(
        by: "ann",
        reason: "test",
        acceptedLoss: .seconds(1320),
        overrides: [.readiness, .targetHealth]
    )

    private static let leases: [JournalEvent] = [
        .controllers(.leaderElected(controller: "c1")),
        .joint(2, ["c1", "c2", "c3"], from: ["c1"]),
        .members(3, "c1", "c2", "c3"),
        .controllers(.restored(Restoration(by: ["ann", "bob"], reason: "test", floor: 7, controllers: ["c1"]))),
        .agent(.enrolled(agent: "a1", region: "east")),
        .agent(.drained(agent: "a1", isDrained: true, by: "ann", reason: "test")),
        .agent(.fence(agent: "a1", application: "shop", .gapChanged("by the socket"))),
        .agent(
            .fence(agent: "a1", application: "shop", .breached(.init(database: "main", at: Scene.now, summary: "3")))
        ),
        .agent(
            .fence(
                agent: "a1",
                application: "shop",
                .closed(.init(process: 1, count: 2, times: 1, cause: .leaseExpired, at: Scene.now, lasted: .seconds(1)))
            )
        ),
        .plan(.applied(version: 1, plan: wholePlan, source: "version: 1\n", by: "ann", reason: "test")),
        .failover(.epochCreated(application: "shop", epoch: 1, region: "east")),
        .freeze(.frozen(application: nil, by: "ann", reason: "test", until: nil)),
        .freeze(.frozen(application: "shop", by: "ann", reason: "test", until: Scene.now)),
        .freeze(.unfrozen(application: nil, by: nil, reason: "test")),
        .failover(.verdictTaken(application: "shop", region: "east", verdict: .failed, evidence: ["a1 is silent"])),
        .failover(.proposalOpened(proposal(.scenario("region-failure", verdict: .failed)))),
        .failover(.proposalOpened(proposal(.failover(order)))),
        .failover(.proposalOpened(proposal(.switchover(Attribution(by: "ann", reason: "test"))))),
        .failover(.proposalOpened(proposal(.failback(order)))),
        .failover(.proposalOpened(proposal(.declaration(order)))),
        .closed(1),
        .committed(.shop(1), votes: ["c1", "c2"]),
        .failover(.epochActivated(application: "shop", epoch: 2)),
        .failover(.held(application: "shop", target: nil, denials: [Denial(.dataLoss, "22m > 15m")])),
    ]

    private static let preparedSteps = [
        PreparedStep(step: "a", ending: .succeeded(outputs: ["x": "1"], summary: "done"), endedAt: Scene.now),
        PreparedStep(step: "b", ending: .failed(reason: "no"), endedAt: nil),
        PreparedStep(step: "c", ending: .passedOver(reason: "no"), endedAt: nil),
        PreparedStep(step: "d", ending: .skipped(by: "ann", reason: "test"), endedAt: nil),
    ]

    /// The two executions of a planned move that prepares its target.
    private static let preparation: [JournalEvent] = [
        (FailoverCause.switchover(order), nil), (nil, preparedSteps),
    ].map { preparing, prepared in
        .execution(
            .started(
                ExecutionHeader(
                    id: "e1",
                    application: "shop",
                    scenario: "switchover",
                    planVersion: 1,
                    kind: .manual,
                    epoch: 2,
                    source: "east",
                    target: "west",
                    incident: nil,
                    runbook: [Step(id: "a", action: Action(uses: "hook"), prepares: true)],
                    preparing: preparing,
                    prepared: prepared
                )
            )
        )
    }

    private static let executions: [JournalEvent] =
        preparation + [
            .execution(
                .started(
                    ExecutionHeader(
                        id: "e1",
                        application: "shop",
                        scenario: "region-failure",
                        planVersion: 1,
                        kind: .drill,
                        drill: "rehearsal",
                        order: order,
                        epoch: 2,
                        source: "east",
                        target: "west",
                        incident: nil,
                        runbook: [step]
                    )
                )
            ),
            .execution(.stepStarted(execution: "e1", step: "promote", attempt: 1, isCompensation: false, agent: nil)),
            .execution(
                .stepStarted(
                    execution: "e1",
                    step: "promote",
                    attempt: 2,
                    isCompensation: false,
                    agent: "a1",
                    ledger: "5f0c2a9b71d3e846"
                )
            ),
            .execution(
                .stepEnded(
                    execution: "e1",
                    step: "promote",
                    attempt: 1,
                    isCompensation: false,
                    result: .succeeded(outputs: ["lsn": "0/16B3748"], summary: "promoted")
                )
            ),
            .execution(
                .stepEnded(
                    execution: "e1",
                    step: "a",
                    attempt: 2,
                    isCompensation: true,
                    result: .failed(reason: "no"),
                    printed: ["no \"space\"", "\tleft"]
                )
            ),
            .execution(
                .stepEnded(execution: "e1", step: "a", attempt: 2, isCompensation: true, result: .inDoubt(reason: "?"))
            ),
            .execution(.stepPassedOver(execution: "e1", step: "promote", reason: "test")),
            .execution(.stepSkipped(execution: "e1", step: "promote", by: "ann", reason: "test")),
            .execution(.stepRetried(execution: "e1", step: "promote", by: "ann", reason: "test")),
            .execution(.aborted(execution: "e1", by: nil, reason: "test")),
            .execution(.ended(execution: "e1", outcome: .compensated, reason: "test")),
        ]

    private static let people: [JournalEvent] = [
        .question(
            .asked(
                Question(
                    id: "q1",
                    application: "shop",
                    subject: .scenario("region-failure", target: "west"),
                    text: "?",
                    incident: "i1"
                )
            )
        ),
        .question(
            .asked(
                Question(id: "q2", application: "shop", subject: .step("e1", "promote"), text: "?", incident: nil)
            )
        ),
        .question(.asked(Question(id: "q3", application: "shop", subject: .drill("yearly"), text: "?", incident: nil))),
        .question(.answered(question: "q1", isApproved: true, by: "ann", reason: "test")),
        .question(.withdrawn(question: "q1", reason: "test")),
        .incident(.opened(id: "i1", subject: .region("east", "shop"), title: "test")),
        .incident(.opened(id: "i2", subject: .dns("public", "shop"), title: "test")),
        .incident(.opened(id: "i5", subject: .dnsNeighbours("public", "shop"), title: "test")),
        .incident(.opened(id: "i7", subject: .controller("c1"), title: "test")),
        .incident(.opened(id: "i8", subject: .store, title: "test")),
        .incident(.opened(id: "i9", subject: .certificates, title: "test")),
        .incident(.opened(id: "i10", subject: .shortages, title: "test")),
        .incident(.opened(id: "i11", subject: .configurations, title: "test")),
        .plan(.removed(application: "shop", by: "ann", reason: "test")),
        .plan(
            .watched(
                application: "shop",
                decision: WatchedDecision(wholePlan.scenarios[0], source: "east", verdict: .failed, denials: [])
            )
        ),
        .incident(.opened(id: "i3", subject: .execution("e1", "shop"), title: "test")),
        .incident(.opened(id: "i4", subject: .guardians("east"), title: "test")),
        .incident(.opened(id: "i6", subject: .verdict("east", .failed), title: "test")),
        .incident(.joined(id: "i6", application: "shop")),
        .incident(.left(id: "i6", application: "shop", reason: "test")),
        .incident(.noted(id: "i1", text: "test", by: nil)),
        .incident(.acknowledged(id: "i1", by: "ann")),
        .incident(.acknowledged(id: "i1", by: "Ann Lee", channel: "pager")),
        .incident(.handedOver(id: "i1", to: "bob", by: "ann")),
        .incident(.escalated(id: "i1", application: "shop", to: ["cto"])),
        .incident(.announced(id: "i1", application: "shop", channel: "status-page", text: "test", isOver: false)),
        .incident(.resolved(id: "i1", by: nil, reason: "test")),
        .notification(.delivered(deduplicationKey: "k", channel: "sms", title: "test")),
        .notification(.delivered(deduplicationKey: "k", channel: "sms", title: "test", severity: .page)),
        .notification(.failed(deduplicationKey: "k", channel: "sms", title: "test", reason: "test", incident: "i1")),
        .question(
            .asked(
                Question(
                    id: "q3",
                    application: "shop",
                    subject: .announcement("i1", "status-page"),
                    text: "?",
                    incident: "i1"
                )
            )
        ),
        .followUp(
            .promised(
                PromisedAction(
                    id: "A-1",
                    text: "test",
                    owner: "bob",
                    due: Scene.now,
                    application: "shop",
                    incident: "i1"
                ),
                by: "ann"
            )
        ),
        .followUp(.done(action: "A-1", by: "ann", reason: "test")),
        .followUp(.reviewed(application: "shop", version: 1, by: "ann", reason: "test")),
        .access(
            .tokenAdded(
                name: "ci",
                digest: "00",
                may: .look,
                until: Timestamp(milliseconds: 1),
                by: "ann",
                reason: "test"
            )
        ),
        .access(.tokenRemoved(name: "ci", by: "ann", reason: "test")),
        .access(.orderTaken(key: IdempotencyKey(by: "token/ci", text: "k", order: "1"), answer: "{}")),
        .followUp(.reminded(.review("shop"))),
        .followUp(.equipped(application: "shop", with: ["database main in east"])),
        .dns(.adopted(application: "shop", group: "public", override: nil, by: "ann", reason: "test")),
        .dns(.drifted(application: "shop", group: "public", details: ["test"])),
        .dns(.repaired(application: "shop", group: "public", epoch: 2)),
        .exposure(
            .hourEnded(
                start: Scene.now,
                exposures: [
                    HourlyExposure(application: "shop", watched: .seconds(3600), worst: .seconds(2)),
                    HourlyExposure(application: "blog", exceeded: .seconds(60), unknown: .seconds(10)),
                ]
            )
        ),
    ]
}
