import Domain
import Runbook

/// A runbook's steps as a chart, with each step to the right of its dependencies.
struct StepChart: Hashable, Sendable {
    private struct Box: Hashable, Sendable {
        let name: String
        let column: Int
        let row: Int
    }

    private let boxes: [Box]
    /// Indices into `boxes`. Transitively implied dependencies are omitted.
    private let arrows: [Arrow]

    private struct Arrow: Hashable, Sendable {
        let from: Int
        let to: Int
    }

    /// - Parameter steps: without cycles.
    init(_ steps: [Step]) {
        let graph = StepGraph(steps)
        let places = Dictionary(zip(steps.map(\.id), steps.indices), uniquingKeysWith: { first, _ in first })
        let sorted = graph.sorted.compactMap { places[$0] }.map { steps[$0] }
        var columns: [StepID: Int] = [:]
        for step in sorted { columns[step.id] = (step.needs.compactMap { columns[$0] }.max() ?? -1) + 1 }
        // Place each step next to its first dependant, because short arrows cross no boxes.
        var latest: [StepID: Int] = [:]
        for step in sorted.reversed() {
            let column = latest[step.id] ?? columns[step.id] ?? 0
            columns[step.id] = column
            for need in step.needs { latest[need] = min(latest[need] ?? column, column - 1) }
        }
        var heights: [Int: Int] = [:]
        boxes = steps.map { step in
            let column = columns[step.id] ?? 0
            defer { heights[column, default: 0] += 1 }
            return Box(name: step.id.rawValue, column: column, row: heights[column] ?? 0)
        }
        arrows = steps.enumerated().flatMap { index, step in
            let implied = step.needs.count > 1 ? graph.upstream(of: step.needs) : []
            return step.needs.filter { !implied.contains($0) }.compactMap { places[$0] }
                .map { Arrow(from: $0, to: index) }
        }
    }

    /// For Mermaid, which many viewers of Markdown have.
    var mermaid: String {
        "flowchart LR\n" + boxes.enumerated().map { "  s\($0)[\"\($1.name)\"]\n" }.joined()
            + arrows.map { "  s\($0.from) --> s\($0.to)\n" }.joined()
    }

    var svg: String {
        let columns = Dictionary(grouping: boxes, by: \.column)
        let widths = (0..<columns.count).map { column in
            (columns[column]?.map(\.name.count).max() ?? 0) * Self.letter + 2 * Self.margin
        }
        let lefts = widths.indices.map { column in widths[..<column].reduce(column * Self.gap, +) }
        let width = (lefts.last ?? 0) + (widths.last ?? 0)
        let height = (columns.values.map(\.count).max() ?? 0) * Self.line - Self.line + Self.height
        func middle(_ box: Box) -> Int { box.row * Self.line + Self.height / 2 }
        let lines = arrows.map { arrow in
            let (from, to) = (boxes[arrow.from], boxes[arrow.to])
            let (x, end) = (lefts[from.column] + widths[from.column], lefts[to.column])
            let bend = "\(x + Self.gap / 2),\(middle(from)) \(end - Self.gap / 2),\(middle(to))"
            return "<path d=\"M\(x),\(middle(from)) C\(bend) \(end),\(middle(to))\"/>\n"
        }
        let shapes = boxes.map { box in
            let (left, top) = (lefts[box.column], box.row * Self.line)
            return """
                <rect x="\(left)" y="\(top)" width="\(widths[box.column])" height="\(Self.height)" rx="6"/>\
                <text x="\(left + Self.margin)" y="\(middle(box) + 5)" fill="currentColor" stroke="none">\
                \(Document.inHTML(box.name))</text>

                """
        }
        return """
            <svg viewBox="-1 -1 \(width + 2) \(height + 2)" width="\(width + 2)" role="img" aria-label="The order of the steps" \
            fill="none" stroke="currentColor" font-family="monospace" font-size="14">
            \((lines + shapes).joined())</svg>
            """
    }

    /// In pixels, for a monospaced font.
    private static let letter = 9
    private static let margin = 10
    private static let gap = 36
    private static let height = 30
    private static let line = 42
}
