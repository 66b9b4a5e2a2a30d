import Driver
import Ports
import PostgreSQL

extension PostgresFailure: StepFailure {
    package init(endingStep reason: PortError) { self.init(.unusable, reason.message) }
}

extension StepContext {
    /// The answer of a probe; `nil` if it fails, and then the reason is printed after the subject.
    package func inspect(_ subject: String? = nil, _ probe: () async throws -> Bool) async -> Bool? {
        do throws(PortError) { return try await rejecting(subject, probe) } catch {
            print(error.message)
            return nil
        }
    }
}

/// Makes any failure of the work a ``PortError/Code/rejected``, with its message after the subject.
func rejecting<Value>(_ subject: String? = nil, _ work: () async throws -> Value) async throws(PortError) -> Value {
    do { return try await work() } catch {
        let message: String = (error as? any StepFailure)?.message ?? "\(error)"
        throw PortError(.rejected, subject.map { "\($0): \(message)" } ?? message)
    }
}
