import DriverFactory
import Fences
import AgentState
import ConfigurationFile
import Domain
import FoundationEssentials
import Host
import Logging
import Ports

/// The part of agent.yaml that says what to close, and where the leases are.
///
/// A process that only closes fences (`--fence-expired`, `--fence-at-boot`) reads nothing else. The file may have been changed since
/// the last agent read it, and may be invalid now: so each agent keeps the fences that it has.
package struct FencingConfiguration: Codable {
    /// Survives reboots: epochs, terms, the ledger of hooks.
    package var stateDirectory: ConfiguredPath?
    /// Emptied by a reboot: leases for a successor.
    package var runtimeDirectory: ConfiguredPath?
    package var fences: [ApplicationID: FenceDefinition]?

    private enum CodingKeys: String, CodingKey {
        case fences
        case stateDirectory = "state_dir"
        case runtimeDirectory = "runtime_dir"
    }
}

extension FencingConfiguration {
    package var directories: AgentDirectories {
        let usual = AgentDirectories()
        return AgentDirectories(
            state: stateDirectory?.path ?? usual.state,
            runtime: runtimeDirectory?.path ?? usual.runtime
        )
    }

    /// Keeps them, before any of them can open.
    package func keep() throws(PortError) {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys]
        do {
            let bytes = Array(try encoder.encode(self))
            for file in [false, true].map(directories.fencesFile) {
                // A full disk must not keep an agent from starting again.
                guard FileManager.default.contents(atPath: file) != Data(bytes) else { continue }
                try DurableFile.replace(file, with: bytes)
            }
        } catch {
            throw error as? PortError ?? PortError(.unavailable, "the fences cannot be encoded: \(error)")
        }
    }

    /// - Throws: ``PortError/Code/rejected`` naming a closing command that does not exist.
    package func requireClosingCommands() async throws(PortError) {
        for (application, fence) in (fences ?? [:]).sorted(by: { $0.key < $1.key }) {
            try await fence.requireClosingCommand(for: application, in: ProcessInfo.processInfo.environment)
        }
    }

    package func makeFences(
        in region: RegionID?,
        supervision: Result<Supervision, SupervisionDefect>,
        log: Logger
    ) throws(PortError) -> [any Fence] {
        var made: [any Fence] = []
        for (application, fence) in (fences ?? [:]).sorted(by: { $0.key < $1.key }) {
            made.append(try fence.makeFence(for: application, in: region, supervision: supervision, log: log))
        }
        return made
    }
}

// MARK: Closing only

extension FencingConfiguration {
    /// What is to be closed when an agent has died, or when the host boots.
    ///
    /// - Throws: ``PortError/Code/rejected`` where neither the file nor the usual directories of an agent say it.
    package static func orphans(by path: String, atBoot isAtBoot: Bool, log: Logger) throws(PortError) -> OrphanedFences
    {
        let file: FencingConfiguration
        do throws(PortError) {
            // With `fences` misspelt, the file has none, but the agent opens those of its last good configuration.
            if let copy = AgentConfiguration.lastGood(replacing: path, isUrgent: !isAtBoot) {
                log.error(
                    "fences are closed as the last agent had them",
                    metadata: ["reason": "\(copy.rejection?.message ?? "")"]
                )
                file = copy.value.fencing
            } else {
                file = try ConfigurationFile.read(FencingConfiguration.self, from: path, unknownKeys: .ignored)
            }
        } catch {
            guard let last = last(in: AgentDirectories(), isAtBoot) else { throw error }
            log.error("fences are closed as the last agent had them", metadata: ["reason": "\(error.message)"])
            file = last
        }
        let directories: AgentDirectories = file.directories
        return OrphanedFences(directories, fences: file.makeFencesToClose(atBoot: isAtBoot, log), log: log) {
            await closeServers(of: $0, by: path, in: directories, log)
        }
    }

    /// The whole file is read only now, so that a mistake in it cannot keep the ports open.
    private static func closeServers(
        of application: ApplicationID,
        by path: String,
        in directories: AgentDirectories,
        _ log: Logger
    ) async {
        let file: AgentConfiguration? =
            AgentConfiguration.lastGood(replacing: path, isUrgent: true)?.value
            ?? (try? AgentConfiguration.read(path) { $0 })
        for (name, database) in (try? file?.databaseDefinitions) ?? [:] {
            guard database.application == application else { continue }
            do throws(PortError) { try await database.makeReadOnly(in: directories) } catch {
                log.error(
                    "a server was not made read-only",
                    metadata: ["database": "\(name)", "reason": "\(error.message)"]
                )
            }
        }
    }

    /// What a dead agent has opened, its own definition surely closes, and not one that the file has got since. A host that boots goes by
    /// the file, as its agent will. An invalid definition keeps no other fence open.
    private func makeFencesToClose(atBoot isAtBoot: Bool, _ log: Logger) -> [any Fence] {
        let last = Self.last(in: directories, isAtBoot)
        let sources = isAtBoot ? [self, last] : [last, self]
        // A process that only closes needs no supervision, and loses no time over it.
        let supervision = Result<Supervision, SupervisionDefect>.failure(SupervisionDefect("it only closes"))
        return (fences ?? [:]).keys.sorted().compactMap { application in
            var reasons: [String] = []
            for definition in sources.compactMap({ $0?.fences?[application] }) {
                do throws(PortError) {
                    return try definition.makeFence(for: application, supervision: supervision, log: log)
                } catch {
                    reasons.append(error.message)
                }
            }
            log.error("fence cannot be closed", metadata: ["reason": "\(reasons.joined(separator: "; "))"])
            return nil
        }
    }

    private static func last(in directories: AgentDirectories, _ isAtBoot: Bool) -> FencingConfiguration? {
        let file = directories.fencesFile(atBoot: isAtBoot)
        return try? ConfigurationFile.read(FencingConfiguration.self, from: file, unknownKeys: .ignored)
    }
}
