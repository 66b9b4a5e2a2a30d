import Domain

extension Detection {
    static let keys = KeyTable(
        Detection(),
        .optional("report_every", \.reportEvery, .duration, "how often agents report"),
        .optional("silence_after", \.silenceAfter, .duration, "an agent that is silent for this long is missing"),
        .optional("confirm", \.confirm, .duration, "how long the evidence of a failure must stand") { detection, _ in
            detection.recover = Detection(confirm: detection.confirm).recover
        },
        .optional(
            "recover",
            \.recover,
            .duration,
            "how long a region must then be healthy",
            default: "5 times `confirm`"
        ),
        .optional("lease", \.leaseSection, .section(LeaseSection.keys), "how long regions may write after a grant"),
        .optional("cool_down", \.coolDown, .duration, "the time from one automatic failover to the next"),
        .optional("proposal_deadline", \.proposalDeadline, .duration, "how long a move may wait for votes"),
        namedFirst: ["lease"]
    )

    /// The `lease` section. The model stores its last key separately from the other terms.
    struct LeaseSection: Sendable {
        var terms = LeaseTerms()
        var handOver: Duration?

        static let keys = KeyTable(
            LeaseSection(),
            .optional("ttl", \.terms.ttl, .duration, "how long a lease lasts"),
            .optional("fence_timeout", \.terms.fenceTimeout, .duration, "within which the agents' fences close"),
            .optional(
                "handover",
                \.handOver,
                .duration,
                "how long the extended leases last that a controller issues at graceful shutdown",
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
        .optional("every", \.every, .duration, "how often each agent runs it"),
        .optional("timeout", \.timeout, .duration, "a run that takes longer has failed"),
        .optional("critical", \.isCritical, .flag, "whether its failure counts for the verdict on a region"),
        .optional("from", \.from, .choices(), "run by agents of the region itself, or by those of all others"),
        .optional(
            "only_active",
            \.isOnlyForActive,
            .flag,
            "true: it does not count in a standby, as for an application that needs its database, or a shared CDN",
            default: "`false`"
        ),
        .optional("down_after", \.downAfter, .wholeNumber, "so many failures in a row make it down"),
        .optional("up_after", \.upAfter, .wholeNumber, "so many successes in a row make it up again"),
        .optional("measures", \.measures, .choice, "what else it measures")
    )

    private mutating func takeDefaultsOfItsKind() {
        guard let kind = uses.kind else { return }
        let id = id
        self = kind.defaults
        self.id = id
    }
}
