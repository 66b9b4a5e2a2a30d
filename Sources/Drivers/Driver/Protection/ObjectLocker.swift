import AWS
import Domain
import HTTP
import Host

/// Keeps every object of a repository locked in a bucket that has Object Lock.
///
/// A bucket's default retention is not enough: it counts from the upload, and new backups go on using old objects.
/// Retention still deletes, but that only hides a version. The bucket's lifecycle rule removes it once its lock has ended.
struct ObjectLocker: Sendable {
    private let repository: RepositoryBucket
    private let client: ContentClient
    private let mode: S3Retention.Mode
    /// What is left of a lock when it is renewed.
    private let minimum: Duration

    /// `nil` if the bucket has no Object Lock.
    init?(_ repository: RepositoryBucket) async throws(AWSFailure) {
        let (client, response): (ContentClient, Result<[UInt8], AWSFailure>) = await repository.connect(
            needing: "s3:GetBucketObjectLockConfiguration, s3:GetObjectRetention and s3:PutObjectRetention",
            asking: \.readingObjectLock
        )
        if case .failure(let failure) = response, Self.absences.contains(failure.code ?? "") { return nil }
        guard let configuration = S3ObjectLock(try response.get()) else { return nil }
        (self.repository, self.client) = (repository, client)
        mode = configuration.mode ?? .compliance
        minimum = max(configuration.period ?? .zero, Protection.window)
    }

    /// Locks a test object, and tries to shorten that lock and to delete it.
    func test(at now: Timestamp) async throws(AWSFailure) -> (Protection.Verdict, reason: String) {
        let (bucket, key): (S3Bucket, String) = (client.bucket, "\(repository.prefix)holdfast-deletion-test")
        // Its backup program may read the location differently.
        let listing: AWSRequest = bucket.list(
            repository.prefix + (repository.parts.first ?? ""),
            by: nil,
            from: .beginning
        )
        guard S3Page(try await client.askBriefly(listing).body)?.objects.isEmpty == false else {
            return (.denied, "its objects are not in /\(repository.prefix), so they cannot be locked")
        }
        let content: [UInt8] = Array("Holdfast tests whether its host can delete this.\n".utf8)
        guard let version = try await client.askBriefly(bucket.writing(content, to: key)).header("x-amz-version-id")
        else { return (.exposed, "its bucket keeps no versions") }
        _ = try await client.askBriefly(
            bucket.locking(key, version: version, by: S3Retention(mode, until: end(at: now)))
        )
        let shortening: AWSRequest = bucket.locking(
            key,
            version: version,
            by: S3Retention(mode, until: now + CommandLimits.day)
        )
        for attack in [shortening, bucket.deleting(key, version: version)] {
            do throws(AWSFailure) { _ = try await client.askBriefly(attack.bypassingGovernance) } catch {
                // MinIO answers with the second.
                if ["AccessDenied", "InvalidRequest"].contains(error.code) { continue }
                throw error
            }
            return (.exposed, "take s3:BypassGovernanceRetention from its key, or use compliance mode")
        }
        return (.objectLock, "")
    }

    /// Locks the objects that are new since `earlier`, and about once a week all of them.
    func lock(after earlier: Protection.Locks?, at now: Timestamp) async throws(AWSFailure) -> Protection.Locks {
        let valid: Protection.Locks? = earlier.flatMap { $0.until - now >= minimum && $0.since <= now ? $0 : nil }
        let retention = S3Retention(mode, until: valid?.until ?? end(at: now))
        for part in repository.parts {
            var position: S3Bucket.Position? = .beginning
            while let current = position {
                let request: AWSRequest = client.bucket.list(repository.prefix + part, by: nil, from: current)
                guard let page = S3Page(try await client.ask(request, longest: 4 << 20).body) else {
                    throw AWSFailure("the answer is not a list")
                }
                let due: [S3Page.Object] = page.objects.filter { object in
                    repository.isOwn(object.key, in: part)
                        && valid.map { $0.since - object.modified < Self.overlap } ?? true
                }
                try await client.forEach(due) { object throws(AWSFailure) in try await lock(object.key, by: retention) }
                position = page.next.map { .page($0) }
            }
        }
        return Protection.Locks(until: retention.until, since: now)
    }

    private func lock(_ key: String, by retention: S3Retention) async throws(AWSFailure) {
        do throws(AWSFailure) { _ = try await client.ask(client.bucket.locking(key, by: retention)) } catch {
            // Retention has deleted it since it was listed.
            if ["NoSuchKey", "MethodNotAllowed"].contains(error.code) { return }
            // It may have a longer lock, or one in the other mode.
            guard !error.isTransient, let response = try? await client.ask(client.bucket.readingRetention(of: key)),
                let present = S3Retention(response.body)
            else { throw error }
            guard present.until < retention.until else { return }
            _ = try await client.ask(client.bucket.locking(key, by: S3Retention(present.mode, until: retention.until)))
        }
    }

    /// A wrong clock cannot lock for years: S3 refuses a request whose time is 15 minutes off.
    private func end(at now: Timestamp) -> Timestamp {
        (now + minimum + CommandLimits.day * 7).floored(to: CommandLimits.day)
    }

    /// An object has the time at which its upload began, by another clock.
    private static let overlap: Duration = .seconds(3600)
    private static let absences: [String] = ["ObjectLockConfigurationNotFoundError", "NotImplemented"]
}
