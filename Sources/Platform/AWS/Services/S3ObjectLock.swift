import Cryptography
import Domain

/// What keeps one version of an object from being deleted (Amazon S3 User Guide, "Locking objects with Object Lock").
package struct S3Retention: Hashable, Sendable {
    package enum Mode: String, Sendable {
        /// A key with `s3:BypassGovernanceRetention` can still delete it.
        case governance = "GOVERNANCE"
        case compliance = "COMPLIANCE"
    }

    package var mode: Mode
    package var until: Timestamp

    package init(_ mode: Mode, until: Timestamp) { (self.mode, self.until) = (mode, until) }

    /// Reads the response to ``S3Bucket/readingRetention(of:)``; `nil` for anything else.
    package init?(_ response: [UInt8]) {
        guard let node = XMLNode(response), let mode = node["Mode"].flatMap(Mode.init),
            let until = node["RetainUntilDate"].flatMap({ Timestamp(ofAWS: $0) })
        else { return nil }
        self.init(mode, until: until)
    }
}

/// The Object Lock configuration of a bucket.
package struct S3ObjectLock: Hashable, Sendable {
    /// Those of its default retention; `nil` if it has none.
    package let mode: S3Retention.Mode?
    package let period: Duration?

    /// Reads the response to ``S3Bucket/readingObjectLock``; `nil` unless it is enabled.
    package init?(_ response: [UInt8]) {
        guard let node = XMLNode(response), node["ObjectLockEnabled"] == "Enabled" else { return nil }
        let rule: XMLNode? = node.first("DefaultRetention")
        let days: Int? = rule?["Days"].flatMap { UInt16($0) }.map { Int($0) }
        let years: Int? = rule?["Years"].flatMap { UInt8($0) }.map { Int($0) }
        mode = rule?["Mode"].flatMap(S3Retention.Mode.init)
        period = rule.map { _ in .seconds(((days ?? 0) + (years ?? 0) * 366) * 86_400) }
    }
}

extension S3Bucket {
    package var readingObjectLock: AWSRequest { request(bucketPath, [("object-lock", "")]) }

    /// Of the newest version.
    package func readingRetention(of key: String) -> AWSRequest { request(objectPath(key), [("retention", "")]) }

    /// Locks a version, by default the newest. S3 refuses to shorten a lock.
    package func locking(_ key: String, version: String? = nil, by retention: S3Retention) -> AWSRequest {
        let xml: String = """
            <Retention xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Mode>\(retention.mode.rawValue)</Mode>\
            <RetainUntilDate>\(retention.until)</RetainUntilDate></Retention>
            """
        return putting(Array(xml.utf8), at: key, [("retention", "")] + (version.map { [("versionId", $0)] } ?? []))
    }

    /// The response names the new version in `x-amz-version-id`.
    package func writing(_ content: [UInt8], to key: String) -> AWSRequest { putting(content, at: key, []) }

    /// Permanently deletes a version.
    package func deleting(_ key: String, version: String) -> AWSRequest {
        request(objectPath(key), [("versionId", version)], method: .delete)
    }

    /// In a bucket with versioning, this only adds a delete marker.
    package func deleting(key: String) -> AWSRequest { request(objectPath(key), method: .delete) }

    /// A bucket with Object Lock requires the checksum.
    func putting(_ body: [UInt8], at key: String, _ query: [(String, String)]) -> AWSRequest {
        var upload: AWSRequest = request(objectPath(key), query, method: .put, body: body)
        if let sum = MD5.digest(of: body) { upload.headers.append(AWSRequest.Pair("content-md5", Base64.encode(sum))) }
        return upload
    }
}

extension AWSRequest {
    /// The same request to S3, which overrides a lock in governance mode if the key may.
    package var bypassingGovernance: AWSRequest {
        var request: AWSRequest = self
        request.headers.append(Pair("x-amz-bypass-governance-retention", "true"))
        return request
    }
}
