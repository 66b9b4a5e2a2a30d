import Client
import Domain
import TimeZones

/// Remembers how the times of a standalone run were typed, so that `3 hours ago` still resumes it an hour later.
struct TypedInputs {
    let session: StandaloneSession

    private var path: String { "\(session.paths.state)/typed-inputs" }

    /// Resolves the times once, for both the preview and the run, and adds the secret inputs.
    func resolve(_ typed: [String: String], of scenario: Scenario, _ application: ApplicationID, isDryRun: Bool)
        async throws(CommandFailure) -> [String: String]
    {
        let secrets: [String: String] = try await session.environment.secrets(
            for: scenario.inputs ?? [],
            besides: typed,
            isDryRun: isDryRun
        )
        let values: [String: String] = try await session.cluster.resolvingTimes(
            in: typed,
            of: scenario,
            application,
            now: session.environment.now
        ).merging(secrets) { $1 }
        let lines: [String] = typed.sorted(by: <).compactMap { name, text in
            values[name].flatMap { $0 == text ? nil : Self.line(name, text, $0) }
        }
        guard !lines.isEmpty else { return values }
        session.print(lines.map { StyledText($0, .faint) })
        // A full disk must not prevent the recovery, which also resumes without --input.
        if !isDryRun { try? TextFile.replace(path, with: lines.joined(separator: "\n"), .ownerOnly) }
        return values
    }

    /// Whether the text stands for the value with which the execution began.
    func matches(_ text: String, _ input: ScenarioInput, in header: ExecutionHeader) -> Bool {
        guard let value = header.inputs?[input.id.rawValue] else { return false }
        if input.normalised(text) == value { return true }
        if case .success(let time)? = TypedTime.read(text, now: nil) { return time == Timestamp(written: value) }
        let lines: [Substring] = (try? TextFile.read(path))?.split(separator: "\n") ?? []
        return lines.contains(Self.line(input.id.rawValue, text, value)[...])
    }

    private static func line(_ name: String, _ text: String, _ value: String) -> String {
        "\(name): \(text.debugDescription) is \(value)"
    }
}
