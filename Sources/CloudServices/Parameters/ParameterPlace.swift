import AgentFile
import Domain
import Host
import Logging
import Ports

/// Where applications read a parameter.
package protocol ParameterPlace: Sendable {
    /// Why it cannot be set, as far as that is known beforehand; `nil` if nothing is wrong.
    func defect() -> String?

    /// Replaces the value of an existing parameter. Readers get the old one or the new one.
    func set(to value: String) async throws(PortError)

    /// Whether it has that value.
    ///
    /// - Throws: why that is unknown.
    func has(_ value: String) async throws(PortError) -> Bool
}

extension ParameterDefinition {
    package var place: any ParameterPlace {
        if let parameterStore { return ParameterStore(parameterStore.own.name, of: parameterStore.shared) }
        return ParameterFile(file?.path ?? "", key: key)
    }

    /// Why it cannot be set, as far as that is known beforehand. Blocks for as long as a disk does.
    package func defect() -> String? {
        do throws(PortError) { try HostView.enter() } catch { return nil }
        return place.defect()
    }

    /// Logs why it cannot be set, if that is known already. Nothing waits for that: a disk may hang, and the agent must
    /// start all the same.
    package func reportDefect(of name: ParameterName, to log: Logger) {
        OwnThread.start {
            guard let defect = defect() else { return }
            log.error("parameter cannot be set", metadata: ["parameter": "\(name)", "reason": "\(defect)"])
        }
    }

    /// Sets the value.
    ///
    /// - Throws: ``PortError/Code/outcomeUnknown`` where it may have been set; otherwise the old value remains.
    package func set(to value: String) async throws(PortError) {
        guard !value.isEmpty else { throw PortError(.rejected, "the value is empty: applications would find nothing") }
        guard !value.contains(where: \.isNewline) else { throw PortError(.rejected, "the value is not one line") }
        try await place.set(to: value)
    }
}
