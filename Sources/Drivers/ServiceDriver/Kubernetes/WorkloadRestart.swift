import Domain
import Driver
import Kubernetes
import Ports

/// `service.restart`: changes an annotation of the pod template, and waits for the rollout.
struct WorkloadRestart: ServiceWork {
    static let annotation: String = "holdfast/restarted-by"

    let step: KubernetesStep

    func run() async throws(PortError) {
        let changed: KubernetesObject = try await step.changeOnce(patch)
        try await step.waitForRollout(of: changed)
        guard isInEffect(on: try await step.retrying { () throws(PortError) in try await step.read() }) else {
            throw PortError(
                .rejected,
                "the restart of \(step.resource) was reverted: restart it through the operator or tool that manages it"
            )
        }
        step.context.summarize(
            "\(step.resource) \(Workload(changed).desired == 0 ? "has no pods to restart" : "is restarted")"
        )
    }

    func isDone() async throws(PortError) -> Bool? {
        let object: KubernetesObject = try await step.read()
        return step.mark.isOn(object) && isInEffect(on: object) && Workload(object).pendingRollout == nil
    }

    func rehearse() async throws(PortError) {
        try await step.dryRun(step.resource, patch)
    }

    private func patch(_ object: KubernetesObject) throws(PortError) -> JSON? {
        try Workload(object).requireRollouts()
        return change
    }

    private func isInEffect(on object: KubernetesObject) -> Bool { object.json.applying(change) == object.json }

    private var change: JSON {
        ["spec": ["template": ["metadata": ["annotations": [Self.annotation: .text(step.mark.id)]]]]]
    }
}
