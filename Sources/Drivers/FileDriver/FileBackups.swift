import AgentFile
import Domain
import Driver
import Glibc
import Host
import Ports

/// A tool that keeps backups of a directory. It throws as ``ListedBackupDriver`` does.
protocol FileArchive: Sendable {
    /// Why the tool cannot run; `nil` if no reason is known.
    func defect(in environment: [String: String]) -> String?
    func list(within limit: Duration) async throws(PortError) -> [RecoveryPoint]
    func inspect(_ point: RecoveryPoint, isForCheck: Bool) async throws(PortError) -> BackupContents
    /// Extracts at least `root`, with its parents, into the directory.
    func extract(_ point: RecoveryPoint, root: String, into directory: String) async throws(PortError)
}

extension BackupContents {
    init(bytes: UInt64, root: [Substring]) {
        self.init(bytes: bytes, details: ["root": root.map { "/\($0)" }.joined()])
    }

    /// The absolute path of the directory inside the backup; empty for its top level.
    fileprivate var root: String { details["root"] ?? "" }
}

extension UInt64 {
    /// Adds the space of one file or directory, in whole blocks. A size in a damaged backup cannot overflow it.
    mutating func addEntry(ofSize size: UInt64) {
        let (block, most): (UInt64, UInt64) = (4096, 1 << 60)
        self = Swift.min(self + (Swift.min(size, most) / block + 1) * block, most)
    }
}

/// Backups of a directory of files, made with tar or restic.
package struct FileBackups: ListedBackupDriver {
    package let name: BackupName
    package let inspections = BackupInspections()
    private let path: String
    private let archive: any FileArchive
    private let environment: [String: String]

    /// `nil` if the definition names no tool.
    package init?(_ definition: FileBackupDefinition, named name: BackupName, environment: [String: String]) {
        let tar: (any FileArchive)? = definition.tar.map { TarArchives(files: definition, tar: $0) }
        let restic: (any FileArchive)? = definition.restic.map { ResticRepository(files: definition, restic: $0) }
        guard let archive = tar ?? restic else { return nil }
        self.archive = archive
        self.name = name
        self.environment = environment
        path = definition.path.path
    }

    package var restoreDefect: String? { archive.defect(in: environment).map { "backups.\(name).files: \($0)" } }

    package var switchDefect: String? {
        Directory(resolving: path).exchangeDefect.map { "backups.\(name).files.path: \($0)" }
    }

    package func list(within limit: Duration) async throws(PortError) -> [RecoveryPoint] {
        try await archive.list(within: limit)
    }

    package func inspect(_ point: RecoveryPoint, isForCheck: Bool) async throws(PortError) -> BackupContents {
        try await archive.inspect(point, isForCheck: isForCheck)
    }

    package func restore(_ request: RestoreRequest, _ context: RestoreContext) async throws(PortError) -> RestoredCopy {
        let queries: [PathQuery] = try request.queries.map { text throws(PortError) in try PathQuery(text) }
        let places: DirectorySwitch = places(of: nil, context)
        guard !places.kept.exists else {
            throw PortError(.rejected, "\(places.kept) holds data from an earlier switch; give the copy another name")
        }
        let contents: BackupContents = try await contents(of: request.selection.point)
        try await discard(nil, context)
        let space = FreeSpace(path: places.production.parent.nearestExisting.path)
        try space.require(Int64(clamping: contents.bytes ?? 0))
        if let switchDefect { context.print("warning: a switch would fail: \(switchDefect)") }

        // Other users must not see, or redirect, files that do not have their owners and modes yet.
        try await BackupTool.run("mkdir", "-p", "--", places.production.parent.path)
        try await BackupTool.run("mkdir", "-m", "700", "--", places.staging.path)
        let top = Directory(path: "\(places.staging)/files")
        try top.create(like: places.production)
        try await space.bound { () async throws(PortError) in
            async let _ = reportProgress(in: top, of: contents.bytes ?? 0, context)
            try await archive.extract(request.selection.point, root: contents.root, into: top.path)
        }
        let files = Directory(path: top.path + contents.root)
        guard Directory(resolving: files.path) == files, let identity = files.identity else {
            throw PortError(
                .rejected,
                "\(request.selection.point.backup) has no directory \(contents.root); set files.root"
            )
        }
        for query in queries { try query.verify(in: files) }
        try await BackupTool.run("sync", "--file-system", "--", files.path)
        try await files.move(to: places.restored)
        try await places.staging.remove()
        return RestoredCopy(
            connection: places.restored.path,
            details: ["path": places.production.path, "identity": identity]
        )
    }

    package func switchOver(to copy: RestoredCopy, _ context: RestoreContext) async throws(PortError) -> [String:
        String]
    {
        let places: DirectorySwitch = places(of: copy, context)
        try await places.switchOver(to: copy.details["identity"] ?? "")
        return ["kept": places.kept.path]
    }

    package func undoSwitch(to copy: RestoredCopy, _ context: RestoreContext) async throws(PortError) -> [String:
        String]
    {
        let kept: Directory? = try await places(of: copy, context).undoSwitch(to: copy.details["identity"] ?? "")
        return ["kept": kept?.path ?? ""]
    }

    package func discard(_ copy: RestoredCopy?, _ context: RestoreContext) async throws(PortError) {
        let places: DirectorySwitch = places(of: copy, context)
        for directory in [places.staging, places.restored] + (copy == nil ? [] : [places.kept]) {
            guard !directory.contains(Directory(resolving: path)) else {
                throw PortError(.rejected, "\(directory) is in production: backups.\(name).files.path leads there")
            }
            try await directory.remove()
        }
    }

    /// A copy stays with the directory that it was restored for, even if agent.yaml changes.
    private func places(of copy: RestoredCopy?, _ context: RestoreContext) -> DirectorySwitch {
        let production: Directory = copy?.details["path"].map { Directory(path: $0) } ?? Directory(resolving: path)
        return DirectorySwitch(production: production, label: "\(name)@\(context.copy)")
    }

    /// Runs until it is cancelled. It measures the directory, because restic reports progress only since 0.16.
    private func reportProgress(in directory: Directory, of total: UInt64, _ context: RestoreContext) async {
        let clock = SystemTime()
        let start: Instant = clock.instant
        var pause: Duration = RestoreProgress.interval(after: .zero)
        while (try? await Task.sleep(for: pause)) != nil {
            let before: Instant = clock.instant
            guard let done = await directory.usedBytes() else { continue }
            let elapsed: Duration = clock.instant - start
            context.print(RestoreProgress("extracting", done: done, of: total, after: elapsed).description)
            // Counting millions of files must not slow the restore.
            pause = max(RestoreProgress.interval(after: elapsed), (clock.instant - before) * 20)
        }
    }
}

/// A query of a plan, for files: a glob(7) pattern that must match a file or directory that is not empty.
private struct PathQuery {
    private let pattern: String

    init(_ pattern: String) throws(PortError) {
        guard !pattern.isEmpty, !pattern.hasPrefix("/"), !pattern.pathSegments.contains("..") else {
            let rule: String = "write a path relative to the restored directory, such as conf/app.ini"
            throw PortError(.rejected, "the query \(ShellText.word(pattern)) is invalid for files; \(rule)")
        }
        self.pattern = pattern
    }

    func verify(in copy: Directory) throws(PortError) {
        var matches: glob_t = glob_t()
        defer { globfree(&matches) }
        if glob("\(copy.path.escapedForGlob)/\(pattern)", GLOB_NOSORT, nil, &matches) == 0 {
            for index in 0..<Int(matches.gl_pathc) {
                guard let path = matches.gl_pathv[index] else { continue }
                // A link to production proves nothing about the copy.
                let match = Directory(resolving: String(cString: path))
                if copy.contains(match), match.hasContent { return }
            }
        }
        throw PortError(.rejected, "the restored files fail a query of the plan: \(pattern) is missing or empty")
    }
}

extension String {
    var escapedForGlob: String { backslashing("\\*?[") }
}
