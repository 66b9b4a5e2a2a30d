import Domain
import Driver
import FileDriver
import Ports

/// Where a restored copy keeps its data on each file system, and how that is exchanged with production's.
///
/// The original and the copy each have a tree there. At any moment, production has data of only one of them, and the
/// rest of that is in its own tree. So every move can be repeated or reversed after a crash.
struct Staging: Codable, Sendable {
    enum Tree: String, Codable, Sendable {
        case original, copy
        /// The disposable overlay of the copy, on which the isolated application runs.
        case view
        /// Stands in for production in a drill.
        case rehearsal
        /// Receives the dumps while the files are being extracted.
        case loading
        /// The next backup, for a restore to a time before it.
        case later
    }

    /// A path of a snapshot.
    struct Root: Codable, Sendable {
        let source: Directory
        /// Differs if the project has moved, or if this host has another data root or a symbolic link there.
        var production: Directory
        /// The root of production's file system.
        let top: Directory
        /// Has the trees.
        let area: Directory
    }

    private(set) var roots: [Root]
    /// What a switch replaces, by its path in the backup.
    private(set) var replaced: [Directory]
    /// What stays in production, even below a replaced path.
    private(set) var preserved: [Directory] = []
    /// Shells and Holdfast's own files are there, so only its entries move.
    private let project: Directory

    init(
        _ manifest: Manifest,
        engineRoot: Directory,
        label: String,
        preserving paths: [Directory],
        isDrill: Bool = false,
        after relocation: Relocation? = nil
    ) {
        roots = manifest.snapshots.flatMap(\.paths).map { source in
            let volume: String? = manifest.deployment.volumes.first { $0.value.path == source && !$0.value.isBind }?.key
            let present: Directory =
                volume.map { engineRoot.appending("volumes/\(relocation?.name($0) ?? $0)/_data") } ?? relocation?.path(
                    source
                ) ?? source
            let production = Directory(resolving: present.path)
            var top: Directory = production.nearestExisting
            while top.path != "/", top.parent.fileSystem == top.fileSystem { top = top.parent }
            // A container would see a copy inside the mount point that it uses, which only a switch justifies.
            let base: Directory =
                top.fileSystem == engineRoot.fileSystem || isDrill && top == production ? engineRoot : top
            return Root(
                source: source,
                production: production,
                top: top,
                area: base.appending("\(Self.name)/\(label)")
            )
        }
        let saved: [Directory] = manifest.savedStores.filter {
            !manifest.isMaintainedByHost($0) || !$0.path.hasContent
        }.map(\.path)
        let stores: [Directory] = (saved + manifest.deployment.implicitFiles.filter { !$0.isDirectory }).outermost
        replaced = (stores + roots.map(\.source).filter { $0.isWithin(stores) }).unique.filter { !$0.isWithin(paths) }
        project = manifest.deployment.directory
        preserved = (manifest.omitted + paths).map(production(of:)) + areas.map(\.parent)
    }

    /// Makes a switch replace only these paths of the backup, without those others below them.
    mutating func limit(to paths: [Directory], except others: [Directory]) {
        let own: [Directory] = paths.filter { $0.isWithin(replaced) }.outermost
        replaced = (own + replaced.filter { $0.isWithin(own) }).unique.filter { !$0.isWithin(others) }
        preserved += others.map(production(of:))
    }

    var areas: [Directory] { roots.map(\.area).unique }

    /// The same, with empty directories in the place of production.
    var rehearsal: Staging {
        var staging: Staging = self
        for index in roots.indices { staging.roots[index].production = place(of: roots[index].source, in: .rehearsal) }
        return staging
    }

    func production(of source: Directory) -> Directory {
        root(of: source).map { source.moving($0.source, to: $0.production) } ?? source
    }

    func place(of source: Directory, in tree: Tree) -> Directory {
        (root(of: source) ?? roots[0]).area.appending("\(tree.rawValue)\(source)")
    }

    /// Why a move would fail, or would change something else; `nil` if no reason is known.
    var obstacle: String? {
        for source in replaced {
            let path: Directory = production(of: source)
            let mounts: [Directory] = path.mountsBelow.sorted().map { Directory(path: $0) }.filter { mount in
                !mount.isWithin(preserved) && !roots.contains { $0.production == mount }
            }
            if let mount = mounts.first {
                return "\(mount) was no mount point at the time of the backup; unmount or exclude it"
            }
            guard Directory(resolving: path.parent.path) == path.parent else {
                return "\(path.parent) has become a symbolic link since the backup; move that link away"
            }
            guard path.fileSystem == root(of: source)?.top.fileSystem else {
                return "\(path) is on another file system than its restored copy; unmount it, and restore again"
            }
        }
        return nil
    }

    /// The paths that a tree has.
    func contents(of tree: Tree) -> [Directory] { replaced.map { place(of: $0, in: tree) }.filter(\.exists) }

    /// Empties production into the tree whose data it has.
    func moveOut(to tree: Tree) async throws(PortError) {
        for source in replaced { try move(source, tree, isOutward: true) }
        try await sync()
    }

    func moveIn(from tree: Tree) async throws(PortError) {
        for source in replaced { try move(source, tree, isOutward: false) }
        try await sync()
    }

    /// Adds the other files of the project directory, such as a Dockerfile, where they are missing.
    func completeProject() async throws(PortError) {
        func add(_ source: Directory) throws(PortError) {
            let (stored, live): (Directory, Directory) = (place(of: source, in: .copy), production(of: source))
            guard stored.exists, !source.isWithin(replaced) else { return }
            guard live.exists else { return try stored.rename(to: live) }
            guard stored.isDirectory, live.isDirectory, live.fileSystem == stored.fileSystem else { return }
            for name in try stored.entries() { try add(source.appending(name)) }
        }
        try restoreProjectPermissions()
        for source in ([project] + roots.map(\.source).filter(project.contains)).unique { try add(source) }
        try await sync()
    }

    /// `holdfast recover` creates the project directory and its missing ancestors for the plan, as root. Their original
    /// modes may be all that protects `.env`.
    private func restoreProjectPermissions() throws(PortError) {
        var (stored, live): (Directory, Directory) = (place(of: project, in: .copy), production(of: project))
        for name in project.path.pathSegments.reversed() {
            guard let saved = stored.attributes, let present = live.attributes, present.st_uid == 0 else { return }
            if saved.st_uid != 0 || present.st_mode & 0o777 == 0o755 { try live.copyOwnerAndMode(of: stored) }
            (stored, live) = (stored.parent, live.parent)
            guard try live.entries() == [String(name)] else { return }
        }
    }

    func sync() async throws(PortError) {
        for area in areas { try await BackupTool.run("sync", "--file-system", "--", area.path) }
    }

    private func move(_ source: Directory, _ tree: Tree, isOutward: Bool) throws(PortError) {
        let (live, stored): (Directory, Directory) = (production(of: source), place(of: source, in: tree))
        let (from, to): (Directory, Directory) = isOutward ? (live, stored) : (stored, live)
        guard from.exists, !(preserved.contains(live) && live.exists) else { return }
        let mustStay: Bool =
            source.contains(project) || preserved.contains(where: live.contains)
            || roots.contains { $0.source != source && source.contains($0.source) }
        guard mustStay, from.isDirectory else { return try from.rename(to: to) }
        try to.createAll(like: from)
        if !isOutward { try to.copyOwnerAndMode(of: from) }
        for name in try from.entries() {
            guard from.appending(name).exists else {
                throw PortError(.rejected, "the name of \(from.appending(name)) is not UTF-8; rename it, and try again")
            }
            try move(source.appending(name), tree, isOutward: isOutward)
        }
    }

    private func root(of source: Directory) -> Root? {
        roots.filter { $0.source.contains(source) }.max { $0.source.path.utf8.count < $1.source.path.utf8.count }
    }

    static let name: String = ".holdfast-copies"
}
