import Domain
import Runbook

@testable import PlanFile

/// The page of the guide that lists every key of a plan and every kind.
enum PlanReference {
    static var text: String {
        let links = kinds.map { "[\($0.title)](#\(anchor($0.title)))" }
        let head = """
            # Plan reference

            Every key of a plan, and every value of `uses:`. See also the [examples](../plans/writing.md) and the [glossary](../concepts/glossary.md).

            A *duration* is written like `250ms`, `2s`, `1h30m` or `90d`. A *region* is the name of a region in the plan, or a
            placeholder: `{{source}}` for the region that a failover leaves, `{{target}}` for the one that takes over.
            A *host* is a name or address, with an optional `:port`. A *file* is an absolute path. A *map* has names of your own as keys.
            *Variables* are a map of strings, numbers or booleans, named with letters, digits and `_`.

            In a step, check, DNS group or channel, `uses:` selects its *kind*, and `with:` holds that kind's parameters.

            Jump to: \(links.joined(separator: " · "))

            """
        return head + sections.map(\.text).joined() + kinds.map(\.text).joined()
    }

    private struct Section {
        let title: String
        let text: String
    }

    private static let sections = [
        section("plan", Plan.keys),
        section("objectives", Objectives.keys),
        section("regions.NAME", PlannedRegion.keys),
        section("detection", Detection.keys),
        section("detection.lease", Detection.LeaseSection.keys),
        section("checks.NAME", CheckDefinition.keys),
        section("dns.NAME", DNSGroup.keys),
        section("dns.NAME.records", DNSRecordPlan.keys),
        section("scenarios.NAME", Scenario.keys),
        section("scenarios.NAME.when", Trigger.keys),
        section("scenarios.NAME.inputs.NAME", ScenarioInput.keys),
        section("scenarios.NAME.runbook", Step.keys),
        section("scenarios.NAME.runbook.retry", RetryPolicy.keys),
        section("scenarios.NAME.runbook.compensate", Action.keys),
        section("drills.NAME", Drill.keys),
        section("communications", Communications.keys),
        section("communications.channels.NAME", Channel.keys),
        section("communications.contacts.NAME", Contact.keys),
        section("communications.on_call", Rota.keys),
        section("communications.escalation", Escalation.keys),
        section("communications.announcements.NAME", Announcement.keys),
    ]

    private static func section<Model>(_ title: String, _ table: KeyTable<Model>) -> Section {
        let lines = table.keys.map { key in
            let fallback = key.fallback ?? text(of: key.write(table.start))
            let note = key.remedy != nil ? "required" : fallback.map { $0.hasPrefix("required") ? $0 : "default \($0)" }
            return line(key.name, value: key.value, note: note, meaning: key.meaning)
        }
        return Section(title: title, text: "\n## \(title)\n\n" + lines.joined())
    }

    private static func text(of value: Outline?) -> String? {
        switch value {
        case .raw(let text): "`\(text)`"
        case .list(let items) where !items.isEmpty: items.compactMap { text(of: $0) }.joined(separator: ", ")
        case .list, .table, nil: nil
        }
    }

    private static let kinds = [
        section(StepKind.self) { kind in
            let timeout = kind.entry.defaultTimeout
            return timeout == Step.keys.start.timeout ? [] : ["`timeout`: \(timeout.text)"]
        },
        section(CheckKind.self) { kind in
            let (own, usual) = (kind.defaults, CheckDefinition.keys.start)
            return (own.every == usual.every ? [] : ["`every`: \(own.every.text)"])
                + (own.timeout == usual.timeout ? [] : ["`timeout`: \(own.timeout.text)"])
        },
        section(DNSProviderKind.self) { _ in [] },
        section(ChannelKind.self) { _ in [] },
    ]

    private static func section<SomeKind: Kind>(_: SomeKind.Type, defaults: (SomeKind) -> [String]) -> Section {
        let title = "Kinds of \(SomeKind.noun)s"
        let all = SomeKind.allCases.flatMap { items(of: $0.entry).map(\.line) }
        let common = Set(all.filter { item in all.count(where: { $0 == item }) >= 3 }).sorted()
        let head =
            common.isEmpty
            ? ""
            : "\nSeveral kinds share these parameters. Under each kind below, the line `common:` names those that it accepts.\n\n"
                + common.joined()
        let texts = SomeKind.allCases.map { kind in
            let own = defaults(kind).joined(separator: ", ")
            return "\n### \(kind.rawValue)\n\n\(kind.entry.meaning)\n"
                + (own.isEmpty ? "" : "Default \(own).\n") + parameters(of: kind.entry, common: common)
        }
        return Section(title: title, text: "\n## \(title)\n" + head + texts.joined())
    }

    private static func parameters(of entry: CatalogEntry, common: [String]) -> String {
        guard !entry.parameters.isEmpty else { return "" }
        let all = items(of: entry)
        let shared = all.filter { common.contains($0.line) }.map(\.name).joined(separator: ", ")
        let own = all.map(\.line).filter { !common.contains($0) }.joined()
        let choices = entry.alternatives.map { $0.map { "`\($0)`" }.joined(separator: " and ") }
        return (choices.isEmpty ? "" : "It needs either \(choices.joined(separator: ", or ")).\n")
            + "\n" + (shared.isEmpty ? "" : "- common: \(shared)\n") + own
    }

    private static func items(of entry: CatalogEntry) -> [(name: String, line: String)] {
        entry.parameters.map { parameter in
            let meaning =
                parameter.name == "region"
                ? "the region whose agents run the step; default: the active one, [with exceptions](../plans/writing.md#steps)"
                : parameter.meaning.replacing("its name", with: "the \(parameter.name)'s name")
            let note = parameter.isRequiredInFile ? "required" : nil
            return (
                "`\(parameter.name)`", line(parameter.name, value: parameter.type.text, note: note, meaning: meaning)
            )
        }
    }

    private static func line(_ name: String, value: String, note: String?, meaning: String) -> String {
        "- `\(name)` (\(short(value))\(note.map { "; \($0)" } ?? "")): \(meaning)\n"
    }

    /// An error describes a value in full. The page names it, and explains the names once.
    private static func short(_ value: String) -> String {
        if value.hasPrefix("the name that a ") { return "name" }
        return shortForms.reduce(value) { $0.replacing($1.key, with: $1.value) }
    }

    /// Applied in this order.
    private static let shortForms: KeyValuePairs<String, String> = [
        "a duration such as 2s, 1h30m or 250ms": "duration",
        "a duration such as 2s": "duration",
        "a number of seconds or a duration such as 5s": "seconds or duration",
        "a region of the plan, {{target}} or {{source}}": "region",
        "a host name or address, optionally with :port": "host",
        "the absolute path of a file": "file",
        "a URL (http://… or https://…)": "URL",
        "an address such as on-call@example.com, without a name": "bare e-mail address",
        "a table of names (letters, digits, _) with a text, number or flag each": "variables",
        "a table of names, each with": "map of",
        "a table of names": "map",
        "a list, each item": "list:",
        "a list of": "list of",
        "a whole number": "integer",
        "a table": "table",
        "a text": "text",
        "a domain name such as www.example.com": "domain name",
        "a domain name such as example.com": "domain name",
        "a number such as 0.5": "number",
        "a name": "name",
        "true or false": "boolean",
    ]

    /// As GitHub makes it of a heading.
    private static func anchor(_ title: String) -> String {
        title.lowercased().filter { $0.isLetter || $0 == " " || $0 == "_" }.replacing(" ", with: "-")
    }
}
