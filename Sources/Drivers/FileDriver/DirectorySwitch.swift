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

    package init(production: Directory, label: String) {
        self.production = production
        staging = Directory(path: "\(production).restoring-\(label)")
        restored = Directory(path: "\(production).restored-\(label)")
        kept = Directory(path: "\(production).kept-\(label)")
    }

    package func switchOver(to copy: String) async throws(PortError) {
        guard production.identity != copy else { return try await production.parent.sync() }
        if let defect = production.exchangeDefect { throw PortError(.rejected, defect) }
        if restored.identity == copy { try await restored.move(to: kept) }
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
