import AWS
import Domain

/// What became of one object since a moment at which it was right.
struct ObjectHistory {
    /// What brings it back.
    enum Remedy {
        /// It was only deleted: without these marks it is there again, with all that belongs to it.
        case undelete([S3VersionPage.Version])
        /// It was overwritten: this version becomes the newest again.
        case copy(S3VersionPage.Version)
        /// What was right has been removed for ever.
        case nothing
    }

    /// Which version was right.
    enum Right {
        /// The newest one of that time.
        case newest(until: Timestamp)
        case version(ContentManifest.Entry)
        /// The object is new since then.
        case none
    }

    let key: String
    private let wanted: Right
    private let start: Timestamp
    private var newest: S3VersionPage.Version?
    private var deletions: [S3VersionPage.Version] = []
    private var isOverwritten = false
    /// The version of that moment.
    private var right: S3VersionPage.Version?

    /// - Parameters:
    ///   - key: its key.
    ///   - wanted: which of its versions was right.
    ///   - start: when this runbook began, which has copied it since, if anyone has.
    init(of key: String, _ wanted: Right, restoredAfter start: Timestamp) {
        self.key = key
        self.wanted = wanted
        self.start = start
    }

    /// Takes up its versions, the newest first.
    mutating func take(_ version: S3VersionPage.Version) {
        guard right == nil else { return }
        if newest == nil { newest = version }
        guard !isWanted(version) else { return right = version }
        if !version.isDeletion || deletions.count == Self.mostDeletions {
            isOverwritten = true
            deletions = []
        } else if !isOverwritten {
            deletions.append(version)
        }
    }

    private func isWanted(_ version: S3VersionPage.Version) -> Bool {
        switch wanted {
        case .newest(let moment): version.modified <= moment
        case .version(let entry): version.id == entry.version
        case .none: false
        }
    }

    /// `nil` where it is as it was, or was not there. What was added since is left alone.
    var remedy: Remedy? {
        guard let right else {
            guard case .version(let entry) = wanted else { return nil }
            // A copy may have outlived it.
            return newest?.bytes == entry.bytes && newest?.tag == entry.tag ? nil : .nothing
        }
        guard let newest, !right.isDeletion, newest.id != right.id else { return nil }
        // The copy of an object that was uploaded in parts, or is encrypted, has another tag.
        let isSame =
            !newest.isDeletion && newest.bytes == right.bytes && (newest.tag == right.tag || newest.modified >= start)
        guard !isSame else { return nil }
        return isOverwritten ? .copy(right) : .undelete(deletions)
    }

    /// For more of them, one copy takes less time.
    private static let mostDeletions = 20
}
