import AWS
import AgentFile
import CloudServices
import Domain
import Host
import Ports

// Checks of what a recovery will rest on: versions and copies of objects, parameters, and the template of a stack.
extension LocalCheckRunner {
    /// Whether a bucket keeps versions and, where asked, copies them elsewhere.
    func lookAtBucket(_ check: AssignedCheck) async -> Observation {
        let end = SystemTime().instant + check.timeout * 9 / 10
        guard let service = service(of: check), let client = service.content(until: end)?.content else {
            return .notRun("agent.yaml has no such service with s3")
        }
        let start = ContinuousClock.now
        do throws(AWSFailure) {
            let complaint = try await Self.complaint(
                about: client,
                isReplicated: check.with["replicated"] == .flag(true)
            )
            return Observation(
                outcome: complaint == nil ? .passed : .failed,
                summary: complaint ?? "\(client.bucket.name) keeps versions",
                took: .now - start
            )
        } catch {
            return .notRun(error.message)
        }
    }

    private static func complaint(about client: ContentClient, isReplicated: Bool) async throws(AWSFailure) -> String? {
        let bucket = client.bucket
        guard S3VersionPage.areKept(try await client.ask(bucket.readingVersioning).body) else {
            return "\(bucket.name) keeps no versions: enable its versioning"
        }
        guard isReplicated else { return nil }
        do throws(AWSFailure) {
            if S3Bucket.isReplicated(try await client.ask(bucket.readingReplication).body) { return nil }
        } catch {
            guard error.code == "ReplicationConfigurationNotFoundError" else { throw error }
        }
        return "no rule of \(bucket.name) copies its objects to another bucket"
    }

    /// Whether a parameter is there and has a value.
    func lookAtParameter(_ check: AssignedCheck) async -> Observation {
        guard let name = check.with["parameter"]?.scalarText, let definition = parameters[ParameterName(name)] else {
            return .notRun("agent.yaml has no such parameter")
        }
        let start = ContinuousClock.now
        do throws(PortError) {
            let isEmpty = try await definition.place.has("")
            return Observation(
                outcome: isEmpty ? .failed : .passed,
                summary: isEmpty ? "\(name) is empty" : "\(name) has a value",
                took: .now - start
            )
        } catch {
            return .notRun(error.message)
        }
    }

    /// Whether a stack is what its template in git says.
    func compareStack(_ check: AssignedCheck) async -> Observation {
        guard let stack = service(of: check)?.cloudFormation else {
            return .notRun("agent.yaml has no such service with cloudformation")
        }
        let comparison = StackComparison(stack.own, at: stack.shared) { _ in }
        let start = ContinuousClock.now
        do throws(PortError) {
            let difference = try await comparison.difference()
            return Observation(
                outcome: difference == nil ? .passed : .failed,
                summary: difference ?? "\(stack.own.stack) is what its template says",
                took: .now - start
            )
        } catch {
            return .notRun(error.message)
        }
    }

    private func service(of check: AssignedCheck) -> ServiceDefinition? {
        check.with["service"]?.scalarText.flatMap { services[ServiceName($0)] }
    }
}
