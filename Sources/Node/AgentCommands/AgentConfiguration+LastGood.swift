import AgentState
import ConfigurationFile
import Fences
import FoundationEssentials
import LineTransport
import Logging
import Ports

// Which mistakes in agent.yaml make the agent, its built-in steps and the processes that close its fences use the last good copy.
extension AgentConfiguration {
    package typealias LastGood = LastGoodConfiguration<AgentConfiguration>

    package static func lastGood(of path: String) -> LastGood {
        LastGood(of: path, directoryKey: "state_dir", defaultDirectory: AgentDirectories().state)
    }

    /// The last good configuration, if the file is broken. It rejects what a starting agent does, except the listen
    /// address, which that agent holds. Instead of probing anything, it goes by the agent's last ``ConfigurationTrial``.
    ///
    /// After an agent's death no disk may delay its fences: with `isUrgent`, the state directory is used only for a broken file.
    package static func lastGood(replacing path: String, isUrgent: Bool = false) -> LastGood.Choice? {
        do throws(PortError) {
            let choice: LastGood.Choice = try lastGood(of: path).current()
            if let rejection = TrialRecord(of: choice).rejection { throw rejection }
            let file: AgentConfiguration = choice.value
            try file.validate(in: path)
            try SetupFinding.directory("runtime_dir", file.fencing.directories.runtime, heldBy: nil).require()
            if !isUrgent {
                try SetupFinding.directory("state_dir", file.fencing.directories.state, heldBy: nil).require()
            }
            for (application, fence) in (file.fencing.fences ?? [:]).sorted(by: { $0.key < $1.key }) {
                guard let defect = fence.closingDefect(in: ProcessInfo.processInfo.environment) else { continue }
                throw PortError(.rejected, "fences.\(application).close: \(defect)")
            }
            return nil
        } catch {
            return lastGood(of: path).fallback(after: error)
        }
    }

    /// What a starting agent runs on.
    package static func choose(_ path: String, log: Logger) async throws(PortError) -> LastGood.Choice {
        var choice: LastGood.Choice = try await lastGood(of: path).choose { file, copy throws(PortError) in
            try file.validate(in: path)
            try file.validateHost(changedFrom: copy)
            try await file.fencing.requireClosingCommands()
        }
        if choice.rejection == nil, let rejection = await ConfigurationTrial(of: path, log: log).judgeAtStart(choice) {
            choice = lastGood(of: path).fallback(after: rejection) ?? choice
        }
        if let rejection = choice.rejection {
            log.error("running on the last good configuration", metadata: ["reason": "\(rejection.message)"])
        }
        return choice
    }

    /// Saves the configuration that is in effect, unless it has yet to prove itself. A full disk must not stop the agent.
    package static func keep(_ choice: LastGood.Choice, of path: String, log: Logger) {
        guard !TrialRecord(of: choice).isUnproven else { return }
        do throws(PortError) { try lastGood(of: path).keep(choice, in: choice.value.fencing.directories.state) } catch {
            log.warning("the last good configuration is not saved", metadata: ["reason": "\(error.message)"])
        }
    }

    /// - Throws: why an agent could not start with a changed address or directory.
    package func validateHost(changedFrom older: AgentConfiguration) throws(PortError) {
        try statusAddress.requireUsable(as: "status_listen", replacing: try older.statusAddress)
        let (new, old) = (fencing.directories, older.fencing.directories)
        if new.state != old.state { try SetupFinding.directory("state_dir", new.state, heldBy: nil).require() }
        if new.runtime != old.runtime { try SetupFinding.directory("runtime_dir", new.runtime, heldBy: nil).require() }
    }

    private func validate(in path: String) throws(PortError) {
        _ = try certificates(beside: path).agent(own.id, of: own.region, in: own.cluster)
        try certificates(beside: path).requireLoadable()
        _ = try (controllerAddresses, statusAddress, guarantorAddresses, AgentCapabilities(self, in: path))
        let quiet = Logger(label: "holdfast-agent") { _ in SwiftLogNoOpLogHandler() }
        _ = try fencing.makeFences(in: nil, supervision: .failure(SupervisionDefect("it only validates")), log: quiet)
    }
}
