import CDriverScripts
import Domain
import Driver
import Host
import Ports

/// A tool that keeps backups of a directory. It throws as ``BackupDriver`` does.
protocol FileArchive: Sendable {
    /// Why the tool cannot run; `nil` if no reason is known.
    func defect(in environment: [String: String]) -> String?
    /// It may block on a disk.
    var location: BackupListing.Location? { get }
    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing
    func inspect(_ backup: BackupFacts, checksRepository: Bool) async throws(PortError) -> BackupFacts
    /// Extracts at least the backup's root, with its parents, into the directory.
    func extract(_ request: RestoreRequest, into directory: Directory, _ context: StepContext) async throws(PortError)
}

extension BackupFacts {
    /// The path of the directory inside the backup; `nil` unless an inspection has found it.
    var root: Directory? {
        get { details["root"].map { Directory(path: $0) } }
        set { details["root"] = newValue?.path }
    }

    /// Whether it has the directory's contents, but not its owner and permissions.
    var hasImplicitRoot: Bool {
        get { details["implicitRoot"] != nil }
        set { details["implicitRoot"] = newValue ? "" : nil }
    }
}

extension UInt64 {
    /// Adds the space of one file or directory, in whole blocks.
    mutating func addEntry(ofSize size: UInt64) { add((Swift.min(size, Self.maxSize) / 4096 + 1) * 4096) }

    /// A size in a damaged backup cannot overflow it.
    mutating func add(_ size: UInt64) { self = Swift.min(self + Swift.min(size, Self.maxSize), Self.maxSize) }

    private static let maxSize: UInt64 = 1 << 60
}

/// A regular file below a directory of backups.
package struct StoredFile: Sendable {
    /// Relative to that directory.
    package let path: String
    package let created: Timestamp?
    package let modified: Timestamp
    package let bytes: UInt64

    /// Lists in another process, because a network file system may hang. `pruned` is an expression of find(1).
    package static func list(
        in directory: String,
        pruning pruned: [String] = ["-false"],
        within limit: Duration,
        where isIncluded: @escaping @Sendable (String) -> Bool = { _ in true }
    ) async throws(PortError) -> [StoredFile] {
        let script = String(cString: script_list_files)
        let tool = BackupTool(
            Command(["sh", "-c", script, "sh", directory, "\(maxDepth)"] + pruned, environment: ["LC_ALL": "C"]),
            named: "\(directory) cannot be read",
            within: limit,
            errorCodes: [65: .damaged]
        )
        let files: [StoredFile] = try await tool.reduce(into: []) { files, line in
            guard let file = StoredFile(line) else { return false }
            if files.count <= BackupFacts.maxListed, isIncluded(file.path) { files.append(file) }
            return true
        }
        guard files.count <= BackupFacts.maxListed else {
            throw PortError(.rejected, "\(directory) has more than \(BackupFacts.maxListed) archives; delete old ones")
        }
        return files
    }

    private init?(_ line: String) {
        let fields: [String] = line.fields(separatedBy: " ", maxSplits: 3)
        let numbers: [Int64] = fields.prefix(3).compactMap { Int64($0.filter { $0 != "." }) }
        guard fields.count == 4, numbers.count == 3 else { return nil }
        path = fields[3].dropFirstScalars(2)
        created = numbers[0] > 0 ? Timestamp(milliseconds: numbers[0]) : nil
        modified = Timestamp(milliseconds: numbers[1])
        bytes = UInt64(clamping: numbers[2])
    }

    /// Enough for `daily/2026/11/23/0815/uploads.tar`.
    private static let maxDepth: Int = 6
}
