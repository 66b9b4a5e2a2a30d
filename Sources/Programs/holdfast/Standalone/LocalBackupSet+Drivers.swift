import AgentCommands
import AgentFile
import AgentState
import Client
import Domain
import Driver
import DriverFactory
import Ports

extension LocalBackupSet {
    init(_ name: BackupName, _ definition: BackupDefinition, takenBy backup: ScheduledBackup?, stateDirectory: String) {
        self.init(name)
        if let backup {
            take = {
                (takesOver: Bool, report: @escaping @Sendable (String) -> Void) async throws(CommandFailure) -> String
                in
                do throws(PortError) {
                    return try await (takesOver ? backup.takingOver : backup.atOnce).run(report: report) ?? "taken"
                } catch {
                    throw CommandFailure(.failed, error.message)
                }
            }
        }
        mayHave = { definition.mayHave($0) }
        copies = { () throws(CommandFailure) -> [Copy] in
            let records: [RestoreRecord]
            do throws(PortError) {
                records = try RestoreLedger(of: name, in: AgentDirectories(state: stateDirectory)).records()
            } catch {
                throw CommandFailure(.failed, error.message)
            }
            return records.filter { $0.phase != .finalized }.map {
                Copy($0.name, of: name, isKept: $0.hasBeenInProduction, place: $0.place, summary: $0.leftover(of: name))
            }
        }
    }
}
