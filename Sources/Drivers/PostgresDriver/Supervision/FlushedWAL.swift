import Domain
import Host
import Ports
import PostgreSQL

/// How far a primary had flushed its WAL when it last answered.
///
/// Crash recovery takes damaged WAL for its end, and silently drops the commits from there on.
struct FlushedWAL: Sendable {
    let end: LogPosition
    let timeline: Int

    /// The segment that provably lacks its last page; `nil` if the page is there, is no longer needed, or cannot be read.
    func damagedSegment(in files: ServerFiles) async -> String? {
        guard let control = try? await files.control(), !control.isClean, !control.isStandby,
            control.timeline == timeline, control.start < end
        else { return nil }
        let size: UInt64 = control.segmentBytes
        let name: String = LogPosition(bytes: end.bytes - 1).segment(of: size, on: timeline)
        let path: String = "\(files.data)/pg_wal/\(name)"
        let isGone: Bool = await DedicatedThread.run { () -> Bool in
            guard (try? files.exists("\(files.data)/pg_wal")) == true else { return false }
            return (try? files.exists(path)) == false || self.isMissing(from: path, segmentBytes: size)
        }
        return isGone ? name : nil
    }

    /// Each page begins with its own address, and a segment's first also has the page size (PostgreSQL 15, `xlog_internal.h`).
    private func isMissing(from path: String, segmentBytes: UInt64) -> Bool {
        let start: UInt64 = (end.bytes - 1) / segmentBytes * segmentBytes
        guard let first = OpenFile(at: path)?.bytes(at: 0, atMost: 40) else { return false }
        guard first.count == 40, Self.address(of: first) == start else { return true }
        let size: UInt32 = first.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 36, as: UInt32.self) }
        // An end between two pages may be in the padding of `pg_switch_wal()`, which has no headers.
        guard Self.pageSizes.contains(size), !end.bytes.isMultiple(of: UInt64(size)) else { return false }
        let address: UInt64 = end.bytes - end.bytes % UInt64(size)
        guard let page = OpenFile(at: path)?.bytes(at: Int(address - start), atMost: Int(size)) else { return false }
        return page.count < Int(size) || Self.address(of: page) != address
    }

    private static func address(of page: [UInt8]) -> UInt64 {
        page.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 8, as: UInt64.self) }
    }

    private static let pageSizes: ClosedRange<UInt32> = 1024...65_536
}

extension FlushedWAL {
    /// `nil` unless it is a primary's answer to a replication check.
    init?(_ observation: Observation) {
        guard observation.figure(.fenced) == nil, let end = observation.logPosition(.end),
            let timeline = observation.figure(.timeline)
        else { return nil }
        self.init(end: end, timeline: Int(timeline))
    }
}
