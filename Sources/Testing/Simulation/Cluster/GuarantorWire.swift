import Agent
import Domain
import Ports

/// An agent process's way to other agents. Requests and answers may be late, lost or repeated.
struct GuarantorWire: GuarantorLink {
    let host: AgentHost
    let process: SimulatedProcess
    let world: World

    func ask(_ guarantor: Guarantor, _ request: PromiseRequest) async throws(PortError) -> PromiseAnswer {
        let answer: PromiseAnswer? = await process.wait(orWhenGone: nil) { answered in
            world.scheduler.after(Self.timeout) { answered(nil) }
            // The handshake needs both directions, and a valid certificate on both sides.
            guard let peer = world.agent(guarantor.agent),
                world.network.canTalk(.region(host.region), .region(peer.region)),
                ![host.id, peer.id].contains(where: { world.infrastructure?.has(.certificateRevoked($0)) == true })
            else { return }
            let reply = Reply(send: answered)
            world.network.carry(from: .region(host.region), to: .region(peer.region)) {
                guard let agent = peer.agent else { return }
                peer.process?.begin {
                    let answer: PromiseAnswer = await agent.answer(request, of: host.id)
                    guard peer.agent === agent else { return }
                    world.network.carry(from: .region(peer.region), to: .region(host.region)) { reply.send(answer) }
                }
            }
        }
        guard let answer else { throw PortError(.unavailable, "no answer") }
        return answer
    }

    /// The simulation has one thread.
    private struct Reply: @unchecked Sendable {
        let send: (PromiseAnswer?) -> Void
    }

    private static var timeout: Duration { .seconds(5) }
}
