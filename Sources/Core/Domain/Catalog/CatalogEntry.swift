/// A closed set of things that a plan can name after `uses:`.
///
/// To add one, add an enum case and its entry in the same file. The compiler then flags the factory that does not
/// handle it yet.
package protocol Kind: RawRepresentable, CaseIterable, Hashable, Sendable where RawValue == String {
    /// What one of them is called in a message, for example `step`.
    static var noun: String { get }

    var entry: CatalogEntry { get }
}

extension Kind {
    /// The valid values of `uses:`.
    package static var knownNames: [String] { allCases.map(\.rawValue) }
}

/// A plan's `uses:` value, resolved once at parse time.
package struct Use<SomeKind: Kind>: Sendable {
    /// As the plan writes it.
    package let name: String
    /// `nil` if this version has no such kind. Lint refuses that, but a newer controller may have accepted the plan.
    package let kind: SomeKind?

    package init(_ name: String) {
        self.name = name
        kind = SomeKind(rawValue: name)
    }

    package init(_ kind: SomeKind) {
        name = kind.rawValue
        self.kind = kind
    }
}

extension Use: Hashable {
    package static func == (left: Self, right: Self) -> Bool { left.name == right.name }
    package func hash(into hasher: inout Hasher) { hasher.combine(name) }
}

extension Use: ExpressibleByStringLiteral, CustomStringConvertible, CustomDebugStringConvertible {
    package init(stringLiteral name: String) { self.init(name) }
    package var description: String { name }
    package var debugDescription: String { name.debugDescription }
}

// In JSON it is the name alone.
extension Use: Codable {
    package init(from decoder: any Decoder) throws { self.init(try decoder.singleValueContainer().decode(String.self)) }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(name)
    }
}

/// All that other code knows about one kind of step, check, DNS provider or channel.
package struct CatalogEntry: Sendable {
    /// A fact that depends on the parameters of the step.
    package typealias PerStep<Fact> = @Sendable (StepArguments) -> Fact

    /// Where a step may run before a planned move begins, because it leaves the active region as it is.
    package enum Preparation: Hashable, Sendable {
        case never
        case inTarget
        case anywhere
    }

    /// Where the names of its outputs come from.
    package enum Outputs: Hashable, Sendable {
        case none
        /// From the `outputs:` of the step itself.
        case namedByStep
    }

    /// A one-line message.
    package var meaning: String
    package var parameters: [ParameterDescription]
    /// Sets of parameters of which exactly one set must be given; empty where there is no choice.
    package var alternatives: [[String]]
    package var outputs: Outputs
    /// Whether it changes something outside Holdfast.
    package var actsOutside: Bool
    /// Whether the system it acts on rejects a stale epoch by itself (rule S3).
    package var isFenced: Bool
    /// The timeout of one attempt, unless the plan sets one.
    package var defaultTimeout: Duration
    /// Whether it determines where customers write, and so must wait until the source region is fenced.
    package var needsFence: Bool
    /// Whether a step with an unknown outcome may be retried without an operator's review, because a late first attempt
    /// is harmless alongside the second.
    package var isSafeToRepeat: Bool
    package var preparation: Preparation
    /// Whether it may connect to the application or its database, and so need a port that a fence closes.
    package var mayUseFencedPorts: Bool
    /// What agent.yaml must say about its resource, as a clause: `as a bucket of S3`.
    package var requirement: String?
    package var permissions: [AWSPermission]
    /// What one step does, in a sentence; `nil` where ``meaning`` says it all.
    package var summary: PerStep<String>?
    /// The arguments with which `holdfast-agent` does the same without a controller.
    package var agentArguments: PerStep<[String]>?
    /// What stays changed after the runbook. ``LastingChange/what`` follows the name of the step.
    package var lastingChange: PerStep<LastingChange>?

    package init(
        meaning: String,
        parameters: [ParameterDescription] = [],
        alternatives: [[String]] = [],
        outputs: Outputs = .none,
        actsOutside: Bool = false,
        isFenced: Bool = false,
        defaultTimeout: Duration = .seconds(60),
        needsFence: Bool = false,
        isSafeToRepeat: Bool = false,
        preparation: Preparation = .never,
        mayUseFencedPorts: Bool = false,
        requirement: String? = nil,
        permissions: [AWSPermission] = [],
        summary: PerStep<String>? = nil,
        agentArguments: PerStep<[String]>? = nil,
        lastingChange: PerStep<LastingChange>? = nil
    ) {
        self.meaning = meaning
        self.parameters = parameters
        self.alternatives = alternatives
        self.outputs = outputs
        self.actsOutside = actsOutside
        self.isFenced = isFenced
        self.defaultTimeout = defaultTimeout
        self.needsFence = needsFence
        self.isSafeToRepeat = isSafeToRepeat
        self.preparation = preparation
        self.mayUseFencedPorts = mayUseFencedPorts
        self.requirement = requirement
        self.permissions = permissions
        self.summary = summary
        self.agentArguments = agentArguments
        self.lastingChange = lastingChange
    }

    package func parameter(_ name: String) -> ParameterDescription? { parameters.first { $0.name == name } }

    /// Normalises the parameters: where a list is expected, a single value becomes a one-element list.
    package func completing(_ given: Parameters) -> Parameters {
        var complete = given
        for (name, value) in given {
            guard let type = parameter(name)?.type, !type.accepts(value), type.accepts(.list([value])) else { continue }
            complete[name] = .list([value])
        }
        return complete
    }
}

/// One parameter of a kind.
package struct ParameterDescription: Hashable, Sendable {
    package var name: String
    package var type: ParameterType
    package var isRequired: Bool
    /// A one-line message.
    package var meaning: String

    package static func required(_ name: String, _ type: ParameterType, _ meaning: String) -> ParameterDescription {
        ParameterDescription(name: name, type: type, isRequired: true, meaning: meaning)
    }

    package static func optional(_ name: String, _ type: ParameterType, _ meaning: String) -> ParameterDescription {
        ParameterDescription(name: name, type: type, isRequired: false, meaning: meaning)
    }
}

package indirect enum ParameterType: Hashable, Sendable {
    case text
    /// `http://…` or `https://…`.
    case url
    /// A host name or an address, with a port where it is not the default.
    case host
    /// An IP address without a port.
    case address
    /// The name of a DNS zone.
    case zone
    /// A customer-facing domain name; may begin with `*.`.
    case domain
    /// An e-mail address without a name.
    case email
    /// The absolute path of a file on every host that needs it.
    case file
    case duration
    /// In UTC, to the second.
    case time
    case flag
    case number(ClosedRange<Int>)
    case decimal
    /// One of a fixed set of strings.
    case choice([String])
    case list(ParameterType)
    /// A map of names to strings, numbers or flags, passed to a command as environment variables.
    case settings
    case either(ParameterType, ParameterType)

    /// The name of a resource in agent.yaml.
    case agents(AgentNoun)

    // References to names defined elsewhere in the plan.
    case region
    case dnsGroup
    case channel

    /// A human-readable description of the type.
    package var text: String {
        switch self {
        case .text: "a text"
        case .url: "a URL (http://… or https://…)"
        case .host: "a host name or address, optionally with :port"
        case .address: "an IP address"
        case .zone: "a domain name such as example.com"
        case .file: "the absolute path of a file"
        case .domain: "a domain name such as www.example.com"
        case .email: "an address such as on-call@example.com, without a name"
        case .duration: "a duration such as 2s"
        case .time: "a time such as 2026-12-20T02:00:00Z"
        case .flag: "true or false"
        case .number(let range): "a whole number from \(range.lowerBound) to \(range.upperBound)"
        case .decimal: "a number such as 0.5"
        case .choice(let words): (words.count > 1 ? "one of " : "") + words.joined(separator: ", ")
        case .list(let element): "a list, each item \(element.text)"
        case .settings: "a table of names (letters, digits, _) with a text, number or flag each"
        case .either(let first, let second): "\(first.text), or \(second.text)"
        case .agents(let noun): "the name that a \(noun.rawValue) has in agent.yaml, not a path or a command"
        case .region: "a region of the plan, {{target}} or {{source}}"
        case .dnsGroup: "a name under dns"
        case .channel: "a name under communications.channels"
        }
    }
}

extension ParameterType {
    /// Whether the value has this type. A string containing `{{…}}` is not resolved yet and is accepted wherever a
    /// string is.
    package func accepts(_ value: Parameter) -> Bool {
        switch (self, value) {
        case (.list(let element), .list(let items)): !items.isEmpty && items.allSatisfy { element.accepts($0) }
        case (.settings, .table(let table)): Self.areSettings(table)
        case (.either(let first, let second), _): first.accepts(value) || second.accepts(value)
        case (.flag, .flag): true
        case (.number(let range), .number(let number)): Int(exactly: number).map { range.contains($0) } ?? false
        case (.decimal, .number): true
        case (.text, _): value.scalarText != nil
        case (_, .text(let text)): text.contains("{{") ? isText : accepts(text)
        case (_, _): false
        }
    }

    private func accepts(_ text: String) -> Bool {
        switch self {
        case .text: true
        case .agents: HookName(text).isWellFormed
        case .region, .dnsGroup, .channel: !text.isEmpty
        case .url: WebAddress(text) != nil
        case .host: HostAndPort(text) != nil
        case .address: InternetAddress(text) != nil
        case .zone: HostName.isHostName(text)
        case .domain: HostName.isHostName(text.hasPrefix("*.") ? text.dropFirst(2) : text[...])
        case .email: EmailAddress.isOne(text)
        case .file: text.hasPrefix("/") && text.utf8.count > 1
        case .duration: Duration(text: text).map { $0 > .zero } ?? false
        case .time: Timestamp(written: text) != nil
        case .choice(let words): words.contains(text)
        case .flag, .number, .decimal, .list, .settings, .either: false
        }
    }

    /// Whether its values are written as strings, so a template is allowed.
    private var isText: Bool {
        switch self {
        case .flag, .number, .decimal, .list, .settings, .either: false
        case .text, .url, .host, .address, .zone, .domain, .email, .file, .duration, .time, .choice, .agents, .region,
            .dnsGroup, .channel:
            true
        }
    }

    /// Names that differ in case only would be one variable.
    private static func areSettings(_ table: Parameters) -> Bool {
        table.allSatisfy { isSettingName($0) && $1.scalarText != nil }
            && Set(table.keys.map { $0.uppercased() }).count == table.count
    }

    /// Whether the name is valid as part of an environment variable's name (POSIX.1-2017, 8.1).
    private static func isSettingName(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.allSatisfy { $0.isLetter || $0.isDigit || $0 == UInt8(ascii: "_") }
    }
}
