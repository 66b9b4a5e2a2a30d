import Domain
import FoundationEssentials
import Glibc
import Host
import Ports
import Synchronization

/// The file that passes one application's lease to a successor.
///
/// The process that closes a dead agent's fence (``OrphanedFences``) and the successor that takes it over exclude each
/// other by a lock. From the successor's first record on, the fence is its own.
final class LeaseFile: Sendable {
    private struct State {
        var hasTakenOver = false
        var lastCall: UInt64 = 0
    }

    private let path: String
    private let takeoverLock: String
    private let application: ApplicationID
    private let state = Mutex(State())
    /// Numbers the calls. Each has a thread of its own, and an older record must not replace a newer one.
    private let calls = Atomic<UInt64>(0)

    init(_ application: ApplicationID, in directories: AgentDirectories) {
        self.application = application
        path = directories.leaseFile(application)
        takeoverLock = directories.takeoverLock(application)
    }

    func nextCall() -> UInt64 { calls.add(1, ordering: .relaxed).newValue }

    func write(_ lease: InheritedLease?, of process: ProcessNumber, call: UInt64) throws(PortError) {
        let result: Result<Void, PortError> = state.withLock { state in
            do throws(PortError) {
                return .success(try write(lease, of: process, call: call, &state))
            } catch {
                return .failure(error)
            }
        }
        try result.get()
    }

    private func write(
        _ lease: InheritedLease?,
        of process: ProcessNumber,
        call: UInt64,
        _ state: inout State
    ) throws(PortError) {
        guard call > state.lastCall else { return }
        var takeover: FileLock?
        if !state.hasTakenOver {
            takeover = try FileLock.take(takeoverLock, .exclusive, within: Self.maxTakeover)
            guard takeover != nil else {
                throw PortError(
                    .unavailable,
                    "the fence of \(application) that the previous agent left open is still being closed"
                )
            }
        }
        defer { takeover?.release() }
        let boot = try BootID.current().description
        var isRecorded = true
        do throws(PortError) {
            try SealedFile.write(LeaseRecord(boot: boot, process: process, lease: lease), to: path)
        } catch {
            // A missing record also means no lease, and needs no disk space.
            guard lease == nil, unlink(path) == 0 || errno == ENOENT else { throw error }
            isRecorded = false
        }
        state.lastCall = call
        // Without a record, the process that closes a dead agent's fence may do so again.
        state.hasTakenOver = isRecorded
    }

    private static let maxTakeover = Duration.seconds(10)
}

/// What an agent process leaves of one application to its successor on the same boot.
package struct LeaseRecord: Sendable, Codable {
    var boot: String
    package var process: ProcessNumber
    /// `nil` if it left the application fenced.
    package var lease: InheritedLease?

    /// The record of this boot; `nil` if there is none.
    ///
    /// - Throws: ``PortError/Code/damaged`` or ``PortError/Code/unavailable``.
    package static func read(_ path: String) throws(PortError) -> LeaseRecord? {
        let record = try SealedFile.read(LeaseRecord.self, from: path)
        let boot = try BootID.current()
        return record?.boot == boot.description ? record : nil
    }

    /// All records of this boot in a directory. A damaged one is ignored, which is safe: its lease is then not
    /// inherited.
    package static func readAll(in directory: String) -> [LeaseRecord] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
        return names.sorted().filter { $0.hasSuffix(AgentDirectories.leaseSuffix) }
            .compactMap { try? read("\(directory)/\($0)") }
    }

    /// When the lease expires. Long past if there is none.
    package var end: Instant { lease.map { $0.permit == nil ? $0.end : .never } ?? .boot }
}
