import Domain

extension DNSGroup {
    static let keys = KeyTable(
        DNSGroup(id: "", uses: "", with: [:], records: []),
        .required("uses", \.uses, .kind(), "the kind of DNS provider"),
        .parameters(\.with, of: \.uses),
        Key(
            name: "record",
            value: "a table",
            schema: DNSRecordPlan.keys.schema,
            meaning: "a single record, instead of `records`"
        ),
        Key(
            name: "records",
            value: "a list of tables",
            schema: .array(of: DNSRecordPlan.keys.schema),
            meaning: "the records of the group, which move together",
            fallback: "required, or `record`",
            sectionRule: .exactlyOne(of: [["record"], ["records"]]),
            then: { group, section in group.readRecords(in: section) },
            write: { group in .list(group.records.map(DNSRecordPlan.keys.outline)) }
        )
    )

    /// `records: […]`, or `record: {…}` for one; both are `records` in the plan.
    private mutating func readRecords(in section: PlanPart) {
        let (one, several) = (section["record"], section["records"])
        if let one, several == nil {
            let part = PlanPart(tree: one.tree, path: section.path["records"][0], reader: section.reader)
            section.reader.remember(part.tree, at: part.path)
            records = [part].compactMap { DNSRecordPlan.keys.read($0) }
        } else if let several, one == nil, case .list = several.tree.content {
            records = several.items.compactMap { DNSRecordPlan.keys.read($0) }
        } else {
            section.refuse(.wrongType, "write either record: {…} or records: […]", at: several?.tree.place)
        }
    }
}

extension DNSRecordPlan {
    static let keys = KeyTable(
        DNSRecordPlan(name: "", type: .a, ttl: .seconds(60), values: [:]),
        .required("name", \.name, .text, "the fully qualified name"),
        .required("type", \.type, .choice, "the type of the record"),
        .optional("ttl", \.ttl, .timeToLive, "how long resolvers may keep the values"),
        .optional("values", \.values, .table(of: .answer), "the values while each region is active"),
        namedFirst: ["type", "ttl"]
    )
}

extension DNSAlias {
    static let keys = KeyTable(
        DNSAlias(name: .root, zone: ""),
        .required("name", \.name, .hostName, "the other name, such as a load balancer's"),
        .required("zone", \.zone, .hostedZone, "the hosted zone that AWS has for it")
    )
}

/// An alias target, used instead of values.
private struct Alias: Sendable {
    var alias = DNSAlias.keys.start

    static let keys = KeyTable(
        Alias(),
        .required("alias", \.alias, .section(DNSAlias.keys), "another name of AWS, whose addresses count")
    )
}

extension PlanPart {
    /// An alias whose name or zone is a step output, as text. It is validated when the step has run.
    fileprivate var aliasFromOutputs: String? {
        guard case .table(let outer) = tree.content, outer.count == 1, let alias = self["alias"],
            case .table(let inner) = alias.tree.content, inner.count == 2,
            case .scalar(let name, _)? = alias["name"]?.tree.content,
            case .scalar(let zone, _)? = alias["zone"]?.tree.content, (name + zone).contains("{{")
        else { return nil }
        return "alias \(name) \(zone)"
    }
}

extension Notation<[String]> {
    fileprivate static var answer: Notation {
        let values = Notation.list(of: .text)
        return Notation(
            text: "\(values.text), or in Route 53 `{alias: {name: NAME, zone: ID}}`",
            schema: .anyOf([values.schema, Alias.keys.schema]),
            read: { part in
                guard case .table = part.tree.content else { return values.read(part) }
                if let alias = part.aliasFromOutputs { return [alias] }
                return Alias.keys.read(part).map { [$0.alias.description] }
            },
            write: { answer in
                guard let text = answer.first, !text.contains("{{"), let alias = DNSAlias(text) else {
                    return values.write(answer)
                }
                return Alias.keys.outline(of: Alias(alias: alias))
            }
        )
    }
}

extension Notation<DNSName> {
    fileprivate static var hostName: Notation {
        Notation(
            "the name of a host",
            read: { HostName.isHostName($0) ? DNSName($0) : nil },
            write: { .text(HostName.canonical($0.description)) }
        )
    }
}

extension Notation<String> {
    fileprivate static var hostedZone: Notation {
        Notation(
            "the id of a hosted zone, such as Z35SXDOTRQ7X7K",
            read: { DNSAlias.isZone($0) ? $0 : nil },
            write: { .text($0) }
        )
    }
}

extension Notation<Duration> {
    /// A bare number is seconds, as everywhere in DNS.
    fileprivate static var timeToLive: Notation {
        Notation(
            "a number of seconds or a duration such as 5s",
            schema: .anyOf([.wholeNumber, .duration]),
            read: { text in Int32(text).map { .seconds($0) } ?? Duration(text: text) },
            write: duration.write
        )
    }
}
