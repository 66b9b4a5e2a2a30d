import Domain

extension FindingCode {
    package static let badName: FindingCode = "bad-name"
    package static let duplicateID: FindingCode = "duplicate-id"
    package static let unknownRegion: FindingCode = "unknown-region"
    package static let unknownRecord: FindingCode = "unknown-record"
    package static let unknownChannel: FindingCode = "unknown-channel"
    package static let unknownCheck: FindingCode = "unknown-check"
    package static let unknownStep: FindingCode = "unknown-step"
}

/// Names must be fit for file names, DNS and certificates, and those that paths are made of must not contain a dot.
struct NameRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let plan = context.plan
        let (root, scenarios) = (PlanPath.root, PlanPath.root["scenarios"])
        return check(plan.application, at: root["application"])
            + plan.regions.flatMap { check($0.id, at: root["regions"][$0.id]) }
            + plan.checks.flatMap { check($0.id, at: LintContext.checks[$0.id]) }
            + plan.dns.flatMap { check($0.id, at: LintContext.dns[$0.id]) }
            + plan.scenarios.flatMap { check($0.id, at: scenarios[$0.id]) }
            + plan.drills.flatMap { check($0.id, at: LintContext.drills[$0.id]) }
            + plan.communications.channels.flatMap { check($0.id, at: root["communications"]["channels"][$0.id]) }
            + plan.communications.contacts.flatMap { check($0.id, at: root["communications"]["contacts"][$0.id]) }
            + context.runbooks.flatMap(\.steps).flatMap { check($0.step.id, at: $0.path["id"], mayHaveDots: false) }
            + plan.regions.flatMap(endpoints)
    }

    private func endpoints(of region: PlannedRegion) -> [Finding] {
        region.endpoints.keys.sorted().flatMap { name in
            check(StepID(name), at: PlanPath.root["regions"][region.id]["endpoints"][name], mayHaveDots: false)
        }
    }

    private func check(_ name: some Identifier, at path: PlanPath, mayHaveDots: Bool = true) -> [Finding] {
        guard name.isWellFormed, mayHaveDots || !name.rawValue.contains(".") else {
            let dot = mayHaveDots ? ", . " : " "
            let message =
                "the name \"\(name)\" must be 1 to 63 letters, digits, -, _\(dot)and begin with a letter or digit"
            return [Finding(.error, .badName, at: path, message)]
        }
        return []
    }
}

/// Names must be unique within a kind.
struct DuplicateRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let plan = context.plan
        let steps = context.runbooks.flatMap { runbook in
            duplicates(runbook.steps.map { ($0.step.id.rawValue, $0.path["id"]) }, noun: "step")
        }
        return steps
            + duplicates(plan.regions.map { ($0.id.rawValue, PlanPath.root["regions"][$0.id]) }, noun: "region")
            + duplicates(plan.checks.map { ($0.id.rawValue, LintContext.checks[$0.id]) }, noun: "check")
            + duplicates(plan.dns.map { ($0.id.rawValue, LintContext.dns[$0.id]) }, noun: "DNS group")
            + duplicates(context.runbooks.map { ($0.scenario.id.rawValue, $0.path) }, noun: "scenario")
            + duplicates(plan.drills.map { ($0.id.rawValue, LintContext.drills[$0.id]) }, noun: "drill")
    }

    private func duplicates(_ names: [(name: String, path: PlanPath)], noun: String) -> [Finding] {
        var seen: Set<String> = []
        return names.compactMap { name, path in
            guard !seen.insert(name).inserted else { return nil }
            return Finding(
                .error,
                .duplicateID,
                at: path,
                "the \(noun) \(name) is there twice; rename one"
            )
        }
    }
}

/// Every name that a plan refers to must exist.
struct ReferenceRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.uses.flatMap { parameters(of: $0, context) } + context.runbooks.flatMap { checks(of: $0, context) }
            + context.runbooks.flatMap(needs) + context.plan.dns.flatMap { values(of: $0, context) }
    }

    private func parameters(of use: LintUse, _ context: LintContext) -> [Finding] {
        use.sortedParameters.compactMap { name, value, path in
            guard let type = use.entry?.parameter(name)?.type, case .text(let text) = value, !text.contains("{{") else {
                return nil
            }
            return finding(type, named: text, at: path, context.plan)
        }
    }

    private func finding(_ type: ParameterType, named name: String, at path: PlanPath, _ plan: Plan) -> Finding? {
        switch type {
        case .region:
            let names = plan.regions.map(\.id.rawValue)
            return finding(.unknownRegion, "region", name, among: names, at: path)
        case .dnsGroup:
            return finding(.unknownRecord, "record", name, among: plan.dns.map(\.id.rawValue), at: path)
        case .channel:
            let names = plan.communications.channels.map(\.id.rawValue)
            return finding(.unknownChannel, "channel", name, among: names, at: path)
        case .text, .url, .host, .address, .zone, .domain, .email, .file, .duration, .time, .flag, .number, .decimal,
            .choice,
            .list, .settings, .either, .agents:
            return nil
        }
    }

    private func checks(of runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        let path = runbook.path["when"]["checks"]
        let names = context.plan.checks.map(\.id.rawValue)
        return runbook.scenario.when.checks.enumerated().compactMap { index, check in
            finding(.unknownCheck, "check", check.rawValue, among: names, at: path[index])
        }
    }

    private func needs(of runbook: LintRunbook) -> [Finding] {
        runbook.steps.flatMap { step, path in
            step.needs.enumerated().compactMap { index, need -> Finding? in
                guard runbook.step(need) == nil else { return nil }
                let message: String = "unknown step \"\(need)\"; \(runbook.remedy(forUnknown: need, near: step.id))"
                return Finding(.error, .unknownStep, at: path["needs"][index], message)
            }
        }
    }

    private func values(of group: DNSGroup, _ context: LintContext) -> [Finding] {
        let names = context.plan.regions.map(\.id.rawValue)
        return group.records.enumerated().flatMap { index, record in
            record.values.keys.sorted().compactMap { region in
                let path = LintContext.dns[group.id]["records"][index]["values"][region]
                return finding(.unknownRegion, "region", region.rawValue, among: names, at: path)
            }
        }
    }

    private func finding(
        _ code: FindingCode,
        _ noun: String,
        _ name: String,
        among names: [String],
        at path: PlanPath
    ) -> Finding? {
        names.contains(name) ? nil : .unknown(code, noun, name, among: names, at: path)
    }
}

extension Finding {
    /// The finding for an unknown name.
    static func unknown(
        _ code: FindingCode,
        _ noun: String,
        _ name: String,
        among names: [String],
        at path: PlanPath
    ) -> Finding {
        let remedy = names.isEmpty ? "the plan has none" : name.remedy(among: names)
        return Finding(.error, code, at: path, "unknown \(noun) \"\(name)\"; \(remedy)")
    }
}
