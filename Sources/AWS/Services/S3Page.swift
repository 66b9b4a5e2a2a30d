import Domain

/// One page of a list of versions of objects: by key, and of each key the newest first.
package struct S3VersionPage: Hashable, Sendable {
    package struct Version: Hashable, Sendable {
        package var key: String
        package var id: String
        package var modified: Timestamp
        package var bytes: Int64
        /// Equal for equal contents that were uploaded in the same way.
        package var tag: String
        package var storageClass: String
        /// It has no content, and says that the object was deleted.
        package var isDeletion: Bool
        /// It was uploaded in parts, as everything of more than 5 GB.
        package var hasParts: Bool { tag.contains("-") }

        fileprivate init?(_ node: XMLNode, _ decode: (String) -> String?) {
            guard let key = node["Key"].flatMap(decode), let id = node["VersionId"],
                let modified = node["LastModified"].flatMap({ Timestamp(ofAWS: $0) })
            else { return nil }
            self.key = key
            self.id = id
            self.modified = modified
            isDeletion = node.name == Self.deletion
            bytes = node["Size"].flatMap { Int64($0) } ?? 0
            tag = node["ETag"] ?? ""
            storageClass = node["StorageClass"] ?? "STANDARD"
        }

        fileprivate static let deletion = "DeleteMarker"

        fileprivate func comesBefore(_ other: Self) -> Bool {
            guard key.utf8.elementsEqual(other.key.utf8) else {
                return key.utf8.lexicographicallyPrecedes(other.key.utf8)
            }
            return modified > other.modified
        }
    }

    package struct Position: Hashable, Sendable {
        package var key: String
        package var version: String
    }

    package var versions: [Version]
    /// Where the next page begins; `nil` for the last page.
    package var next: Position?

    /// `nil` for anything else than such a list.
    package init?(_ answer: [UInt8]) {
        guard let list = XMLNode(answer), list.name == "ListVersionsResult" else { return nil }
        // Not every store encodes the keys as it was asked to.
        let decode = list["EncodingType"] == "url" ? S3Page.decode : { $0 }
        let nodes = list.children.filter { $0.name == "Version" || $0.name == Version.deletion }
        let found = nodes.compactMap { Version($0, decode) }
        // Some stores list the deletions of a page after its versions. Where the order is right it tells more than the whole seconds.
        let isSorted = zip(found, found.dropFirst()).allSatisfy { !$1.comesBefore($0) }
        versions = isSorted ? found : found.sorted { $0.comesBefore($1) }
        let (key, version) = (list["NextKeyMarker"].flatMap(decode), list["NextVersionIdMarker"])
        let isCut = list["IsTruncated"] == "true"
        next = isCut ? key.map { Position(key: $0, version: version ?? "") } : nil
        // A version that cannot be read must not look like a missing one.
        guard versions.count == nodes.count, next != nil || !isCut else { return nil }
    }

    /// Whether an answer with status 200 is a refusal all the same: a copy has begun to answer before it was done.
    package static func isError(_ answer: [UInt8]) -> Bool { XMLNode(answer)?.name == "Error" }

    /// Whether a bucket keeps earlier versions, or has done so, from the answer to ``S3Bucket/readingVersioning``.
    package static func areKept(_ answer: [UInt8]) -> Bool { XMLNode(answer)?["Status"] != nil }
}
