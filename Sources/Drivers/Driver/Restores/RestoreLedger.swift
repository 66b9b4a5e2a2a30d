import AgentState
import Domain
import Host
import Ports

/// One restored copy, as the agent records it.
package struct RestoreRecord: Hashable, Codable, Sendable {
    /// A phase that ends in -ing is stored before its work begins. Repeating the command finishes it.
    package enum Phase: String, Codable, Sendable {
        /// Incomplete, or suspect. Next: `verified` or `discarding`.
        case restoring
        /// Complete, beside the original. Next: `switching` or `discarding`.
        case verified
        /// Either the copy or the original may be in production. Next: `switched` or `undoing`.
        case switching
        /// It has replaced the original, which is kept. Next: `undoing` or `finalizing`.
        case switched
        /// Either may be in production. Next: `undone`, or `switching` if an operator gives up the undo.
        case undoing
        /// The original is back, and the copy is kept. Next: `discarding`.
        case undone
        /// The copy is being deleted. Then the record is removed.
        case discarding
        /// The original is being deleted. Next: `finalized`.
        case finalizing
        /// The original is gone, so neither this switch nor an earlier one can be undone.
        case finalized

        /// Whether the copy has, or may have, replaced its original.
        var displacesOriginal: Bool {
            switch self {
            case .switching, .switched, .undoing, .finalizing, .finalized: true
            case .restoring, .verified, .undone, .discarding: false
            }
        }
    }

    package var name: String
    package var phase: Phase
    /// The ``RecoveryTarget`` that was requested.
    var target: String
    /// A fingerprint of the queries that verify it.
    var queries: UInt64
    package var point: RecoveryPoint
    package var reaches: Timestamp
    /// `nil` until it is restored.
    package var copy: RestoredCopy?
    /// The name under which the driver has restored it, if a later restore has taken it over.
    var originalName: String?
    var took: String?
    /// The result of comparing it with production.
    var comparison: String?
    /// Orders the switches; `nil` if it has never been in production.
    var switchNumber: Int?
    /// The outputs of its last finished switch or undo.
    package var outputs: [String: String] = [:]

    package var hasBeenInProduction: Bool { switchNumber != nil }

    /// Where the version is that is not in production; `nil` if that is unknown.
    package var place: String? {
        (phase == .verified ? copy?.connection : outputs["kept"]).flatMap { $0.isEmpty ? nil : $0 }
    }

    /// What a discard would delete.
    package func leftover(of backup: BackupName) -> String {
        "\(hasBeenInProduction ? "the data kept with " : "")copy \(name) of \(backup)\(place.map { ", at \($0)" } ?? "")"
    }

    /// The problem and its remedy, if its switch or undo has begun but not ended.
    func incompleteSwitch(of backup: BackupName) -> String? {
        guard phase == .switching || phase == .undoing else { return nil }
        let action: BackupAction = phase == .switching ? .switchOver : .undo
        let reverse: BackupAction = phase == .switching ? .undo : .switchOver
        let command: String = "holdfast-agent backup \(action.rawValue) \(backup) --copy \(name)"
        let remedy: String = "finish it with \(command), or reverse it with \(reverse.rawValue)"
        return "the \(action.rawValue) of copy \(name) of \(backup) is incomplete; \(remedy)"
    }
}

/// The restored copies of one set of backups, on the agent's disk. Only the holder of the lock may change it.
package struct RestoreLedger: Sendable {
    private let backup: BackupName
    private let directory: String

    package init(of backup: BackupName, in directories: AgentDirectories) {
        self.backup = backup
        directory = directories.restores
    }

    /// All copies, the oldest first.
    package func records() throws(PortError) -> [RestoreRecord] {
        try SealedFile.read([RestoreRecord].self, from: path) ?? []
    }

    func record(named name: String) throws(PortError) -> RestoreRecord? { try records().first { $0.name == name } }

    func lock() async throws(PortError) -> FileLock {
        try DurableFile.createDirectory(directory)
        // A process that has just been killed may hold it for a moment.
        let lock: FileLock? = try await DedicatedThread.run { () throws(PortError) in
            try FileLock.take(lockFile, .exclusive, within: .seconds(2))
        }
        guard let lock else {
            throw PortError(.unavailable, "another process is working on a copy of \(backup); wait until it has ended")
        }
        return lock
    }

    /// Whether a process is restoring or testing these backups; also if that cannot be found out.
    var isLocked: Bool { isChanging || Self.isHeld(testLockFile) }

    /// Like ``isLocked``, but a test does not count.
    var isChanging: Bool { Self.isHeld(lockFile) }

    private static func isHeld(_ file: String) -> Bool { (try? FileLock.take(file, .shared))?.release() == nil }

    var testLockFile: String { "\(directory)/\(StepContext.testCopy).\(backup).lock" }
    private var lockFile: String { "\(directory)/\(backup).lock" }

    func store(_ record: RestoreRecord, replacing name: String? = nil) throws(PortError) {
        var records: [RestoreRecord] = try records()
        if let index = records.firstIndex(where: { $0.name == name ?? record.name }) {
            records[index] = record
        } else {
            if records.count >= Self.maxRecords {
                // The newest is enough to refuse the undo of earlier switches.
                let newest: RestoreRecord? = records.filter { $0.phase == .finalized }.lastSwitched
                records.removeAll { $0.phase == .finalized && $0 != newest }
            }
            guard records.count < Self.maxRecords else {
                let remedy: String = "discard some; see holdfast-agent backup list \(backup)"
                throw PortError(.rejected, "\(backup) has \(records.count) restored copies: \(remedy)")
            }
            records.append(record)
        }
        try SealedFile.write(records, to: path)
    }

    func remove(_ name: String) throws(PortError) {
        try SealedFile.write(try records().filter { $0.name != name }, to: path)
    }

    private var path: String { "\(directory)/\(backup).json" }

    /// Keeps the file well below the 1 MiB that is read of it.
    private static let maxRecords: Int = 64
}

extension AgentDirectories {
    /// The ledgers and locks of restores.
    package var restores: String { "\(state)/restores" }
}

extension [RestoreRecord] {
    /// The one whose switch began last.
    var lastSwitched: RestoreRecord? {
        filter { $0.switchNumber != nil }.max { ($0.switchNumber ?? 0) < ($1.switchNumber ?? 0) }
    }
}
