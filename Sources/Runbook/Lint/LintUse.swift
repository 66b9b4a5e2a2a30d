import Domain

/// One `uses:` with its `with:`, wherever it stands in the plan.
struct LintUse: Sendable {
    /// Which templates its parameters may contain.
    enum Templates: Sendable {
        case none
        case check
        /// In a step, which comes after these and all that they need.
        case step(LintRunbook, after: [StepID])
    }

    let noun: String
    let name: String
    let kind: (any Kind)?
    /// `nil` if there is no such kind.
    let entry: CatalogEntry?
    let knownNames: [String]
    let parameters: Parameters
    let path: PlanPath
    let templates: Templates

    init<SomeKind: Kind>(
        _ use: Use<SomeKind>,
        _ parameters: Parameters,
        at path: PlanPath,
        templates: Templates
    ) {
        noun = SomeKind.noun
        name = use.name
        kind = use.kind
        entry = use.kind?.entry
        knownNames = SomeKind.knownNames
        self.parameters = parameters
        self.path = path
        self.templates = templates
    }

    /// Its parameters in a fixed order.
    var sortedParameters: [(name: String, value: Parameter, path: PlanPath)] {
        parameters.sorted { $0.key < $1.key }.map { ($0.key, $0.value, path["with"][$0.key]) }
    }

    /// Every text in its parameters, at any depth, in a fixed order.
    var texts: [(text: String, path: PlanPath)] {
        sortedParameters.flatMap { Self.texts(in: $0.value, at: $0.path) }
    }

    private static func texts(in value: Parameter, at path: PlanPath) -> [(text: String, path: PlanPath)] {
        switch value {
        case .text(let text): [(text, path)]
        case .list(let items): items.enumerated().flatMap { texts(in: $1, at: path[$0]) }
        case .table(let table): table.sorted { $0.key < $1.key }.flatMap { texts(in: $0.value, at: path[$0.key]) }
        case .number, .flag, .nothing: []
        }
    }
}

extension Parameters {
    /// The text of a parameter that is one.
    func text(_ name: String) -> String? {
        if case .text(let text) = self[name] { text } else { nil }
    }

    /// The text of a parameter if it is one value looked up and nothing else, for example `{{target}}`.
    func path(_ name: String) -> TemplatePath? {
        text(name).flatMap { try? Template($0) }?.onlyPath
    }
}
