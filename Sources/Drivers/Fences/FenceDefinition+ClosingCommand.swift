import Host

extension FenceDefinition {
    /// Whether it stays closed when the database server starts. A `command` fence may work by stopping that server.
    package var survivesServerStart: Bool { kind == .nftables || kind == .postgres }

    /// Why its closing command could not start from this thread's mounts; `nil` if it could, or if it has none.
    package func closingDefect(in environment: [String: String]) -> String? {
        kind == .command ? close.flatMap { Command($0.words).defect(in: environment) } : nil
    }
}
