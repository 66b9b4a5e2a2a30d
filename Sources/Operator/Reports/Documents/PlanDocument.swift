import Client
import Domain
import OperatorAPI
import Runbook

/// A plan as a document to follow, sign and file. What on-call needs during an incident comes first.
package struct PlanDocument {
    /// The facts about a plan that only a controller knows.
    package struct Record {
        package var applied: PlanView
        var review: FollowUpsView.Review?
        var drills: [DrillView]
    }

    let plan: Plan
    /// The file that the plan was read from; `nil` for one from the controllers.
    let source: String?
    /// The risks that the plan's author accepts.
    let risks: [Finding]
    let date: Timestamp
    /// `nil` where no controller was asked.
    let record: Record?

    package init(plan: Plan, source: String?, risks: [Finding], date: Timestamp, record: Record?) {
        self.plan = plan
        self.source = source
        self.risks = risks
        self.date = date
        self.record = record
    }

    package var document: Document {
        let procedures = Procedures(plan: plan)
        let chapters: [[Document.Block]] = [
            opening, objectives, regions, procedures.whenPaged, scenarios, procedures.afterwards,
            procedures.withoutHoldfast,
            communication, checks, backups, tests, knownRisks,
        ]
        return Document(title: "Disaster recovery plan of \(plan.application)", blocks: chapters.flatMap { $0 })
    }

    private var opening: [Document.Block] {
        let text = "Holdfast carries out this plan. The document is made from "
        let remedy = ": to change it, change that file and make it again with "
        let facts: [Document.Prose] =
            [[.text("Date: \(date.day)")], [.text("Owner: \(plan.owner ?? "none is named")")]] + standing
        guard let source else { return [.list(facts)] }
        return [
            .paragraph([.text(text), .code(source), .text(remedy), .code("holdfast plan render"), "."]), .list(facts),
        ]
    }

    private var standing: [Document.Prose] {
        guard let record else { return [["Version, last review and last drills: make it with ", .code("--live")]] }
        let version = record.applied.version
        let review = record.review.flatMap { review in
            review.reviewedAt.map {
                "\($0.day), by \(review.reviewedBy ?? ""), of version \(review.reviewedVersion ?? version)"
            }
        }
        return [
            [
                .text(
                    record.applied.plan == plan
                        ? "Version: \(version)" : "Version: not applied; version \(version) is in force, and differs"
                )
            ],
            [.text("Last review: \(review ?? "none")")],
        ]
    }

    private var objectives: [Document.Block] {
        let objectives = plan.objectives
        let limits: [(String, Duration?)] = [
            ("Recovery time objective (RTO)", objectives.rto), ("Recovery point objective (RPO)", objectives.rpo),
            ("Maximum tolerable downtime", objectives.maxTolerableDowntime),
        ]
        return [.heading(2, "Recovery objectives"), .list(limits.map { [.text("\($0): \($1?.text ?? "none")")] })]
    }

    private var regions: [Document.Block] {
        let rows = plan.regions.map { region -> [Document.Prose] in
            let addresses = region.endpoints.sorted { $0.key < $1.key }.map { "\($0): \($1)" }
            return [[.text(region.id.rawValue)], [.text(region.role.followUp)], Self.codes(addresses)]
        }
        return [.heading(2, "Regions"), .table(["Region", "Duty", "Addresses"], rows: rows)]
    }

    // MARK: Checks

    private var checks: [Document.Block] {
        let (detection, own) = (plan.detection, plan.checks.filter { !$0.isAboutData })
        let times = """
            Agents report every \(detection.reportEvery.text). One that is silent for \(detection.silenceAfter.text) is \
            missing. A region has failed when that has been certain for \(detection.confirm.text).
            """
        return [.heading(2, "How a failure is noticed"), .paragraph([.text(times)])] + table(own)
    }

    private var backups: [Document.Block] {
        [.heading(2, "Backup strategy")] + table(plan.checks.filter(\.isAboutData))
    }

    private func table(_ checks: [CheckDefinition]) -> [Document.Block] {
        guard !checks.isEmpty else { return [.paragraph(["The plan checks nothing of this."])] }
        let rows = checks.map { check -> [Document.Prose] in
            let places = check.from.map { $0 == .local ? "the region itself" : "the other regions" }
            return [
                [.text(check.id.rawValue)], Self.meaning(check.uses.name, check.uses.kind?.entry, check.with),
                [.text(places.joined(separator: ", "))], [.text(check.every.text)],
                [.text(check.isCritical ? "the region counts as failing" : "operators are notified")],
            ]
        }
        return [.table(["Check", "What it does", "Run by", "Every", "If it fails"], rows: rows)]
    }

    // MARK: Scenarios

    /// Failure scenarios first, then planned moves and tests.
    private var scenarios: [Document.Block] {
        let failures = failureScenarios
        let others = plan.scenarios.filter { !failures.contains($0) }
        let note =
            "Regions are named as they stand while \(plan.home ?? "") is active. After a move they have changed places."
        var blocks: [Document.Block] = [.heading(2, "Failure scenarios and recovery procedures")]
        if failures.isEmpty { blocks.append(.paragraph(["The plan has none."])) }
        if !plan.isSingleSite { blocks.append(.paragraph([.text(note)])) }
        for (index, scenario) in failures.enumerated() {
            blocks += ScenarioChapter(scenario, of: plan).blocks(under: "\(index + 1). \(scenario.heading)")
        }
        if !others.isEmpty { blocks.append(.heading(2, "Planned moves and tests")) }
        return blocks + others.flatMap { ScenarioChapter($0, of: plan).blocks(under: $0.heading) }
    }

    /// A drilled scenario without a trigger counts as a test, unless the plan has no other way to recover.
    private var failureScenarios: [Scenario] {
        let candidates: [Scenario] = plan.scenarios.filter { !$0.when.verdicts.isEmpty || !isRoutine($0) }
        let certain: [Scenario] = candidates.filter { scenario in
            !scenario.when.verdicts.isEmpty || !plan.drills.contains { $0.scenario == scenario.id }
        }
        return certain.isEmpty ? candidates : certain
    }

    /// Whether it is a planned move, a rehearsal, or only tests backups or writes manifests.
    private func isRoutine(_ scenario: Scenario) -> Bool {
        if scenario.movesRegion {
            return ["switchover", "failback"].contains(scenario.id) || scenario.waitsForLastWrite
        }
        let actions: [Action] = scenario.runbook.map(\.action).filter { $0.controllerStep != .notify }
        return plan.drills.contains { $0.scenario == scenario.id && $0.rehearses != nil }
            || !actions.isEmpty
                && actions.allSatisfy { $0.backupAction == .test || $0.agentStep == .service(.manifest) }
    }

    // MARK: Communication

    private var communication: [Document.Block] {
        let rows = plan.communications.channels.map { channel -> [Document.Prose] in
            let meaning = Self.meaning(channel.uses.name, channel.uses.kind?.entry, channel.with)
            return [[.text(channel.id.rawValue)], meaning]
        }
        let none = Document.Block.paragraph(["The plan has no channels."])
        let table = Document.Block.table(["Channel", "What it does"], rows: rows)
        return [.heading(2, "Communication plan"), rows.isEmpty ? none : table] + messages + team
    }

    /// Who is notified of what during an outage.
    private var messages: [Document.Block] {
        let rows = PlannedMessage.all(of: plan).map { message -> [Document.Prose] in
            [[.text(message.after)], [.text(message.to)], [.text(message.text)]]
        }
        return rows.isEmpty ? [] : [.heading(3, "In an outage"), .table(["After", "Who", "What"], rows: rows)]
    }

    private var team: [Document.Block] {
        let rows = plan.communications.contacts.map { contact -> [Document.Prose] in
            let ways = [contact.phone, contact.email].compactMap { $0 }.joined(separator: ", ")
            return [
                [.text(contact.role ?? "–")], [.text(contact.name ?? contact.id.rawValue)], [.text(ways)],
                [.text(contact.duties ?? "–")],
            ]
        }
        return rows.isEmpty
            ? [] : [.heading(2, "Recovery team"), .table(["Role", "Name", "Contact", "Duties"], rows: rows)]
    }

    private var tests: [Document.Block] {
        let rows = plan.drills.map { drill -> [Document.Prose] in
            let window = drill.window.map { ", \($0) UTC" } ?? ""
            let changes = plan.changes(of: drill).map(\.text).joined(separator: "\n")
            let run = record?.drills.first { $0.drill == drill.id }?.last
            let last =
                run.map { "\($0.beganAt.day): \($0.outcome?.text.plain ?? "running")" }
                ?? (record == nil ? "–" : "never")
            return [
                [.text(drill.id.rawValue)], [.text(plan.scenario(drill.scenario)?.heading ?? "")],
                [.text("every \(drill.every.text)\(window)")],
                [.text(changes.isEmpty ? "nothing" : changes)], [.text(last)],
            ]
        }
        let table = Document.Block.table(["Drill", "Runs", "When", "What it changes", "Last run"], rows: rows)
        let reviews = plan.reviews.map {
            [Document.Block.paragraph([.text("Every \($0.text), operators are reminded to review this plan.")])]
        }
        return [.heading(2, "Testing and maintenance"), rows.isEmpty ? .paragraph(["The plan has no drills."]) : table]
            + (reviews ?? [])
    }

    private var knownRisks: [Document.Block] {
        let items = risks.map { [.code($0.path.description), .text(": \($0.message)")] as Document.Prose }
        let heading = Document.Block.heading(2, "Known risks")
        return [heading, items.isEmpty ? .paragraph([.code("holdfast plan lint"), " warns of none."]) : .list(items)]
    }

    // MARK: Descriptions

    /// Describes a kind and its parameters, omitting the paths of key files.
    private static func meaning(_ name: String, _ entry: CatalogEntry?, _ parameters: Parameters) -> Document.Prose {
        let values = parameters.filter { !$0.key.hasSuffix("_file") }.sorted { $0.key < $1.key }.map { key, value in
            "\(key): " + Template.describing(value.shown) { "<\($0.description.trimmingPrefix("region.endpoints."))>" }
        }
        let text = entry.map { $0.meaning + (values.isEmpty ? "" : " ") } ?? "\(name) "
        return [.text(text)] + codes(values)
    }

    private static func codes(_ texts: [String]) -> Document.Prose {
        Array(texts.map { [Document.Span.code($0)] }.joined(separator: [", "]))
    }
}

extension PlannedRegion.Role {
    fileprivate var followUp: String {
        switch self {
        case .active: "serves customers"
        case .standby: "takes over"
        case .witness: "only watches"
        }
    }
}

extension CheckDefinition {
    /// Whether it belongs to the strategy for backups and copies.
    fileprivate var isAboutData: Bool {
        isAboutPrecautions || uses.kind == .manifest || uses.kind == .parameter || measures != nil
    }
}

extension Timestamp {
    /// In UTC, such as 2026-12-26.
    package var day: String { String(description.prefix(10)) }
}

extension Parameter {
    /// In one line.
    fileprivate var shown: String {
        switch self {
        case .list(let items): items.map(\.shown).joined(separator: ", ")
        case .table(let table): table.sorted { $0.key < $1.key }.map { "\($0)=\($1.shown)" }.joined(separator: " ")
        case .text, .number, .flag, .nothing: scalarText ?? ""
        }
    }
}

extension PlanDocument {
    /// The lint notes that are listed as risks alongside the warnings.
    package static func notableRisks(among findings: [Finding]) -> [Finding] {
        findings.filter { $0.severity == .note && $0.code == .primaryInRegion }
    }
}

extension PlanDocument.Record {
    package init(of application: ApplicationID, from cluster: Cluster) async throws(CommandFailure) {
        applied = try await cluster.ask(.plan(of: application))
        review = try await cluster.ask(.followUps(includeDone: false)).reviews.first { $0.application == application }
        drills = try await cluster.ask(.drills).filter { $0.application == application }
    }
}
