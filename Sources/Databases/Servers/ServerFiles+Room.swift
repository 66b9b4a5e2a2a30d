import Domain
import Glibc
import Ports
import PostgreSQL
import Synchronization

// Whether there is room for what a rejoin writes, before it changes anything.
extension ServerFiles {
    /// - Parameters:
    ///   - source: the server whose data come here.
    ///   - lone: what only the present data have.
    /// - Throws: ``PortError/Code/rejected``, with how much is missing and where.
    func requireRoom(forDataOf source: ReplicationSource, replacing lone: LoneWrites) async throws(PortError) {
        guard case .whole(let control) = try await condition, lone != .none else { return }
        guard control.canBeRewound, case .known = lone else { return try await requireRoom(toCopy: source) }
        // One that does not tell, or only slowly, is not known to be too large.
        guard let sizes = try? source.sizes(within: Self.longestCount) else { return }
        let own = try await size { $0 != "pg_wal" && $0 != "pg_tblspc" }
        var needs = [(max(0, sizes.data - own), data), (sizes.log, Self.resolved("\(data)/pg_wal"))]
        // With everything that their links lead to.
        if lone.answer != nil, try !isKept(lone) { needs.append((try await size { _ in true }, data)) }
        try Self.requireRoom(for: needs)
    }

    /// The present data stay until all of the others are there.
    func requireRoom(toCopy source: ReplicationSource) async throws(PortError) {
        guard let sizes = try? source.sizes(within: Self.longestCount) else { return }
        let spaces = sizes.tablespaces.sorted { $0.key < $1.key }.map { ($0.value, $0.key) }
        try Self.requireRoom(for: [(sizes.data, data)] + spaces)
    }

    private static func requireRoom(for needs: [(Int64, String)]) throws(PortError) {
        var disks: [UInt64: (free: Int64, needed: Int64, place: String)] = [:]
        for (bytes, place) in needs {
            // A tablespace's directory may not be there yet.
            var existing = place[...]
            while access(String(existing), F_OK) != 0, let end = existing.lastIndex(of: "/"), end > existing.startIndex
            {
                existing = existing[..<end]
            }
            guard let disk = DiskSpace(at: String(existing)) else { continue }
            disks[disk.device, default: (Int64(clamping: disk.free), 0, place)].needed += bytes
        }
        let short = disks.values.filter { $0.free < $0.needed }.sorted { $0.place < $1.place }.map { disk in
            "\((disk.needed - disk.free).asSize) more for \(disk.place) (\(disk.needed.asSize) are needed, \(disk.free.asSize) free)"
        }
        guard !short.isEmpty else { return }
        throw PortError(.rejected, "there is no room to replace the data: it takes \(short.joined(separator: "; "))")
    }

    /// The size of PostgreSQL's own files in these parts of the data, wherever their links lead.
    private func size(of isCounted: (String) -> Bool) async throws(PortError) -> Int64 {
        let names = try names(in: data).filter { Self.isData($0) && isCounted($0) }
        let last = Mutex("")
        // A file may go while it is counted.
        let program = ["sh", "-c", #"cd "$1" && shift && exec du -cbsL "$@""#, "sh", data] + names
        _ = await programs.end(of: program) { line in last.withLock { $0 = line } }
        return Int64(last.withLock { $0 }.prefix(while: \.isNumber)) ?? 0
    }

    /// A server with many files needs a while to count them.
    private static let longestCount = Duration.seconds(120)
}
