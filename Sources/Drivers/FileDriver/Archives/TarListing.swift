import AgentFile
import Domain

/// A summary of tar's verbose listing, whose lines are `block N: MODE OWNER SIZE DATE TIME NAME`.
///
/// In an incremental archive, each directory is followed by its entries and an empty line. `N NAME` marks an entry that
/// is omitted because it is unchanged or excluded; the archive does not say which.
struct TarListing {
    /// A place in the archive where the directory may be.
    struct Root {
        let path: [Substring]
        var members: Int = 0
        var isMember: Bool = false
        var hasFiles: Bool = false
        /// The first few names directly below it.
        var children: [String] = []
        /// An example of what an incremental archive lacks.
        var omitted: String?
        /// The same, until the empty line shows that it is not part of a name with a line break.
        fileprivate var pending: String?
    }

    static let options: [String] = [
        "--list", "--incremental", "--verbose", "--verbose", "--block-number", "--numeric-owner",
        "--quoting-style=literal",
    ]

    private static let maxChildren: Int = 32

    private(set) var space: UInt64 = 0
    /// tar reports no error for an archive that is cut off between two members.
    private(set) var isTerminated: Bool = false
    /// Whether it has an end marker anywhere.
    private(set) var hasEnd: Bool = false
    /// Members follow an end marker, as after `cat a.tar b.tar`. tar reads them only with `--ignore-zeros`.
    private(set) var isConcatenated: Bool = false
    /// It continues a file from another volume (`tar -M`).
    private(set) var isLaterVolume: Bool = false
    private let isDetected: Bool
    private let ignored: IgnoredPaths
    /// Each suffix of the expected path, from the empty one to the whole.
    private var roots: [Root]
    /// The last member, if it is a directory.
    private var directory: [Substring]?

    init(expected: [Substring], isDetected: Bool, ignored: IgnoredPaths) {
        (self.isDetected, self.ignored) = (isDetected, ignored)
        roots = (0...expected.count).map { Root(path: Array(expected.suffix($0))) }
    }

    /// Detects `tar -C /srv/app .`, `tar /srv/app` and `tar -C /srv app`. `nil` if the directory is not in the archive.
    var root: Root? {
        let expected: Root? = roots.last.flatMap { $0.members > 0 ? $0 : nil }
        guard isDetected, let top = roots.first else { return expected }
        // With both, it may be an archive of / or one of the directory itself.
        if top.isMember { return expected == nil ? top : nil }
        return expected ?? roots.dropFirst().first { $0.members == top.members }
    }

    /// The real root if `tar -C /srv .` has made the archive, which only production can show. It may block on a disk.
    func nestedRoot(matching production: String) -> String? {
        guard isDetected, let top = root, top.path.isEmpty else { return nil }
        func matches(_ root: Root) -> Int { root.children.count { Directory(path: "\(production)/\($0)").exists } }
        let own: Int = matches(top)
        let nested: Root? = roots.dropFirst().first { root in
            !Directory(path: "\(production)/\(root.path[0])").exists && matches(root) > own
        }
        return nested?.path.joined(separator: "/")
    }

    /// Returns whether the line is part of the listing.
    mutating func read(_ line: String) -> Bool {
        let fields: [Substring] = line.utf8.split(separator: UInt8(ascii: " "), maxSplits: 7).map { Substring($0) }
        guard fields.count > 2, fields[0] == "block" else { return readEntry(line, markedAs: fields.first) }
        if fields[2] == "**" || fields[2] == "block" && line.hasSuffix(" **") {
            if line.hasSuffix("** Block of NULs **") { (isTerminated, hasEnd) = (true, true) }
            return true
        }
        isTerminated = false
        // A volume label is no member.
        guard fields.count == 8, fields[2].first != "V" else { return true }
        isConcatenated = hasEnd
        if fields[2].first == "M" { isLaterVolume = true }
        space.addEntry(ofSize: UInt64(fields[4]) ?? 0)
        let path: [Substring] = fields[7].pathSegments
        directory = fields[2].first == "d" ? path : nil
        for index in roots.indices where path.starts(with: roots[index].path) {
            roots[index].members += 1
            roots[index].pending = nil
            if path.count == roots[index].path.count { roots[index].isMember = true }
            if path.count == roots[index].path.count + 1, roots[index].children.count < Self.maxChildren {
                roots[index].children.append(String(path[path.count - 1]))
            }
            if directory == nil { roots[index].hasFiles = true }
        }
        return true
    }

    private mutating func readEntry(_ line: String, markedAs mark: Substring?) -> Bool {
        guard let directory, mark?.count ?? 0 <= 1 else { return false }
        for index in roots.indices where roots[index].omitted == nil && directory.starts(with: roots[index].path) {
            if mark == nil { roots[index].omitted = roots[index].pending }
            guard mark == "N", roots[index].pending == nil else { continue }
            let path: [Substring] =
                Array(directory.dropFirst(roots[index].path.count)) + [line.dropFirstScalars(2)[...]]
            if !ignored.covers(path) { roots[index].pending = path.joined(separator: "/") }
        }
        return true
    }
}
