import AWS
import Domain
import HTTP
import Host

/// Reads from a bucket. It caches no answers.
package struct S3Client: Sendable {
    let bucket: S3Bucket
    let aws: AWSClient
    /// When to give up.
    let deadline: Instant

    /// Reads a list page by page.
    ///
    /// - Parameters:
    ///   - prefix: the beginning of the keys.
    ///   - delimiter: keys that contain it after the prefix are cut there.
    ///   - start: the key after which the list begins.
    ///   - take: receives each page, and returns whether it wants another.
    /// - Throws: why the list is incomplete, and what `take` throws.
    package func list(
        _ prefix: String,
        by delimiter: String? = nil,
        after start: String? = nil,
        _ take: (S3Page) async throws(AWSFailure) -> Bool
    ) async throws(AWSFailure) {
        var position = start.map { S3Bucket.Position.after($0) } ?? .beginning
        while true {
            let request = bucket.list(prefix, by: delimiter, from: position)
            let answer = try await ask(request, longest: Self.maxPageSize, within: Self.timeLimit)
            guard let page = S3Page(answer) else { throw AWSFailure("the answer is not a list") }
            guard try await take(page), let next = page.next else { return }
            guard SystemTime().instant < deadline else {
                throw AWSFailure("there are too many objects below \(prefix) to list them in time", isOurs: true)
            }
            position = .page(next)
        }
    }

    /// Reads a range of an object's bytes; the range must not be empty.
    ///
    /// - Throws: why bytes are missing.
    package func read(_ key: String, _ bytes: Range<Int64>) async throws(AWSFailure) -> [UInt8] {
        let request = bucket.read(key, bytes)
        let answer: [UInt8]
        do throws(AWSFailure) {
            answer = try await ask(request, longest: bytes.count, within: Self.transferTimeout)
        } catch {
            guard error.isArchived else { throw error }
            var failure = error
            failure.message = "\(key): \(error.message)"
            throw failure
        }
        guard answer.count == bytes.count else {
            throw AWSFailure("the answer has \(answer.count) bytes of \(key), not \(bytes.count)", isTransient: true)
        }
        return answer
    }

    private func ask(_ request: AWSRequest, longest: Int, within limit: Duration) async throws(AWSFailure) -> [UInt8] {
        try await aws.ask(request, longest: longest, within: limit, until: deadline) { answer in
            let region = answer.header("x-amz-bucket-region")
            return AWSFailure(status: answer.status ?? 0, answer.body, region: region, from: bucket)
        }
    }

    /// 1000 keys, each of 1 KiB in the form `%XY`.
    private static let maxPageSize = 4 << 20
    private static let timeLimit = Duration.seconds(10)
    /// Many of them take their time on a slow line.
    private static let transferTimeout = Duration.seconds(60)
}
