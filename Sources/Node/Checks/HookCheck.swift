import Driver
import Hooks
import Domain
import Host
import Synchronization

extension LocalCheckRunner {
    /// Runs a command of agent.yaml as a check, by the rules of monitoring plugins: exit code 0 is good, 1 good with a
    /// warning, 2 bad, and any other means that the check did not run
    /// (https://www.monitoring-plugins.org/doc/guidelines.html).
    func runHook(_ check: AssignedCheck) async -> Observation {
        guard let name = check.with["hook"]?.scalarText, let hook = definition(of: HookName(name)) else {
            return .notRun("agent.yaml on this host defines no hook \(check.with["hook"]?.scalarText ?? "")")
        }
        let variables: [String: String]
        switch self.variables(for: check, of: HookName(name)) {
        case .success(let all): variables = all
        case .failure(let refusal): return .notRun(refusal.message)
        }
        let start = ContinuousClock.now
        let output = PluginOutput()
        let limits = CommandLimits(
            timeout: min(check.timeout, hook.maxRun),
            starting: CommandLimits.slowStartTimeout
        )
        let process = HookProcess(hook.command, of: hook, with: variables, limits: limits)
        guard let end = await process.run(output: { output.append($0) }) else {
            return .notRun("the SSH connection ended without the command's result")
        }
        let took = ContinuousClock.now - start
        let (text, figures) = output.parsed
        let detail = text.isEmpty ? "" : ": \(text)"
        let (outcome, summary): (Observation.Outcome, String) =
            switch end {
            case .exited(0): (.passed, text.isEmpty ? "exit code 0" : text)
            case .exited(1): (.passed, "warning\(detail)")
            case .exited(2): (.failed, "critical\(detail)")
            case .timedOut: (.failed, "the command timed out and was killed\(detail)")
            case .exited, .signalled, .stopped, .notStarted, .leftBehind: (.notRun, "\(end.summary)\(detail)")
            }
        return Observation(outcome: outcome, summary: summary, took: took, figures: figures)
    }

    private func variables(for check: AssignedCheck, of hook: HookName) -> Result<[String: String], Refusal> {
        let own = [
            "HOLDFAST_APPLICATION": "\(check.application)", "HOLDFAST_CHECK": "\(check.check)",
            "HOLDFAST_REGION": "\(check.subject)",
        ]
        guard case .table(let parameters) = check.with["parameters"] ?? .table([:]) else {
            return .failure(Refusal(.malformed, "the parameters of hook \(hook) are not a table"))
        }
        return HookEnvironment.merge(parameters.mapValues { $0.scalarText ?? "" }, into: own, of: hook)
    }
}

/// What a monitoring plugin prints: a line for operators and, after a `|`, performance data
/// (https://www.monitoring-plugins.org/doc/guidelines.html, "Plugin Output").
final class PluginOutput: Sendable {
    private let bytes = Mutex<[UInt8]>([])

    /// Keeps the beginning of the output, which contains everything that counts.
    func append(_ piece: ArraySlice<UInt8>) {
        bytes.withLock { $0 += piece.prefix(Self.maxSize - $0.count) }
    }

    /// The first line without its performance data, and the figures of all lines.
    var parsed: (text: String, figures: [String: Double]) {
        let text = String(decoding: bytes.withLock { $0 }, as: UTF8.self)
        let lines = text.split(whereSeparator: \.isNewline).map { String($0).asShown }
        var figures: [String: Double] = [:]
        for data in lines.flatMap({ $0.fields(separatedBy: "|", maxSplits: 1).dropFirst() }) {
            Self.read(data[...], into: &figures)
        }
        let first = lines.first.map { $0.prefix(before: "|").trimmed } ?? ""
        return (String(first.prefix(Self.maxTextLength)), figures)
    }

    /// Reads `label=value[unit];…` or `'label with blanks'=value…`, separated by blanks. Units are dropped.
    private static func read(_ data: Substring, into figures: inout [String: Double]) {
        var rest = data.drop(while: \.isWhitespace)
        while !rest.isEmpty, figures.count < maxFigures {
            let label: Substring
            if rest.first == "'" {
                label = rest.dropFirst().prefix { $0 != "'" }
                rest = rest[label.endIndex...].dropFirst()
            } else {
                label = rest.prefix { $0 != "=" && !$0.isWhitespace }
                rest = rest[label.endIndex...]
            }
            let value = rest.prefix { !$0.isWhitespace }
            rest = rest[value.endIndex...].drop(while: \.isWhitespace)
            let number = value.dropFirst().prefix { "+-.0123456789eE".contains($0) }
            guard value.hasPrefix("="), !label.isEmpty, label.count <= maxLabelLength,
                let figure = Double(number) ?? Double(number.prefix { !"eE".contains($0) }), figure.isFinite
            else { continue }
            figures[String(label)] = figure
        }
    }

    private static let maxSize = 65_536
    private static let maxTextLength = 500
    private static let maxLabelLength = 64
    /// A report has 1 KiB for each check.
    private static let maxFigures = 16
}
