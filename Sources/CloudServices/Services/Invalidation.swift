import AWS
import AgentFile
import Domain
import HTTP
import Host
import Ports

/// Makes CloudFront drop its copies, and waits until every edge location has.
struct Invalidation: ServiceWork {
    private let client: DistributionClient
    private let order: ServiceOrder

    init(of id: String, at service: AWSServiceDefinition, by order: ServiceOrder) {
        client = DistributionClient(of: id, at: service)
        self.order = order
    }

    func run() async throws(PortError) {
        let distribution = client.distribution
        do throws(AWSFailure) {
            // The same reference again finds the first invalidation.
            let request = distribution.invalidating(paths, reference: order.mark)
            var state = try distribution.invalidation(in: try await client.ask(request))
            order.print("invalidation \(state.id) of \(paths.joined(separator: ", "))")
            var pace = Pace()
            while !state.isCompleted {
                if pace.isDue { order.print("waiting until every edge location has dropped its copies") }
                try? await Task.sleep(for: .seconds(2))
                let answer = try await client.ask(distribution.reading(invalidation: state.id))
                state = try distribution.invalidation(in: answer)
            }
        } catch {
            throw PortError(error, about: distribution.id)
        }
    }

    func rehearse() async throws(PortError) {
        do throws(AWSFailure) { _ = try await client.state() } catch {
            throw PortError(error, about: client.distribution.id)
        }
    }

    /// Another invalidation finds out by itself.
    func isDone() -> Bool? { nil }

    private var paths: [String] {
        let given: [String] = (1...).lazy.map { order.settings["\(ServiceAction.path)\($0)"] }.prefix { $0 != nil }
            .compactMap { $0 }
        return given.isEmpty ? ["/*"] : given
    }
}
