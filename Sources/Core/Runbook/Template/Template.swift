import Domain

/// A string with placeholders. `{{path}}` looks up one value and does nothing else.
package struct Template: Hashable, Sendable {
    package enum Part: Hashable, Sendable {
        case literal(String)
        case value(TemplatePath)
    }

    package let parts: [Part]

    /// - Throws: ``TemplateError`` if braces are not closed or a path does not exist.
    package init(_ text: String) throws(TemplateError) {
        var parts: [Part] = []
        var rest = Substring(text)
        while let opening = rest.firstPair(of: "{") {
            if opening.lowerBound > rest.startIndex { parts.append(.literal(String(rest[..<opening.lowerBound]))) }
            let inside = rest[opening.upperBound...]
            guard let closing = inside.firstPair(of: "}") else {
                throw TemplateError("{{\(inside) is not closed; write }} after it")
            }
            let content: Substring = inside[..<closing.lowerBound].trimmed
            parts.append(content == Self.quotedBraces ? .literal("{{") : .value(try TemplatePath(content)))
            rest = inside[closing.upperBound...]
        }
        if !rest.isEmpty { parts.append(.literal(String(rest))) }
        self.parts = parts
    }

    /// The template that renders as exactly this text.
    package static func escaping(_ text: String) -> String { text.replacing("{{", with: "{{\(quotedBraces)}}") }

    /// The text for a reader, with each placeholder described. Other braces stay, such as those of `docker --format`.
    package static func describing(_ text: String, by description: (TemplatePath) -> String) -> String {
        text.replacing(/\{\{( *"\{\{" *|[^{}]*)\}\}/) { match -> String in
            let content: Substring = match.1.trimmed
            if content == quotedBraces { return "{{" }
            guard let path = try? TemplatePath(content) else { return String(match.0) }
            return description(path)
        }
    }

    /// As in Go's templates, `{{"{{"}}` stands for two opening braces.
    private static let quotedBraces: String = #""{{""#

    /// What it looks up, in order.
    package var paths: [TemplatePath] {
        parts.compactMap { part in
            switch part {
            case .literal: nil
            case .value(let path): path
            }
        }
    }

    /// The one value that the whole text is, if it is nothing else.
    package var onlyPath: TemplatePath? { parts.count == 1 ? paths.first : nil }

    /// The text with every placeholder filled in.
    package func rendered(in scope: TemplateScope) throws(TemplateError) -> String {
        var text = ""
        for part in parts {
            switch part {
            case .literal(let literal): text += literal
            case .value(let path): text += try scope.value(of: path)
            }
        }
        return text
    }
}

extension Parameter {
    /// The value with every text in it, at any depth, filled in. Names in tables stay as they are.
    package func rendered(in scope: TemplateScope) throws(TemplateError) -> Parameter {
        try mapTexts { (text: String) throws(TemplateError) in try Template(text).rendered(in: scope) }
    }
}

extension Parameters {
    /// Each value with every text in it filled in.
    package func rendered(in scope: TemplateScope) throws(TemplateError) -> Parameters {
        var rendered: Parameters = [:]
        for (name, value) in self { rendered[name] = try value.rendered(in: scope) }
        return rendered
    }
}

extension Action {
    /// The action with its parameters filled in.
    package func rendered(in scope: TemplateScope) throws(TemplateError) -> Action {
        Action(uses: uses, with: try with.filter { !isLeftOut($0, $1, in: scope) }.rendered(in: scope))
    }

    /// An optional parameter that comes from a skipped step is left out.
    private func isLeftOut(_ name: String, _ value: Parameter, in scope: TemplateScope) -> Bool {
        guard let text = value.scalarText, case .output(let step, _)? = (try? Template(text))?.onlyPath,
            uses.kind?.entry.parameter(name)?.isRequired == false
        else { return false }
        return scope.endings[step] == .skipped
    }
}

extension Substring {
    fileprivate var trimmed: Substring {
        let start = drop { $0 == " " }
        guard let end = start.lastIndex(where: { $0 != " " }) else { return start }
        return start[...end]
    }

    /// The first place where the character stands twice in a row.
    fileprivate func firstPair(of character: Character) -> Range<Index>? {
        indices.first { self[$0] == character && self[index(after: $0)...].first == character }
            .map { $0..<index($0, offsetBy: 2) }
    }
}

/// Why a text with `{{…}}` cannot be read or filled in.
package struct TemplateError: Error, Hashable, Sendable, CustomStringConvertible {
    /// One line: what is wrong and how to fix it.
    package let message: String

    package init(_ message: String) {
        self.message = message
    }

    package var description: String { message }
}
