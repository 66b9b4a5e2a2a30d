import AgentFile
import Domain
import Driver
import FoundationEssentials
import Host
import Ports
import Synchronization

/// The files that another job has saved in a restic repository, with `--stdin` or as part of a directory.
///
/// Each version of a file counts once, however many snapshots have it. Its name is `MODIFIED/PATH`.
package final class ResticStore: BackupStore {
    /// An entry of `restic find --json`.
    private struct Hit: Decodable {
        struct Match: Decodable {
            let path: String
            let type: String
            let size: Int64?
            let mtime: String
        }

        let snapshot: String
        let matches: [Match]
    }

    /// An entry of `restic snapshots --json`.
    private struct Origin: Decodable {
        let id: String
        let hostname: String?
    }

    private let restic: Restic
    private let names: String
    private let filters: [String]
    /// The snapshot and the path of each listed file, by its key.
    private let places: Mutex<[String: [String]]> = Mutex([:])

    package init(_ definition: ResticDefinition, names: String) {
        (restic, self.names, filters) = (Restic(definition), names, definition.filters)
    }

    package var description: String { restic.description }
    package var prefix: String { "" }

    package func defect(in environment: [String: String]) -> String? { restic.defect(in: environment) }
    package func location(seenFrom data: String) -> BackupListing.Location? { restic.location(seenFrom: data) }

    package func list(_ filter: StoreFilter, within limit: Duration) async throws(PortError) -> [StoredFile] {
        let deadline: Instant = SystemTime().instant + limit
        let (hits, _): ([Hit], Bool) = try await restic.list(
            ["find", "--json"] + filters + ["--", names],
            within: limit
        )
        if filters.isEmpty, !hits.isEmpty {
            let rest: Duration = max(deadline - SystemTime().instant, .zero)
            let (all, _): ([Origin], Bool) = try await restic.snapshots([], within: rest)
            let found: Set<String> = Set(hits.map(\.snapshot))
            try Restic.requireOneHost(among: all.filter { found.contains($0.id) }.compactMap(\.hostname), of: names)
        }
        var (files, known): ([StoredFile], [String: [String]]) = ([], [:])
        for hit in hits {
            for match in hit.matches where match.type == "file" && filter.admits(match.path.lastPathPart) {
                guard let modified = Timestamp(written: match.mtime) else { continue }
                let name: String = "\(modified.description.prefix(19).filter { $0 != ":" })Z\(match.path)"
                guard known[name] == nil else { continue }
                known[name] = [hit.snapshot, match.path]
                files.append(StoredFile(key: name, name: name, bytes: match.size ?? 0, modified: modified))
            }
        }
        try requireListable(files)
        places.withLock { [known] in $0 = known }
        return files
    }

    package func read(_ key: String, _ range: Range<Int64>, until deadline: Instant) async throws(BackupFault)
        -> [UInt8]
    {
        let script: String = #""$@" 2>/dev/null | tail -c +\#(range.lowerBound + 1) | head -c \#(range.count)"#
        let bytes: [UInt8] = try await dump(key, by: script, socket: nil, atMost: range.count, until: deadline)
        guard bytes.count == range.count else { throw BackupFault(message: "restic cannot read \(key)", isOurs: true) }
        return bytes
    }

    package func send(_ file: StoredFile, to socket: Int32, until deadline: Instant) async throws(BackupFault) {
        _ = try await dump(file.key, by: #"exec "$@" >&3"#, socket: socket, atMost: 0, until: deadline)
    }

    /// The script gets `restic dump` as its arguments. This host's cache would hide damaged metadata.
    private func dump(_ key: String, by script: String, socket: Int32?, atMost size: Int, until deadline: Instant)
        async throws(BackupFault) -> [UInt8]
    {
        do throws(PortError) {
            let limit: Duration = max(deadline - SystemTime().instant, .zero)
            if places.withLock({ $0[key] }) == nil { _ = try await list(StoreFilter { _ in true }, within: limit) }
            guard let place = places.withLock({ $0[key] }) else {
                throw PortError(.rejected, "\(key) is no longer in \(self); choose another backup")
            }
            var command: Command = restic.command(["dump", "--no-cache"] + place)
            (command.arguments, command.socket) = (["sh", "-c", script, "sh"] + command.arguments, socket)
            return try await BackupTool(command, named: "restic dump", within: limit).limitingResticRetries
                .output(atMost: size)
        } catch {
            throw BackupFault(message: error.message, isOurs: true)
        }
    }
}
