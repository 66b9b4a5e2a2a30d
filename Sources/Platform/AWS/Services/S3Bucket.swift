import Cryptography
import HTTP

/// A bucket in S3, or in a store with the same API (Amazon S3 API Reference, 2006-03-01).
package struct S3Bucket: Hashable, Sendable {
    package let name: String
    package let region: String
    /// Scheme, host and port of the store.
    private let origin: String
    /// Whether the name is part of the path instead of the host.
    private let isInPath: Bool

    /// - Parameters:
    ///   - name: of the bucket.
    ///   - region: where it is.
    ///   - endpoint: such as `https://minio.example:9000`; `nil` for AWS itself.
    package init(_ name: String, region: String, endpoint: String? = nil) {
        self.name = name
        self.region = region
        // No certificate of AWS is for a host with more dots.
        isInPath = endpoint != nil || name.contains(".")
        let host = "s3.\(region).\(AWSRequest.domain(of: region))"
        origin = endpoint ?? (isInPath ? "https://\(host)" : "https://\(name).\(host)")
    }

    /// Lists objects whose keys begin with a prefix, in the order of their keys, at most 1000.
    ///
    /// - Parameters:
    ///   - prefix: the beginning of their keys.
    ///   - delimiter: keys that contain it after the prefix are cut there and listed once.
    ///   - position: where to begin.
    /// - Returns: the request, to be signed.
    package func list(_ prefix: String, by delimiter: String?, from position: Position) -> AWSRequest {
        var query = [("list-type", "2"), ("encoding-type", "url"), ("prefix", prefix)]
        if let delimiter { query.append(("delimiter", delimiter)) }
        switch position {
        case .beginning: break
        case .after(let key): query.append(("start-after", key))
        case .page(let token): query.append(("continuation-token", token))
        }
        return request(bucketPath, query)
    }

    /// Where a list begins.
    package enum Position: Hashable, Sendable {
        case beginning
        case after(String)
        /// The token of the page before.
        case page(String)
    }

    /// Reads a range of an object's bytes; the range must not be empty.
    ///
    /// - Parameters:
    ///   - key: the object's.
    ///   - bytes: the range, which may go beyond the end.
    ///   - tag: of the content that is meant; another one is refused.
    /// - Returns: the request.
    package func read(_ key: String, _ bytes: Range<Int64>, of tag: String? = nil) -> AWSRequest {
        var request = request(objectPath(key))
        request.headers.append(AWSRequest.Pair("range", "bytes=\(bytes.lowerBound)-\(bytes.upperBound - 1)"))
        if let tag { request.headers.append(AWSRequest.Pair("if-match", tag)) }
        return request
    }

    // MARK: Versions

    /// Queries whether the bucket keeps earlier versions of its objects.
    package var readingVersioning: AWSRequest { request(bucketPath, [("versioning", "")]) }

    /// Requests the rules by which objects are copied to another bucket.
    package var readingReplication: AWSRequest { request(bucketPath, [("replication", "")]) }

    /// Whether a rule is in force, from the response to ``readingReplication``.
    package static func isReplicated(_ response: [UInt8]) -> Bool {
        XMLNode(response)?.all("Rule").contains { $0["Status"] == "Enabled" } ?? false
    }

    /// Lists the versions of objects whose keys begin with a prefix, by key, and of each key the newest first.
    package func versions(of prefix: String, from position: S3VersionPage.Position?) -> AWSRequest {
        var query = [("versions", ""), ("encoding-type", "url"), ("prefix", prefix)]
        if let position { query += [("key-marker", position.key), ("version-id-marker", position.version)] }
        return request(bucketPath, query)
    }

    /// Makes an earlier version the newest one, with its headers and tags. S3 allows this up to 5 GB.
    package func copying(_ version: S3VersionPage.Version, with headers: [AWSRequest.Pair] = []) -> AWSRequest {
        var copy = request(objectPath(version.key), method: .put)
        copy.headers += [source(version)] + headers
        copy.headers.append(AWSRequest.Pair("x-amz-storage-class", version.classOfCopy))
        return copy
    }

    /// Requests the headers of a version; the length is that of its first part.
    package func describing(_ version: S3VersionPage.Version) -> AWSRequest {
        request(objectPath(version.key), [("versionId", version.id), ("partNumber", "1")], method: .head)
    }

    package func readingTags(of version: S3VersionPage.Version) -> AWSRequest {
        request(objectPath(version.key), [("versionId", version.id), ("tagging", "")])
    }

    /// Queries who may read a version, apart from the bucket's policy.
    package func readingACL(of version: S3VersionPage.Version) -> AWSRequest {
        request(objectPath(version.key), [("versionId", version.id), ("acl", "")])
    }

    /// The headers that give a copy the same ACL, from the response to ``readingACL(of:)``. There are none for an
    /// object that only its owner has: a bucket without ACLs would reject them.
    package static func grants(in response: [UInt8]) -> [AWSRequest.Pair] {
        guard let policy = XMLNode(response) else { return [] }
        var grantees: [String: [String]] = [:]
        for grant in policy.first("AccessControlList")?.all("Grant") ?? [] {
            guard let grantee = grant.first("Grantee"), let permission = grant["Permission"],
                let name = grantee["URI"].map({ "uri=\"\($0)\"" }) ?? grantee["ID"].map({ "id=\"\($0)\"" })
            else { continue }
            grantees[permission.lowercased().replacing("_", with: "-"), default: []].append(name)
        }
        guard grantees != ["full-control": ["id=\"\(policy.first("Owner")?["ID"] ?? "")\""]] else { return [] }
        return grantees.sorted { $0.key < $1.key }.map {
            AWSRequest.Pair("x-amz-grant-\($0.key)", $0.value.joined(separator: ", "))
        }
    }

    /// The headers that a copy does not inherit, from the response to ``describing(_:)``: its own encryption key, and a
    /// redirect.
    package static func ownHeaders(in description: WebResponse) -> [AWSRequest.Pair] {
        let (encryption, key) = ("x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id")
        let names = ["x-amz-website-redirect-location"] + (description.header(key) == nil ? [] : [encryption, key])
        return names.compactMap { name in description.header(name).map { AWSRequest.Pair(name, $0) } }
    }

    /// The header that names what is copied.
    func source(_ version: S3VersionPage.Version) -> AWSRequest.Pair {
        let key = PercentEncoding.encode("/\(name)/\(version.key)", keeping: UInt8(ascii: "/"))
        return AWSRequest.Pair("x-amz-copy-source", "\(key)?versionId=\(PercentEncoding.encode(version.id))")
    }

    /// Permanently deletes one version; deleting a delete marker restores the object.
    package func deleting(_ version: S3VersionPage.Version) -> AWSRequest {
        deleting(version.key, version: version.id)
    }

    var bucketPath: String { isInPath ? "/\(name)" : "/" }

    func objectPath(_ key: String) -> String { isInPath ? "/\(name)/\(key)" : "/\(key)" }

    func request(
        _ path: String,
        _ query: [(String, String)] = [],
        method: AWSRequest.Method = .get,
        body: [UInt8] = []
    ) -> AWSRequest {
        AWSRequest(
            method,
            origin: origin,
            path: path,
            query: query.map { AWSRequest.Pair($0, $1) },
            headers: [AWSRequest.Pair("x-amz-content-sha256", SignatureV4.digest(of: body))],
            body: body
        )
    }
}

extension AWSFailure {
    /// Parses the error response of a bucket (Amazon S3 API Reference, "Error responses").
    ///
    /// - Parameters:
    ///   - status: of the response.
    ///   - response: its body.
    ///   - region: what the response says in `x-amz-bucket-region`.
    ///   - bucket: the bucket that was addressed.
    ///   - rights: those that the request needs.
    package init(
        status: Int,
        _ response: [UInt8],
        region: String?,
        from bucket: S3Bucket,
        needing rights: String = "s3:ListBucket and s3:GetObject"
    ) {
        let error = XMLNode(response)
        // The response to HEAD has no body.
        let code = error?["Code"] ?? (status == 403 && response.isEmpty ? "AccessDenied" : "status \(status)")
        if let region = region ?? error?["Region"], region != bucket.region, status != 404 {
            self.init("the bucket is in another region: write region: \(region.prefix(40))", isOurs: true)
            self.region = region.wholeMatch(of: #/[A-Za-z0-9-]{1,40}/#) == nil ? nil : region
            return
        }
        switch code {
        case "NoSuchBucket":
            self.init("there is no bucket \(bucket.name)")
        case "InvalidObjectState", "ObjectNotInActiveTierError":
            // Intelligent-Tiering archives objects too, and no list shows which.
            self.init("it lies in an archive (\(code)): restore it with S3's RestoreObject, which takes hours")
            isArchived = true
        case "RequestTimeTooSkewed":
            let times = "\(error?["RequestTime"] ?? "?") here, \(error?["ServerTime"] ?? "?") at the service"
            self.init("the clock of this host is wrong: \(times)", isOurs: true)
        case _:
            self.init(code: code, error?["Message"], status: status, needing: rights)
        }
    }
}
