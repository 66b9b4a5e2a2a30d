import Domain
import Ports

/// The ports of an agent.
package struct AgentPorts: Sendable {
    package var time: any TimeSource
    package var link: any ControllerLink
    /// `nil` for an agent without leases.
    package var guarantors: (any GuarantorLink)?
    package var checks: any CheckRunner
    package var fences: [any Fence]
    package var hooks: any HookRunner
    package var memory: any LeaseStateStore
    package var status: any StatusPublisher
    package var supervisor: any ServiceManager
    /// For each application, the hooks of promotions that need no port of its fence.
    package var promotions: [ApplicationID: Set<HookName>]
    /// Where checks and hooks run; `nil` for where the agent itself does.
    package var workExecutor: (any TaskExecutor)?

    package init(
        time: any TimeSource,
        link: any ControllerLink,
        guarantors: (any GuarantorLink)? = nil,
        checks: any CheckRunner,
        fences: [any Fence],
        hooks: any HookRunner,
        memory: any LeaseStateStore,
        status: any StatusPublisher,
        supervisor: any ServiceManager,
        promotions: [ApplicationID: Set<HookName>] = [:],
        workExecutor: (any TaskExecutor)? = nil
    ) {
        self.time = time
        self.link = link
        self.guarantors = guarantors
        self.checks = checks
        self.fences = fences
        self.hooks = hooks
        self.memory = memory
        self.status = status
        self.supervisor = supervisor
        self.promotions = promotions
        self.workExecutor = workExecutor
    }
}
