import Domain

extension Plan {
    static let keys = KeyTable(
        Plan(application: "", regions: []),
        .constant("version", "1", "the version of the plan language", remedy: "add it") {
            "version \($0) is not supported; write version: 1"
        },
        .required("application", \.application, .name, "the name of the application"),
        .optional("owner", \.owner, .text, "who keeps the plan up to date"),
        .optional(
            "watch_only",
            \.watchOnly,
            .flag,
            "whether Holdfast only records and reports what it would do; existing fences keep working",
            default: "`false`"
        ),
        .optional(
            "priority",
            \.priority,
            .wholeNumber,
            "when several applications fail over, the lowest number goes first"
        ),
        .optional("objectives", \.objectives, .section(Objectives.keys), "the limits on downtime and data loss"),
        .required("regions", \.regions, .named(PlannedRegion.keys, by: \.id), "where the application runs") { plan, _ in
            if plan.isSingleSite { plan.fencing = .none }
        },
        .optional(
            "fencing",
            \.fencing,
            .choice,
            "what keeps two regions from writing at once",
            default: "`lease`; `none` without a standby"
        ),
        .optional(
            "fencing_hook",
            \.fencingHook,
            .name,
            "with `fencing: confirmed`, the [hook that stops a lost region](../concepts/failover.md#fencing-hook)"
        ),
        .optional(
            "fencing_hook_timeout",
            \.fencingHookTimeout,
            .duration,
            "how long that hook may run",
            default: "`30s`"
        ),
        .optional(
            "detection",
            \.detection,
            .section(Detection.keys),
            "the timing of failure detection, leases and failovers"
        ),
        .optional("checks", \.checks, .named(CheckDefinition.keys, by: \.id), "how regions are monitored"),
        .optional("dns", \.dns, .named(DNSGroup.keys, by: \.id), "records that move with the application"),
        .optional("scenarios", \.scenarios, .named(Scenario.keys, by: \.id), "the runbooks, and what triggers each"),
        .optional("drills", \.drills, .named(Drill.keys, by: \.id), "which scenarios are tested regularly"),
        .optional("communications", \.communications, .section(Communications.keys), "who is notified"),
        .optional("reviews", \.reviews, .duration, "how often operators are reminded to review the plan, such as 90d"),
        .optional("accept", \.accepted, .list(of: .finding), "findings that block nothing"),
        later: ["escalation", "contacts"] + later
    )

    fileprivate static let later = ["readiness", "status_page", "post_recovery", "maintenance"]
}

extension Objectives {
    static let keys = KeyTable(
        Objectives(),
        .optional("rto", \.rto, .duration, "recovery time objective"),
        .optional(
            "rpo",
            \.rpo,
            .duration,
            "recovery point objective: a failover or restore that would lose more needs an operator's consent. For failovers, a check must measure the loss"
        ),
        .optional(
            "max_tolerable_downtime",
            \.maxTolerableDowntime,
            .duration,
            "the longest tolerable outage, at least the `rto`; it is linted and reported, not enforced"
        )
    )
}

extension PlannedRegion {
    static let keys = KeyTable(
        PlannedRegion(id: "", role: .witness),
        .required(
            "role",
            \.role,
            .choice,
            "`active` is the home region, a `standby` can take over, and a `witness` never serves",
            remedy: "write active, standby or witness"
        ),
        .optional("endpoints", \.endpoints, .table(of: .text), "named addresses that checks and steps can refer to"),
        .optional(
            "standby",
            \.standby,
            .choice,
            "`cold` if the application does not run there until a runbook builds it",
            default: "`warm`; `cold` for a standby with no `endpoints`, if checks use endpoints"
        ),
        .optional(
            "run_from",
            \.runFrom,
            .name,
            "the witness that runs a cold region's steps when its own agents cannot",
            default: "the first witness"
        )
    )
}

extension Drill {
    static let keys = KeyTable(
        Drill(id: "", scenario: "", every: .zero),
        .required("scenario", \.scenario, .name, "the scenario to run"),
        .required("every", \.every, .duration, "how often", remedy: "write how often, such as every: 7d"),
        .optional(
            "window",
            \.window,
            .window,
            "when scheduled runs may take place, in UTC; required if it moves the application"
        ),
        .optional("blocked", \.blocked, .list(of: .days), "days without scheduled runs"),
        .optional(
            "stay",
            \.stay,
            .duration,
            "how long the other region serves before the application moves back",
            default: Drill.defaultStay.text
        ),
        .optional(
            "approval",
            \.approval,
            .flag,
            "whether an operator must approve each scheduled run",
            default: "`true` if it moves the application"
        ),
        .optional(
            "rehearses",
            \.rehearses,
            .name,
            "a cold standby region to build as a test, while production keeps running; the runbook sees it as `{{target}}`"
        ),
        namedFirst: ["every"]
    )
}

extension Notation<WeeklyWindow> {
    fileprivate static var window: Notation {
        Notation("hours such as Sat 02:00-05:00", read: { WeeklyWindow($0) }, write: { .text($0.description) })
    }
}

extension Notation<DayRange> {
    fileprivate static var days: Notation {
        Notation("days such as 2026-12-20..2027-01-02", read: { DayRange($0) }, write: { .text($0.description) })
    }
}

extension Communications {
    static let keys = KeyTable(
        Communications(),
        .optional(
            "channels",
            \.channels,
            .named(Channel.keys, by: \.id),
            "where alerts go; a channel gets all of them unless it is for customers, or `contacts` or `escalation` names it"
        ),
        .optional(
            "updates",
            \.updates,
            .duration,
            "how often status updates are sent during an outage, such as 15m"
        ),
        .optional(
            "updates_to",
            \.updatesTo,
            .list(of: .name),
            "the channels for `updates`",
            default: "all that get pages"
        ),
        .optional(
            "post_mortem",
            \.postMortem,
            .duration,
            "how long after a recovery its post-mortem is due; the team also gets a summary"
        ),
        .optional(
            "contacts",
            \.contacts,
            .named(Contact.keys, by: \.id),
            "people whom `on_call` and `escalation` name"
        ),
        .optional("on_call", \.onCall, .section(Rota.keys), "the rotation that decides which contact is paged first"),
        .optional(
            "escalation",
            \.escalation,
            .list(of: .section(Escalation.keys)),
            "who is paged next while an outage is unacknowledged"
        ),
        .optional(
            "announcements",
            \.announcements,
            .named(Announcement.keys, by: \.channel),
            "outage announcements for customers, by channel"
        ),
        later: Plan.later + ["internal", "external"]
    )
}

extension Contact {
    static let keys = KeyTable(
        Contact(id: ""),
        .optional("name", \.name, .text, "the person's name"),
        .optional("role", \.role, .text, "such as DevOps Lead"),
        .optional("duties", \.duties, .text, "what the person does in an incident"),
        .optional("phone", \.phone, .text, "only shown: Holdfast makes no calls"),
        .optional(
            "email",
            \.email,
            .text,
            "where pages go, through the first `email` channel that is not for customers"
        ),
        .optional("channel", \.channel, .name, "the person's own channel, instead of `email`")
    )
}

extension Rota {
    static let keys = KeyTable(
        Rota(),
        .optional("turns", \.turns, .list(of: .name), "contacts who take turns, in this order"),
        .optional("every", \.every, .duration, "how long each turn lasts"),
        .optional("from", \.from, .text, "required with `turns`: when the first turn began, such as 2026-12-21T09:00"),
        .optional(
            "zone",
            \.zone,
            .timeZone,
            "the time zone of `from`, or of calendar events that have none",
            default: "the calendar's own; UTC for `from`"
        ),
        .optional(
            "calendar",
            \.calendar,
            .text,
            "instead of `turns`: a file or URL of an iCalendar with the contacts' names"
        )
    )
}

extension Escalation {
    static let keys = KeyTable(
        Escalation(to: [], after: .zero),
        .required("to", \.to, .list(of: .text), "contacts or channels"),
        .required(
            "after",
            \.after,
            .duration,
            "how long after the incident or the outage began, whichever is later",
            remedy: "write when, such as after: 15m"
        )
    )
}

extension Announcement {
    static let keys = KeyTable(
        Announcement(channel: "", text: "", over: ""),
        .required("text", \.text, .textOrFile, "the announcement of the outage"),
        .required("over", \.over, .textOrFile, "the announcement that it is over"),
        .optional("after", \.after, .duration, "how long the outage must last before it is announced"),
        .optional("approval", \.needsApproval, .flag, "whether an operator must approve it first"),
        .optional(
            "publish_after",
            \.publishAfter,
            .duration,
            "with `approval`: publish it anyway if nobody has answered in this time"
        )
    )
}

extension Channel {
    static let keys = KeyTable(
        Channel(id: "", uses: ""),
        .required("uses", \.uses, .kind(), "the kind of channel"),
        .parameters(\.with, of: \.uses)
    )
}
