import Glibc
import Host

/// What the processes and files of a server on this host show, without a connection to it. Reading them may block on a hung disk.
struct LocalServer: Sendable {
    enum Condition: Hashable, Sendable {
        /// A standby, a fenced server, or data that a restore or a rejoin works on.
        case notPrimary
        /// Its postmaster accepts no connections yet.
        case starting
        case running
        /// It was shut down cleanly, or is being shut down on request.
        case stopped
        /// Its postmaster has gone without a clean shutdown.
        case crashed
        /// Its postmaster has gone, and its files do not show why.
        case unreadable
    }

    let condition: Condition
    /// Its condition as a standby; `nil` for a primary, a fenced server, or data that a step works on.
    let standbyCondition: Condition?
    let processes: [ProcessEntry]
    let postmaster: ProcessEntry?
    /// The process that replays its WAL.
    let startup: ProcessEntry?
    /// The key and ID of its shared memory segment.
    let sharedMemory: String?
    /// The TCP port on which it accepts connections, unless its postmaster is stalled.
    let port: String?
    /// The types of the processes that hold up its shutdown.
    let shutdownWaitsFor: [String]
    /// A promotion removes `standby.signal` before the server accepts a write.
    let isStandby: Bool
    /// Whether its control file is missing or corrupt.
    let isDamaged: Bool
    /// The position of its latest checkpoint.
    let checkpoint: UInt64?
    /// Set while a primary cannot write. It differs once the server has accepted connections again, because crash recovery ends with
    /// a checkpoint.
    let haltMark: UInt64?

    /// - Parameters:
    ///   - files: those of the server.
    ///   - holdsLock: whether the caller has locked them.
    init(_ files: ServerFiles, holdsLock: Bool = false) {
        // A server that starts or stops meanwhile is in one of the two lists, so it is never mistaken for a crashed one.
        let before: [ProcessEntry] = ServerProcesses(data: files.data).living
        let control: ControlHeader? = ControlHeader(at: files.controlFile)
        let pidFile: String? = TextFile.read("\(files.data)/postmaster.pid")
        func has(_ path: String) -> Bool { (try? files.exists(path)) == true }
        isStandby = has("\(files.data)/standby.signal")
        let isRebuilt: Bool =
            ["\(files.data)/recovery.signal", "\(files.data)/backup_label", files.mark].contains(where: has)
            || !holdsLock && files.isLocked
        let after: [ProcessEntry] = ServerProcesses(data: files.data).living
        processes = after + before.filter { old in !after.contains { $0.pid == old.pid } }
        let unkilled: [ProcessEntry] = processes.filter { ProcessActivity(of: $0)?.isPending(SIGKILL) != true }
        postmaster = unkilled.postmaster
        startup = unkilled.first { $0.backendType == "startup" }
        isDamaged = control == nil
        checkpoint = control?.checkpoint
        // The order of the lines is fixed (PostgreSQL 15, `pidfile.h`).
        let lines: [Substring] = pidFile?.split(separator: "\n", omittingEmptySubsequences: false) ?? []
        sharedMemory = lines.dropFirst(6).first?.trimmed
        let status: String? = lines.dropFirst(7).first?.trimmed
        let listens: Bool = ["ready", "standby"].contains(status) && lines.dropFirst(5).first?.isEmpty == false
        port = postmaster.map { "RS".contains($0.state) } == true && listens ? lines.dropFirst(3).first?.trimmed : nil
        let condition: Condition =
            if isStandby || isRebuilt || control?.isStandby == true {
                .notPrimary
            } else if status == "stopping" {
                .stopped
            } else if postmaster != nil {
                status == "starting" ? .starting : .running
            } else if let control {
                control.isClean ? .stopped : .crashed
            } else {
                pidFile == nil ? .unreadable : .crashed
            }
        self.condition = condition
        standbyCondition =
            if !isStandby || isRebuilt || control?.isStandby != true || (try? files.isFenced) != false {
                nil
            } else if postmaster != nil {
                status == "stopping" ? .stopped : .running
            } else {
                control?.isInRecovery == true ? .crashed : .stopped
            }
        let remaining: Set<String> = condition == .stopped ? Set(unkilled.compactMap(\.backendType)) : []
        shutdownWaitsFor = remaining.isEmpty ? [] : Self.blockersOfShutdown(among: unkilled, control)
        // In the last phase of a shutdown, nothing is left that could commit.
        let isDrained: Bool =
            !remaining.isEmpty
            && remaining.isSubset(of: ["checkpointer", "walsender", "archiver", "logger", "stats", "io"])
        let isHalted: Bool = condition == .starting || isDrained || unkilled.isEmpty && condition != .notPrimary
        // Checkpoints are at multiples of eight.
        haltMark = isHalted ? control.map { $0.checkpoint + ($0.isClean ? 1 : 0) } ?? 0 : nil
    }

    /// Sessions end first. The checkpointer then stops the WAL senders and writes its checkpoint, which they and the archiver
    /// pass on (PostgreSQL 15, `ShutdownXLOG`).
    private static func blockersOfShutdown(among processes: [ProcessEntry], _ control: ControlHeader?) -> [String] {
        let types: Set<String> = Set(processes.compactMap(\.backendType))
        if types.contains("client session") { return ["client session"] }
        let suspended: [String] = processes.filter { ProcessActivity(of: $0)?.state == "T" }.compactMap(\.backendType)
        guard suspended.isEmpty else { return Set(suspended).sorted() }
        let awaited: [String] =
            if control?.isClean == true {
                ["archiver", "walsender"]
            } else if control?.isWritingLastCheckpoint == true {
                ["checkpointer"]
            } else {
                ["checkpointer", "walsender"]
            }
        return awaited.filter { types.contains($0) }
    }
}

/// The first fields of `pg_control`, which all supported versions share (PostgreSQL 15, `pg_control.h`). They are read directly,
/// because missing programs may be why the server does not start.
private struct ControlHeader {
    private let state: Int32
    let checkpoint: UInt64

    init?(at path: String) {
        guard let bytes = OpenFile(at: path)?.bytes(at: 0, atMost: 40), bytes.count == 40 else { return nil }
        state = bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 16, as: Int32.self) }
        checkpoint = bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 32, as: UInt64.self) }
        guard (1...6).contains(state), checkpoint.isMultiple(of: 8) else { return nil }
    }

    /// `DB_SHUTDOWNED`.
    var isClean: Bool { state == 1 }
    /// `DB_SHUTDOWNING`.
    var isWritingLastCheckpoint: Bool { state == 3 }
    /// `DB_SHUTDOWNED_IN_RECOVERY` or `DB_IN_ARCHIVE_RECOVERY`.
    var isStandby: Bool { state == 2 || state == 5 }
    /// `DB_IN_ARCHIVE_RECOVERY`, which a clean shutdown replaces.
    var isInRecovery: Bool { state == 5 }
}

extension ServerFiles {
    /// Whether it last ran as a primary, and would start as a standby although it was neither fenced nor restored.
    var hasStraySignal: Bool {
        guard (try? exists("\(data)/standby.signal")) == true, (try? exists("\(data)/backup_label")) == false else {
            return false
        }
        return (try? isFenced) == false && ControlHeader(at: controlFile)?.isStandby == false
    }

    /// Whether a step works on the files. The lock file may outlast it.
    fileprivate var isLocked: Bool {
        guard (try? exists("\(aside)/lock")) == true else { return false }
        do {
            guard let lock = try FileLock.take("\(aside)/lock", .exclusive) else { return true }
            lock.release()
        } catch {
            // No step can lock the files of a failed disk either.
        }
        return false
    }
}
