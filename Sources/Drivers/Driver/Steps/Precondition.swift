import Ports

/// A condition that must last as long as some work.
package struct Precondition: Sendable {
    private let interval: Duration
    private let require: @Sendable () throws(PortError) -> Void

    package init(every interval: Duration, _ require: @escaping @Sendable () throws(PortError) -> Void) {
        (self.interval, self.require) = (interval, require)
    }

    /// Does the work, and cancels it when the condition fails.
    package func hold<Value: Sendable>(during work: @escaping @Sendable () async throws(PortError) -> Value)
        async throws(PortError) -> Value
    {
        try await withTaskGroup(of: Result<Value, PortError>.self) { group in
            group.addTask {
                do throws(PortError) { return .success(try await work()) } catch { return .failure(error) }
            }
            group.addTask { .failure(await violation()) }
            defer { group.cancelAll() }
            return await group.next() ?? .failure(Self.stopped)
        }.get()
    }

    private func violation() async -> PortError {
        while (try? await Task.sleep(for: interval)) != nil {
            do throws(PortError) { try require() } catch { return error }
        }
        return Self.stopped
    }

    private static let stopped = PortError(.rejected, "it was stopped")
}
