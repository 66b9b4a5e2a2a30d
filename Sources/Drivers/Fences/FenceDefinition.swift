import PostgresDriver
import ConfigurationFile
import Domain
import Glibc
import Host
import Logging
import Ports

/// How writes to one application are stopped on this host, as agent.yaml defines it.
package struct FenceDefinition: Hashable, Sendable, Codable {
    enum Kind: String, ConfiguredChoice {
        case command
        case nftables
        case postgres
        case stateless
    }

    var kind: Kind
    /// The bound to keep, besides the plan's `detection.lease.fence_timeout`.
    var fenceTimeout: ConfiguredDuration
    /// nftables: the TCP ports that are reachable only while the lease is held.
    package var ports: [UInt16]?
    /// nftables: the addresses, or prefixes, on which the ports are guarded; `nil` for all addresses of this host. Name
    /// them where the guarded service runs in a container with an address of its own.
    var addresses: [String]?
    /// nftables: the addresses, or prefixes, of the guarded server's standbys. They always reach it, so that they get
    /// the last writes too. It must allow them nothing but replication.
    var standbys: [String]?
    /// nftables: those of `ports` that this host's own processes reach at any time, as Patroni must. The fence inside the
    /// server stops their writes, like those on the Unix socket.
    package var localPorts: [UInt16]?
    /// Accepted from files of earlier releases. It has no effect, because the fence covers every client.
    var ignoredClients: [String]?
    /// command: stops writes; exit code 0 means that writes are impossible.
    var close: ConfiguredCommand?
    /// command: allows writes; exit code 0 means that writes are possible.
    var open: ConfiguredCommand?
    /// command: passes a new deadline on to the guarded service, where that needs it.
    var extend: ConfiguredCommand?
    /// command: the user that the commands run as; the agent's own if `nil`.
    var user: String?
    /// postgres: the file with the connection string of the database whose tables are guarded.
    var dsnFile: ConfiguredPath?
    /// How long each command, one renewal in the kernel, or one request to the database may take.
    var limit: ConfiguredDuration?
    /// command: what stops writes when `close` fails or hangs.
    var hardStop: HardStopDefinition?

    private enum CodingKeys: String, CodingKey {
        case kind, ports, addresses, standbys, close, open, extend, user, limit
        case dsnFile = "dsn_file"
        case localPorts = "local_ports"
        case ignoredClients = "ignore_clients"
        case fenceTimeout = "fence_timeout"
        case hardStop = "hard_stop"
    }

    /// Whether an agent that hangs or dies leaves it open unless a supervisor acts.
    package var needsSupervision: Bool { kind == .command }

    /// Whether it closes ports in the packet filter.
    package var closesPorts: Bool { kind == .nftables }

    /// Whether it stops nothing.
    package var isStateless: Bool { kind == .stateless }

    /// The connection string of the database that it guards; `nil` for other kinds.
    ///
    /// - Throws: ``PortError/Code/rejected`` when it cannot be read.
    package func connectionString(for application: ApplicationID) throws(PortError) -> String? {
        guard kind == .postgres, let dsnFile else { return nil }
        if let text = TextFile.value(dsnFile.path) { return text }
        throw PortError(.rejected, "fences.\(application).dsn_file: \(dsnFile) cannot be read: \(errorText(errno))")
    }

    /// Refuses a fence whose closing command does not exist. An agent closes it when it starts: the hard stop would follow, and a host that
    /// it restarts would do so again and again.
    ///
    /// - Throws: ``PortError/Code/rejected`` naming the command.
    package func requireClosingCommand(
        for application: ApplicationID,
        in environment: [String: String]
    ) async throws(PortError) {
        guard kind == .command, let close else { return }
        let defect = await DedicatedThread.run { () -> String? in
            // Also search the host's mounts, where commands run.
            guard (try? HostView.enter()) != nil else { return nil }
            return Command(close.words).defect(in: environment)
        }
        if let defect { throw PortError(.rejected, "fences.\(application).close: \(defect)") }
    }

    /// Builds the fence. A process that releases permits must pass its region.
    ///
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    package func makeFence(
        for application: ApplicationID,
        in region: RegionID? = nil,
        supervision: Result<Supervision, SupervisionDefect>,
        log: Logger
    ) throws(PortError) -> any Fence {
        switch kind {
        case .postgres:
            guard dsnFile != nil else {
                let remedy = "name the file with the connection string of the database, as dsn_file"
                throw PortError(.rejected, "fences.\(application): \(remedy)")
            }
            return PostgresFence(self, for: application, in: region, log: log)
        case .nftables:
            guard ports?.isEmpty == false else {
                let other = "or write kind: command for a fence of commands"
                throw PortError(.rejected, "fences.\(application).ports: name the TCP ports to guard, \(other)")
            }
            return LayeredFence(NFTablesFence(self, for: application, log: log), log: log)
        case .stateless: return try StatelessFence(self, for: application)
        case .command: return try CommandFence(self, for: application, supervision: supervision, log: log)
        }
    }
}

extension FenceDefinition {
    /// `{ports: [5432]}` is enough for an nftables fence. How long a fence of commands may take depends on its commands.
    package init(from decoder: any Decoder) throws {
        let values = try decoder.container(keyedBy: CodingKeys.self)
        let kind = try values.decodeIfPresent(Kind.self, forKey: .kind) ?? .nftables
        let defaultTimeout = kind == .command ? nil : ConfiguredDuration(.seconds(2))
        self.init(
            kind: kind,
            fenceTimeout: try values.decodeIfPresent(ConfiguredDuration.self, forKey: .fenceTimeout)
                ?? defaultTimeout ?? values.decode(ConfiguredDuration.self, forKey: .fenceTimeout),
            ports: try values.decodeIfPresent([UInt16].self, forKey: .ports),
            addresses: try values.decodeIfPresent([String].self, forKey: .addresses),
            standbys: try values.decodeIfPresent([String].self, forKey: .standbys),
            localPorts: try values.decodeIfPresent([UInt16].self, forKey: .localPorts),
            ignoredClients: try values.decodeIfPresent([String].self, forKey: .ignoredClients),
            close: try values.decodeIfPresent(ConfiguredCommand.self, forKey: .close),
            open: try values.decodeIfPresent(ConfiguredCommand.self, forKey: .open),
            extend: try values.decodeIfPresent(ConfiguredCommand.self, forKey: .extend),
            user: try values.decodeIfPresent(String.self, forKey: .user),
            dsnFile: try values.decodeIfPresent(ConfiguredPath.self, forKey: .dsnFile),
            limit: try values.decodeIfPresent(ConfiguredDuration.self, forKey: .limit),
            hardStop: try values.decodeIfPresent(HardStopDefinition.self, forKey: .hardStop)
        )
    }
}

/// What stops writes if a fence's command fails: exactly one of `command`, `kill_pid_file` and `reboot`.
struct HardStopDefinition: Hashable, Sendable, Codable {
    /// Exit code 0 means that writes are impossible.
    var command: ConfiguredCommand?
    /// The process whose id is in the first line of the file is killed, with all its descendants. A missing file means
    /// that nothing runs.
    var killPIDFile: ConfiguredPath?
    /// Restarts the host at once, without writing to its disks.
    var reboot: Bool?
    /// How long it may take.
    var limit: ConfiguredDuration?

    private enum CodingKeys: String, CodingKey {
        case command, reboot, limit
        case killPIDFile = "kill_pid_file"
    }

    /// - Throws: ``PortError/Code/rejected`` unless exactly one is there.
    func choice(for application: ApplicationID) throws(PortError) -> HardStop {
        switch (command, killPIDFile, reboot) {
        case (let command?, nil, nil): return .command(command.words)
        case (nil, let file?, nil): return .kill(pidFile: file.path)
        case (nil, nil, true): return .reboot
        case (_, _, _):
            throw PortError(
                .rejected,
                "fences.\(application).hard_stop: write one of command, kill_pid_file or reboot: true"
            )
        }
    }
}
