import AWS

/// What has become of the objects of a manifest.
package struct ContentComparison: Sendable {
    /// Objects of the manifest.
    package private(set) var objects = 0
    /// Objects that are not there any more.
    package private(set) var missing = 0
    /// Objects that are empty now, or have an older content.
    package private(set) var damaged = 0
    /// Objects that were overwritten later, which may be right.
    package private(set) var changed = 0
    /// Some keys of those that are missing or damaged.
    package private(set) var examples: [String] = []

    /// Reads both lists at once. They have the same order.
    ///
    /// - Throws: why one of them is incomplete.
    package init(of content: ContentClient, with manifest: ContentManifest) async throws(AWSFailure) {
        var reader = try await ContentManifest.Reader(manifest)
        var expected = try await reader.next()
        try await content.forEachObject { object throws(AWSFailure) in
            while let entry = expected, entry.key.utf8.lexicographicallyPrecedes(object.key.utf8) {
                count(entry, as: nil)
                expected = try await reader.next()
            }
            guard let entry = expected, entry.key.utf8.elementsEqual(object.key.utf8) else { return }
            count(entry, as: object)
            expected = try await reader.next()
        }
        while let entry = expected {
            count(entry, as: nil)
            expected = try await reader.next()
        }
    }

    private mutating func count(_ entry: ContentManifest.Entry, as object: S3VersionPage.Version?) {
        objects += 1
        guard let object else {
            missing += 1
            return remember(entry)
        }
        // A copy of the same content is as good.
        guard object.id != entry.version, object.bytes != entry.bytes || object.tag != entry.tag else { return }
        if object.modified < entry.modified || (object.bytes == 0 && entry.bytes > 0) {
            damaged += 1
            remember(entry)
        } else {
            changed += 1
        }
    }

    private mutating func remember(_ entry: ContentManifest.Entry) {
        if examples.count < Self.mostExamples { examples.append(entry.key) }
    }

    private static let mostExamples = 3
}
