import AWS
import AgentFile
import Domain
import HTTP
import Host
import Ports

/// Asks a bucket for a step on its objects. As many tasks as like may do so at a time.
package struct ContentClient: Sendable {
    package let bucket: S3Bucket
    private let client: AWSClient
    private let deadline: Instant?
    /// Those that a refused request lacks, for the message.
    private let rights: String
    private let turns = Semaphore(of: ContentClient.maxConcurrent)

    /// - Parameters:
    ///   - name: the bucket's.
    ///   - service: how to reach it.
    ///   - deadline: when to give up; `nil` for work that may take hours.
    package init(_ name: String, at service: AWSServiceDefinition, until deadline: Instant? = nil) {
        (self.deadline, rights) = (deadline, "the rights for s3.restore (guide, integrations/aws.md)")
        bucket = S3Bucket(name, region: service.regionCode, endpoint: service.origin)
        client = service.makeClient(of: "s3", over: WebClient())
    }

    init(_ bucket: S3Bucket, by client: AWSClient, needing rights: String) {
        (self.bucket, self.client, self.rights, deadline) = (bucket, client, rights, nil)
    }

    /// Sends a request, and gives up after some seconds.
    func askBriefly(_ request: AWSRequest) async throws(AWSFailure) -> WebResponse {
        let deadline: Instant = SystemTime().instant + .seconds(12)
        return try await client.answer(
            to: request,
            longest: 1 << 20,
            within: .seconds(10),
            until: deadline,
            refusal: refusal
        )
    }

    /// Sends a request, and repeats it for minutes while the bucket is busy: S3 takes that long to get used to many requests.
    ///
    /// - Parameters:
    ///   - request: the request, not signed yet.
    ///   - longest: how long the answer may be.
    ///   - limit: how long S3 may take for it.
    /// - Returns: the answer.
    /// - Throws: why there is none.
    package func ask(_ request: AWSRequest, longest: Int = 1 << 20, within limit: Duration = .seconds(60))
        async throws(AWSFailure) -> WebResponse
    {
        await turns.take()
        defer { turns.giveBack() }
        let clock = SystemTime()
        let end = clock.instant + Self.timeLimit
        while true {
            let attempt = clock.instant + limit * 3
            let last = min(deadline ?? attempt, attempt)
            guard clock.instant < last else { throw AWSFailure("there was no time for all of it", isOurs: true) }
            do throws(AWSFailure) {
                return try await client.answer(
                    to: request,
                    longest: longest,
                    within: limit,
                    until: last,
                    refusal: refusal
                )
            } catch {
                guard error.isTransient, clock.instant < end else { throw error }
            }
        }
    }

    /// Sends a request that S3 begins to answer before it is done: what fails on its way has status 200 all the same, and may succeed
    /// when it is asked for again. Returns the ETag of the result.
    func askWithRetries(_ request: AWSRequest, about bytes: Int64) async throws(AWSFailure) -> String {
        let limit = min(.seconds(60 + bytes / Self.minBytesPerSecond), Self.maxWorkTime)
        var response: [UInt8] = []
        for _ in 0..<Self.maxTries {
            response = try await ask(request, within: limit).body
            if let tag = S3Upload.tag(ofCopy: response) { return tag }
        }
        guard S3VersionPage.isError(response) else {
            throw AWSFailure("the response ended before its result", isTransient: true)
        }
        throw AWSFailure(status: 200, response, region: nil, from: bucket)
    }

    /// Makes a multipart upload, which began no earlier than `start`. `send` returns the tags of its parts, and their size.
    package func upload(
        _ key: String,
        with headers: [AWSRequest.Pair] = [],
        since start: Timestamp,
        send: (S3Upload) async throws -> (tags: [String], bytes: Int64)
    ) async throws(AWSFailure) {
        let beginning: [UInt8] = try await ask(S3Upload.beginning(key, in: bucket, headers)).body
        guard let upload = S3Upload(of: key, in: bucket, beginning) else {
            throw AWSFailure("the answer names no upload")
        }
        do {
            let (tags, bytes): ([String], Int64) = try await send(upload)
            try await complete(upload, of: tags, bytes: bytes, since: start)
        } catch {
            // The parts of an unfinished upload would cost money.
            await StepContext.cleanUp { _ = try? await ask(upload.aborting) }
            throw error as? AWSFailure ?? AWSFailure("\(error)")
        }
    }

    /// Completes a multipart upload. If the first response is lost, S3 no longer knows the upload: then the object
    /// itself shows the outcome.
    ///
    /// - Parameters:
    ///   - upload: has all its parts.
    ///   - tags: theirs, in their order.
    ///   - bytes: of all of them together.
    ///   - start: when the upload began, which becomes the time of the object.
    /// - Throws: why the object is not there.
    private func complete(_ upload: S3Upload, of tags: [String], bytes: Int64, since start: Timestamp)
        async throws(AWSFailure)
    {
        do throws(AWSFailure) { _ = try await askWithRetries(upload.completing(tags), about: bytes) } catch {
            guard error.code == "NoSuchUpload",
                let newest = try await page(of: upload.key, from: nil).get()?.versions.first, newest.key == upload.key,
                newest.bytes == bytes, newest.hasParts, start - newest.modified < Self.maxSkew
            else { throw error }
        }
    }

    /// Asks whether the bucket is there. This and the next one do not retry.
    package func checkAccess() async throws(AWSFailure) {
        _ = try await client.ask(bucket.readingVersioning, refusal: refusal)
    }

    /// Refuses a bucket that keeps no versions.
    package func requireVersions() async throws(AWSFailure) {
        let response = try await client.ask(bucket.readingVersioning, refusal: refusal)
        guard S3VersionPage.areKept(response) else {
            throw AWSFailure("the bucket keeps no versions, so that nothing can be restored: enable its versioning")
        }
    }

    /// Reads the list of all versions, each page while the one before is used, so that memory does not grow with the bucket.
    ///
    /// - Parameters:
    ///   - prefix: the beginning of the keys.
    ///   - take: receives a page, and returns whether it wants more.
    /// - Throws: why the list is incomplete, and what `take` throws.
    package func forEachPage(
        of prefix: String,
        _ take: (S3VersionPage) async throws(AWSFailure) -> Bool
    ) async throws(AWSFailure) {
        guard var page = try await page(of: prefix, from: nil).get() else { return }
        while true {
            let position = page.next
            async let next = position == nil ? .success(nil) : self.page(of: prefix, from: position)
            guard try await take(page), let following = try await next.get() else { return }
            page = following
        }
    }

    /// Reads the list of objects that are there, by their keys in the order of UTF-8.
    ///
    /// - Parameter take: receives the newest version of each.
    /// - Throws: why the list is incomplete, and what `take` throws.
    package func forEachObject(
        _ take: (S3VersionPage.Version) async throws(AWSFailure) -> Void
    ) async throws(AWSFailure) {
        var key: String?
        try await forEachPage(of: "") { page throws(AWSFailure) in
            for version in page.versions where !(key.map { $0.utf8.elementsEqual(version.key.utf8) } ?? false) {
                key = version.key
                if !version.isDeletion { try await take(version) }
            }
            return true
        }
    }

    private func page(
        of prefix: String,
        from position: S3VersionPage.Position?
    ) async -> Result<S3VersionPage?, AWSFailure> {
        do throws(AWSFailure) {
            let response = try await ask(bucket.versions(of: prefix, from: position), longest: Self.maxPageSize).body
            guard let page = S3VersionPage(response) else { throw AWSFailure("the answer is not a list of versions") }
            return .success(page)
        } catch {
            return .failure(error)
        }
    }

    private func refusal(_ response: WebResponse) -> AWSFailure {
        AWSFailure(
            status: response.status ?? 0,
            response.body,
            region: response.header("x-amz-bucket-region"),
            from: bucket,
            needing: rights
        )
    }

    package static let maxConcurrent = 64
    private static let maxTries = 4
    /// S3 copies many times as much.
    private static let minBytesPerSecond: Int64 = 5 << 20
    private static let maxWorkTime = Duration.seconds(1800)
    /// S3 refuses requests whose time is farther from its own.
    private static let maxSkew = Duration.seconds(900)
    private static let timeLimit = Duration.seconds(120)
    /// 1000 keys, each of 1 KiB in the form `%XY`, with their versions.
    private static let maxPageSize = 8 << 20
}
