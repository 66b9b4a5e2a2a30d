import AgentFile
import ConfigurationFile
import Domain
import Ports
import PostgreSQL

extension ConfiguredDatabase {
    /// What `--check` reports about the connection to a PostgreSQL server. It connects once, and changes nothing. If this
    /// host has a fence, that may be what refuses the connection.
    package func connectionFindings(hostHasFence: Bool) async -> [SetupFinding] {
        // The agent's unit may set what this shell does not.
        let variables: [String?] = [definition.place.variable, definition.server?.source?.variable]
        let unset: [String] = variables.compactMap { $0 }.filter { environment[$0] == nil }
        let complete = environment.merging(unset.map { ($0, "") }) { old, _ in old }
        let defects =
            unset.map {
                SetupFinding.warning("databases.\(name): \($0) is not set here; the agent's unit must set it")
            }
            + ConfiguredDatabase(definition, named: name, environment: complete).defects.map { .error($0) }
        guard let text = try? place() else { return defects }
        let answer = await DedicatedThread.run { () -> Result<ServerState, PostgresFailure> in
            Result { () throws(PostgresFailure) in try ServerState(of: text, writes: false, within: Self.timeLimit) }
        }
        switch answer {
        case .success(let state):
            let mistake = await DedicatedThread.run { definition.server?.mistakenData(of: text, named: name) }
            let fault = await sourceFault(at: text).map { fault in
                switch fault {
                case .mistake(let text): SetupFinding.error(text)
                case .missingRights(let text), .silence(let text): SetupFinding.warning(text)
                }
            }
            return defects + [mistake.map { .error($0) }, fault].compactMap { $0 }
                + [.ok("databases.\(name): \(state.isStandby ? "standby" : "primary")")]
        case .failure(let failure) where hostHasFence && !failure.isOurs:
            let reason = "this is normal while this host's fence is closed"
            return defects + [.warning("databases.\(name): \(failure.message); \(reason)")]
        case .failure(let failure): return defects + [.error("databases.\(name): \(failure.message)")]
        }
    }

    private static var timeLimit: Duration { .seconds(5) }
}
