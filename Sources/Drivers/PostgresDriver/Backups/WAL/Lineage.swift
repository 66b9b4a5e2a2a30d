import AgentFile
import ConfigurationFile
import Domain
import Driver
import Glibc
import Ports

/// A cluster and its timeline, as this host has seen them. The host may have been deposed or reinstalled since.
struct Lineage: Hashable, Sendable {
    enum Witness: Sendable {
        case runningPrimary
        /// A stopped primary, or an earlier profile.
        case formerPrimary
        /// Production has been on its timeline, but may have left it.
        case standby
    }

    var system: UInt64
    var timeline: Int
    var witness: Witness

    /// When `initdb` ran (PostgreSQL 15, `BootStrapXLOG`).
    var created: Timestamp { Timestamp(milliseconds: Int64(system >> 32) * 1000) }
}

extension Lineage {
    /// Reads the `SYSTEM:TIMELINE` of a profile.
    init?(recorded text: String?) {
        guard let parts = text?.split(separator: ":"), parts.count == 2, let system = UInt64(parts[0]),
            let timeline = Int(parts[1])
        else { return nil }
        self.init(system: system, timeline: timeline, witness: .formerPrimary)
    }

    /// Reads the control file of a server on this host.
    init?(of database: DatabaseDefinition?, within limit: Duration) async {
        guard let server = database?.server else { return nil }
        let (owner, data): (OwnerPrograms, String) = (OwnerPrograms(user: server.owner, limit: limit), server.data.path)
        guard let control = try? await owner.control(of: data, by: server.programs.path),
            let system = UInt64(control.system)
        else { return nil }
        let witness: Witness = await DedicatedThread.run { [isStandby = control.isStandby] in
            if isStandby || access("\(data)/standby.signal", F_OK) == 0 { return .standby }
            return ServerProcesses(data: data).isEmpty ? .formerPrimary : .runningPrimary
        }
        self.init(system: system, timeline: control.timeline, witness: witness)
    }
}

extension BackupInventory {
    /// Marks the base backups that are not of production, and finds the WAL that continues each.
    mutating func trace(live: Lineage?, recorded: Lineage?) {
        markOtherClusters(live: live, recorded: recorded)
        for (system, bases) in clusters {
            let own: ArchivedWAL? = ownWAL[system] ?? wal
            let known: Lineage? = [live, recorded].compactMap(\.self).first { $0.system == system ?? own?.system }
            let succession = TimelineSuccession(in: own ?? ArchivedWAL(), of: bases, known: known)
            for index in backups.indices where backups[index].log != nil && backups[index].system == system {
                if let doubt = succession.doubt {
                    backups[index].doubt = doubt
                } else if let reason = succession.objection(to: backups[index]) {
                    backups[index].origin = .other(reason)
                }
            }
            guard let own else { continue }
            var log = Log(own.archive(without: succession.strays), after: bases) { own.segments[$1]?.modified }
            log.periods = log.periods.filter { !succession.strays.contains($0.key) }
            log.wal = own
            if let newest = log.periods.keys.max(), own.histories[newest] == nil, own.defect == nil,
                bases.allSatisfy({ $0.log?.timeline ?? 0 < newest })
            {
                log.wal.defect = "the WAL archive lacks \(WALArchive.history(of: newest)): copy it there from pg_wal"
            }
            logs[system] = log
            if let stray = succession.strays.max(), succession.doubt == nil {
                notes.append("timeline \(stray) in the WAL archive is ignored: turn archive_mode off on test servers")
            }
        }
    }

    private mutating func markOtherClusters(live: Lineage?, recorded: Lineage?) {
        let systems: [UInt64] = backups.compactMap(\.system)
        // A cluster without backups may be a placeholder, unless it is a primary that has been seen with data.
        let isEstablished: Bool = live?.witness == .runningPrimary && live?.system == recorded?.system
        let production: Lineage? = [recorded, live].compactMap(\.self).first {
            isEstablished || systems.contains($0.system)
        }
        let changes: Int = zip(systems, systems.dropFirst()).count { $0 != $1 }
        let alternate: Bool = changes >= Set(systems).count
        for index in backups.indices {
            guard let system = backups[index].system else { continue }
            guard let production else {
                if alternate { backups[index].doubt = "there are backups of several clusters; choose one with names" }
                continue
            }
            let difference: String = "its system identifier is \(system), and that of production \(production.system)"
            if system == production.system {
                backups[index].origin = .production
            } else if system == live?.system {
                backups[index].doubt =
                    "it is of a new cluster on this host that has not been seen with data: \(difference)"
            } else if backups[index].begin >= production.created {
                // An earlier one is of its predecessor, before an upgrade or a loss.
                backups[index].origin = .other("it is of another cluster: \(difference)")
            }
        }
    }
}
