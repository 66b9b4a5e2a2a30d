import Domain
import PlanFile

/// A directory of PostgreSQL dumps, and the parts of a plan that rehearse their restore.
package struct Dumps: Sendable {
    /// The name of the drill and of its scenario.
    package static let drill: String = "restore-test"

    private let directory: String
    /// A pattern for each series of dumps, that of production's newest first. They keep logs and checksums from
    /// counting as backups.
    let series: [String]

    /// `entries` are the names in the directory, the newest first.
    package init(directory: String, entries: [String]) {
        self.directory = directory
        var seen: Set<String> = []
        let ranked: [String] = entries.filter { !Self.isNonProduction($0) } + entries.filter(Self.isNonProduction)
        series = ranked.compactMap(Self.pattern).filter { seen.insert($0).inserted }
    }

    private static func isNonProduction(_ name: String) -> Bool {
        let environments: Set<Substring> = ["staging", "stage", "stg", "preprod", "test", "dev", "qa", "uat"]
        return !environments.isDisjoint(with: name.lowercased().split { !$0.isLetter })
    }

    /// `shop-[0-9]*[0-9].sql.gz` for `shop-2026-12-20.sql.gz`, so that no other word may precede or follow the date.
    private static func pattern(of name: String) -> String? {
        guard !name.hasPrefix("."), !Phrase(name).has("globals roles schema"),
            let suffix = name.firstMatch(
                of: /\.(?:p?sql|pgsql|dump|pgdump|dmp|backup|bak|custom)(?:\.(?:gz|zst|lz4|xz|bz2))?$/
            )
        else { return nil }
        let stem: Substring = name[..<suffix.range.lowerBound]
        guard let date = stem.firstRange(of: /[0-9]{4}|[0-9]{2}[-_.][0-9]{2}/)?.lowerBound else {
            return "*\(suffix.0)"
        }
        let prefix: String = stem[..<date].map { "*?[\\".contains($0) ? "\\\($0)" : "\($0)" }.joined()
        let endsWithDate: Bool = stem[date...].wholeMatch(of: /[-_.:+T 0-9]+[0-9]/) != nil
        return "\(prefix)[0-9]*\(endsWithDate ? "[0-9]" : "")\(suffix.0)"
    }

    func definition(named name: String) -> [String] {
        let names: [String] = series.prefix(1).map { "names: \(YAMLScalar.text($0))" }
        let restore: [String] = [
            "# Defaults: scratch in /var/tmp, and the programs of the newest PostgreSQL installed.",
            "isolation: preferred  # also run where namespaces are forbidden, as in a container",
        ]
        return (["directory: \(YAMLScalar.text(directory))"] + names + restore.under("restore")).under(name).under(
            "backups"
        )
    }

    func check(of name: String, rpo: Duration?) -> [String] {
        let age: [String] =
            rpo == nil || rpo == .seconds(86_400) ? ["age_above: 25h  # a day, and the time that a dump takes"] : []
        return (["uses: backup"] + (["backup: \(YAMLScalar.text(name))"] + age).under("with")).under("backup").under(
            "checks"
        )
    }

    func scenario(of name: String) -> [String] {
        let parameters: [String] = [
            "region: main", "backup: \(YAMLScalar.text(name))",
            #"# queries: ["SELECT count(*) FROM orders"]  # fails on 0, false or NULL"#,
        ]
        let step: [String] = ["- id: restore"] + (["uses: backup.test"] + parameters.under("with")).indented
        return (["title: Restore the newest dump into a temporary server"] + step.under("runbook")).under(Self.drill)
    }

    var drills: [String] { ["\(Self.drill): {scenario: \(Self.drill), every: 30d}"].under("drills") }
}
