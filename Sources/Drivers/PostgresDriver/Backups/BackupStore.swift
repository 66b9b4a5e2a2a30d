import Driver
import AgentFile
import ConfigurationFile
import Domain
import Glibc
import HTTP
import Host
import Ports

/// Where backups are kept, with the WAL that continues them.
protocol BackupSource: Sendable {
    /// For display.
    var description: String { get }

    /// What is there now, or why that is unknown. It always returns in time.
    func scan(at now: Timestamp, within limit: Duration) async -> Result<BackupInventory, BackupFault>

    /// How long before its time in the archive a segment is assumed to have ended.
    var archivingDelay: Duration { get }

    /// Creates the copy's data directory from a base backup, and verifies its checksums.
    ///
    /// - Returns: a shell command that copies the archived WAL file `$1` to `$2`.
    func unpack(_ backup: Backup, _ archive: WALArchive?, into copy: CopyDirectory) async throws(PortError) -> String
}

/// A source whose backups are plain files.
protocol BackupStore: BackupSource {
    /// The sizes of the files in a backup that is a directory, by name.
    func files(of backup: Backup, until deadline: Instant) async throws(BackupFault) -> [String: Int64]

    /// Reads a part of a backup, or of `BACKUP/FILE`. The range must not be empty.
    func read(_ name: String, _ range: Range<Int64>, until deadline: Instant) async throws(BackupFault) -> [UInt8]

    /// Where programs of this host can read the backup; `nil` if it must be fetched first.
    func path(of backup: Backup) -> String?

    /// Makes the backup readable, with as much of the archived WAL as its restore needs.
    ///
    /// - Parameters:
    ///   - backup: one that a scan has found.
    ///   - archive: the WAL archive that a scan has found.
    ///   - scratch: a temporary directory for this only.
    ///   - user: the owner of that directory, who will read the backup.
    ///   - print: receives lines about the progress.
    /// - Returns: where it can be read.
    /// - Throws: why there is no complete copy.
    func fetch(
        _ backup: Backup,
        _ archive: WALArchive?,
        into scratch: String,
        for user: String,
        print: @escaping @Sendable (String) -> Void
    ) async throws(PortError) -> ReadableBackup
}

/// A backup as programs of this host can read it.
struct ReadableBackup: Hashable {
    var path: String
    /// The directory of the archived WAL.
    var log: String?
}

extension BackupDefinition {
    /// Where the files are kept; other hosts are asked over `web`.
    func makeStore(over web: WebClient) -> any BackupStore {
        if let s3 { return BucketBackups(self, in: s3.own, asking: S3Client(s3.own, of: s3.shared, over: web)) }
        return LocalBackups(BackupDirectory(definition: self, directory: directory?.path ?? "", log: log?.path))
    }

    /// Whether an entry with that name can be a backup.
    func isMeant(_ name: String) -> Bool {
        guard !name.hasPrefix("."), name != "lost+found", !Self.unfinished.contains(where: name.hasSuffix) else {
            return false
        }
        return names.map { fnmatch($0, name, 0) == 0 } ?? true
    }

    /// Suffixes that backup and copy programs give to unfinished files.
    private static let unfinished = [".tmp", ".part", ".partial", ".new"]
}

extension BackupStore {
    func unpack(_ backup: Backup, _ archive: WALArchive?, into copy: CopyDirectory) async throws(PortError) -> String {
        let source = try await fetch(backup, archive, into: copy.path, for: copy.definition.owner, print: copy.print)
        let sizes = try await copy.owner.lines(of: ["awk", Unpacking.size, "\(source.path)/\(BackupManifest.name)"])
        let bytes = sizes.last.flatMap { Int64($0) } ?? backup.bytes
        try FreeSpace(path: copy.path).require(bytes)
        try await copy.write(bytes, by: ["sh", "-euc", Unpacking.script, "sh", source.path], hasNetwork: false)
        var unpacked = backup
        unpacked.version = TextFile.value("\(copy.data)/PG_VERSION").flatMap { Int($0) }
        try await copy.requirePrograms(for: unpacked)
        copy.print("comparing it with its manifest")
        // The WAL is read later, when it is applied.
        try await copy.enclosed.run([copy.program("pg_verifybackup"), "--no-parse-wal", "--quiet", "data"])
        guard let log = source.log.map(ShellText.word) else { return "false" }
        return #"test -f \#(log)/"$1" && cp \#(log)/"$1" "$2""#
    }
}

private enum Unpacking {
    /// Adds up the files of a manifest, which gives the size without compression.
    static let size: String = #"sub(/.*"Size": /, "") { bytes += $0 } END { printf "%.0f\n", bytes }"#

    /// Tablespaces become directories of the copy, wherever they were.
    static let script: String = #"""
        if [ -e "$1/PG_VERSION" ]; then
            exec cp -RL --preserve=mode,timestamps --reflink=auto "$1" data
        fi
        mkdir data
        for archive in "$1"/*.tar*; do
            name=${archive##*/}
            case ${name%%.*} in
                base) part=. ;;
                pg_wal) part=pg_wal ;;
                *) part=pg_tblspc/${name%%.*} ;;
            esac
            case $name in *.lz4) filter=-Ilz4 ;; *) filter= ;; esac
            mkdir -p "data/$part"
            setpriv --pdeathsig KILL tar $filter -xf "$archive" -C "data/$part"
        done
        cp "$1/backup_manifest" data/
        """#
}
