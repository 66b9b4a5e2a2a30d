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
        if !version.isDeletion || deletions.count == Self.maxDeletions {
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

    /// `nil` if it is as it was, or was not there. What was added since is left alone.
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
        // Lifecycle rules archive what was deleted. Without its marks it would be there again, and still not be readable.
        return isOverwritten || right.isInGlacier ? .copy(right) : .undelete(deletions)
    }

    /// For more of them, one copy takes less time.
    private static let maxDeletions = 20
}

/// Determines which version of an object was the right one, key by key in sorted order.
struct ExpectedObjects {
    private let moment: Timestamp
    private let prefix: String
    private var reader: ContentManifest.Reader?
    /// The next one of the manifest.
    private var entry: ContentManifest.Entry?

    /// Those that were there at a moment.
    init(at moment: Timestamp) { (self.moment, prefix) = (moment, "") }

    /// Those of a manifest whose keys begin with the prefix.
    ///
    /// - Throws: why it cannot be read.
    init(of manifest: ContentManifest, below prefix: String) async throws(AWSFailure) {
        (moment, self.prefix) = (Timestamp(milliseconds: 0), prefix)
        reader = try await ContentManifest.Reader(manifest)
        try await advance()
    }

    /// The next object of the manifest of which the bucket has no version at all.
    ///
    /// - Parameter key: the next that has; `nil` if no more has.
    /// - Returns: its key; `nil` if there is none before that.
    /// - Throws: why the manifest cannot be read.
    mutating func nextLost(before key: String?) async throws(AWSFailure) -> String? {
        guard let entry, key.map({ entry.key.utf8.lexicographicallyPrecedes($0.utf8) }) ?? true else { return nil }
        try await advance()
        return entry.key
    }

    /// - Parameter key: an object that has versions.
    /// - Returns: which of them was right.
    /// - Throws: why the manifest cannot be read.
    mutating func right(of key: String) async throws(AWSFailure) -> ObjectHistory.Right {
        guard reader != nil else { return .newest(until: moment) }
        guard let entry, entry.key.utf8.elementsEqual(key.utf8) else { return .none }
        try await advance()
        return .version(entry)
    }

    private mutating func advance() async throws(AWSFailure) {
        repeat { entry = try await reader?.next() } while entry.map { !$0.key.utf8.starts(with: prefix.utf8) } ?? false
    }
}
