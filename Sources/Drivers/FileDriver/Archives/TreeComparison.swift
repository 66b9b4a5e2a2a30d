import Domain
import Driver
import FoundationEssentials
import Glibc
import Host
import Ports
import Synchronization

/// Compares a restored directory with what its restic snapshot records: each entry's type, size, link target, owner and
/// mode. `restic restore --verify` compares the contents.
///
/// It reads the output of `restic find --json`, because `restic ls --json` omits the targets of links. That lists the tree
/// depth first, in the order of the names' bytes, so only the directories that lead to the current entry are in memory.
struct TreeComparison {
    private struct Node: Decodable {
        let path: String
        let type: String
        /// Go's `fs.FileMode`.
        let mode: UInt32?
        let uid: uid_t
        let gid: gid_t
        let size: Int?
        let linktarget: String?

        var permissions: mode_t {
            let special: [(UInt32, mode_t)] = [(1 << 23, S_ISUID), (1 << 22, S_ISGID), (1 << 20, S_ISVTX)]
            return special.reduce((mode ?? 0) & 0o777) { (mode ?? 0) & $1.0 == 0 ? $0 : $0 | $1.1 }
        }
    }

    /// A directory of the snapshot that is being compared.
    private struct Level {
        /// `nil` if the copy lacks it, or it is ignored.
        let directory: OpenEntry?
        let path: String
        var matched: Int = 0
        /// The names that JSON cannot spell and that are not yet matched, by their ``spelling(of:)``, the last first.
        var oddNames: [RawName: [RawName]]?
    }

    private let label: String
    private let copy: Directory
    private let root: [RawName]
    private let ignored: IgnoredPaths
    private let decoder = JSONDecoder()
    private var objects = NestedObjects()
    private var levels: [Level] = []
    private var tally = FindingTally()
    private var hasRoot: Bool = false
    private var failure: String?

    /// `find` is `restic find --json` for all entries of the snapshot, and `root` the path in it that `copy` is restored from.
    static func findings(
        about copy: Directory,
        listedBy find: Command,
        at root: Directory,
        labelled label: String,
        ignoring ignored: IgnoredPaths
    ) async throws(PortError) -> [RecoveryFinding] {
        let segments: [RawName] = RawName(root.path).segments
        let comparison = Mutex(TreeComparison(label: label, copy: copy, root: segments, ignored: ignored))
        let limits = CommandLimits(timeout: CommandLimits.day, starting: CommandLimits.slowStartTimeout)
        let (process, tail): (CommandRun, OutputTail) = (CommandRun(find, limits: limits), OutputTail(size: 200))
        let end: CommandEnd = await withTaskCancellationHandler {
            await process.run(output: { (piece: ArraySlice<UInt8>) in
                tail.append(piece.suffix(200))
                comparison.withLock { $0.read(piece) }
            })
        } onCancel: {
            process.stop()
        }
        guard !Task.isCancelled else { throw PortError(.unavailable, "restic find: \(CommandEnd.stopped.summary)") }
        return comparison.withLock {
            $0.finish(failure: end == .exited(0) ? nil : "restic find: \(end.summary(with: tail.text))")
        }
    }

    private mutating func read(_ piece: ArraySlice<UInt8>) {
        for object in objects.cut(piece) where failure == nil {
            guard let node = try? decoder.decode(Node.self, from: Data(object)) else {
                failure = "restic find has printed an invalid entry"
                return
            }
            do { try visit(node) } catch { failure = "\(node.path.asShown): \(error)" }
        }
    }

    private mutating func finish(failure ending: String?) -> [RecoveryFinding] {
        failure = ending ?? failure ?? (hasRoot ? nil : "restic find does not list the directory")
        do { if failure == nil { try leave(to: 0) } } catch { failure = "\(error)" }
        if let failure {
            let evidence: String = "the restored files cannot be compared with their backup: \(failure)"
            tally.add(RecoveryFinding(.notChecked, label, evidence, remedy: "correct that"))
        }
        return tally.findings
    }

    private mutating func visit(_ node: Node) throws {
        let segments: [RawName] = RawName(node.path).segments
        // restic does not restore sockets.
        guard segments.starts(with: root), node.type != "socket" else { return }
        let depth: Int = segments.count - root.count
        if depth == 0 || levels.isEmpty {
            hasRoot = true
            let top: OpenEntry = try OpenEntry(copy)
            levels = [Level(directory: top, path: "")]
            if depth == 0 { return compareAttributes(of: node, with: try top.status(), at: "") }
        }
        try leave(to: depth)
        guard levels.count == depth, let spelt = segments.last else { throw SystemFailure(EPROTO) }
        let path: String = RawName(joining: segments.dropFirst(root.count)).description
        var directory: OpenEntry?
        if let parent = levels[depth - 1].directory {
            let name: RawName = try name(spelt: spelt, in: parent)
            let status: stat? = parent.status(of: name)
            if status != nil { levels[depth - 1].matched += 1 }
            if !ignored.contains(path), compare(node, with: status, named: name, in: parent, at: path),
                node.type == "dir"
            {
                directory = try parent.directory([name])
            }
        }
        if node.type == "dir" { levels.append(Level(directory: directory, path: path)) }
    }

    /// Returns whether the copy has an entry of that type.
    private mutating func compare(
        _ node: Node,
        with status: stat?,
        named name: RawName,
        in parent: OpenEntry,
        at path: String
    )
        -> Bool
    {
        guard let status else {
            report(.dataMissing, path, "is in the backup, but was not restored")
            return false
        }
        let type: String = Self.types[status.st_mode & S_IFMT] ?? "other"
        guard type == node.type else {
            report(.valuesAltered, path, "is restored as a \(type), but the backup has a \(node.type)")
            return false
        }
        if status.isRegular, status.st_size != node.size ?? 0 {
            report(
                .valuesAltered,
                path,
                "is restored with \(status.st_size) bytes, but the backup has \(node.size ?? 0)"
            )
        }
        if type == "symlink" {
            var target: [CChar] = Array(repeating: 0, count: Int(PATH_MAX))
            let count: Int = readlinkat(parent.descriptor, name.cString, &target, Int(PATH_MAX))
            let restored = RawName(target.prefix(max(count, 0)).map { UInt8(truncatingIfNeeded: $0) })
            if Self.spelling(of: restored) != Self.spelling(of: RawName(node.linktarget ?? "")) {
                report(.valuesAltered, path, "is restored as a link to \(restored), not to \(node.linktarget ?? "")")
            }
        }
        compareAttributes(of: node, with: status, at: path)
        return true
    }

    private mutating func compareAttributes(of node: Node, with status: stat, at path: String) {
        if (status.st_uid, status.st_gid) != (node.uid, node.gid) {
            let owners: String = "\(status.st_uid):\(status.st_gid), but the backup has \(node.uid):\(node.gid)"
            report(.attributesLost, path, "is restored with the owner \(owners)")
        } else if node.type != "symlink", status.st_mode & 0o7777 != node.permissions {
            let (own, recorded): (String, String) = (
                String(status.st_mode & 0o7777, radix: 8), String(node.permissions, radix: 8)
            )
            report(.attributesLost, path, "is restored with the mode \(own), but the backup has \(recorded)")
        }
    }

    /// Ends the comparison of the directories at and below that depth.
    private mutating func leave(to depth: Int) throws {
        while levels.count > depth, let level = levels.popLast() {
            var extra: Int = -level.matched
            try level.directory?.forEachName { _ in extra += 1 }
            if extra > 0 {
                report(.valuesAltered, level.path, "is restored with entries that the backup lacks (\(extra))")
            }
        }
    }

    /// Several names of the current directory may have one spelling. They are listed in the order of their bytes.
    private mutating func name(spelt: RawName, in parent: OpenEntry) throws -> RawName {
        guard spelt.bytes.contains(Self.replacementLead), spelt.description.unicodeScalars.contains("\u{FFFD}") else {
            return spelt
        }
        let last: Int = levels.count - 1
        if levels[last].oddNames == nil {
            var odd: [RawName] = []
            try parent.forEachName { if $0.description.unicodeScalars.contains("\u{FFFD}") { odd.append($0) } }
            levels[last].oddNames = Dictionary(grouping: odd.sorted(by: >), by: Self.spelling)
        }
        return levels[last].oddNames?[Self.spelling(of: spelt)]?.popLast() ?? spelt
    }

    /// With one U+FFFD for each run of bytes that are not UTF-8: Go and Swift count them differently.
    private static func spelling(of name: RawName) -> RawName {
        var scalars = String.UnicodeScalarView()
        for scalar in name.description.unicodeScalars where scalar != "\u{FFFD}" || scalars.last != scalar {
            scalars.append(scalar)
        }
        return RawName(String(scalars))
    }

    private mutating func report(_ code: RecoveryFinding.Code, _ path: String, _ fault: String) {
        tally.add(.difference(code, at: path, in: label, fault))
    }

    /// The first byte of U+FFFD.
    private static let replacementLead: UInt8 = 0xEF
    private static let types: [mode_t: String] = [
        S_IFREG: "file", S_IFDIR: "dir", S_IFLNK: "symlink", S_IFIFO: "fifo", S_IFBLK: "dev", S_IFCHR: "chardev",
    ]
}

extension RecoveryFinding {
    /// A restored entry differs from its backup. `path` is below the directory of the set that `label` names.
    static func difference(_ code: Code, at path: String, in label: String, _ fault: String) -> RecoveryFinding {
        let subject: String = path.isEmpty ? label : "\(label)/\(path)"
        let remedy: String =
            code == .attributesLost
            ? "restore as root, on a file system that keeps owners and modes" : "check the disk, and restore again"
        return RecoveryFinding(code, subject, "\(subject) \(fault)".onOneLine.asShown, remedy: remedy)
    }
}

/// Cuts the objects within objects out of a stream of JSON, which restic prints on one line.
private struct NestedObjects {
    private var object: [UInt8] = []
    private var depth: Int = 0
    private var isInString: Bool = false
    private var isEscaped: Bool = false

    /// Those that end in this piece. One that is too long is cut, and so invalid.
    mutating func cut(_ piece: ArraySlice<UInt8>) -> [[UInt8]] {
        var ended: [[UInt8]] = []
        piece.withUnsafeBufferPointer { (bytes: UnsafeBufferPointer<UInt8>) in
            guard let base = bytes.baseAddress else { return }
            var (start, index): (Int, Int) = (0, 0)
            let count: Int = bytes.count
            func keep(until end: Int) {
                if object.count < Self.maxSize {
                    object += UnsafeBufferPointer(start: base + start, count: end - start)
                }
            }
            while index < count {
                let byte: UInt8 = base[index]
                index += 1
                if isEscaped {
                    isEscaped = false
                } else if isInString {
                    (isEscaped, isInString) = (byte == Self.backslash, byte != Self.quote)
                } else if byte == Self.quote {
                    isInString = depth > 0
                } else if byte == Self.opening {
                    depth += 1
                    if depth == 2 { start = index - 1 }
                } else if byte == Self.closing, depth > 0 {
                    depth -= 1
                    guard depth == 1 else { continue }
                    keep(until: index)
                    ended.append(exchange(&object, with: []))
                }
            }
            if depth > 1 { keep(until: count) }
        }
        return ended
    }

    /// A path and a link's target, each of 4096 escaped bytes, fit.
    private static let maxSize: Int = 1 << 16
    private static let backslash = UInt8(ascii: "\\")
    private static let quote = UInt8(ascii: "\"")
    private static let opening = UInt8(ascii: "{")
    private static let closing = UInt8(ascii: "}")
}
