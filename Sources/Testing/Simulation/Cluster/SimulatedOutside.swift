import Domain
import Ports

/// The notifiers of one controller process; a notification may be lost.
struct SimulatedNotifiers: NotifierFactory, Notifier {
    let world: World
    let controller: ControllerID
    let site: Site
    let process: SimulatedProcess

    func notifier(for channel: Channel) throws(PortError) -> any Notifier {
        if world.infrastructure?.has(.secretMissing(channel.id)) == true {
            throw PortError(.rejected, "its secret file cannot be read")
        }
        return self
    }

    func deliver(_ notification: Notification) async throws(PortError) {
        let gone = Result<Void, PortError>.failure(PortError(.unavailable, "the process is gone"))
        let began = world.scheduler.now
        let result = await process.wait(orWhenGone: gone) { answer in
            world.scheduler.after(.seconds(5)) { answer(.failure(PortError(.outcomeUnknown, "nobody answered"))) }
            world.network.carry(from: site, to: .customers) {
                world.happen(.notified(notification, by: controller, since: began))
                world.network.carry(from: .customers, to: site) { answer(.success(())) }
            }
        }
        try result.get()
    }
}

/// Probes URLs from the controller's site.
struct SimulatedWeb: WebProbe {
    let world: World
    let controller: ControllerID
    let site: Site
    let process: SimulatedProcess

    func probe(_ request: WebRequest, pinnedAddress: String?) async -> Observation {
        let gone = Observation(outcome: .notRun, summary: "the process is gone", took: .zero)
        return await process.wait(orWhenGone: gone) { answer in
            if request.url == OutsideWatch.url { return sendHeartbeat(request, answer) }
            let result = world.probe(at: request, from: site, pinnedAddress: pinnedAddress)
            world.scheduler.after(result.took) { answer(result) }
        }
    }
}

extension SimulatedWeb {
    private func sendHeartbeat(_ request: WebRequest, _ answer: @escaping (Observation) -> Void) {
        let begin = world.scheduler.now
        let silence = Observation(outcome: .failed, summary: "no answer", took: request.timeout)
        world.scheduler.after(request.timeout) { answer(silence) }
        world.network.carry(from: site, to: .customers) {
            world.outsideWatch?.hear(from: controller, since: begin)
            world.network.carry(from: .customers, to: site) {
                answer(Observation(outcome: .passed, summary: "200", took: world.scheduler.now - begin))
            }
        }
    }
}

/// The plans that operators may apply, by the text that represents them.
final class PlanCatalog: PlanParser, @unchecked Sendable {
    private var plans: [String: Plan] = [:]

    /// - Returns: the text to apply the plan with.
    func put(_ plan: Plan) -> String {
        let text = "\(plan.application) as drafted, number \(plans.count + 1)"
        plans[text] = plan
        return text
    }

    func parse(text: String, fileName: String) -> PlanReading {
        PlanReading(plan: plans[text], findings: [], places: PlanPlaces(fileName: fileName))
    }
}

/// One controller process's client for the name servers.
struct SimulatedDNS: DNSProviderFactory, DNSProvider {
    let world: World
    let controller: ControllerID
    let site: Site
    let process: SimulatedProcess

    func provider(for group: DNSGroup) throws(PortError) -> any DNSProvider { self }

    func read(_ records: [DNSRecordKey]) async throws(PortError) -> [DNSRecordSnapshot] {
        try await ask { names throws(PortError) in
            let snapshots = try names.primary.read(records)
            world.happen(.dnsRead(by: controller))
            return snapshots
        }
    }

    /// The simulated zone has managed records only.
    func neighbours(of records: [DNSRecordKey]) async throws(PortError) -> [DNSNeighbour] { [] }

    func replace(_ changes: [DNSChange]) async throws(PortError) {
        try await ask { names throws(PortError) in
            do throws(PortError) {
                try names.replace(changes)
            } catch {
                world.happen(.dnsRefused(changes, by: controller, detail: error.message))
                throw error
            }
            world.happen(.dnsWritten(changes, by: controller))
        }
    }

    func clockSkew() async throws(PortError) -> Duration { try await ask { _ throws(PortError) in .zero } }

    func answers(for record: DNSRecordKey) async -> [DNSServerAnswer] {
        do throws(PortError) {
            return try await ask { names throws(PortError) in
                [("ns1", names.primary), ("ns2", names.secondary)].map { server, zone in
                    DNSServerAnswer(server: server, result: .success(zone.values(of: record)))
                }
            }
        } catch {
            return [DNSServerAnswer(server: "ns1", result: .failure(error))]
        }
    }

    /// One request: it may be lost or late, or its response may be lost.
    private func ask<Answer: Sendable>(
        _ body: @escaping (NameServers) throws(PortError) -> Answer
    ) async throws(PortError) -> Answer {
        let gone = Result<Answer, PortError>.failure(PortError(.unavailable, "the process is gone"))
        let result = await process.wait(orWhenGone: gone) { answer in
            let silence = Result<Answer, PortError>.failure(
                PortError(.outcomeUnknown, "the name server did not answer")
            )
            world.scheduler.after(Self.timeout) { answer(silence) }
            world.network.carry(from: site, to: .nameServer) {
                guard world.names.outages == 0 else { return }
                let result =
                    world.names.throttlings > 0
                    ? .failure(PortError(.unavailable, "the name server throttles"))
                    : Self.result(of: body, world.names)
                world.network.carry(from: .nameServer, to: site) { answer(result) }
            }
        }
        return try result.get()
    }

    private static func result<Answer>(
        of body: (NameServers) throws(PortError) -> Answer,
        _ names: NameServers
    ) -> Result<Answer, PortError> {
        do throws(PortError) {
            return .success(try body(names))
        } catch {
            return .failure(error)
        }
    }

    private static var timeout: Duration { .seconds(2) }
}
