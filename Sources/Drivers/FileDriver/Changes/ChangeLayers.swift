import Domain
import Driver
import FoundationEssentials
import Glibc
import Host
import Ports

/// Makes a copy of a tree that was changing into a copy of one moment, for which its writers wait only an instant.
///
/// ``begin()`` precedes the copy. Each later layer has what has changed since the one before: `N.keep` says what to
/// delete, and `N.tar` what to add. The last is taken while nothing writes. Backups store these files.
package actor ChangeLayers {
    package nonisolated let root: Directory
    private let omissions: TreeScan.Omissions
    private let spool: Directory
    private var seen: Set<UInt64>?
    private var count: Int = 0

    /// - Parameters:
    ///   - root: a directory or a file, without symbolic links.
    ///   - paths: what is left as the copy has it.
    ///   - name: that of entries which the copy lacks, wherever they are.
    ///   - spool: receives the layers, and is created for the first.
    package init(of root: Directory, omitting paths: [Directory], and name: String, into spool: Directory) {
        (self.root, self.spool, omissions) = (root, spool, TreeScan.Omissions(paths, name: name))
    }

    package func begin() async throws(PortError) { seen = try await scan(await Self.activity()).seen }

    /// Copies most of what has changed, so that little is left for ``finish()``. It also fills the kernel's caches.
    package func catchUp() async throws(PortError) {
        for _ in 1...Self.maxRounds {
            let found: TreeScan = try await scan(await Self.activity())
            guard found.changedBytes > Self.smallLayer else { return }
            try await write(changed: found.changed, kept: found.kept)
            seen = found.seen
        }
    }

    /// Call it while nothing writes.
    package func finish() async throws(PortError) {
        let found: TreeScan = try await scan(nil)
        if !found.changed.isEmpty { try await write(changed: found.changed, kept: found.kept) }
    }

    /// Adds an omitted file as it is now.
    package func add(_ file: Directory) async throws(PortError) {
        try await write(changed: file.path.utf8.dropFirst() + [0], kept: [])
    }

    private func scan(_ activity: TreeScan.Activity?) async throws(PortError) -> TreeScan {
        try await FileWork.run(failing: "\(root) cannot be searched for changes") { [root, seen, omissions] work in
            try TreeScan(of: root, since: seen, omissions, activity, work)
        }
    }

    private static func activity() async -> TreeScan.Activity {
        let script: String =
            #"grep -hs ' rw.s .* /' /proc/[0-9]*/maps | awk '$6 !~ "^/dev/" && !/deleted/ { print $5 }' | sort -u"#
        let inodes: [String] = await Command(["sh", "-c", script]).outputLines(within: .seconds(30)) ?? []
        return TreeScan.Activity(since: time(nil) - 1, mapped: Set(inodes.compactMap { UInt($0) }))
    }

    private func write(changed: [UInt8], kept: [UInt8]) async throws(PortError) {
        count += 1
        let layer: String = "\(spool)/\(count)"
        do {
            try FileManager.default.createDirectory(atPath: spool.path, withIntermediateDirectories: true)
            try Data(changed).write(to: URL(filePath: "\(layer).list"))
            try Data(kept).write(to: URL(filePath: "\(layer).keep"))
        } catch {
            throw PortError(.unavailable, "\(spool) cannot be written: \(errorText(errno))")
        }
        defer { unlink("\(layer).list") }
        // Its exit code is 1 if a file has changed meanwhile, which the next layer then has.
        let words: [String] =
            ["sh", "-c", #"LC_ALL=C "$@"; [ $? -le 1 ]"#, "sh"] + Self.tar + [
                "--create", "--file=\(layer).tar", "--directory=/", "--format=posix", "--sparse",
                "--blocking-factor=256",
                "--ignore-failed-read", "--no-recursion", "--null", "--files-from=\(layer).list",
            ]
        let failure: String? = try await BackupTool(Command(words), named: "tar").reduce(into: nil) { failure, line in
            let isDeleted: Bool = line.hasSuffix("No such file or directory") || line.hasSuffix("Not a directory")
            if line.contains(": Warning: "), !isDeleted { failure = line }
            return false
        }
        if let failure { throw PortError(.unavailable, failure.asShown) }
    }

    // MARK: Restoring

    /// Applies the layers in `spool` to a copy that has the tree at its absolute path below `top`.
    package static func apply(_ spool: Directory, to top: Directory) async throws(PortError) {
        for layer in (1...).lazy.map({ "\(spool)/\($0)" }).prefix(while: { Directory(path: "\($0).tar").exists }) {
            try await FileWork.run(failing: "the last changes cannot be applied to \(top)") { work in
                try prune(try OpenEntry(top), keeping: try Data(contentsOf: URL(filePath: "\(layer).keep")), work)
            }
            let extract = Command(tar + ["--extract", "--file=\(layer).tar", "--directory=\(top)"])
            _ = try await BackupTool(extract, errorCodes: [2: .rejected]).output(atMost: 0)
        }
    }

    private static func prune(_ top: OpenEntry, keeping list: Data, _ work: FileWork) throws {
        let fields: [RawName] = list.split(separator: 0, omittingEmptySubsequences: false).map(RawName.init)
        for record in fields.split(whereSeparator: \.bytes.isEmpty) {
            try work.proceed()
            do {
                try top.directory(record.first?.segments ?? []).empty(keeping: Set(record.dropFirst()))
            } catch let failure as SystemFailure where failure.isGone {
                // The layer creates it.
                continue
            }
        }
    }

    private static let tar: [String] = ["tar", "--numeric-owner", "--acls", "--xattrs", "--xattrs-include=*"]
    private static let maxRounds: Int = 3
    /// Copying this much takes a few hundredths of a second.
    private static let smallLayer: Int = 32 << 20
}

extension OpenEntry {
    fileprivate func empty(keeping kept: Set<RawName>) throws {
        var names: [RawName] = []
        try forEachName { if !kept.contains($0) { names.append($0) } }
        for name in names {
            let isDirectory: Bool = status(of: name)?.isDirectory == true
            if isDirectory { try directory([name]).empty(keeping: []) }
            guard unlinkat(descriptor, name.cString, isDirectory ? AT_REMOVEDIR : 0) == 0 else { throw SystemFailure() }
        }
    }
}
