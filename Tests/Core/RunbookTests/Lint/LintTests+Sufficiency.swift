import Domain

@testable import Runbook

private let scenario = "scenarios.region-failure"
private let application = "application: shop"

extension LintTests {
    private static func objectives(_ text: String, _ expected: String...) -> LintSample {
        var sample = LintSample(application, "\(application)\nobjectives: {\(text)}")
        sample.expected = Set(expected)
        return sample
    }

    private static func database(_ text: String, _ expected: String...) -> LintSample {
        var sample = LintSample("checks:", "checks:\n  db: {\(text)}")
        sample.expected = Set(expected)
        return sample
    }

    /// An objective for the loss of data, and a check that is to measure it.
    private static func gauge(_ text: String, rpo: String = "1m", _ expected: String...) -> LintSample {
        let check = "checks:\n  lag: {\(text), measures: replication-lag}"
        var sample = LintSample("checks:", check, and: [[application, "\(application)\nobjectives: {rpo: \(rpo)}"]])
        sample.expected = Set(expected)
        return sample
    }

    /// A drill of the scenario that moves the application.
    private static func moving(_ keys: String, _ expected: String...) -> LintSample {
        let drills = "drills: {try: {scenario: region-failure, every: 365d, \(keys)}}\ncommunications:"
        var sample = LintSample("communications:", drills)
        sample.expected = Set(expected)
        return sample
    }

    /// A runbook that only a drill starts.
    private static func drill(_ step: String, _ expected: String...) -> LintSample {
        let text = """
              test:
                failover: false
                runbook: [{id: a, uses: \(step)}]
            drills:
              try: {scenario: test, every: 7d}
            communications:
            """
        var sample = LintSample("communications:", text)
        sample.expected = Set(expected)
        return sample
    }

    private static func pager(at host: String, _ expected: String) -> LintSample {
        LintSample("https://alerts.example.net/x", "https://\(host)/x", expected)
    }

    /// What stands under communications, besides a channel for pages.
    private static func people(_ text: String, _ expected: String...) -> LintSample {
        var sample = LintSample("communications:\n", "communications:\n  \(text)\n")
        sample.expected = Set(expected)
        return sample
    }

    static let alertingSamples: [LintSample] = [
        people("updates_to: [on-call]", "warning silent-channel communications.updates_to"),
        people("updates: 15m\n  updates_to: [chat]", "error unknown-contact communications.updates_to[0]"),
        people("escalation: [{to: on-call, after: 15m}]", "warning nobody-told communications"),
        people("escalation: [{to: jim, after: 15m}]", "error unknown-contact communications.escalation[0].to"),
        people(
            "escalation: [{to: on-call, after: 0s}]",
            "error not-positive communications.escalation[0].after",
            "warning nobody-told communications"
        ),
        people(
            "contacts: {jim: {phone: '1'}}\n  escalation: [{to: jim, after: 15m}]",
            "error unreachable-contact communications.escalation[0].to"
        ),
        people(
            "contacts: {jim: {email: jim@example.com}}\n  escalation: [{to: jim, after: 15m}]",
            "error unreachable-contact communications.escalation[0].to"
        ),
        people("contacts: {jim: {channel: bell}}", "error unknown-channel communications.contacts.jim.channel"),
        people("contacts: {on-call: {phone: '1'}}", "error duplicate-id communications.contacts.on-call"),
        people("on_call: {every: 7d}", "error bad-rota communications.on_call"),
        people(
            "contacts: {jim: {channel: on-call}}\n  on_call: {turns: jim, from: monday}",
            "error bad-rota communications.on_call.from"
        ),
        people("on_call: {calendar: rota.ics}", "error bad-rota communications.on_call.calendar"),
        people(
            "contacts: {jim: {name: Jim Day, channel: on-call}, jd: {name: 'Day, Jim', channel: on-call}}\n  on_call: {calendar: /rota.ics}",
            "warning contacts-alike communications.contacts.jd"
        ),
        people(
            "contacts: {jim: {channel: on-call}}",
            "warning silent-channel communications.contacts.jim.channel",
            "warning nobody-told communications"
        ),
        people(
            "announcements: {on-call: {text: down, over: up, publish_after: 5m}}",
            "error bad-announcement communications.announcements.on-call.publish_after",
            "warning nobody-told communications"
        ),
        people(
            "announcements: {news: {text: down, over: up}}",
            "error unknown-channel communications.announcements.news"
        ),
        people(
            "announcements: {on-call: {text: 'down {{region}}', over: up}}",
            "error bad-template communications.announcements.on-call.text",
            "warning nobody-told communications"
        ),
        people(
            "announcements: {on-call: {text: outage.md, over: Read texts/over.md.}}",
            "warning file-name-as-text communications.announcements.on-call.text",
            "warning nobody-told communications"
        ),
    ]

    private static let second = """
          second:
            when: {verdict: unreachable}
            mode: approval
            failover: false
            runbook: [{id: a, uses: hook, with: {region: west, hook: h}}]
        communications:
        """

    /// Whether it is enough.
    static let sufficiencySamples: [LintSample] = [
        objectives("rto: 4h"),
        objectives("rto: 4h, max_tolerable_downtime: 1h", "error rto-unreachable objectives.rto"),
        objectives("rto: 10s", "error rto-unreachable \(scenario)"),
        // Two steps of a minute and the default activation between them.
        objectives("rto: 3m", "warning rto-at-risk \(scenario)"),
        objectives("rto: 4h, rpo: 1m", "warning loss-not-measured objectives.rpo"),
        gauge("uses: hook, with: {hook: lag}", rpo: "10s", "warning rpo-holds-failovers objectives.rpo"),
        gauge("uses: hook, with: {hook: lag}"),
        gauge("uses: hook, with: {hook: lag}, from: vantage", "error cannot-measure checks.lag.from"),
        gauge("uses: tcp, with: {host: db, port: 1}", "error cannot-measure checks.lag.measures"),
        gauge("uses: postgres.replication, with: {database: main}"),
        gauge("uses: postgres, with: {database: main}", "error cannot-measure checks.lag.measures"),
        database("uses: postgres, with: {database: main, latency_above: 2s, connections_above: 90, writes: false}"),
        database("uses: kubernetes, with: {service: web, at_least: 2}"),
        database(
            "uses: kubernetes, with: {service: web}, critical: true",
            "error control-plane-check checks.db.critical"
        ),
        database("uses: kubernetes, with: {service: web}, from: vantage", "error not-regional checks.db.from"),
        database(
            "uses: postgres, with: {database: main}, from: [local, vantage]",
            "error own-database-only checks.db.from"
        ),
        database(
            "uses: postgres.replication, with: {database: main, fail_above: 15m}",
            "warning fails-with-its-source checks.db.with.fail_above"
        ),
        LintSample(
            "communications:",
            second,
            "note overlapping-scenarios scenarios.second.when",
            "note never-drilled scenarios.second"
        ),
        drill("hook, with: {region: west, hook: h}"),
        drill("service.rollback, with: {region: west, service: api}", "warning not-for-drills drills.try.scenario"),
        drill("postgres.fence, with: {region: west, database: main}", "error not-for-drills drills.try.scenario"),
        LintSample(
            "communications:",
            "drills: {try: {scenario: region-failure, every: 7d}}\ncommunications:",
            "error drill-window drills.try.scenario"
        ),
        moving("window: Sat 02:00-02:05", "error drill-window drills.try.window"),
        moving("window: Sat 02:00-05:00, blocked: [2026-12-20..2027-01-02], stay: 15m, approval: false"),
        moving("window: Sat 02:00-05:00, stay: 3h", "error drill-window drills.try.window"),
        LintSample(
            "communications:",
            "drills: {try: {scenario: nothing, every: 0s}}\ncommunications:",
            "error unknown-scenario drills.try.scenario",
            "error not-positive drills.try.every"
        ),
        LintSample(
            "communications:",
            "  idle: {failover: false, runbook: [{id: a, uses: hook, with: {region: west, hook: h}}]}\ncommunications:",
            "note never-starts scenarios.idle"
        ),
        LintSample(
            "uses: webhook, with: {url: \"https://alerts.example.net/x\"}",
            "uses: log",
            "warning nobody-told communications"
        ),
        pager(at: "east.example.com", "warning pager-fails-too communications.channels"),
        pager(at: "192.0.2.1:8443", "warning pager-fails-too communications.channels"),
        pager(at: "Shop.example.com", "warning pager-fails-too communications.channels"),
        LintSample(
            "on-call: {uses: webhook, with: {url: \"https://alerts.example.net/x\"}",
            """
            a: {uses: webhook, with: {url: "https://east.example.com/x"}}
                b: {uses: webhook, with: {url: "https://west.example.com/x"}
            """
        ),
        LintSample(
            "hook: warm}",
            "hook: warm, parameters: {db_password: hunter2}}",
            "error secret \(scenario).runbook[0].with.parameters.db_password"
        ),
        LintSample(
            "hook: warm}",
            "hook: warm, parameters: {k: \"-----BEGIN EC PRIVATE KEY-----\"}}",
            "error secret \(scenario).runbook[0].with.parameters.k"
        ),
        LintSample(
            "hook: warm}",
            "hook: warm, parameters: {k: AKIAIOSFODNN7EXAMPLE}}",
            "error secret \(scenario).runbook[0].with.parameters.k"
        ),
        LintSample(
            "hook: warm}",
            "hook: warm, parameters: {shop_api_key: k, key: k, key_name: k}}",
            "error secret \(scenario).runbook[0].with.parameters.shop_api_key"
        ),
        LintSample(
            "alerts.example.net/x",
            "alerts.example.net/x?user=me&auth_token=t",
            "error secret communications.channels.on-call.with.url"
        ),
        LintSample(
            "alerts.example.net/x",
            "alerts.example.net/services/T0/B0/x7Hk2LpQ9vRt4WsZ8mNc3Bd6",
            "warning secret communications.channels.on-call.with.url"
        ),
        LintSample(
            "alerts.example.net/x",
            "alerts.example.net/integration/0123456789abcdef0123456789abcdef/enqueue",
            "warning secret communications.channels.on-call.with.url"
        ),
        LintSample(
            "https://east.example.com",
            "https://me:pw@east.example.com",
            "error secret regions.east.endpoints.web"
        ),
    ]
}
