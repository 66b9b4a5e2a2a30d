import Domain

/// Reads the text of a plan.
package protocol PlanParser: Sendable {
    /// Reads the text. It reports all syntax errors at once, and does not judge the content of the plan.
    ///
    /// - Parameters:
    ///   - text: the YAML.
    ///   - fileName: the name of the text in the findings.
    /// - Returns: the plan, or the findings that prevent one.
    func parse(text: String, fileName: String) -> PlanReading
}

/// The result of reading a plan's text.
package struct PlanReading: Sendable {
    /// The plan, normalised; `nil` if a finding is an error.
    package var plan: Plan?
    /// Sorted by place.
    package var findings: [LocatedFinding]
    /// The places of the plan's parts in the text.
    package var places: PlanPlaces

    package init(plan: Plan?, findings: [LocatedFinding], places: PlanPlaces) {
        self.plan = plan
        self.findings = findings
        self.places = places
    }

    /// The findings with their places in the text, most severe first and then from the top.
    package func locate(_ findings: [Finding]) -> [LocatedFinding] {
        let texts = findings.map { (finding: $0, place: places.inText($0.path)) }
        // An implicitly added step may have inherited another step's mistake.
        let own = Set(texts.filter { !$0.place.isAdded }.map(\.finding.message))
        return texts.filter { !$0.place.isAdded || !own.contains($0.finding.message) }.map { finding, place in
            var located = LocatedFinding(finding, at: places.place(of: finding.path), in: places)
            located.finding.path = place.path
            return located
        }.sorted()
    }
}

/// A finding and where in the plan's text it is.
package struct LocatedFinding: Hashable, Comparable, Sendable, CustomStringConvertible {
    package var finding: Finding
    package var fileName: String
    package var place: TextPlace
    /// Its path for display: `scenarios.region-failure.runbook[deploy]`.
    package var subject: PlanPath

    package init(_ finding: Finding, at place: TextPlace, in places: PlanPlaces) {
        self.finding = finding
        self.fileName = places.fileName
        self.place = place
        subject = places.named(finding.path)
    }

    /// Most severe first, then from the top.
    package static func < (left: LocatedFinding, right: LocatedFinding) -> Bool {
        (left.finding.severity, left.place, left.finding.message) < (
            right.finding.severity, right.place, right.finding.message
        )
    }

    /// The form that compilers use and editors understand: `file:line:column: error: path: problem; fix [code]`.
    package var description: String {
        "\(fileName):\(place): \(finding.severity.rawValue): \(message) [\(finding.code)]"
    }

    /// The problem, prefixed with its path.
    package var message: String { subject == .root ? finding.message : "\(subject): \(finding.message)" }
}

/// A place in a text. Line and column are counted from 1, columns in Unicode scalars.
package struct TextPlace: Hashable, Comparable, Sendable, CustomStringConvertible {
    package var line: Int
    package var column: Int

    package init(line: Int, column: Int) {
        self.line = line
        self.column = column
    }

    /// Where a text begins.
    package static let start = TextPlace(line: 1, column: 1)

    package static func < (left: TextPlace, right: TextPlace) -> Bool {
        (left.line, left.column) < (right.line, right.column)
    }

    package var description: String { "\(line):\(column)" }
}

extension PlanPath {
    fileprivate func isBelow(_ other: PlanPath) -> Bool {
        parts.count > other.parts.count && parts.starts(with: other.parts)
    }
}

/// The places of a plan's parts in the text it was read from.
package struct PlanPlaces: Sendable {
    package var fileName: String
    private var places: [PlanPath: TextPlace] = [:]
    private var names: [PlanPath: String] = [:]
    private var additions: [PlanPath: Int] = [:]

    package init(fileName: String) { self.fileName = fileName }

    package mutating func set(_ path: PlanPath, at place: TextPlace) { places[path] = place }

    /// Records the display name of a list item.
    package mutating func setName(_ name: String?, of path: PlanPath) { names[path] = name }

    /// Forgets everything below the path, before it is set again.
    package mutating func removeAll(below path: PlanPath) {
        places = places.filter { !$0.key.isBelow(path) }
        names = names.filter { !$0.key.isBelow(path) }
    }

    /// Records that the list at this path has an item that is not in the text.
    package mutating func setAddition(at index: Int, to list: PlanPath) { additions[list] = index }

    /// The path with indices as in the source text, not counting added items. A path inside an added item maps to its
    /// list.
    package func inText(_ path: PlanPath) -> (path: PlanPath, isAdded: Bool) {
        var written = PlanPath()
        for part in path.parts {
            guard case .index(let index) = part, let added = additions[written], index >= added else {
                written.parts.append(part)
                continue
            }
            guard index > added else { return (written, true) }
            written.parts.append(.index(index - 1))
        }
        return (written, false)
    }

    /// The path for display: as in the text, with the names of items instead of their numbers.
    package func named(_ path: PlanPath) -> PlanPath {
        var named = inText(path).path
        for index in named.parts.indices {
            guard let name = names[PlanPath(Array(path.parts[...index]))] else { continue }
            named.parts[index] = .item(name)
        }
        return named
    }

    /// The place of the named part; `nil` if the text does not have it.
    package subscript(path: PlanPath) -> TextPlace? { places[path] }

    /// The place of the named part, or of the nearest surrounding one in the text.
    package func place(of path: PlanPath) -> TextPlace {
        var path: PlanPath? = path
        while let present = path {
            if let place = self[present] { return place }
            path = present.parent
        }
        return .start
    }
}
