import Cryptography
import Domain
import FoundationEssentials

/// One page of a list of objects.
package struct S3Page: Hashable, Sendable {
    package struct Object: Hashable, Sendable {
        package var key: String
        /// When it was uploaded. An object appears all at once.
        package var modified: Timestamp
        package var bytes: Int64
        /// It must be restored from an archive before it can be read, which takes hours.
        package var isInGlacier: Bool
    }

    package var objects: [Object]
    /// The common beginnings of keys that continue after the delimiter, which they include.
    package var prefixes: [String]
    /// The token of the next page; `nil` for the last page.
    package var next: String?

    /// `nil` for anything else than such a list.
    package init?(_ response: [UInt8]) {
        guard let list = XMLNode(response), list.name == "ListBucketResult" else { return nil }
        let decode = Self.decoding(of: list)
        let entries = list.all("Contents")
        objects = entries.compactMap { entry in
            guard let key = entry["Key"].flatMap(decode), let bytes = entry["Size"].flatMap({ Int64($0) }),
                let modified = entry["LastModified"].flatMap({ Timestamp(ofAWS: $0) }), bytes >= 0
            else { return nil }
            let isInGlacier = entry["StorageClass"].map(Self.archives.contains) ?? false
            return Object(key: key, modified: modified, bytes: bytes, isInGlacier: isInGlacier)
        }
        let groups = list.all("CommonPrefixes")
        prefixes = groups.compactMap { $0["Prefix"].flatMap(decode) }
        next = list["IsTruncated"] == "true" ? list["NextContinuationToken"] : nil
        // An entry that cannot be read must not look like a missing one.
        guard objects.count == entries.count, prefixes.count == groups.count,
            next != nil || list["IsTruncated"] != "true"
        else { return nil }
    }

    fileprivate static let archives = ["GLACIER", "DEEP_ARCHIVE"]

    /// Not every store encodes the keys as it was asked to. One that does says so.
    fileprivate static func decoding(of list: XMLNode) -> (String) -> String? {
        guard list["EncodingType"] == "url" else { return { $0 } }
        return decode
    }

    /// Some encode a blank as `+`, as forms do.
    package static func decode(_ text: String) -> String? {
        guard text.utf8.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") }) else { return text }
        return PercentEncoding.decode(text.replacing("+", with: " "))
    }
}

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
        /// Whether it is a delete marker.
        package var isDeletion: Bool
        /// It was uploaded in parts, as everything of more than 5 GB.
        package var hasParts: Bool { tag.contains("-") }
        /// No one can read it before it is restored from the archive, and then only for some days.
        package var isInGlacier: Bool { S3Page.archives.contains(storageClass) }
        /// That of a copy, which customers have to be able to read.
        var classOfCopy: String { isInGlacier ? "STANDARD" : storageClass }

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
    package init?(_ response: [UInt8]) {
        guard let list = XMLNode(response), list.name == "ListVersionsResult" else { return nil }
        let decode = S3Page.decoding(of: list)
        let nodes = list.children.filter { $0.name == "Version" || $0.name == Version.deletion }
        let found = nodes.compactMap { Version($0, decode) }
        // Some stores list the deletions of a page after its versions. A correct order is more precise than the
        // one-second timestamps.
        let isSorted = zip(found, found.dropFirst()).allSatisfy { !$1.comesBefore($0) }
        versions = isSorted ? found : found.sorted { $0.comesBefore($1) }
        let (key, version) = (list["NextKeyMarker"].flatMap(decode), list["NextVersionIdMarker"])
        let isCut = list["IsTruncated"] == "true"
        next = isCut ? key.map { Position(key: $0, version: version ?? "") } : nil
        // A version that cannot be read must not look like a missing one.
        guard versions.count == nodes.count, next != nil || !isCut else { return nil }
    }

    /// Whether a response with status 200 is an error anyway: a copy starts responding before it is done.
    package static func isError(_ response: [UInt8]) -> Bool { XMLNode(response)?.name == "Error" }

    /// Whether a bucket keeps earlier versions, or has done so, from the response to ``S3Bucket/readingVersioning``.
    package static func areKept(_ response: [UInt8]) -> Bool { XMLNode(response)?["Status"] != nil }

    /// Whether it keeps those of new objects, from the same response. Its versioning may be suspended.
    package static func areStillKept(_ response: [UInt8]) -> Bool { XMLNode(response)?["Status"] == "Enabled" }
}
