import Cryptography
import HTTP

/// An object that arrives in parts, and is there when it is completed (Amazon S3 User Guide, "Multipart upload").
package struct S3Upload: Hashable, Sendable {
    package let key: String
    private let bucket: S3Bucket
    private let id: String

    /// - Parameters:
    ///   - key: the object's.
    ///   - bucket: where it will be.
    ///   - headers: what it will have, such as `content-type`.
    /// - Returns: the request that begins the upload.
    package static func beginning(
        _ key: String,
        in bucket: S3Bucket,
        _ headers: [AWSRequest.Pair] = []
    ) -> AWSRequest {
        var request = bucket.request(bucket.objectPath(key), [("uploads", "")], method: .post)
        request.headers += headers
        return request
    }

    /// Reads the response to that; `nil` for anything else.
    package init?(of key: String, in bucket: S3Bucket, _ response: [UInt8]) {
        guard let id = XMLNode(response)?["UploadId"] else { return nil }
        self.key = key
        self.bucket = bucket
        self.id = id
    }

    /// Sends a part, of at least 5 MiB if others follow.
    ///
    /// - Parameters:
    ///   - bytes: its content.
    ///   - part: its number, from 1 to 10,000.
    /// - Returns: the request, whose answer has the part's tag in the header `ETag`.
    package func sending(_ bytes: [UInt8], as part: Int) -> AWSRequest {
        bucket.putting(bytes, at: key, place(of: part))
    }

    /// Takes a part from a version of an object.
    ///
    /// - Parameters:
    ///   - version: what is copied.
    ///   - range: its bytes; `nil` for all.
    ///   - part: its number, from 1 to 10,000.
    /// - Returns: the request, to whose answer ``tag(ofCopy:)`` applies.
    package func copying(_ version: S3VersionPage.Version, _ range: Range<Int64>?, as part: Int) -> AWSRequest {
        var request = bucket.request(bucket.objectPath(key), place(of: part), method: .put)
        request.headers.append(bucket.source(version))
        if let range {
            let bytes = "bytes=\(range.lowerBound)-\(range.upperBound - 1)"
            request.headers.append(AWSRequest.Pair("x-amz-copy-source-range", bytes))
        }
        return request
    }

    /// The tag of an object or a part that was copied or completed; `nil` if that has failed.
    package static func tag(ofCopy response: [UInt8]) -> String? { XMLNode(response)?["ETag"] }

    /// - Parameter tags: those of all parts, in their order.
    /// - Returns: the request that makes the object of its parts.
    package func completing(_ tags: [String]) -> AWSRequest {
        let parts = tags.enumerated().map { index, tag in
            "<Part><PartNumber>\(index + 1)</PartNumber><ETag>\(XMLNode.escape(tag))</ETag></Part>"
        }
        let xml = "<CompleteMultipartUpload>\(parts.joined())</CompleteMultipartUpload>"
        return bucket.request(bucket.objectPath(key), [("uploadId", id)], method: .post, body: Array(xml.utf8))
    }

    /// Removes the parts that have arrived.
    package var aborting: AWSRequest {
        bucket.request(bucket.objectPath(key), [("uploadId", id)], method: .delete)
    }

    private func place(of part: Int) -> [(String, String)] { [("partNumber", "\(part)"), ("uploadId", id)] }

    // MARK: What a copy keeps

    /// The headers that a copy must be given, because only S3's own copy of a whole object takes them over.
    ///
    /// - Parameters:
    ///   - version: what is copied.
    ///   - description: the response to ``S3Bucket/describing(_:)``.
    ///   - tags: the response to ``S3Bucket/readingTags(of:)``.
    /// - Returns: the headers for ``beginning(_:in:_:)``; `nil` if the tags cannot be read.
    package static func headers(
        of version: S3VersionPage.Version,
        _ description: WebResponse,
        tags: [UInt8]
    ) -> [AWSRequest.Pair]? {
        guard let set = XMLNode(tags)?.first("TagSet") else { return nil }
        let pairs = set.all("Tag").map { tag in
            "\(PercentEncoding.encode(tag["Key"] ?? ""))=\(PercentEncoding.encode(tag["Value"] ?? ""))"
        }
        let kept = kept.compactMap { name in description.header(name).map { AWSRequest.Pair(name, $0) } }
        let own = description.headers(beginningWith: "x-amz-meta-").map { AWSRequest.Pair($0.name, $0.value) }
        let tagging = pairs.isEmpty ? [] : [AWSRequest.Pair("x-amz-tagging", pairs.joined(separator: "&"))]
        return [AWSRequest.Pair("x-amz-storage-class", version.classOfCopy)] + kept + own + tagging
    }

    private static let kept = [
        "cache-control", "content-disposition", "content-encoding", "content-language", "content-type", "expires",
    ]
}
