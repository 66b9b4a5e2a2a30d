import Host

extension FenceDefinition {
    /// Why its closing command could not start from this thread's mounts; `nil` if it could, or if it has none.
    package func closingDefect(in environment: [String: String]) -> String? {
        kind == .command ? close.flatMap { Command($0.words).defect(in: environment) } : nil
    }
}
