/// Waits until something holds; false if it does not within the time. It polls less often the longer it takes: what
/// it waits for needs the machine too.
package func eventually(
    within limit: Duration = .seconds(60),
    _ condition: () async throws -> Bool
) async rethrows -> Bool {
    let deadline = ContinuousClock.now + limit
    var pause = Duration.milliseconds(2)
    while ContinuousClock.now < deadline {
        if try await condition() { return true }
        try? await Task.sleep(for: pause)
        pause = min(pause * 1.25, .milliseconds(50))
    }
    return try await condition()
}
