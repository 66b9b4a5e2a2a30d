import AgentState
import Domain
import Host
import Ports

/// One run of a built-in step: its parameters, its output, its waits, and its right to change anything (rule S3).
package struct StepContext: Sendable {
    /// The name in agent.yaml of what the step acts on.
    package let subject: String
    /// The parameters of the step, by their names in the plan.
    package let settings: [String: String]
    package let environment: [String: String]
    /// For steps on backups, the name of the restored copy: letters, digits, `-`, `_` and `.`.
    package var copy: String
    package var directories: AgentDirectories
    /// `nil` if an operator runs the command manually.
    package var origin: HookOrigin?
    /// The same in all attempts of one step, and in no other step. Each manual run has its own.
    package let mark: String
    /// When the runbook or the manual run began.
    package let startedAt: Timestamp
    /// Set for a discard: the record of the copy, in the phase that it has while data is being deleted.
    var deletion: (record: RestoreRecord, ledger: RestoreLedger)?
    let findings = FindingLog()
    private let write: @Sendable (String) -> Void

    /// `settings` and `origin` take precedence over what the hook's `environment` says.
    package init(
        _ subject: String = "",
        settings: [String: String] = [:],
        environment: [String: String] = [:],
        copy: String = "",
        directories: AgentDirectories = AgentDirectories(),
        origin: HookOrigin? = nil,
        print: @escaping @Sendable (String) -> Void
    ) {
        let prefix: String = "HOLDFAST_"
        let inherited: [(String, String)] = environment.filter { $0.key.hasPrefix(prefix) }.map {
            ($0.key.dropFirst(prefix.count).lowercased(), $0.value)
        }
        let (all, now): ([String: String], Timestamp) = (
            settings.merging(inherited) { own, _ in own }, SystemTime().wall
        )
        (self.subject, self.settings, self.environment, self.copy) = (subject, all, environment, copy)
        (self.directories, self.origin, write) = (directories, origin ?? HookOrigin(environment), print)
        startedAt = all["started_at"].flatMap { Timestamp($0) } ?? now
        if let execution = all["execution"], let step = all["step"] {
            // Execution IDs start again with a new journal, as on another operator's machine.
            let run: String = all["started_at"] == nil ? "" : "/\(startedAt.milliseconds)"
            mark = "\(execution)/\(step)\(run)\(all["undoing"] == nil ? "" : "/undone")"
        } else {
            mark = "by hand at \(now)"
        }
    }

    /// Whether it is part of a drill that moves nothing.
    package var isDrill: Bool { settings["kind"] == "drill" }

    /// The settings that are numbered from 1 after this prefix.
    package func list(_ prefix: String) -> [String] {
        var items: [String] = []
        while let item = settings["\(prefix)\(items.count + 1)"] { items.append(item) }
        return items
    }

    // MARK: Output

    /// What begins a line that sets an output.
    package static let outputMark: String = "::output"

    /// Prints progress. The text may come from anywhere: no line of it can pass for an output.
    package func print(_ text: String) {
        for shown in text.fields(separatedBy: "\n").map(\.asShown) {
            write(shown.hasPrefix(Self.outputMark) ? "> \(shown)" : shown)
        }
    }

    /// Reports what would spoil a recovery from the copy that is being restored. The caller does not decide what follows.
    package func report(_ finding: RecoveryFinding) {
        if findings.add(finding) { print("warning: \(finding.text)") }
    }

    /// Sets an output of the step, unless the value is `nil`.
    package func output(_ name: String, _ value: (any CustomStringConvertible)?) {
        guard let value else { return }
        let line: String = "\(Self.outputMark) \(name)=\(value)"
        // Data must not change: with a control character for each line break, the agent rejects the value.
        let isProse: Bool = name == "summary" || name == "comparison"
        write(isProse ? line.onOneLine : line.trimmed.escaping(["\n": "\u{1F}", "\r": "\u{1F}"]))
    }

    package func output(_ outputs: [String: String]) {
        for (name, value) in outputs.sorted(by: { $0.key < $1.key }) { output(name, value) }
    }

    /// Sets the output that operators see as the step's result.
    package func summarize(_ parts: String?...) { output("summary", parts.compactMap(\.self).joined(separator: "; ")) }

    // MARK: Changes

    /// Runs the step. Once its epoch has ended, all its HTTP requests, SQL statements and programs are refused. It then
    /// fails with that reason, whatever the driver has made of the refusal.
    package func run(_ work: () async throws -> Void) async throws {
        let epochGuard: EpochGuard = self.epochGuard
        do {
            if epochGuard.check() == nil { try await epochGuard.apply(to: work) }
        } catch {
            guard let refusal = epochGuard.pastRefusal, !"\(error)".contains(refusal) else { throw error }
        }
        if let refusal = epochGuard.pastRefusal { throw PortError(.rejected, refusal) }
    }

    /// Makes a change that passes no transport, such as a rename or a signal, or several that must not stop halfway.
    /// The epoch is checked only at the start, so wait for its preconditions before, not inside.
    package func mutate<Value, Failure: StepFailure>(_ change: () async throws(Failure) -> Value) async throws(Failure)
        -> Value
    {
        if let refusal { throw Failure(endingStep: PortError(.rejected, refusal)) }
        return try await Self.exemption.apply(to: change)
    }

    /// Records that a discard is about to delete data. From then on, the copy can be neither switched to nor undone.
    ///
    /// - Returns: a function that retracts this call, but no earlier one, if it is certain that nothing was deleted.
    @discardableResult
    package func beginDeletion() throws(PortError) -> @Sendable () -> Void {
        guard let deletion, let before = try deletion.ledger.record(named: deletion.record.name) else { return {} }
        if let interruption { throw interruption }
        try deletion.ledger.store(deletion.record)
        return { try? deletion.ledger.store(before) }
    }

    /// Runs even if the step was stopped or its epoch has ended. It may only remove or reverse the step's own temporary
    /// changes, and must never let a server accept writes.
    package static func cleanUp<Value: Sendable, Failure: Error>(
        _ work: @escaping @Sendable () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        let task = Task<Result<Value, Failure>, Never> {
            do throws(Failure) { return .success(try await exemption.apply(to: work)) } catch { return .failure(error) }
        }
        return try await task.value.get()
    }

    /// Why the step must end: it was stopped, or its epoch is over. A failure then says nothing about its subject.
    package var interruption: PortError? {
        if let refusal { return PortError(.rejected, refusal) }
        return Task.isCancelled ? PortError(.outcomeUnknown, "the step was stopped") : nil
    }

    private var refusal: String? { epochGuard.check() }
    private var epochGuard: EpochGuard { .current ?? EpochGuard { origin?.refusal(in: directories) } }
    private static let exemption = EpochGuard { nil }
}

extension String {
    package var onOneLine: String { split(whereSeparator: \.isNewline).joined(separator: " ") }
}
