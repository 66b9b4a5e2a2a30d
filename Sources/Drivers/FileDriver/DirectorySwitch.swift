import Driver
import Glibc
import Ports

/// Exchanges a directory in production with a restored copy. Each step is one rename, and the copy is recognised by
/// its identity, so an interrupted call can be repeated or reversed.
package struct DirectorySwitch: Sendable {
    package private(set) var production: Directory
    /// Where the tool extracts the backup.
    package let staging: Directory
    /// The verified copy. Data that has been in production never has this name.
    package let restored: Directory
    /// The original after a switch, and the copy after an undo.
    package let kept: Directory

    /// The private directory that holds the three, if they have one.
    private let enclosure: Directory?

    /// Whatever restricts access to production by its path, such as a web server's rule, does not cover its siblings.
    /// So copies are enclosed, unless they are private themselves.
    package init(production: Directory, label: String, isEnclosed: Bool = false) {
        let enclosure: Directory? = isEnclosed ? Directory(path: "\(production).holdfast-\(label)") : nil
        func place(_ name: String) -> Directory {
            Directory(path: enclosure.map { "\($0)/\(name)" } ?? "\(production).\(name)-\(label)")
        }
        (self.production, self.enclosure) = (production, enclosure)
        (staging, restored, kept) = (place("restoring"), place("restored"), place("kept"))
    }

    /// With a private directory anywhere on production's file system.
    package init(production: Directory, in enclosure: Directory) {
        (self.production, self.enclosure) = (production, enclosure)
        (staging, restored, kept) = (
            enclosure.appending("restoring"), enclosure.appending("restored"), enclosure.appending("kept")
        )
    }

    /// Fails if it exists: another user may have put it there.
    func createEnclosure() async throws(PortError) {
        if let enclosure { try await BackupTool.run("mkdir", "-m", "700", "--", enclosure.path) }
    }

    /// Nothing is deleted through a link that another user has put in its place.
    func requireRealEnclosure() throws(PortError) {
        guard let enclosure, enclosure.exists, enclosure.identity == nil else { return }
        throw PortError(.rejected, "\(enclosure) is not a directory; move it away")
    }

    func removeEnclosureIfEmpty() { if let enclosure { rmdir(enclosure.path) } }

    package func switchOver(to copy: String) async throws(PortError) {
        guard production.identity != copy else { return try await production.parent.sync() }
        if let defect = production.exchangeDefect { throw PortError(.rejected, defect) }
        if restored.identity == copy {
            if production.appending(".holdfast").exists {
                try await ReplicaTree.copyMarkers(from: production, to: restored)
            }
            try await restored.move(to: kept)
        }
        guard kept.identity == copy else {
            throw PortError(
                .rejected,
                "the verified copy is no longer at \(restored); undo this switch, and restore again"
            )
        }
        // An empty original lets an undo distinguish "there was none" from "it has been deleted".
        if !production.exists { try production.create(like: kept) }
        try await kept.exchange(with: production)
    }

    /// Switches and undoes, with an empty sibling in the place of production.
    package func rehearse(with copy: String) async throws(PortError) {
        var rehearsal: DirectorySwitch = self
        rehearsal.production = staging
        try await rehearsal.switchOver(to: copy)
        _ = try await rehearsal.undoSwitch(to: copy)
    }

    /// - Returns: where the copy is now; `nil` if somebody has removed it.
    package func undoSwitch(to copy: String) async throws(PortError) -> Directory? {
        if production.identity == copy {
            guard kept.identity != nil else {
                let remedy: String = "put it back, or create an empty directory there, and undo again"
                throw PortError(.rejected, "the original is no longer at \(kept); \(remedy)")
            }
            if let defect = production.exchangeDefect { throw PortError(.rejected, defect) }
            try await kept.exchange(with: production)
        } else if kept.exists, kept.identity != copy, restored.identity != copy {
            guard !production.exists else {
                throw PortError(.rejected, "\(production) was replaced after the switch; move it away, and undo again")
            }
            try await kept.move(to: production)
        } else {
            try await production.parent.sync()
        }
        return [kept, restored].first { $0.identity == copy }
    }
}
