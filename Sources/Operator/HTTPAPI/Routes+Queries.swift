import Client
import Domain
import OperatorAPI
import Reports

extension Field where Value == ApplicationID {
    static let application = name("application", "As in its plan.", example: "printapp")
}

extension Field where Value == IncidentID {
    static let incident = name("incident", "The incident's id.", example: "INC-1")
}

extension Field where Value == ExecutionID {
    static let execution = name("execution", "The execution's id.", example: "printapp-1")
}

extension Field where Value == RegionID {
    static let region = name("region", "As in the plans.", example: "us-east-1")
}

extension Field where Value == Int {
    fileprivate static let position = number("after", "The last position of the journal that you have; by default 0.")
}

// The routes for queries.
extension Route {
    static let all = now + records + commands

    private static let now: [Route] = [
        get("/status", "getStatus", "The whole cluster.", like: "status") { _ in .status },
        part("/questions", "listQuestions", "The questions that wait for an operator.", like: nil) { _ in
            Part(.status) { $0.questions }
        },
        part("/applications", "listApplications", "Every application with its regions and briefing.", like: nil) { _ in
            Part(.status) { $0.applications }
        },
        part(
            "/applications/{application}",
            "getApplication",
            "The status with only this application.",
            like: "status {application}"
        ) {
            input throws(CommandFailure) in
            let application = try input.take(.application)
            return Part(.status) { status throws(CommandFailure) in
                var status = status
                status.applications = try status.applications.only(application)
                return status
            }
        },
        part(
            "/applications/{application}/briefing",
            "getBriefing",
            "What is wrong, what was done, and what each choice costs.",
            like: nil
        ) {
            input throws(CommandFailure) in
            let application = try input.take(.application)
            return Part(.status) { status throws(CommandFailure) in
                try status.applications.only(application)[0].effectiveBriefing
            }
        },
        get(
            "/applications/{application}/map",
            "getMap",
            "What it depends on, the state of each part, and the root causes.",
            like: "map {application}"
        ) {
            input throws(CommandFailure) in .map(try input.take(.application))
        },
        get("/readiness", "listReadiness", "Whether a failover of each application would succeed now.", like: "ready") {
            _ in .ready
        },
        part(
            "/applications/{application}/readiness",
            "getReadiness",
            "Whether its failover would succeed now.",
            like: "ready {application}"
        ) {
            input throws(CommandFailure) in
            let application = try input.take(.application)
            return Part(.ready) { all throws(CommandFailure) in try all.only(application) }
        },
        get("/objectives", "listObjectives", "What each failover would cost now.", like: "objectives") { _ in
            .objectives
        },
        part(
            "/applications/{application}/objectives",
            "getObjectives",
            "What its failover would cost now.",
            like: "objectives {application}"
        ) {
            input throws(CommandFailure) in
            let application = try input.take(.application)
            return Part(.objectives) { all throws(CommandFailure) in try all.only(application) }
        },
        get("/regions/{region}", "explainRegion", "The evidence for a region's verdict.", like: "explain {region}") {
            input throws(CommandFailure) in .explain(try input.take(.region))
        },
        get(
            "/agents",
            "listAgents",
            "Agents in the order of their names; all of them without a limit.",
            like: "agents list"
        ) {
            input throws(CommandFailure) in
            .agents(
                AgentFilter(
                    region: try input.maybe(.region),
                    state: try input.maybe(.choice("state", "Only those in this state.")),
                    find: try input.maybe(
                        .text(
                            "find",
                            "A part of their names, or APPLICATION/CHECK of a check that they see down.",
                            example: "east",
                            longest: 200
                        )
                    ),
                    after: try input.maybe(.name("after", "The last agent of the page before.", example: "east-1")),
                    limit: try input.maybe(.number("limit", "How many at the most.", in: 1...100_000))
                )
            )
        },
        get(
            "/census",
            "getCensus",
            "Agents counted by region and state, and the checks that are down.",
            like: "agents census"
        ) { _ in .census },
        get(
            "/controllers",
            "listControllers",
            "The leader, the members, and the end of the journal.",
            like: "controllers"
        ) { _ in .controllers },
        get("/tokens", "listTokens", "Tokens with their roles and expiry times.", like: "token list") { _ in .tokens },
    ]

    private static let records: [Route] = [
        get(
            "/applications/{application}/objectives/history",
            "getObjectivesHistory",
            "The last 14 days, and how long recoveries took.",
            like: "objectives {application} --history"
        ) {
            input throws(CommandFailure) in .objectivesHistory(try input.take(.application))
        },
        get(
            "/applications/{application}/plan",
            "getPlan",
            "The applied plan, or an earlier version.",
            like: "plan show {application}"
        ) {
            input throws(CommandFailure) in
            let application = try input.take(.application)
            let version = try input.maybe(.number("version", "By default the applied one."))
            return version.map { .pastPlan(of: application, version: PlanVersion(UInt64($0))) }
                ?? .plan(of: application)
        },
        get(
            "/applications/{application}/plan/history",
            "getPlanHistory",
            "Who has applied each version, when and why.",
            like: "plan history {application}"
        ) {
            input throws(CommandFailure) in .planHistory(try input.take(.application))
        },
        get(
            "/recovery-points",
            "listRecoveryPoints",
            "The backups and time ranges that can be restored.",
            like: "recovery-points"
        ) {
            input throws(CommandFailure) in .recoveryPoints(try input.maybe(.application))
        },
        get("/drills", "listDrills", "How each drill went, and when it is due.", like: "drill list") { _ in .drills },
        get("/executions", "listExecutions", "All runs of runbooks.", like: "executions list") { _ in .executions },
        get(
            "/executions/{execution}",
            "getExecution",
            "Its steps, and what its hooks have printed.",
            like: "executions show {execution}"
        ) {
            input throws(CommandFailure) in .execution(try input.take(.execution), outputFrom: 0)
        },
        get("/incidents", "listIncidents", "The open incidents.", like: "incidents list") {
            input throws(CommandFailure) in
            .incidents(includeResolved: try input.maybe(.boolean("all", "Those that are resolved too.")) ?? false)
        },
        get("/incidents/{incident}", "getIncident", "An incident with its timeline.", like: "incidents show {incident}")
        {
            input throws(CommandFailure) in .incident(try input.take(.incident))
        },
        report,
        get("/actions", "listActions", "Action items, and the reviews of the plans.", like: "actions list") {
            input throws(CommandFailure) in
            .followUps(includeDone: try input.maybe(.boolean("all", "Those that are done too.")) ?? false)
        },
        part("/journal", "readJournal", "Records in their order; none after the last.", like: nil) {
            input throws(CommandFailure) in
            let after = JournalPosition(UInt64(try input.maybe(.position) ?? 0))
            let limit = try input.maybe(.number("limit", "How many at the most; by default 100.", in: 1...500)) ?? 100
            return Part(.journal(after: after, limit: limit)) { $0 }
        },
        part("/backup", "readBackup", "Records as they are stored, with the hash of their chain.", like: nil) {
            input throws(CommandFailure) in
            Part(.backup(after: JournalPosition(UInt64(try input.maybe(.position) ?? 0)))) { $0 }
        },
        EventStream.route,
    ]

    private static let report = Route(
        method: "GET",
        path: "/incidents/{incident}/report",
        name: "getReport",
        summary: "The report of an incident; by Accept also as Markdown, as HTML, or as an invitation to its review.",
        commandLine: "report {incident}",
        output: .document
    ) { input throws(CommandFailure) in
        let question = OperatorQuestion<IncidentView>.incident(try input.take(.incident))
        return Work(command: question.command) { caller throws(CommandFailure) in
            let wanted = caller.headers["accept", default: ""].prefix { $0 != "," && $0 != ";" }
            let form = ReportForm(rawValue: wanted.lowercased())
            let incident = try await caller.cluster.ask(question)
            let text = try await (form ?? .markdown).text(
                of: incident,
                from: caller.cluster,
                at: caller.environment.now
            )
            guard let form else { return try .json(["document": text]) }
            return PageReply(status: 200, type: "\(form.rawValue); charset=utf-8", body: text)
        }
    }
}
