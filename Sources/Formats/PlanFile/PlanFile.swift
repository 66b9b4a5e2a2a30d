import Domain
import Ports
import YAML

/// Plans as YAML files.
package struct PlanFile: PlanParser {
    package init() {}

    package func parse(text: String, fileName: String) -> PlanReading { Self.read(text: text, fileName: fileName) }

    /// Reads a plan: every unknown key, wrong type and bad value is found at once, and defaults are filled in. What the plan
    /// says is judged by ``Lint``, whose findings ``PlanReading/locate(_:)`` finds in the text.
    package static func read(text: String, fileName: String) -> PlanReading {
        read(text: text, fileName: fileName) { $0.tree }
    }

    /// The places in a plan's commands file that may not mean what their author thinks.
    package static func warnings(inCommands text: String, fileName: String) -> [LocatedFinding] {
        located((try? Tree.document(in: text, rules: .configuration))?.warnings ?? [], in: fileName)
    }

    private static func located(_ warnings: [YAMLSyntaxError], in fileName: String) -> [LocatedFinding] {
        let places = PlanPlaces(fileName: fileName)
        return warnings.map {
            LocatedFinding(Finding(.warning, .ambiguousYAML, at: .root, $0.message), at: $0.place, in: places)
        }
    }

    /// Reads a plan of which some parts may have to be completed before.
    static func read(text: String, fileName: String, complete: (PlanPart) -> Tree) -> PlanReading {
        let reader = PlanReader(fileName: fileName)
        do {
            guard let (tree, warnings) = try Tree.document(in: text, rules: .strict) else {
                reader.refuse(.yamlSyntax, at: .root, .start, "the plan is empty; begin it with version: 1")
                return PlanReading(plan: nil, findings: reader.findings, places: reader.places)
            }
            let plan = reader.plan(complete(PlanPart(tree: tree, path: .root, reader: reader)))
            let findings = reader.findings.sorted()
            return PlanReading(
                plan: findings.isEmpty ? plan : nil,
                findings: findings + located(warnings, in: fileName),
                places: reader.places
            )
        } catch {
            reader.refuse(FindingCode(error.kind), at: .root, error.place, error.message)
            return PlanReading(plan: nil, findings: reader.findings, places: reader.places)
        }
    }
}
