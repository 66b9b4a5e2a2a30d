import Client
import Domain
import OperatorAPI
import Reports

/// Each set of backups with its age and its last restore test and, for one application, its recovery points.
struct BackupsPage {
    private let sets: [BackupSetView]
    private let maps: [SystemMap]
    private let view: RenderContext

    init(_ application: ApplicationID?, _ cluster: Cluster, _ view: RenderContext) async throws(CommandFailure) {
        _ = try view.polled.status?.applications.only(application)
        let all: [BackupSetView] = try await cluster.ask(.recoveryPoints(application))
        sets = all.filter { !$0.isHealthy } + all.filter(\.isHealthy)
        if let application {
            maps = [try await view.map(of: application, from: cluster)]
        } else {
            maps = view.maps
        }
        self.view = view
    }

    var page: Page {
        let faults: [HTML] = maps.map { map in
            NodeList([map], view) { $0.kind == .backup && $0.state.isFaulty }.section("Problems of \(map.application)")
        }
        guard !sets.isEmpty else {
            let advice: HTML = "<p>To list them here, add a check with <code>uses: backup</code> to the plan.</p>"
            return Page(section: "No backups are reported", "\(each: faults)\(advice)")
        }
        let details: [HTML] =
            Set(sets.map(\.application)).count == 1 ? sets.flatMap { [points(of: $0), skipped(in: $0)] } : []
        return Page(
            section: "\(sets.count(where: \.isHealthy)) of \(sets.count) backup sets healthy",
            #"\#(each: faults)<ul class="rows">\#(each: sets.map(row))</ul>\#(each: details)"#
        )
    }

    private func row(_ set: BackupSetView) -> HTML {
        let mark: HTML =
            set.isHealthy
            ? Mark.ok.html("healthy")
            : set.problem == nil ? Mark.unchecked.html("not checked") : Mark.no.html("failing")
        let newest: HTML =
            set.points.map(\.latest).max().map { "restorable up to \(view.clockAndAge($0))" }
            ?? "no recovery points are reported"
        let listing: HTML? = set.agent.flatMap { agent in
            set.listedAt.map {
                " · listed\(" by \(text: agent)", if: view.plan == nil) \(text: view.times.relative($0))"
            }
        }
        return """
            <li>\(mark)\(view.link(set.application, to: view.places.place(of: .backups, set.application)))\
            <div><p><b>\(text: set.name)</b> in \(text: set.region) · \(newest)</p>\
            \(maybe: set.problem.map { "<p><b>\(text: $0)</b></p>" })\
            <p class="soft">Last restore test: \(test(set.tests.first))\(maybe: listing)</p></div></li>
            """
    }

    private func test(_ test: BackupSetView.Test?) -> HTML {
        test.map { view.link(view.times.relative($0.at), to: view.places.place(of: $0.execution)) } ?? "never"
    }

    private func time(of point: RecoveryPoint) -> HTML {
        guard let end = point.notableEnd else { return view.clock(point.time) }
        return "\(view.clock(point.time)) to \(view.clock(end))"
    }

    private func skipped(in set: BackupSetView) -> HTML {
        guard let all = set.skipped, !all.isEmpty else { return "" }
        let rows: [[HTML]] = all.reversed().map {
            ["\(text: $0.backup)", view.clock($0.time), $0.isSuspect ? "suspect" : "unusable", "\(text: $0.reason)"]
        }
        let advice: HTML = "<p>To restore a suspect backup, name it and override <code>suspect-backup</code>.</p>"
        return """
            <section><h2>Skipped backups of \(text: set.name) in \(text: set.region)</h2>\
            \(HTML.table(["Backup", "Time", "State", "Reason"], rows))\(advice, if: all.contains(where: \.isSuspect))</section>
            """
    }

    private func points(of set: BackupSetView) -> HTML {
        guard !set.points.isEmpty else { return "" }
        let rows: [[HTML]] = set.points.reversed().map { point in
            [
                "\(text: point.backup)", time(of: point), point.until.map(view.clock) ?? "–",
                "\(text: point.bytes.map(ByteText.size) ?? "–")", test(set.tests.first { $0.backup == point.backup }),
            ]
        }
        let periods: [[HTML]] = set.timeline.map {
            ["\(text: $0.coverage.rawValue)", view.clock($0.period.from), view.clock($0.period.until)]
        }
        let hasRange: Bool = set.points.contains { $0.notableEnd != nil }
        let list: HTML = .command("holdfast-agent backup list \(ShellText.word(set.name.rawValue))")
        let rest: HTML = "\("; on the agent's host: \(list)", if: view.plan == nil)"
        let plan: HTML = view.link(
            "Restore with a scenario of the plan",
            to: view.places.place(of: .plans, set.application)
        )
        return """
            <section><h2>Recovery points of \(text: set.name) in \(text: set.region)</h2>\
            \(maybe: RecoveryTimeline(of: set, view.times)?.html)\
            \(HTML.table(["Restorable", "From", "Until"], periods), if: !periods.isEmpty)\
            \(HTML.table(["Backup", "Time", "Any time until", "Size", "Tested"], rows))\
            \("<p>\(text: RecoveryPointText.rangeNote.asSentence).</p>", if: hasRange)\
            \("<p>\(text: set.omitted) more\(rest)</p>", if: set.omitted > 0)\
            <p class="lead">\(view.plan.map { HTML.command($0.line(["restore", $0.file, "--to", "TIME"])) } ?? plan)</p></section>
            """
    }
}

extension BackupSetView {
    fileprivate var isHealthy: Bool { problem == nil && !points.isEmpty }
}
