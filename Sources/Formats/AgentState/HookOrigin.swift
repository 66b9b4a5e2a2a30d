import Domain
import Ports

/// The context in which a command runs, from the environment of a hook.
package struct HookOrigin: Hashable, Sendable {
    package var execution: ExecutionID
    package var application: ApplicationID
    package var epoch: Epoch
    /// Whether it concerns one region only, and moves nothing to another.
    package var isInPlace: Bool
    /// Whether the active region is given up, and an old primary is to take writes again.
    package var isRollback: Bool
    /// Whether the abandoned region is fenced and has taken no write, even if a pending promotion has completed there since.
    package var isLossless: Bool

    /// `nil` if an operator runs it by hand.
    package init?(_ environment: [String: String]) {
        guard let execution = environment["HOLDFAST_EXECUTION"], let application = environment["HOLDFAST_APPLICATION"],
            let epoch = environment["HOLDFAST_EPOCH"].flatMap({ UInt64($0) })
        else { return nil }
        self.execution = ExecutionID(execution)
        self.application = ApplicationID(application)
        self.epoch = Epoch(epoch)
        isRollback = environment["HOLDFAST_ROLLBACK"] == "true"
        isLossless = environment["HOLDFAST_LOSSLESS"] == "true"
        isInPlace =
            environment["HOLDFAST_SOURCE"] != nil && environment["HOLDFAST_SOURCE"] == environment["HOLDFAST_TARGET"]
    }

    /// - Throws: ``PortError/Code/rejected`` if another epoch has begun since the request.
    package func requireCurrentEpoch(in directories: AgentDirectories) throws(PortError) {
        let newest = try HighestSeenFile.epoch(of: application, in: directories)
        guard newest <= epoch else {
            throw PortError(.rejected, "epoch \(newest) has begun, and the request is of epoch \(epoch)")
        }
    }
}
