import Driver
import AWS
import AgentFile
import Domain
import HTTP
import Host
import Logging
import Ports

/// Where applications read a parameter.
package protocol ParameterPlace: Sendable {
    /// Why it cannot be set, as far as that is known beforehand; `nil` if nothing is wrong.
    func defect() -> String?

    /// Does the reads that setting it needs.
    func rehearse() async throws(PortError)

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
        return ParameterFile(path: file?.path ?? "", key: key)
    }

    /// Why it cannot be set, as far as that is known beforehand. Blocks for as long as a disk does.
    package func defect() -> String? {
        do throws(PortError) { try HostView.enter() } catch { return nil }
        return place.defect()
    }

    /// Logs why it cannot be set, if that is known already. Nothing waits for that: a disk may hang, and the agent must
    /// start all the same.
    package func reportDefect(of name: ParameterName, to log: Logger) {
        DedicatedThread.start {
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

/// A parameter in the Parameter Store of AWS Systems Manager.
struct ParameterStore: ParameterPlace {
    let parameter: StoredParameter
    let client: AWSClient
    /// How long AWS may take to validate a value. It reports a rejection only to EventBridge.
    var validationLimit: Duration = .seconds(120)

    /// Only the store knows.
    func defect() -> String? { nil }

    func rehearse() async throws(PortError) {
        guard try await content().isSecure else { return }
        do throws(AWSFailure) { _ = try await key() } catch { throw PortError(error, about: parameter.name) }
    }

    private func key() async throws(AWSFailure) -> String {
        var token: String?
        while true {
            switch try StoredParameter.key(in: try await ask(parameter.readingKey(after: token))) {
            case .found(let key): return key
            case .goesOn(let next): token = next
            }
        }
    }

    /// Creates no parameter by a wrong name, and no new version without a change.
    func set(to value: String) async throws(PortError) {
        let present = try await content()
        guard present.value != value else { return }
        do throws(AWSFailure) {
            let key = present.isSecure ? try await self.key() : nil
            _ = try await ask(parameter.setting(to: value, encryptedWith: key, dataType: present.dataType))
        } catch {
            // It may have been set although the answer was lost.
            if (try? await has(value)) == true { return }
            throw PortError(error, about: parameter.name)
        }
        if let dataType = present.dataType { try await awaitValidation(of: value, as: dataType) }
    }

    /// AWS accepts such a value at once, and creates the version only if it proves valid.
    private func awaitValidation(of value: String, as dataType: String) async throws(PortError) {
        let context: StepContext = StepContext(parameter.name) { _ in }
        let pending: String =
            "AWS has not validated the new value of \(parameter.name) as \(dataType); "
            + "if that lasts, check that it is available to this account in \(parameter.region)"
        do throws(PortError) {
            try await context.wait(.api, within: validationLimit) { () async throws(PortError) -> String? in
                try await has(value) ? nil : pending
            }
        } catch {
            throw PortError(.outcomeUnknown, error.message)
        }
    }

    func has(_ value: String) async throws(PortError) -> Bool { try await content().value == value }

    private func content() async throws(PortError) -> StoredParameter.Content {
        do throws(AWSFailure) { return try StoredParameter.content(in: try await ask(parameter.reading)) } catch {
            // Then nothing is known of the parameter itself.
            let isUnseen = error.isOurs || error.isTransient
            let name = isUnseen ? "\(parameter.name) cannot be read" : parameter.name
            throw PortError(error.isTransient ? .unavailable : .rejected, "\(name): \(error.message)")
        }
    }

    private func ask(_ request: AWSRequest) async throws(AWSFailure) -> [UInt8] {
        try await client.ask(request) { AWSFailure(status: $0.status ?? 0, $0.body, about: parameter) }
    }
}

extension ParameterStore {
    /// - Parameters:
    ///   - name: the full name of the parameter, with its path.
    ///   - service: the store.
    init(_ name: String, of service: AWSServiceDefinition) {
        parameter = StoredParameter(name, region: service.regionCode, endpoint: service.origin)
        client = service.makeClient(of: "ssm", over: WebClient())
    }
}
