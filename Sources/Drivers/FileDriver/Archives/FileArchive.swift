import Domain
import Driver
import Ports

/// A tool that keeps backups of a directory. It throws as ``BackupDriver`` does.
protocol FileArchive: Sendable {
    /// Why the tool cannot run; `nil` if no reason is known.
    func defect(in environment: [String: String]) -> String?
    /// It may block on a disk.
    var location: BackupListing.Location? { get }
    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing
    func inspect(_ backup: BackupFacts, checksRepository: Bool) async throws(PortError) -> BackupFacts
    /// Extracts at least the backup's root, with its parents, into the directory. Unless `paths` is empty, only those below
    /// the root are needed.
    func extract(_ request: RestoreRequest, only paths: [String], into directory: Directory, _ context: StepContext)
        async throws(PortError)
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
