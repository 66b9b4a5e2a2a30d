import Ports

/// The tablespaces that the WAL creates after a base backup. Replay insists on their paths in production, so the server
/// is shown directories of the copy there.
struct NewTablespaces: Sendable {
    let copy: CopyDirectory
    private(set) var grafts: [ScratchPrograms.Graft] = []

    init(of copy: CopyDirectory) { self.copy = copy }

    /// Adds the one that has stopped a replay (PostgreSQL 15, `create_tablespace_directories`).
    ///
    /// - Returns: `false` if the error has another cause.
    mutating func add(from error: PortError) -> Bool {
        let sign: Regex<(Substring, Substring)> =
            #/: (?:could not set permissions on )?directory "(/.+)"(?:: [\w -]+| does not exist)$/#
        guard let path = error.message.firstMatch(of: sign).map({ String($0.1) }), grafts.count < Self.maxCount,
            !grafts.contains(where: { $0.path == path })
        else { return false }
        copy.print("the WAL creates a tablespace in \(path): restoring it in \(copy.tablespaces)")
        grafts.append(("\(copy.tablespaces)/new-\(grafts.count + 1)", path))
        // A parent would hide its children.
        grafts.sort { $0.path < $1.path }
        return true
    }

    /// Leaves no link to production's own files in the copy, whose server must have stopped.
    func relink() async throws(PortError) {
        let script: String =
            #"for link in "$1"/pg_tblspc/*; do [ "$(readlink "$link")" != "$2" ] || ln -sfT "$3" "$link"; done"#
        for graft in grafts { try await copy.owner.shell(script, copy.data, graft.path, graft.directory) }
        guard !grafts.isEmpty else { return }
        let check: String = #"""
            for link in "$1"/data/pg_tblspc/*; do
                case $(realpath -m "$link") in "$(realpath "$1")"/*) ;; *) echo "$link leads out of the copy; choose an earlier time"; exit 1 ;; esac
            done
            """#
        try await copy.owner.shell(check, copy.path)
    }

    /// Each adds a script to the server's command line.
    private static let maxCount: Int = 100
}
