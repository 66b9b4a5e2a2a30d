/// The number of concurrent queries; more would only queue at the server.
private let maxConcurrentQueries: Int = 8

/// The results in the order of the items.
func inParallel<Item: Sendable, Output: Sendable>(
    _ items: [Item],
    atMost limit: Int = maxConcurrentQueries,
    _ work: @escaping @Sendable (Item) async -> Output
) async -> [Output] {
    await withTaskGroup(of: (Int, Output).self) { group in
        var outputs: [Int: Output] = [:]
        for (position, item) in items.enumerated() {
            if position >= limit, let (done, output) = await group.next() {
                outputs[done] = output
            }
            group.addTask {
                let output: Output = await work(item)
                return (position, output)
            }
        }
        for await (done, output) in group { outputs[done] = output }
        return items.indices.compactMap { outputs[$0] }
    }
}
