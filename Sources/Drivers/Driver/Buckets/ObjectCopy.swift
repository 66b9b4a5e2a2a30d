import AWS
import Host
import Synchronization

/// Makes an earlier version of an object the newest one again, with its headers, tags, storage class, key and ACL.
package struct ObjectCopy {
    let version: S3VersionPage.Version
    let client: ContentClient
    let acls: ObjectACLs?

    /// Without `acls`, the copy is private, and one in parts has no tags: both need further rights.
    package init(version: S3VersionPage.Version, client: ContentClient, acls: ObjectACLs?) {
        (self.version, self.client, self.acls) = (version, client, acls)
    }

    /// What was uploaded in parts is copied in the same parts. So S3 gives it the same tag, by which others see that it is the same, and
    /// it may have more than 5 GB.
    package func run() async throws(AWSFailure) {
        let (bucket, start) = (client.bucket, SystemTime().wall)
        let description = try await client.ask(bucket.describing(version))
        let own = S3Bucket.ownHeaders(in: description) + (try await acls?.grants(of: version, by: client) ?? [])
        guard version.hasParts else {
            _ = try await client.askWithRetries(bucket.copying(version, with: own), about: version.bytes)
            return
        }
        let tags = acls == nil ? Array("<TagSet/>".utf8) : try await client.ask(bucket.readingTags(of: version)).body
        guard let headers = S3Upload.headers(of: version, description, tags: tags),
            let first = description.header("content-length").flatMap({ Int64($0) })
        else { throw AWSFailure("S3 does not describe version \(version.id)") }
        try await client.upload(version.key, with: headers + own, since: start) { upload in
            (try await copy(to: upload, by: max(first, version.bytes / Self.maxParts + 1)), version.bytes)
        }
    }

    /// - Parameters:
    ///   - upload: takes the parts.
    ///   - size: of each part but the last, in bytes.
    /// - Returns: the tags of the parts.
    /// - Throws: why a part is missing.
    private func copy(to upload: S3Upload, by size: Int64) async throws -> [String] {
        guard version.bytes > size else { return [try await copy(nil, as: 1, of: upload)] }
        let starts = Array(stride(from: 0, to: version.bytes, by: Int(size)))
        return try await withThrowingTaskGroup(of: (Int, String).self) { group in
            var tags = [String](repeating: "", count: starts.count)
            for (index, start) in starts.enumerated() {
                if index >= ContentClient.maxConcurrent, let (done, tag) = try await group.next() { tags[done] = tag }
                let range: Range<Int64> = start..<min(start + size, version.bytes)
                group.addTask { (index, try await copy(range, as: index + 1, of: upload)) }
            }
            for try await (done, tag) in group { tags[done] = tag }
            return tags
        }
    }

    private func copy(
        _ range: Range<Int64>?,
        as part: Int,
        of upload: S3Upload
    ) async throws(AWSFailure) -> String {
        try await client.askWithRetries(
            upload.copying(version, range, as: part),
            about: range.map { Int64($0.count) } ?? version.bytes
        )
    }

    /// S3 takes no more for one object.
    private static let maxParts: Int64 = 10_000
}

/// Reads the ACLs of versions, so that a public object is public again. Where that is not allowed, objects are restored all the same.
package final class ObjectACLs: Sendable {
    private let isRefused = Atomic(false)
    private let print: @Sendable (String) -> Void

    package init(print: @escaping @Sendable (String) -> Void) { self.print = print }

    func grants(of version: S3VersionPage.Version, by client: ContentClient) async throws(AWSFailure) -> [AWSRequest
        .Pair]
    {
        guard !isRefused.load(ordering: .relaxed) else { return [] }
        do throws(AWSFailure) {
            return S3Bucket.grants(in: try await client.ask(client.bucket.readingACL(of: version)).body)
        } catch {
            guard error.code == "AccessDenied" else { throw error }
            if !isRefused.exchange(true, ordering: .relaxed) {
                print(
                    "objects that were public by their own ACL come back private: allow s3:GetObjectVersionAcl and s3:PutObjectAcl"
                )
            }
            return []
        }
    }
}
