import AgentFile
import Domain
import Driver
import Glibc
import Host
import Ports

/// Finds changes that a backup job has missed because they kept a file's size and time (`restic --ignore-inode`).
struct ContentSample {
    let copy: String
    let production: String
    /// The start of the backup.
    let time: Timestamp

    /// Compares the beginnings of a few files.
    func outdatedFiles(ignoring ignored: IgnoredPaths) async -> [String] {
        let script: String = #"find "$1" -type f -size +0 -printf '%P\0' 2>/dev/null | head -zn \#(Self.maxFiles)"#
        let tool = BackupTool(Command(["sh", "-c", script, "sh", copy]), within: .seconds(60))
        let output: [UInt8] = (try? await tool.output(atMost: Self.maxFiles * Int(PATH_MAX))) ?? []
        let names: [String] = output.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
        return await DedicatedThread.run {
            names.filter { !ignored.covers($0.pathSegments) && isOutdated($0) }.map(\.asShown).sorted()
        }
    }

    private func isOutdated(_ name: String) -> Bool {
        var (own, live): (stat, stat) = (stat(), stat())
        guard lstat("\(copy)/\(name)", &own) == 0, lstat("\(production)/\(name)", &live) == 0,
            own.st_size == live.st_size, own.st_mtim.tv_sec == live.st_mtim.tv_sec,
            Int64(live.st_ctim.tv_sec) < time.milliseconds / 1000,
            let restored = head(of: "\(copy)/\(name)"), let current = head(of: "\(production)/\(name)")
        else { return false }
        // A consistent copy of a database has the commits of its WAL too.
        guard !current.starts(with: SQLiteFile.signature) else { return false }
        // It may have been written while it was read.
        let changed: Int = live.st_ctim.tv_sec
        return restored != current && lstat("\(production)/\(name)", &live) == 0 && live.st_ctim.tv_sec == changed
    }

    private func head(of path: String) -> [UInt8]? {
        OpenFile(at: path, flags: O_NOFOLLOW | O_NONBLOCK)?.bytes(at: 0, atMost: Self.headSize)
    }

    private static let maxFiles: Int = 100
    private static let headSize: Int = 65_536
}
