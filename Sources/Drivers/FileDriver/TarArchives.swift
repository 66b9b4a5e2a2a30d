import AgentFile
import Domain
import Driver
import Host
import Ports

/// A directory of full archives, in any compression that GNU tar detects.
struct TarArchives: FileArchive {
    let files: FileBackupDefinition
    let tar: FileBackupDefinition.Tar

    func defect(in environment: [String: String]) -> String? { Command(["tar"]).defect(in: environment) }

    /// In another process, because a network file system may hang.
    func list(within limit: Duration) async throws(PortError) -> [RecoveryPoint] {
        let script: String = """
            [ -d "$1" ] || { echo "no such directory (is it mounted?)"; exit 65; }
            cd "$1" && exec find . -maxdepth 1 -type f -name "$2" ! -name '.*' -exec stat -c '%.3W %.3Y %s %n' {} +
            """
        let command = Command(
            ["sh", "-c", script, "sh", tar.directory.path, tar.names ?? "*"],
            environment: Self.plain
        )
        let tool = BackupTool(
            command,
            named: "\(tar.directory) cannot be read",
            within: limit,
            errorCodes: [65: .damaged]
        )
        let now: Timestamp = SystemTime().wall
        let points: [RecoveryPoint] = try await tool.reduce(into: []) { points, line in
            let fields: [String] = line.fields(separatedBy: " ", maxSplits: 3)
            let numbers: [Int64] = fields.prefix(3).compactMap { Int64($0.filter { $0 != "." }) }
            guard fields.count == 4, numbers.count == 3 else { return false }
            let name: String = fields[3].dropFirstScalars(2)
            let modified = Timestamp(milliseconds: numbers[1])
            guard isArchive(name), modified + Self.settled <= now, points.count <= RecoveryPoint.maxListed else {
                return true
            }
            // Its data is as old as the start of the backup. A copied file is born later, and zero means unknown.
            let time: Timestamp = numbers[0] > 0 ? min(Timestamp(milliseconds: numbers[0]), modified) : modified
            points.append(RecoveryPoint(backup: name, time: time, bytes: UInt64(clamping: numbers[2])))
            return true
        }
        guard points.count <= RecoveryPoint.maxListed else {
            throw PortError(
                .rejected,
                "\(tar.directory) has more than \(RecoveryPoint.maxListed) archives; delete old ones"
            )
        }
        return points
    }

    func inspect(_ point: RecoveryPoint, isForCheck _: Bool) async throws(PortError) -> BackupContents {
        let options: [String] = ["--list", "--verbose", "--block-number", "--numeric-owner", "--quoting-style=literal"]
        let empty = TarListing(expected: (files.root ?? files.path.path).pathSegments)
        let listing: TarListing = try await tool(options, point, failure: .damaged).reduce(into: empty) { $0.read($1) }
        guard listing.isTerminated else { throw PortError(.damaged, "the archive is truncated") }
        guard let root = listing.root(isDetected: files.root == nil) else {
            let remedy: String = "set files.root to the directory's path in the archive, or to . for all of it"
            throw PortError(.damaged, "\(files.root ?? files.path.path) cannot be identified in it; \(remedy)")
        }
        return BackupContents(bytes: listing.bytes, root: root)
    }

    /// Extracts everything, because hard links may lead out of the root.
    func extract(_ point: RecoveryPoint, root _: String, into directory: String) async throws(PortError) {
        let options: [String] = [
            "--extract", "--preserve-permissions", "--acls", "--xattrs", "--xattrs-include=*", "--no-unquote",
            "--directory=\(directory)",
        ]
        _ = try await tool(options, point, failure: .rejected).output(atMost: 0)
    }

    private func tool(_ options: [String], _ point: RecoveryPoint, failure: PortError.Code) -> BackupTool {
        let arguments: [String] = ["tar", "--force-local", "--file=\(tar.directory)/\(point.backup)"] + options
        return BackupTool(Command(arguments, environment: Self.plain), errorCodes: [2: failure])
    }

    private func isArchive(_ name: String) -> Bool {
        tar.names == nil
            ? Self.suffixes.contains(where: name.hasSuffix)
            : !BackupDefinition.unfinishedSuffixes.contains(where: name.hasSuffix)
    }

    private static let suffixes: [String] = [".tar", ".tgz", ".tar.gz", ".tar.bz2", ".tar.xz", ".tar.zst"]
    /// A file that has changed more recently may still be growing.
    private static let settled: Duration = .seconds(60)
    private static let plain: [String: String] = ["LC_ALL": "C", "TAR_OPTIONS": ""]
}

/// A summary of tar's verbose listing, whose lines are `block N: MODE OWNER SIZE DATE TIME NAME`.
private struct TarListing {
    let expected: [Substring]
    private(set) var bytes: UInt64 = 0
    /// tar reports no error for an archive that is cut off between two members.
    private(set) var isTerminated: Bool = false
    private var hasExpected: Bool = false
    private var hasTop: Bool = false
    private var isAllBelowBaseName: Bool = true

    init(expected: [Substring]) { self.expected = expected }

    /// Returns whether the line is part of the listing.
    mutating func read(_ line: String) -> Bool {
        let fields: [Substring] = line.utf8.split(separator: UInt8(ascii: " "), maxSplits: 7).map { Substring($0) }
        guard fields.count > 2, fields[0] == "block" else { return false }
        isTerminated = fields[2...] == ["**", "Block", "of", "NULs", "**"]
        guard fields.count == 8 else { return true }
        bytes.addEntry(ofSize: UInt64(fields[4]) ?? 0)
        let path: [Substring] = fields[7].pathSegments
        if path.isEmpty { hasTop = true }
        if path.starts(with: expected) { hasExpected = true }
        if path.first != expected.last { isAllBelowBaseName = false }
        return true
    }

    /// Detects `tar -C /srv/app .`, `tar /srv/app` and `tar -C /srv app`. `nil` if the directory is not in the archive.
    func root(isDetected: Bool) -> [Substring]? {
        guard isDetected else { return hasExpected ? expected : nil }
        // With both, it may be an archive of / or one of the directory itself.
        if hasTop { return hasExpected ? nil : [] }
        if hasExpected { return expected }
        return isAllBelowBaseName && bytes > 0 ? Array(expected.suffix(1)) : nil
    }
}
