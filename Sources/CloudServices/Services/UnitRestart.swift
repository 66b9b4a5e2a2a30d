import Host
import Ports

/// Restarts a unit of systemd on this host.
struct UnitRestart: ServiceWork {
    private let unit: String
    private let order: ServiceOrder

    init(of unit: String, by order: ServiceOrder) {
        self.unit = unit
        self.order = order
    }

    func run() async throws(PortError) {
        let command = Command(["systemctl", "restart", "--", unit])
        let (end, lastWords) = await command.run(within: CommandLimits.day, tell: order.print)
        guard end != .exited(0) else { return }
        throw PortError(.rejected, "systemctl restart \(unit): \(lastWords.isEmpty ? end.summary : lastWords)")
    }

    func rehearse() async throws(PortError) {
        let (end, lastWords) = await Command(["systemctl", "cat", "--", unit]).run(within: .seconds(10)) { _ in }
        guard end != .exited(0) else { return }
        throw PortError(.rejected, lastWords.isEmpty ? "systemctl cat \(unit): \(end.summary)" : lastWords)
    }

    /// A unit does not show why it was started.
    func isDone() -> Bool? { nil }
}
