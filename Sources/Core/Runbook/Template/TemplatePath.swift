import Domain

/// What may appear between `{{` and `}}`, and in a condition: the name of one value.
package enum TemplatePath: Hashable, Sendable {
    /// Which region is meant.
    package enum Place: String, Hashable, Sendable, CaseIterable {
        /// The region that a check probes. In checks only.
        case region
        /// The region that a runbook recovers from. In steps only.
        case source
        /// The region that a runbook recovers to. In steps only.
        case target
    }

    /// How a step ended.
    package enum Ending: String, Hashable, Codable, Sendable, CaseIterable {
        case succeeded
        case failed
        case skipped
    }

    case application
    case epoch
    case execution
    /// The name of a region.
    case region(Place)
    /// `target.endpoints.NAME`.
    case endpoint(Place, String)
    /// `steps.ID.outputs.NAME`.
    case output(StepID, String)
    /// `steps.ID.failed`: the text `true` or `false`.
    case ending(StepID, Ending)
    /// `inputs.NAME`.
    case input(String)

    package init(_ text: some StringProtocol) throws(TemplateError) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false).map { String($0) }
        guard parts.allSatisfy({ !$0.isEmpty }), let path = Self.path(of: parts) else {
            let remedy = Self.suggestion(for: parts) ?? "write one of \(Self.known)"
            throw TemplateError("unknown value {{\(text)}}; \(remedy)")
        }
        self = path
    }

    private static func path(of parts: [String]) -> TemplatePath? {
        switch (parts[0], parts.count) {
        case ("application", 1): .application
        case ("epoch", 1): .epoch
        case ("execution", 1): .execution
        case (let name, 1): Place(rawValue: name).map { .region($0) }
        case ("inputs", 2): .input(parts[1])
        case ("steps", 3): Ending(rawValue: parts[2]).map { .ending(StepID(parts[1]), $0) }
        case ("steps", 4): parts[2] == "outputs" ? .output(StepID(parts[1]), parts[3]) : nil
        case (let name, 3): parts[1] == "endpoints" ? Place(rawValue: name).map { .endpoint($0, parts[2]) } : nil
        case (_, _): nil
        }
    }

    /// A question with the path that was probably meant, if only words of this language are misspelt.
    private static func suggestion(for parts: [String]) -> String? {
        var parts = parts
        func correct(_ index: Int, among words: [String]) {
            guard parts.indices.contains(index), !words.contains(parts[index]) else { return }
            let similar = words.first { $0.hasPrefix(parts[index].prefix(2)) && parts[index].count > 2 }
            parts[index] = parts[index].likelyName(among: words) ?? similar ?? parts[index]
        }
        correct(0, among: ["application", "epoch", "execution", "steps", "inputs"] + Place.allCases.map(\.rawValue))
        if parts.first == "steps" {
            correct(2, among: ["outputs"] + Ending.allCases.map(\.rawValue))
        } else if parts.first != "inputs" {
            correct(1, among: ["endpoints"])
        }
        return parts.contains("") ? nil : path(of: parts).map { "did you mean {{\($0)}}?" }
    }

    private static let known = """
        application, epoch, execution, source, target (or region in a check), each of these three with .endpoints.NAME, \
        inputs.NAME, steps.ID.outputs.NAME, steps.ID.succeeded, steps.ID.failed or steps.ID.skipped
        """
}

extension TemplatePath: CustomStringConvertible {
    package var description: String {
        switch self {
        case .application: "application"
        case .epoch: "epoch"
        case .execution: "execution"
        case .region(let place): place.rawValue
        case .endpoint(let place, let name): "\(place.rawValue).endpoints.\(name)"
        case .output(let step, let name): "steps.\(step).outputs.\(name)"
        case .ending(let step, let ending): "steps.\(step).\(ending.rawValue)"
        case .input(let name): "inputs.\(name)"
        }
    }
}

/// The values that templates and conditions can look up, at one place of a plan.
package struct TemplateScope: Hashable, Sendable {
    private let application: ApplicationID
    private var epoch: Epoch?
    private var execution: ExecutionID?
    private var regions: [TemplatePath.Place: PlannedRegion]
    /// The outputs of finished steps.
    package var outputs: [StepID: [String: String]]
    /// How finished steps ended.
    package var endings: [StepID: TemplatePath.Ending]
    package var inputs: [String: String] = [:]

    /// For a check that probes a region.
    package init(application: ApplicationID, checkOf region: PlannedRegion) {
        self.application = application
        epoch = nil
        execution = nil
        regions = [.region: region]
        outputs = [:]
        endings = [:]
    }

    /// For a step of an execution.
    package init(
        application: ApplicationID,
        epoch: Epoch,
        execution: ExecutionID,
        source: PlannedRegion,
        target: PlannedRegion,
        outputs: [StepID: [String: String]] = [:],
        endings: [StepID: TemplatePath.Ending] = [:]
    ) {
        self.application = application
        self.epoch = epoch
        self.execution = execution
        regions = [.source: source, .target: target]
        self.outputs = outputs
        self.endings = endings
    }

    /// The value as text.
    ///
    /// - Throws: ``TemplateError`` naming the path, if it has no value here.
    package func value(of path: TemplatePath) throws(TemplateError) -> String {
        guard let value = valueIfAny(of: path) else {
            throw TemplateError("{{\(path)}} has no value here: \(absence(of: path))")
        }
        return value
    }

    /// The value as text; `nil` if it has none here.
    func valueIfAny(of path: TemplatePath) -> String? {
        switch path {
        case .application: application.rawValue
        case .epoch: epoch?.description
        case .execution: execution?.rawValue
        case .region(let place): regions[place]?.id.rawValue
        case .endpoint(let place, let name): regions[place]?.endpoints[name]?.filled(with: outputs)
        case .output(let step, let name): outputs[step]?[name]
        case .ending(let step, let ending): endings[step] == ending ? "true" : "false"
        case .input(let name): inputs[name]
        }
    }

    private func absence(of path: TemplatePath) -> String {
        switch path {
        case .application, .ending: "it always has one"
        case .epoch, .execution: "it is known in steps only"
        case .region(let place): Self.absence(of: place)
        case .endpoint(let place, let name) where regions[place]?.endpoints[name] != nil:
            "the step that builds it has given no output"
        case .endpoint(let place, let name):
            regions[place].map { "region \($0.id) has no endpoint \(name); add it under regions.\($0.id).endpoints" }
                ?? Self.absence(of: place)
        case .output(let step, let name): "step \(step) has given no output \(name)"
        case .input(let name): "the input \(name) was not given"
        }
    }

    private static func absence(of place: TemplatePath.Place) -> String {
        switch place {
        case .region: "it is known in checks only; write target or source"
        case .source, .target: "it is known in steps only; write region"
        }
    }
}
