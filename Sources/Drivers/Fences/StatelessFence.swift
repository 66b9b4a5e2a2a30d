import Domain
import Ports

/// Stops nothing. It lets an agent hold the lease of an application without a data store, which can then fail over automatically.
struct StatelessFence: Fence {
    let description: FenceDescription

    /// - Throws: ``PortError/Code/rejected`` if the definition looks as if it guarded something.
    init(_ definition: FenceDefinition, for application: ApplicationID) throws(PortError) {
        guard definition == FenceDefinition(kind: .stateless, fenceTimeout: definition.fenceTimeout) else {
            throw PortError(
                .rejected,
                "fences.\(application): a stateless fence stops nothing; remove its other keys, or choose another kind"
            )
        }
        description = FenceDescription(
            application: application,
            kind: definition.kind.rawValue,
            bound: .milliseconds(1)
        )
    }

    var closesAgainEvery: Duration { .seconds(3600) }

    func close() {}
    func closeAgain() -> ClosedAgain { .wasClosed }
    func open(until deadline: Instant) -> Bool { true }
    func extend(until deadline: Instant) -> Renewal { .inTime }
}
