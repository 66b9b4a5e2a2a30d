import AgentFile
import Domain
import FoundationEssentials
import Glibc
import Host
import Ports

/// The restic program, for one repository.
package struct Restic: Sendable, CustomStringConvertible {
    let definition: ResticDefinition

    package init(_ definition: ResticDefinition) { self.definition = definition }

    /// Its location, without a password.
    package var description: String { definition.repository.replacing(#/://.*@/#, with: "://") }

    /// Why it cannot run; `nil` if no reason is known.
    package func defect(in environment: [String: String]) -> String? {
        guard access(definition.passwordFile.path, R_OK) == 0 else {
            let reason: String = errorText(errno)
            return "the password_file \(definition.passwordFile) cannot be read: \(reason)"
        }
        return Command(["restic"]).defect(in: environment.merging(definition.environment ?? [:]) { $1 })
    }

    /// `nil` if the repository or the data is missing. It may block on a disk.
    package func location(seenFrom data: String) -> BackupListing.Location? {
        if let directory = definition.directory { return BackupListing.Location(of: directory, seenFrom: data) }
        guard access(data, F_OK) == 0 else { return nil }
        let isLoopback: Bool = definition.repository.contains(#/(:|://|@)(localhost|127(\.\d+){3}|\[::1\])([:/]|$)/#)
        return isLoopback ? .sameHost : .remote
    }

    /// The location may contain a password, so it is not an argument. Without a lock, read access is enough.
    package func command(_ arguments: [String], locks: Bool = false) -> Command {
        var environment: [String: String] = definition.environment ?? [:]
        environment["RESTIC_REPOSITORY"] = definition.repository
        environment["RESTIC_PASSWORD_FILE"] = definition.passwordFile.path
        // A system service has no home directory.
        if ["HOME", "XDG_CACHE_HOME", "RESTIC_CACHE_DIR"].allSatisfy({ getenv($0) == nil && environment[$0] == nil }) {
            environment["RESTIC_CACHE_DIR"] = "/var/cache/restic"
        }
        return Command(["restic"] + (locks ? [] : ["--no-lock"]) + arguments, environment: environment)
    }

    package func snapshots<Snapshot: Decodable>(_ filters: [String], within limit: Duration) async throws(PortError)
        -> [Snapshot]
    {
        // Since 0.17, exit code 10 means that there is no repository.
        let tool = BackupTool(command(["snapshots", "--json"] + filters), within: limit, errorCodes: [10: .damaged])
        // Warnings may surround the one line of JSON.
        for line in try await tool.output(atMost: Self.maxListSize).split(separator: UInt8(ascii: "\n")) {
            if let snapshots = try? JSONDecoder().decode([Snapshot].self, from: Data(line)) { return snapshots }
        }
        throw PortError(.rejected, "restic: the list of snapshots is invalid or too long; narrow it with host or tag")
    }

    /// Runs a command that locks the repository.
    func run(_ arguments: [String], environment: [String: String] = [:]) async throws(PortError) {
        var command: Command = command(arguments, locks: true)
        command.environment.merge(environment) { own, _ in own }
        try await clearingStaleLocks { () async throws(PortError) in
            _ = try await BackupTool(command, named: "restic \(arguments[0])").output(atMost: 0)
        }
    }

    /// A killed restic leaves its lock. `restic unlock` removes those of dead processes, and those unrenewed for 30 min.
    func clearingStaleLocks<Value>(_ work: () async throws(PortError) -> Value) async throws(PortError) -> Value {
        do throws(PortError) { return try await work() } catch {
            guard error.isResticLock else { throw error }
        }
        _ = try await BackupTool(command(["unlock"], locks: true)).output(atMost: 0)
        return try await work()
    }

    /// About 40,000 snapshots with their summaries.
    private static let maxListSize: Int = 32 << 20
}

extension PortError {
    /// Before 0.17, restic has no exit code for it.
    var isResticLock: Bool { message.contains("already locked") || message.contains("remove stale locks") }
}
