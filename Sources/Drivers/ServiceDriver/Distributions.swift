import Driver
import AWS
import AgentFile
import Domain
import HTTP
import Host
import Ports

/// Asks Amazon CloudFront about one distribution.
struct DistributionClient: Sendable {
    let distribution: CloudFrontDistribution
    private let client: AWSClient

    init(of id: String, at service: AWSServiceDefinition) {
        distribution = CloudFrontDistribution(id, near: service.regionCode, endpoint: service.origin)
        var global = service
        global.region = distribution.region
        client = global.makeClient(of: "cloudfront", over: WebClient())
    }

    func state() async throws(AWSFailure) -> CloudFrontDistribution.State {
        try distribution.state(in: try await ask(distribution.reading))
    }

    func ask(_ request: AWSRequest) async throws(AWSFailure) -> [UInt8] {
        try await client.ask(request) { distribution.refusal(status: $0.status ?? 0, $0.body) }
    }
}

/// Makes CloudFront drop its copies, and waits until every edge location has.
struct Invalidation: ServiceWork {
    private let client: DistributionClient
    private let serviceRequest: ServiceRequest

    init(of id: String, at service: AWSServiceDefinition, by serviceRequest: ServiceRequest) {
        client = DistributionClient(of: id, at: service)
        self.serviceRequest = serviceRequest
    }

    func run() async throws(PortError) {
        let distribution = client.distribution
        do throws(AWSFailure) {
            // The same reference again finds the first invalidation.
            let request = distribution.invalidating(paths, reference: serviceRequest.mark)
            var state = try distribution.invalidation(in: try await client.ask(request))
            serviceRequest.print("invalidation \(state.id) of \(paths.joined(separator: ", "))")
            var pace = Pace()
            while !state.isCompleted {
                if pace.isDue { serviceRequest.print("waiting until every edge location has dropped its copies") }
                try? await Task.sleep(for: .seconds(2))
                let reading = distribution.reading(invalidation: state.id)
                let response = try await outlasting(serviceRequest.print) { () async throws(AWSFailure) in
                    try await client.ask(reading)
                }
                state = try distribution.invalidation(in: response)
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
        let given: [String] = (1...).lazy.map { serviceRequest.settings["\(ServiceAction.path)\($0)"] }.prefix {
            $0 != nil
        }
        .compactMap { $0 }
        return given.isEmpty ? ["/*"] : given
    }
}

/// Has a distribution of CloudFront take a name over from the one that answers to it, and waits until every edge location knows.
struct AliasMove: ServiceWork {
    private let client: DistributionClient
    private let serviceRequest: ServiceRequest

    init(to id: String, at service: AWSServiceDefinition, by serviceRequest: ServiceRequest) {
        client = DistributionClient(of: id, at: service)
        self.serviceRequest = serviceRequest
    }

    func run() async throws(PortError) {
        guard let alias = serviceRequest.settings["alias"] else {
            throw PortError(.rejected, "name the alias that it takes over, such as www.example.com")
        }
        do throws(AWSFailure) {
            if try await !client.state().aliases.contains(alias) {
                do throws(AWSFailure) {
                    _ = try await client.ask(client.distribution.takingOver(alias: alias))
                } catch {
                    // It may have been done although the answer was lost.
                    guard try await client.state().aliases.contains(alias) else { throw error }
                }
            }
            var pace = Pace()
            while try await !outlasting(serviceRequest.print, client.state).isDeployed {
                if pace.isDue { serviceRequest.print("waiting until every edge location knows") }
                try? await Task.sleep(for: .seconds(2))
            }
            serviceRequest.print("::output summary=\(client.distribution.id) answers to \(alias)")
        } catch {
            throw PortError(error, about: client.distribution.id)
        }
    }

    func isDone() async throws(PortError) -> Bool? {
        do throws(AWSFailure) {
            let state = try await client.state()
            return state.isDeployed && serviceRequest.settings["alias"].map(state.aliases.contains) == true
        } catch {
            throw PortError(error, about: client.distribution.id)
        }
    }

    func rehearse() async throws(PortError) {
        do throws(AWSFailure) {
            guard try await client.state().isEnabled else { throw AWSFailure("the distribution is disabled") }
        } catch {
            throw PortError(error, about: client.distribution.id)
        }
    }
}
