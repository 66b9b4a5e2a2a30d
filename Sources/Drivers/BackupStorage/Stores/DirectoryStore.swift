import CDriverScripts
import Domain
import Driver
import Glibc
import Host
import Ports

/// A directory of this host. It may be on a network file system that hangs.
package struct DirectoryStore: BackupStore {
    package let description: String

    package init(_ directory: String) { description = directory }

    package var prefix: String { "\(description)/" }
    package var isLocal: Bool { true }

    package func location(seenFrom data: String) -> BackupListing.Location? {
        BackupListing.Location(of: description, seenFrom: data)
    }

    /// Lists in another process, which can be abandoned.
    package func list(_ filter: StoreFilter, within limit: Duration) async throws(PortError) -> [StoredFile] {
        var pruned: [String] = ["-false"] + filter.skippedFolders.flatMap { ["-o", "-path", $0] }
        if !filter.onlyFolders.isEmpty { pruned += ["-o"] + filter.onlyFolders.flatMap { ["!", "-ipath", $0] } }
        let words: [String] = ["sh", "-c", String(cString: script_list_files), "sh", description, "\(Self.maxDepth)"]
        let tool = BackupTool(
            Command(words + pruned, environment: ["LC_ALL": "C"]),
            named: "\(self) cannot be read",
            within: limit,
            errorCodes: [65: .damaged]
        )
        let files: [StoredFile] = try await tool.reduce(into: []) { files, line in
            guard let file = file(describedBy: line) else { return false }
            if files.count <= BackupFacts.maxListed, filter.admits(file.name) { files.append(file) }
            return true
        }
        try requireListable(files)
        return files
    }

    private func file(describedBy line: String) -> StoredFile? {
        let fields: [String] = line.fields(separatedBy: " ", maxSplits: 3)
        let numbers: [Int64] = fields.prefix(3).compactMap { Int64($0.filter { $0 != "." }) }
        guard fields.count == 4, numbers.count == 3 else { return nil }
        let name: String = fields[3].dropFirstScalars(2)
        let modified = Timestamp(milliseconds: numbers[1])
        var file = StoredFile(key: prefix + name, name: name, bytes: numbers[2], modified: modified)
        if numbers[0] > 0 { file.created = Timestamp(milliseconds: numbers[0]) }
        return file
    }

    package func read(_ path: String, _ range: Range<Int64>, until deadline: Instant) async throws(BackupFault)
        -> [UInt8]
    {
        try await reading(until: deadline) { () throws(BackupFault) in
            guard let file = OpenFile(at: path), let bytes = file.bytes(at: Int(range.lowerBound), atMost: range.count)
            else {
                throw BackupFault(message: "\(path) cannot be read: \(errorText(errno))", isOurs: errno == EACCES)
            }
            return bytes
        }
    }

    /// Does work that may block on the disk, and returns in time even if it does.
    package func reading<Value: Sendable>(
        until deadline: Instant,
        or silence: BackupFault? = nil,
        _ work: @escaping @Sendable () throws(BackupFault) -> Value
    ) async throws(BackupFault) -> Value {
        let answer = OneShot<Result<Value, BackupFault>>()
        DedicatedThread.start { answer.fulfil(Result(catching: work)) }
        let fault: BackupFault = silence ?? BackupFault(message: "\(self) does not answer", isOurs: false)
        // Cancelled when there is an answer.
        async let _: Void = {
            try? await Task.sleep(for: deadline - SystemTime().instant)
            answer.fulfil(.failure(fault))
        }()
        return try await answer.value.get()
    }

    /// Enough for `daily/2026/11/23/0815/uploads.tar`.
    private static let maxDepth: Int = 6
}
