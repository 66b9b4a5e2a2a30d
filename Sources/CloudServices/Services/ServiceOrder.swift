import Domain
import Host

/// On whose behalf an action is carried out, and how.
package struct ServiceOrder: Sendable {
    package let service: ServiceName
    /// All tries of one step have the same, and no other step has it. By hand each run has its own.
    let mark: String
    /// When the runbook began; by hand it is now.
    let startedAt: Timestamp
    /// What the step says besides, by its name.
    let settings: [String: String]
    /// Prints a line, as hooks do.
    let print: @Sendable (String) -> Void

    /// - Parameters:
    ///   - service: its name in agent.yaml.
    ///   - settings: what a person has asked for; for a step it is in the environment.
    ///   - environment: the variables of the hook.
    ///   - print: prints a line.
    package init(
        _ service: ServiceName,
        _ settings: [String: String],
        environment: [String: String],
        print: @escaping @Sendable (String) -> Void
    ) {
        self.service = service
        self.print = print
        let prefix = "HOLDFAST_"
        let ordered = environment.filter { $0.key.hasPrefix(prefix) }.map {
            ($0.key.dropFirst(prefix.count).lowercased(), $0.value)
        }
        self.settings = Dictionary(ordered) { first, _ in first }.merging(settings) { $1 }
        let now = SystemTime().wall
        startedAt = environment["HOLDFAST_STARTED_AT"].flatMap { Timestamp($0) } ?? now
        if let execution = environment["HOLDFAST_EXECUTION"], let step = environment["HOLDFAST_STEP"] {
            // What undoes the step is another thing.
            mark = "\(execution)/\(step)\(environment["HOLDFAST_UNDOING"] == nil ? "" : "/undone")"
        } else {
            mark = "by hand at \(now)"
        }
    }
}
