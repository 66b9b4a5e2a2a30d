import AgentFile
import BackupStorage
import Domain
import Driver

/// What reading a file or directory has shown.
enum BackupContent: Sendable {
    /// `isProven` says that its end was seen, and that a growing file could not end like that.
    case dump(Dump, isProven: Bool)
    case base(system: UInt64?)
    /// Only a thorough inspection shows the rest. `nil` for an archive.
    case partlyRead(Dump?)
    case empty
    case damaged(String, Dump?)
    case other(String)
}

/// Recognises one backup by its content, and finds out whether it is complete.
struct ContentInspection: Sendable {
    let scanner: any BackupScanner
    let reader: ContentReader
    let definition: BackupDefinition
    /// If not, it reads only small files to their end.
    let isThorough: Bool

    func content(of backup: Backup) async throws(BackupFault) -> BackupContent {
        guard backup.isDirectory else { return try await content(of: reader.store.file(of: backup), below: []) }
        let files: [String: StoredFile] = try await scanner.files(of: backup, until: reader.deadline)
        if backup.log != nil { return .base(system: try await system(of: backup, files)) }
        guard let table = files[Dump.contents], table.bytes > 0 else {
            let isDump: Bool = files[Dump.contents] != nil || BackupLayout.areDumpData(files.keys)
            return .other(isDump ? "its \(Dump.contents) is missing or empty: check the backup job" : Self.unknown)
        }
        let range: Range<Int64> = 0..<min(table.bytes, StoredFile.pieceSize)
        let contents: [UInt8] = try await reader.store.read(table.key, range, until: reader.deadline)
        guard var dump = Dump(head: contents), !dump.isSQL else { return .other(Self.unknown) }
        dump.format = .directory
        // pg_dump writes the table of contents before the data files.
        let isComplete: Bool = Dump.dataFiles(in: contents).allSatisfy { name in
            ["", ".gz", ".lz4", ".zst"].contains { files[name + $0]?.bytes ?? 0 > 0 }
        }
        // An object appears all at once, but the files of large objects are not in the table.
        let isListed: Bool =
            table.bytes <= StoredFile.pieceSize && contents.firstRange(of: Array(".toc".utf8)) == nil
        return isComplete ? .dump(dump, isProven: isListed && !reader.store.isLocal) : Self.truncated(dump)
    }

    private func content(of file: StoredFile, below outer: [Layer]) async throws(BackupFault) -> BackupContent {
        let head: ContentReader.Head = try await reader.head(of: file, below: outer) {
            Archive(of: $0) != nil || Dump(head: $0) != nil
        }
        if head.bytes.isEmpty { return head.failure == nil ? .empty : Self.truncated(nil, head.failure) }
        if let cause = Dump.mangling(of: head) { return .damaged(cause, nil) }
        guard var dump = Dump(head: head.bytes) else {
            guard definition.restore != nil, outer.isEmpty, let archive = Archive(of: head.bytes) else {
                return .other(Self.unknown)
            }
            guard isThorough || file.bytes <= Self.maxQuick else { return .partlyRead(nil) }
            return try await content(of: file, in: archive, below: head.layers)
        }
        dump.layers = head.layers + dump.layers
        if case .archive(_, let name)? = outer.last, name.lastPathPart == Dump.contents {
            dump.format = .directory
            return .dump(dump, isProven: true)
        }
        var tail = ContentReader.Output(bytes: Array(head.bytes.suffix(Dump.tailSize)), failure: head.failure)
        if !head.isWhole {
            if !head.layers.isEmpty {
                guard file.bytes <= Self.maxExpanded else { return .dump(dump, isProven: !outer.isEmpty) }
                guard isThorough || file.bytes <= Self.maxQuick else { return .partlyRead(dump) }
            }
            tail = try await reader.tail(Dump.tailSize, of: file, head.layers)
        }
        if tail.bytes.isEmpty {
            throw BackupFault(message: "\(file.name) cannot be read: \(tail.failure ?? "it has changed")", isOurs: true)
        }
        guard tail.failure == nil, dump.mayEnd(with: tail.bytes) else { return Self.truncated(dump, tail.failure) }
        if dump.hasOnlyGlobals(tail: tail.bytes) { return .other("it has only roles and tablespaces") }
        // A growing file ends with a full buffer, and zeros occur anywhere in an archive.
        return .dump(dump, isProven: dump.isSQL || !head.layers.isEmpty || file.bytes % 4096 != 0)
    }

    // MARK: Archives

    private func content(of file: StoredFile, in archive: Archive, below layers: [Layer])
        async throws(BackupFault) -> BackupContent
    {
        let output: ContentReader.Output = try await reader.run(
            layers.pipeline(into: "\(archive.listing) | \(candidateFilter)"),
            on: file
        )
        if let failure = output.failure { return Self.truncated(nil, failure) }
        let names: [String] = output.bytes.split(separator: 10).map { String(decoding: $0, as: UTF8.self) }
        if names.contains(where: { $0.lastPathPart == BackupManifest.name }) {
            return .other("it is a base backup in one file: unpack it into a directory")
        }
        let remedy: String = "name the dump with backups.\(reader.backups).member"
        var found: [(name: String, content: BackupContent)] = []
        for name in names.prefix(Self.maxCandidates) {
            let inner: BackupContent = try await content(of: file, below: layers + [.archive(archive, member: name)])
            switch inner {
            case .dump, .damaged: found.append((name, inner))
            case .empty:
                if BackupLayout.hasBackupSuffix(name) { found.append((name, .damaged("\(name) is empty", nil))) }
            case .base, .partlyRead, .other: break
            }
        }
        guard let first = found.first else { return .other("no dump was found in this archive: \(remedy)") }
        guard found.count == 1, names.count <= Self.maxCandidates else {
            let list: String = (found.count > 1 ? found.map(\.name) : names).prefix(2).joined(separator: " and ")
            throw BackupFault(message: "\(file.name) contains \(list): \(remedy)", isOurs: true)
        }
        return first.content
    }

    /// Prints the members that may be the dump: by the setting, else by their suffix, else the first few.
    private var candidateFilter: String {
        let limit: String = "sed -n 1,\(Self.maxCandidates + 1)p"
        if let member = definition.member {
            let pattern: String = ShellText.word(member.hasSuffix("/") ? String(member.dropLast()) : member)
            return #"""
                { p=\#(pattern); while IFS= read -r name; do case /$name in */ | *[0-9].dat | *[0-9].dat.*) ;;
                    */$p | */$p/toc.dat) printf '%s\n' "$name" ;; esac; done; } | \#(limit)
                """#
        }
        let suffixes: String = BackupLayout.dumpSuffixes.joined(separator: "|")
        return #"""
            awk '/\/$/ { next } ++all <= 4 { first = first $0 "\n" }
                tolower($0) ~ /(^|\/)(toc\.dat|backup_manifest)$|\.(\#(suffixes))(\.[a-z0-9]+)*$/ { print; named = 1 }
                END { if (!named) printf "%s", first }' | \#(limit)
            """#
    }

    // MARK: Base backups

    /// The identifier of its cluster. The control file begins with it, but is the last member of `base.tar`.
    private func system(of backup: Backup, _ files: [String: StoredFile]) async throws(BackupFault) -> UInt64? {
        let parts: [String: StoredFile] = Backup.tarFiles(among: files)
        guard let base = parts["base"] else {
            let key: String = "\(reader.store.file(of: backup).key)/global/pg_control"
            return (try? await reader.store.read(key, 0..<8, until: reader.deadline))?.number(at: 0, bytes: 8)
        }
        let layers: [Layer] = try await reader.head(of: base) { Archive(of: $0) != nil }.layers
        if let wal = parts["pg_wal"] {
            let bytes: [UInt8] = try await reader.head(of: wal) { Archive(of: $0) != nil }.bytes
            let blocks: StrideTo<Int> = stride(from: 0, to: bytes.count, by: 512)
            if let header = blocks.compactMap({ WALHeader(Array(bytes[$0...].prefix(40))) }).first {
                return header.system
            }
        }
        guard base.bytes <= Self.maxExpanded else { return nil }
        let control: [Layer] = layers + [.archive(.tar, member: "global/pg_control")]
        return try await reader.run(control.pipeline(into: "head -c 8"), on: base).bytes.number(at: 0, bytes: 8)
    }

    private static func truncated(_ dump: Dump?, _ failure: String? = nil) -> BackupContent {
        .damaged(
            "it is truncated\(failure.map { " or corrupt (\($0))" } ?? ""): check the backup job and its disk",
            dump
        )
    }

    private static let unknown: String = "it is neither a dump nor a base backup of PostgreSQL"
    /// The end of a compressed file is found only by reading all of it. This much takes about a second.
    static let maxExpanded: Int64 = 32 << 20
    private static let maxQuick: Int64 = 1 << 20
    /// Each may cost a pass over the archive.
    private static let maxCandidates: Int = 16
}
