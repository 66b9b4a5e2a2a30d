import AgentState
import Domain
import FoundationEssentials
import Glibc
import Host
import Ports

/// The history of one set of backups and the profiles of its production data, on the agent's disk.
///
/// A file that cannot be read counts as missing, because it must not block a recovery. All calls may block on the disk.
struct BackupRecords: Sendable {
    private let directory: String
    /// Whether these are a temporary copy, for a command that must change nothing.
    let isReadOnly: Bool

    init(of backup: BackupName, in directories: AgentDirectories) {
        directory = "\(directories.restores)/\(backup).records"
        isReadOnly = FileManager.default.fileExists(atPath: "\(directories.restores)/.read-only")
    }

    var history: BackupHistory { (try? SealedFile.read(BackupHistory.self, from: historyFile)) ?? BackupHistory() }

    /// The check and a restore are different processes.
    func update(_ change: (inout BackupHistory) -> Void) throws(PortError) {
        try DurableFile.createDirectory(directory)
        guard let lock = try FileLock.take("\(directory)/lock", .exclusive, within: .seconds(2)) else {
            throw PortError(.unavailable, "another process has locked \(directory)")
        }
        defer { lock.release() }
        let old: BackupHistory = history
        var new: BackupHistory = old
        change(&new)
        if new != old { try SealedFile.write(new, to: historyFile) }
    }

    var take: TakeRecord { (try? SealedFile.read(TakeRecord.self, from: takeFile)) ?? TakeRecord() }

    func store(_ record: TakeRecord) throws(PortError) { try SealedFile.write(record, to: takeFile) }

    var protection: ProtectionRecord {
        (try? SealedFile.read(ProtectionRecord.self, from: protectionFile)) ?? ProtectionRecord()
    }

    func store(_ record: ProtectionRecord) throws(PortError) { try SealedFile.write(record, to: protectionFile) }

    /// `nil` while another process takes a backup.
    func lockTaking() throws(PortError) -> FileLock? {
        try DurableFile.createDirectory(directory)
        return try FileLock.take("\(directory)/take.lock", .exclusive)
    }

    /// The newest profile up to that time.
    func profile(before time: Timestamp) -> DataProfile? { profileTimes.last { $0 <= time }.flatMap(profile(at:)) }

    /// The oldest profile after that time.
    func profile(after time: Timestamp) -> DataProfile? { profileTimes.first { $0 > time }.flatMap(profile(at:)) }

    /// Keeps the newest profiles, and one for each of the days before them.
    func store(_ profile: DataProfile) throws(PortError) {
        guard let json = try? JSONEncoder().encode(profile) else { return }
        try DurableFile.createDirectory(directory)
        try DurableFile.replace(file(at: profile.time), with: Array(json))
        let older: ArraySlice<Timestamp> = profileTimes.dropLast(Self.recentProfiles)
        var days: Set<Timestamp> = []
        let daily: [Timestamp] = older.filter { days.insert($0.floored(to: CommandLimits.day)).inserted }
        for time in Set(older).subtracting(daily.suffix(Self.dailyProfiles)) { unlink(file(at: time)) }
    }

    private var profileTimes: [Timestamp] {
        ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).filter { $0.hasSuffix(Self.suffix) }
            .compactMap { Int64($0.dropLast(Self.suffix.count)) }.sorted().map { Timestamp(milliseconds: $0) }
    }

    private func profile(at time: Timestamp) -> DataProfile? {
        FileManager.default.contents(atPath: file(at: time)).flatMap {
            try? JSONDecoder().decode(DataProfile.self, from: $0)
        }
    }

    private func file(at time: Timestamp) -> String { "\(directory)/\(time.milliseconds)\(Self.suffix)" }
    private var takeFile: String { "\(directory)/take.json" }
    private var protectionFile: String { "\(directory)/protection.json" }
    private var historyFile: String { "\(directory)/history.json" }

    private static let suffix: String = ".profile.json"
    private static let recentProfiles: Int = 30
    private static let dailyProfiles: Int = 35
}
