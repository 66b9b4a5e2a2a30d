import Ports

/// The error with which a call failed; `nil` when it did not.
package func failure(_ call: () async throws(PortError) -> Void) async -> PortError? {
    do throws(PortError) {
        try await call()
        return nil
    } catch {
        return error
    }
}
