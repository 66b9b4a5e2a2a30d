import Domain

extension FindingCode {
    package static let unknownKind: FindingCode = "unknown-kind"
    package static let missingParameter: FindingCode = "missing-parameter"
    package static let unknownParameter: FindingCode = "unknown-parameter"
    package static let wrongParameter: FindingCode = "wrong-parameter"
    package static let inertParameter: FindingCode = "inert-parameter"
    package static let wrongEndpoint: FindingCode = "wrong-endpoint"
}

/// Every `uses:` must name something that exists.
struct KindRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.uses.filter { $0.entry == nil }.map { use in
            if use.noun == StepKind.noun, let advice = context.advice(onInlineCommand: use.name) {
                return Finding(.error, .unknownKind, at: use.path["uses"], advice)
            }
            return .unknown(.unknownKind, "kind of \(use.noun)", use.name, among: use.knownNames, at: use.path["uses"])
        }
    }
}

extension LintContext {
    /// Where commands belong, if the word is one with which CI systems introduce them.
    fileprivate func advice(onInlineCommand word: String) -> String? {
        guard ["bash", "command", "exec", "run", "script", "shell", "ssh"].contains(word) else { return nil }
        return
            "a plan contains no commands; define a hook in \(agentFile("agent.yaml")), and write uses: hook, with: {hook: NAME}"
    }
}

/// The parameters of everything must be those that its kind describes.
struct ParameterRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.uses.flatMap { use in
            use.entry.map { missing(in: use, $0) + unsuitable(in: use, $0, context) } ?? []
        }
    }

    private func missing(in use: LintUse, _ entry: CatalogEntry) -> [Finding] {
        let path = use.path["with"]
        let absent = entry.parameters.filter { use.parameters[$0.name] == nil }
        let unknown = use.parameters.keys.filter { entry.parameter($0) == nil }
        let misspelt = Set(unknown.compactMap { $0.likelyName(among: absent.map(\.name)) })
        let required = absent.filter { $0.isRequired && !misspelt.contains($0.name) }.map { parameter in
            let message = "\(use.name) needs \(parameter.name) (\(parameter.meaning)); add \(parameter.type.text)"
            return Finding(.error, .missingParameter, at: path, message)
        }
        return required + choice(in: use, entry)
    }

    private func choice(in use: LintUse, _ entry: CatalogEntry) -> [Finding] {
        guard !entry.alternatives.isEmpty else { return [] }
        let begun = entry.alternatives.filter { names in names.contains { use.parameters[$0] != nil } }
        guard begun.count != 1 || begun.contains(where: { names in names.contains { use.parameters[$0] == nil } })
        else {
            return []
        }
        let choices = entry.alternatives.map { $0.joined(separator: " and ") }.joined(separator: ", or ")
        let message = "\(use.name) needs either \(choices); write one of these, not both"
        return [Finding(.error, .missingParameter, at: use.path["with"], message)]
    }

    private func unsuitable(in use: LintUse, _ entry: CatalogEntry, _ context: LintContext) -> [Finding] {
        use.sortedParameters.compactMap { name, value, path in
            guard let parameter = entry.parameter(name) else {
                let advice: String? = use.name == AgentStep.hook.name ? context.advice(onInlineCommand: name) : nil
                let remedy = advice ?? name.remedy(among: entry.parameters.map(\.name))
                let message = "\(use.name) has no parameter \"\(name)\"; \(remedy)"
                return Finding(.error, .unknownParameter, at: path, message)
            }
            guard !parameter.type.accepts(value) else { return nil }
            let advice = parameter.type.advice(instead: value.scalarText ?? "").map { "; \($0)" } ?? ""
            let message = "\(name) (\(parameter.meaning)) must be \(parameter.type.text)\(advice)"
            return Finding(.error, .wrongParameter, at: path, message)
        }
    }
}

/// Some parameters apply only together with others. Alone, they would promise something that nothing does.
struct InertParameterRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.uses.flatMap { use in
            use.sortedParameters.compactMap { name, value, path -> Finding? in
                guard use.entry?.parameter(name) != nil, value != .flag(false),
                    let need = unmetNeed(of: name, in: use, context.plan)
                else { return nil }
                return Finding(.error, .inertParameter, at: path, "\(name) applies only \(need); remove it")
            }
        }
    }

    private func unmetNeed(of name: String, in use: LintUse, _ plan: Plan) -> String? {
        let given: Parameters = use.parameters
        switch name {
        case "hang_timeout" where given[CheckKind.superviseParameter] == nil: return "with supervise"
        case "at_least" where given["promotion_token"] != nil: return "without promotion_token"
        case "url" where use.name == ChannelKind.slack.rawValue && given["token_file"] == nil: return "with token_file"
        case "trust_file", "certificate_days_left":
            return given.text("url")?.lowercased().hasPrefix("http://") == true ? "to an https URL" : nil
        case "ends":
            let channel: Channel? = plan.communications.channels.first { $0.id.rawValue == given.text("channel") }
            return (channel?.uses.kind ?? .statusPage) == .statusPage ? nil : "to a statuspage channel"
        case _: return nil
        }
    }
}

extension ParameterType {
    /// A suggested replacement for an invalid value, if there is one.
    fileprivate func advice(instead text: String) -> String? {
        if self == .domain { return WebAddress(text).map { "write \($0.host)" } }
        guard self == .url, text.utf8.contains(where: { $0 > 0x7F }) else { return nil }
        return "write letters outside ASCII as DNS has them: xn--… (`idn NAME` prints it)"
    }
}

/// What a parameter becomes with the endpoints of each region must suit it: `https://{{target.endpoints.web}}` needs a host name there,
/// not a URL.
struct EndpointRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        // One endpoint may be used many times.
        var endpoints: [PlanPath: Finding] = [:]
        let others = context.uses.flatMap { findings(of: $0, context) }.filter { finding in
            guard finding.path.parts.first == .name("regions") else { return true }
            endpoints[finding.path] = endpoints[finding.path] ?? finding
            return false
        }
        return endpoints.values.sorted { $0.message < $1.message } + others
    }

    private func findings(of use: LintUse, _ context: LintContext) -> [Finding] {
        use.sortedParameters.flatMap { name, value, path -> [Finding] in
            guard let type = use.entry?.parameter(name)?.type, type.accepts(value) else { return [] }
            return context.servingRegions.compactMap { region in
                // Without a scope, or with the output of a step, it is not known yet.
                guard let scope = use.scope(in: region, of: context.plan.application),
                    let known = try? value.rendered(in: scope), !type.accepts(known)
                else { return nil }
                if type == .url, let finding = wrongBeginning(of: value, in: region) { return finding }
                let message = """
                    becomes \(known.scalarText ?? "a list") in \(region.id), but must be \(type.text); \
                    correct it, or the endpoint under regions
                    """
                return Finding(.error, .wrongEndpoint, at: path, message)
            }
        }
    }

    /// If a URL begins with an endpoint that is not a URL, the mistake is in the endpoint.
    private func wrongBeginning(of value: Parameter, in region: PlannedRegion) -> Finding? {
        guard let name = value.scalarText?.prefixMatch(of: /\{\{\s*\w+\.endpoints\.([^\s}]+)\s*\}\}/)?.1,
            let endpoint = region.endpoints[String(name)], WebAddress(endpoint) == nil
        else { return nil }
        let path = PlanPath.root["regions"][region.id]["endpoints"][String(name)]
        let example = endpoint.contains("/") ? "http://10.1.0.5:8080" : "http://\(endpoint)"
        let message = "\(endpoint) is not a URL, but URLs of the plan begin with it; write one such as \(example)"
        return Finding(.error, .wrongEndpoint, at: path, message)
    }
}

extension LintUse {
    fileprivate func scope(in region: PlannedRegion, of application: ApplicationID) -> TemplateScope? {
        switch templates {
        case .none: nil
        case .check: TemplateScope(application: application, checkOf: region)
        case .step:
            TemplateScope(application: application, epoch: 1, execution: "", source: region, target: region)
        }
    }
}
