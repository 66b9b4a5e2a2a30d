import Domain
import Driver
import Glibc
import Host
import Ports
import SQLite

/// The SQLite databases in one directory, found by their header, at any depth.
package struct SQLiteFiles: Sendable {
    package let store: Directory

    package init(in store: Directory) { self.store = store }

    /// Up to 10,000 of them, for display and for manifests.
    package func find() async throws(PortError) -> [Directory] {
        try await FileWork.run(failing: "\(store) cannot be searched") { (work: FileWork) -> [Directory] in
            var found: [Directory] = []
            try forEach(work) { (file: OpenEntry.Found) in
                guard found.count < Self.maxListed else { return }
                found.append(store.appending(file.path.description))
            }
            return found.sorted { $0.path < $1.path }
        }
    }

    /// Also visits the `known` files, whatever their header is.
    func forEach(_ work: FileWork, including known: Set<Directory> = [], _ body: (OpenEntry.Found) throws -> Void)
        throws
    {
        try store.forEachFile { (file: OpenEntry.Found) in
            try work.proceed()
            let isKnown: Bool = !known.isEmpty && known.contains(store.appending(file.path.description))
            // A truncated one may have any size.
            let isCandidate: Bool =
                file.status.st_size.isMultiple(of: Self.minPageSize)
                || Self.suffixes.contains { file.name.removing(suffix: $0) != nil }
            if isKnown || isCandidate && SQLiteFile(file.name, in: file.parent).hasSignature { try body(file) }
        }
    }

    /// Whether its header declares WAL mode.
    package static func usesWAL(_ file: Directory) -> Bool {
        TextFile.bytes(file.path, atMost: SQLiteFile.headerSize).map(SQLiteFile.declaresWAL) ?? false
    }

    package static let suffixes: [String] = [".db", ".sqlite", ".sqlite3"]
    /// What SQLite appends to the name of a database for its journals and its shared memory.
    package static let companionSuffixes: [String] = SQLiteFile.companions
    private static let minPageSize: Int = 512
    private static let maxListed: Int = 10_000
}

/// One database and its journals, by name (sqlite.org, "Database File Format").
struct SQLiteFile {
    let name: RawName
    let parent: OpenEntry

    init(_ name: RawName, in parent: OpenEntry) { (self.name, self.parent) = (name, parent) }

    var hasSignature: Bool { (try? parent.file(name).head(Self.headerSize))?.starts(with: Self.signature) ?? false }

    /// Whether its WAL or its journal is SQLite's. An encrypted database has no signature of its own.
    var hasGenuineJournal: Bool {
        Self.journals.contains { (suffix: String) -> Bool in
            let head: [UInt8] = (try? parent.file(name + suffix).head(Self.headerSize)) ?? []
            return Self.journalSignatures.contains { head.starts(with: $0) }
        }
    }

    /// `nil` unless it is a regular file.
    func status(of suffix: String = "") -> stat? {
        parent.status(of: name + suffix).flatMap { $0.isRegular ? $0 : nil }
    }

    /// Whether the file may lack commits, or have half of one.
    var needsRecovery: Bool { Self.journals.contains { (status(of: $0)?.st_size ?? 0) > 0 } }

    /// Makes its content and its journals those of the source.
    func assimilate(to source: SQLiteFile, proceeds: () throws -> Void) throws {
        // The WAL then has every page that a checkpoint has written meanwhile, unless it has started again.
        for suffix in [""] + Self.journals {
            if suffix.isEmpty || source.status(of: suffix) != nil {
                let original: OpenEntry = try source.parent.file(source.name + suffix)
                try parent.file(name + suffix, flags: O_RDWR | O_CREAT).assimilate(to: original, proceeds: proceeds)
            } else {
                try parent.remove(name + suffix)
            }
        }
    }

    /// Applies and removes the journals of a copy in a private directory.
    ///
    /// A journal can name any file for SQLite to delete, so this runs as the `author` of the original.
    func recover(as author: stat, _ work: FileWork) throws {
        if needsRecovery { try lend(to: author, work) { try open(.owned).recover() } }
        try removeCompanions()
    }

    /// Lets the body, as that user, write to a copy in a private directory.
    func lend(to owner: stat, _ work: FileWork, _ body: () throws -> Void) throws {
        func give(to user: uid_t) throws {
            guard geteuid() == 0 else { return }
            for file in [RawName("."), name] + Self.journals.map({ name + $0 }) where parent.status(of: file) != nil {
                guard fchownat(parent.descriptor, file.cString, user, .max, AT_SYMLINK_NOFOLLOW) == 0 else {
                    throw SystemFailure()
                }
            }
        }
        try give(to: owner.st_uid)
        defer { try? give(to: 0) }
        try work.asOwner(of: owner, body)
    }

    /// The least privileged owner among the database and its journals.
    var author: stat? {
        let all: [stat] = (Self.journals.reversed() + [""]).compactMap { status(of: $0) }
        return all.first { $0.st_uid != 0 } ?? all.last
    }

    func open(_ access: ForeignDatabase.Access) throws -> ForeignDatabase {
        try ForeignDatabase(named: name.bytes, in: parent.descriptor, access)
    }

    func removeCompanions() throws {
        for suffix in Self.companions where status(of: suffix) != nil { try parent.remove(name + suffix) }
    }

    /// The name of the database that a file of this name would accompany.
    static func database(accompaniedBy name: RawName) -> RawName? { companions.firstNonNil(name.removing(suffix:)) }

    static func declaresWAL(_ header: [UInt8]) -> Bool {
        header.starts(with: signature) && header.dropFirst(18).first == 2
    }

    static let headerSize: Int = 100
    static let signature: [UInt8] = Array("SQLite format 3\0".utf8)
    static let journals: [String] = ["-wal", "-journal"]
    static let companions: [String] = journals + ["-shm"]
    private static let journalSignatures: [[UInt8]] = [
        [0x37, 0x7F, 0x06, 0x82], [0x37, 0x7F, 0x06, 0x83], [0xD9, 0xD5, 0x05, 0xF9, 0x20, 0xA1, 0x63, 0xD7],
    ]
}

extension Directory {
    /// Visits the regular files below it, or itself if it is one.
    func forEachFile(omitting omitted: [Directory] = [], _ body: (OpenEntry.Found) throws -> Void) throws {
        guard let status = attributes else { return }
        if status.isRegular, let name = RawName(path).segments.last {
            let outer: OpenEntry = try OpenEntry(Directory(resolving: parent.path))
            return try body(OpenEntry.Found(parent: outer, name: name, directories: [], status: status, isRoot: true))
        }
        guard status.isDirectory else { return }
        let top: [RawName] = RawName(path).segments
        let skipped: Set<[RawName]> = Set(omitted.map { RawName($0.path).segments })
        try OpenEntry(self).forEachFile(enters: { !skipped.contains(top + $0) }, body)
    }
}
