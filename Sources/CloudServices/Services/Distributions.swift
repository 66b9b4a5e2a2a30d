import AWS
import AgentFile
import Domain
import HTTP
import Host
import Ports

/// Has a distribution of CloudFront take a name over from the one that answers to it, and waits until every edge location knows.
struct AliasMove: ServiceWork {
    private let client: DistributionClient
    private let order: ServiceOrder

    init(to id: String, at service: AWSServiceDefinition, by order: ServiceOrder) {
        client = DistributionClient(of: id, at: service)
        self.order = order
    }

    func run() async throws(PortError) {
        guard let alias = order.settings["alias"] else {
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
            while try await !client.state().isDeployed {
                if pace.isDue { order.print("waiting until every edge location knows") }
                try? await Task.sleep(for: .seconds(2))
            }
            order.print("::output summary=\(client.distribution.id) answers to \(alias)")
        } catch {
            throw PortError(error, about: client.distribution.id)
        }
    }

    func isDone() async throws(PortError) -> Bool? {
        do throws(AWSFailure) {
            let state = try await client.state()
            return state.isDeployed && order.settings["alias"].map(state.aliases.contains) == true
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
