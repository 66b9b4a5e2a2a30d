import AgentFile
import Domain
import Driver
import Glibc
import HTTP
import Ports

/// Where backup files are kept. A store lists and opens them, and knows nothing about their content.
package protocol BackupStore: Sendable, CustomStringConvertible {
    /// What precedes the name of a file in its key.
    var prefix: String { get }
    /// Whether keys are paths on this host.
    var isLocal: Bool { get }

    /// Why it cannot be used; `nil` if no reason is known.
    func defect(in environment: [String: String]) -> String?

    /// `nil` if that is unknown. It may block on a disk.
    func location(seenFrom data: String) -> BackupListing.Location?

    /// At most ``BackupFacts/maxListed`` files, in any order. It always returns in time.
    ///
    /// - Throws: ``PortError/Code/damaged`` if the store is known to be missing.
    func list(_ filter: StoreFilter, within limit: Duration) async throws(PortError) -> [StoredFile]

    /// Reads a part of a file. The range must not be empty.
    func read(_ key: String, _ range: Range<Int64>, until deadline: Instant) async throws(BackupFault) -> [UInt8]

    /// Writes a file to a socket, and stops without an error when its reader has gone.
    func send(_ file: StoredFile, to socket: Int32, until deadline: Instant) async throws(BackupFault)
}

extension BackupStore {
    package var isLocal: Bool { false }
    package func defect(in _: [String: String]) -> String? { nil }

    package func send(_ file: StoredFile, to socket: Int32, until deadline: Instant) async throws(BackupFault) {
        var offset: Int64 = 0
        while offset < file.bytes {
            // A reader that needs only the beginning causes only a small download.
            let end: Int64 = min(offset + min(max(offset, 512 << 10), StoredFile.pieceSize), file.bytes)
            let piece: [UInt8] = try await read(file.key, offset..<end, until: deadline)
            guard await BackupStream.write(piece, to: socket) else { return }
            offset = end
        }
    }

    /// Lets programs of this host read a file while `work` runs. If the store fails meanwhile, that is the error.
    package func open<Value>(
        _ file: StoredFile,
        until deadline: Instant,
        _ work: (BackupStream) async throws(PortError) -> Value
    ) async throws(PortError) -> Value {
        guard !isLocal else { return try await work(BackupStream(path: file.key)) }
        let sender: BackupStream.Sender = { (socket: Int32) async throws(BackupFault) in
            try await send(file, to: socket, until: deadline)
        }
        return try await BackupStream.open(sender, work)
    }

    func requireListable(_ files: [StoredFile]) throws(PortError) {
        guard files.count > BackupFacts.maxListed else { return }
        throw PortError(.rejected, "\(self) has more than \(BackupFacts.maxListed) backups; delete old ones")
    }
}

extension StoreDefinition {
    /// Other hosts are asked over `web`.
    package func makeStore(over web: @autoclosure () -> WebClient) -> any BackupStore {
        switch self {
        case .directory(let path): DirectoryStore(path)
        case .bucket(let bucket): BucketStore(bucket, over: web())
        case .restic(let repository, let names): ResticStore(repository, names: names)
        }
    }
}

/// One version of a file or object.
package struct StoredFile: Hashable, Sendable {
    package var key: String
    /// Its path below the backups, or below the WAL archive.
    package var name: String
    package var bytes: Int64
    package var modified: Timestamp
    /// `nil` if the store does not record it.
    package var created: Timestamp?

    package init(key: String, name: String, bytes: Int64, modified: Timestamp) {
        (self.key, self.name, self.bytes, self.modified) = (key, name, bytes, modified)
    }

    /// As much as is read from a store at once.
    package static let pieceSize: Int64 = 4 << 20
}

/// Which files a listing has. Hidden and unfinished ones never count.
package struct StoreFilter: Sendable {
    /// Patterns of the folders that are not entered, such as `./data` (glob(7)).
    package var skippedFolders: [String] = []
    /// If there are any, only folders that match one of them are entered. Case does not matter.
    package var onlyFolders: [String] = []
    private let isWanted: @Sendable (String) -> Bool

    package init(_ isWanted: @escaping @Sendable (String) -> Bool) { self.isWanted = isWanted }

    func admits(_ path: String) -> Bool {
        let segments: [Substring] = path.pathSegments
        let folders: [String] = segments.indices.dropFirst().map { "./" + segments[..<$0].joined(separator: "/") }
        return segments.allSatisfy { String($0).isVisibleBackup } && folders.allSatisfy(enters) && isWanted(path)
    }

    private func enters(_ folder: String) -> Bool {
        !skippedFolders.contains { fnmatch($0, folder, 0) == 0 }
            && (onlyFolders.isEmpty || onlyFolders.contains { fnmatch($0, folder.lowercased(), 0) == 0 })
    }
}

extension String {
    /// What follows its last slash.
    package var lastPathPart: String {
        utf8.lastIndex(of: UInt8(ascii: "/")).map { String(decoding: utf8[$0...].dropFirst(), as: UTF8.self) } ?? self
    }

    /// In lower case; the whole file name if it has no dot.
    package var fileSuffix: String { lastPathPart.split(separator: ".").last?.lowercased() ?? "" }

    /// Whether the file or folder is neither hidden nor marked as unfinished.
    package var isVisibleBackup: Bool {
        let name: String = lastPathPart
        return !name.isEmpty && !name.hasPrefix(".") && name != "lost+found"
            && !BackupDefinition.unfinishedSuffixes.contains(where: name.hasSuffix)
    }

    /// Whether the file is a checksum, signature, log or marker, as backup jobs write beside their backups.
    package var isSidecar: Bool { Self.sidecarSuffixes.contains(fileSuffix) }

    /// Whether the pattern matches the whole path, or its last part (glob(7)).
    package func matchesFilePattern(_ pattern: String) -> Bool {
        fnmatch(pattern, self, 0) == 0 || fnmatch(pattern, lastPathPart, 0) == 0
    }

    private static let sidecarSuffixes: Set<String> = Set(
        ["md5", "sha", "sha1", "sha224", "sha256", "sha384", "sha512", "b2"].flatMap { [$0, "\($0)sum", "\($0)sums"] }
    ).union(["sum", "checksum", "checksums", "sig", "minisig", "par2", "log", "err", "lock", "pid", "ok", "done"])
}
