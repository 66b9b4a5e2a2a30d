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
        return definition.repository.namesLoopback ? .sameHost : .remote
    }

    /// restic prefers an inherited key to the configured file, so a drill would not test the key that a recovery has.
    var storageVariables: [String: String] {
        let configured: [String: String] = definition.environment ?? [:]
        guard configured["AWS_SHARED_CREDENTIALS_FILE"] != nil else { return configured }
        return configured.merging(Self.keyVariables.map { ($0, "") }) { own, _ in own }
    }

    private static let keyVariables: [String] = [
        "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_ACCESS_KEY", "AWS_SECRET_KEY",
        "MINIO_ROOT_USER", "MINIO_ROOT_PASSWORD", "MINIO_ACCESS_KEY", "MINIO_SECRET_KEY",
    ]

    /// An operator's shell may have them for another job. Only those that lead to the storage or the cache are inherited.
    private static let foreignVariables: [String] = ProcessInfo.processInfo.environment.keys.filter {
        $0.hasPrefix("RESTIC_") && $0.wholeMatch(of: #/RESTIC_(?:CACHE_DIR|CACERT|TLS_CLIENT_CERT|REST_\w+)/#) == nil
    }

    /// The location may contain a password, so it is not an argument. Without a lock, read access is enough.
    package func command(_ arguments: [String], locks: Bool = false) -> Command {
        var environment: [String: String] = storageVariables
        environment["RESTIC_REPOSITORY"] = definition.repository
        environment["RESTIC_PASSWORD_FILE"] = definition.passwordFile.path
        for key in Self.foreignVariables where environment[key] == nil { environment[key] = "" }
        // A system service has no home directory.
        if ["HOME", "XDG_CACHE_HOME", "RESTIC_CACHE_DIR"].allSatisfy({ getenv($0) == nil && environment[$0] == nil }) {
            environment["RESTIC_CACHE_DIR"] = "/var/cache/restic"
        }
        return Command(["restic"] + (locks ? [] : ["--no-lock"]) + arguments, environment: environment)
    }

    /// restic skips a snapshot that it cannot load, and still succeeds. The list is then not whole.
    package func snapshots<Snapshot: Decodable>(_ filters: [String], within limit: Duration) async throws(PortError)
        -> (found: [Snapshot], isWhole: Bool)
    {
        // Each snapshot that is not cached costs a request, and by default only five run at once.
        let backEnd: Substring? = definition.repository.prefixMatch(of: #/(s3|rest|b2|azure|gs|swift|rclone|sftp):/#)?.1
        let options: [String] = backEnd.map { ["--option=\($0).connections=32"] } ?? []
        return try await list(["snapshots", "--json"] + filters + options, within: limit)
    }

    /// The newest snapshot could be of a staging host.
    package static func requireOneHost(among hosts: [String], of subject: String) throws(PortError) {
        let names: [String] = Set(hosts).sorted()
        guard names.count > 1 else { return }
        throw PortError(
            .rejected,
            "restic: both \(names[0]) and \(names[1]) have snapshots of \(subject); choose with host or tag"
        )
    }

    /// Runs a command that prints one JSON array.
    package func list<Snapshot: Decodable>(_ arguments: [String], within limit: Duration) async throws(PortError)
        -> (found: [Snapshot], isWhole: Bool)
    {
        // Since 0.17, exit code 10 means that there is no repository.
        let tool = BackupTool(command(arguments), within: limit, errorCodes: [10: .damaged])
            .limitingResticRetries
        // Warnings may surround the one line of JSON.
        let lines: [ArraySlice<UInt8>] = try await tool.output(atMost: Self.maxListSize).split(
            separator: UInt8(ascii: "\n")
        )
        let isWhole: Bool = !lines.contains {
            $0.starts(with: "Ignoring".utf8) || $0.starts(with: "could not load".utf8)
        }
        for line in lines {
            if let snapshots = try? JSONDecoder().decode([Snapshot].self, from: Data(line)) {
                return (snapshots, isWhole)
            }
        }
        throw PortError(.rejected, "restic: the list of snapshots is invalid or too long; narrow it with host or tag")
    }

    /// Runs a command that locks the repository.
    func run(_ arguments: [String], environment: [String: String] = [:], patience: Duration = .zero)
        async throws(PortError)
    {
        var command: Command = command(arguments, locks: true)
        command.environment.merge(environment) { own, _ in own }
        try await clearingStaleLocks(patience: patience) { () async throws(PortError) in
            _ = try await BackupTool(command, named: "restic \(arguments[0])").limitingResticRetries.output(atMost: 0)
        }
    }

    /// A killed restic leaves its lock. `restic unlock` removes those of dead processes, and those unrenewed for 30 min.
    /// A live lock is waited for as long as `patience`.
    func clearingStaleLocks<Value>(patience: Duration = .zero, _ work: () async throws(PortError) -> Value)
        async throws(PortError) -> Value
    {
        var deadline: Instant?
        while true {
            do throws(PortError) { return try await work() } catch {
                // Another host cannot tell that this one's lock is stale.
                if Task.isCancelled { await unlock() }
                guard error.isResticLock, deadline.map({ SystemTime().instant < $0 }) ?? true else { throw error }
            }
            if deadline == nil {
                deadline = SystemTime().instant + patience
            } else {
                try? await Task.sleep(for: .seconds(2))
            }
            await unlock()
        }
    }

    private func unlock() async {
        let tool = BackupTool(command(["unlock"], locks: true), within: .seconds(20))
        _ = try? await StepContext.cleanUp { () async throws(PortError) in try await tool.output(atMost: 0) }
    }

    /// Starts a program without the variables of restic, which may be secret.
    package static func hiding(_ environment: [String: String]) -> [String] {
        ["env"] + environment.keys.sorted().filter { $0 != "PATH" }.flatMap { ["-u", $0] }
    }

    /// Another set may be pruning the same repository.
    static let lockPatience: Duration = .seconds(300)
    /// About 120,000 snapshots with their summaries.
    private static let maxListSize: Int = 96 << 20
}

extension BackupTool {
    /// Since 0.17, restic retries a request for 15 minutes, doubling its pause each time, and no option limits that.
    /// This ends it after about a minute, or after some seconds if it cannot even open the repository.
    package var limitingResticRetries: BackupTool {
        var tool: BackupTool = self
        tool.isHopeless = { (line: String) -> Bool in
            guard line.contains(") returned error, retrying after "),
                let pause = line.firstMatch(of: #/retrying after (\d+m)?(\d+)[.\d]*s:/#)
            else { return false }
            let limit: Int = line.hasPrefix("Stat(<config/") ? 6 : 30
            return pause.output.1 != nil || (Int(pause.output.2) ?? 0) >= limit
        }
        return tool
    }
}

extension PortError {
    /// `restic check` has the same exit code if it cannot open the repository.
    var isResticDamage: Bool {
        ["repository contains errors", "LoadIndex returned errors"].contains { message.contains($0) }
    }

    /// Before 0.17, restic has no exit code for it.
    var isResticLock: Bool { message.contains("already locked") || message.contains("remove stale locks") }
}

extension String {
    /// Whether this location of a repository is on this host's loopback interface.
    var namesLoopback: Bool { contains(#/(:|://|@)(localhost|127(\.\d+){3}|\[::1\])([:/]|$)/#) }
}
