import Domain

extension Detection {
    static let keys = KeyTable(
        Detection(),
        .optional("report_every", \.reportEvery, .duration, "how often agents report"),
        .optional("silence_after", \.silenceAfter, .duration, "an agent that is silent for this long is missing"),
        .optional(
            "confirm",
            \.confirm,
            .duration,
            "how long a failure must last before the region is declared unhealthy"
        ) { detection, _ in
            detection.recover = Detection(confirm: detection.confirm).recover
        },
        .optional(
            "recover",
            \.recover,
            .duration,
            "how long a region must pass its checks before it counts as healthy again",
            default: "5 times `confirm`"
        ),
        .optional(
            "lease",
            \.leaseSection,
            .section(LeaseSection.keys),
            "the timing of the active region's permission to write"
        ),
        .optional(
            "cool_down",
            \.coolDown,
            .duration,
            "the minimum time between failovers that Holdfast starts itself; an abandoned attempt may be retried sooner"
        ),
        .optional(
            "proposal_deadline",
            \.proposalDeadline,
            .duration,
            "how long a move may wait for the controllers' votes; a fencing hook gets extra time"
        ),
        namedFirst: ["lease"]
    )

    /// The `lease` section. The model stores its last key separately from the other terms.
    struct LeaseSection: Sendable {
        var terms = LeaseTerms()
        var handOver: Duration?

        static let keys = KeyTable(
            LeaseSection(),
            .optional("ttl", \.terms.ttl, .duration, "how long a lease lasts"),
            .optional(
                "fence_timeout",
                \.terms.fenceTimeout,
                .duration,
                "the longest that a fence may take to close after its lease expires"
            ),
            .optional(
                "handover",
                \.handOver,
                .duration,
                "the length of the leases that a stopping controller grants, so that writes continue while it restarts",
                default: Detection.defaultHandOver.text
            )
        )
    }

    private var leaseSection: LeaseSection {
        get { LeaseSection(terms: lease, handOver: leaseHandOver) }
        set { (lease, leaseHandOver) = (newValue.terms, newValue.handOver) }
    }
}

extension CheckDefinition {
    static let keys = KeyTable(
        CheckDefinition(id: "", uses: ""),
        .required("uses", \.uses, .kind(), "the kind of check") { check, _ in check.takeDefaultsOfItsKind() },
        .parameters(\.with, of: \.uses),
        .optional("every", \.every, .duration, "how often each agent runs it; some kinds have another default"),
        .optional("timeout", \.timeout, .duration, "the time limit of one run; some kinds have another default"),
        .optional(
            "critical",
            \.isCritical,
            .flag,
            "whether its failure can mark a region as unhealthy, and so trigger a failover"
        ),
        .optional(
            "from",
            \.from,
            .choices(),
            "who runs it: the region's own agents (`local`), or those of other regions (`vantage`)"
        ),
        .optional(
            "only_active",
            \.isOnlyForActive,
            .flag,
            "true: its failure does not make a standby region unhealthy, for example if the application cannot run there",
            default: "`false`"
        ),
        .optional("down_after", \.downAfter, .wholeNumber, "the number of consecutive failures that mark it down"),
        .optional("up_after", \.upAfter, .wholeNumber, "the number of consecutive successes that mark it up again"),
        .optional(
            "measures",
            \.measures,
            .choice,
            "declares that the check measures potential data loss, which is compared with the `rpo`"
        )
    )

    private mutating func takeDefaultsOfItsKind() {
        guard let kind = uses.kind else { return }
        let id = id
        self = kind.defaults
        self.id = id
    }
}
