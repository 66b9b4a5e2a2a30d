import AWS
import Driver
import Ports
import PostgreSQL
import PostgresDriver

/// Makes this region's cluster the primary, and waits until it accepts writes.
///
/// Each round reads the global database before it requests anything, so any agent can repeat or resume the step. A
/// switchover never falls back to a failover: only the data-loss gate may accept a loss.
struct AuroraPromotion: DatabaseWork {
    let client: AuroraClient
    let endpoint: AuroraEndpoint
    /// A switchover, in which Aurora itself waits for the last write; otherwise a failover.
    let isSwitchover: Bool
    let request: PromotionRequest
    /// Overrides the cluster's writer endpoint as the output.
    let address: String?
    let context: StepContext

    func run() async throws(PortError) {
        try await naming(client.name) {
            try await refuseReplacedPrimary(try await context.retrying(client.topology))
            var lastInProgress: ContinuousClock.Instant?
            try await context.wait(.steady) { () async throws(AWSFailure) in try await advance(&lastInProgress) }
        }
    }

    func isDone() async -> Bool? {
        await context.inspect(client.name) {
            let topology: AuroraTopology = try await client.topology()
            guard topology.isPromoted, (try? await endpoint.isWritable(testing: false)) == true else {
                context.print("not done: \(topology.summary)")
                return false
            }
            try await refuseReplacedPrimary(topology)
            await report(topology)
            return true
        }
    }

    private var kind: String { isSwitchover ? "switchover" : "failover" }

    /// Returns what it waits for; `nil` when it is done. `lastInProgress` is when Aurora last confirmed the promotion.
    private func advance(_ lastInProgress: inout ContinuousClock.Instant?) async throws(AWSFailure) -> String? {
        let topology: AuroraTopology = try await client.topology()
        if topology.isPromoted { return try await finish(topology) }
        let waiting: String = "waiting for the \(kind): \(topology.summary)"
        // A failover does not wait for a switchover, which cannot end without the old primary.
        let promotion: GlobalCluster.Transition? = topology.promotion.flatMap {
            isSwitchover || $0.allowsDataLoss ? $0 : nil
        }
        if promotion?.isCancelling == false {
            lastInProgress = .now
            return waiting
        }
        if let lastInProgress {
            guard promotion == nil, .now - lastInProgress < Self.maxStaleness else {
                throw AWSFailure("Aurora has cancelled the \(kind): see the cluster's RDS events, then retry the step")
            }
            return waiting
        }
        guard !topology.own.isWriter || !isSwitchover && topology.promotion != nil else { return waiting }
        try await start(topology)
        lastInProgress = .now
        return "requested the \(kind)"
    }

    private func start(_ topology: AuroraTopology) async throws(AWSFailure) {
        // This only improves the error message, so its failure must not stop a failover.
        if let blocker = try? await client.cluster(topology.own).blocker(named: "it") { throw AWSFailure(blocker) }
        guard let region = isSwitchover ? topology.global.writer?.region : client.region else {
            throw AWSFailure("the global database has no primary to switch over from", isTransient: true)
        }
        do throws(PortError) { try request.note() } catch { throw AWSFailure(error.message) }
        do throws(AWSFailure) {
            try await client.change(in: region) {
                isSwitchover ? $0.switchingOver(to: topology.own) : $0.failingOver(to: topology.own)
            }
        } catch {
            // An earlier request whose response was lost may have taken effect meanwhile.
            guard !error.isTransient, try await client.topology().isPromoted else { throw error }
        }
    }

    /// The API shows the new roles before the writer has started, and before its endpoint resolves.
    private func finish(_ topology: AuroraTopology) async throws(AWSFailure) -> String? {
        do throws(PostgresFailure) {
            guard try await endpoint.isWritable(testing: true) else {
                return "waiting until dsn_file leads to a writer"
            }
        } catch {
            throw AWSFailure(
                "it is promoted, but a test write fails: \(error.message)",
                isTransient: error.isTransient || !error.isOurs
            )
        }
        await report(topology)
        return nil
    }

    private func refuseReplacedPrimary(_ topology: AuroraTopology) async throws(AWSFailure) {
        guard topology.isPromoted, !request.wasMadeInEpoch, let rival = await client.rivalWriter(in: topology) else {
            return
        }
        throw AWSFailure(
            "another region reports \(rival.label) as the primary, so Aurora may discard writes made here: retry when the regions agree"
        )
    }

    private func report(_ topology: AuroraTopology) async {
        let found: String? = address == nil ? try? await client.cluster(topology.own).address : address
        let host: String? = found ?? (try? ConnectionString(endpoint.place))?.servers.first?.host
        context.output("address", host)
        context.print("\(client.name) takes writes")
    }

    /// How long the API may show neither an accepted promotion nor its result.
    private static let maxStaleness: Duration = .seconds(60)
}
