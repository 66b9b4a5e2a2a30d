import AWS
import Domain

/// Tells which version of an object was right, for one key after the other in their order.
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
    /// - Parameter key: the next that has; `nil` where no more has.
    /// - Returns: its key; `nil` where there is none before that.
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
