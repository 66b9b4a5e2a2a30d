import AWS
import Domain
import Ports

/// Undoes an attack on a repository. It only adds versions and delete markers, so a later time undoes it in turn.
extension RepositoryBucket {
    private enum Change: Sendable {
        case restore(S3VersionPage.Version)
        case hide(String)
    }

    /// Makes the objects of restic and pgBackRest in its location what they were at that time, by the clock of the storage.
    ///
    /// - Returns: how many have changed.
    package func rollBack(to time: Timestamp) async throws(PortError) -> Int {
        let (client, response): (ContentClient, Result<[UInt8], AWSFailure>) = await connect(
            needing: "s3:GetBucketVersioning, s3:ListBucketVersions, s3:GetObjectVersion and those of a backup",
            asking: \.readingVersioning
        )
        do throws(AWSFailure) {
            guard S3VersionPage.areStillKept(try response.get()) else {
                throw AWSFailure("its versioning is off; if it was only suspended, enable it, and repeat this command")
            }
            // restic's locks go whatever their age: their host is lost.
            let usual: Difference = try await difference(
                in: parts + ["pgbackrest/", Self.locks],
                since: time,
                by: client
            )
            // Other data may be in folders with these names.
            let bare: Difference = try await difference(in: ["archive/", "backup/"], since: time, by: client)
            guard usual.hadRepository || bare.hadRepository else {
                throw AWSFailure("it had no repository in /\(prefix) at \(time.text); name a later time")
            }
            let changes: [Change] = usual.changes + (bare.hadRepository ? bare.changes : [])
            try await client.forEach(changes) { change throws(AWSFailure) in
                switch change {
                case .restore(let version): try await ObjectCopy(version: version, client: client, acls: nil).run()
                case .hide(let key): _ = try await client.ask(client.bucket.deleting(key: key))
                }
            }
            return changes.count
        } catch {
            throw PortError(.unavailable, "the bucket \(client.bucket.name) cannot be rolled back: \(error.message)")
        }
    }

    private typealias Difference = (changes: [Change], hadRepository: Bool)

    private func difference(in parts: [String], since time: Timestamp, by client: ContentClient)
        async throws(AWSFailure) -> Difference
    {
        var (changes, hadRepository): ([Change], Bool) = ([], false)
        for part in parts {
            var versions: (newest: S3VersionPage.Version, wanted: S3VersionPage.Version?)?
            func finish() {
                guard let (newest, wanted) = versions, isOwn(newest.key, in: part) else { return }
                guard let wanted, !wanted.isDeletion, part != Self.locks else {
                    if !newest.isDeletion { changes.append(.hide(newest.key)) }
                    return
                }
                if part == "config" || wanted.key.hasSuffix("/backup.info") { hadRepository = true }
                if newest.isDeletion || (newest.tag, newest.bytes) != (wanted.tag, wanted.bytes) {
                    changes.append(.restore(wanted))
                }
            }
            try await client.forEachPage(of: prefix + part) { page throws(AWSFailure) in
                for version in page.versions {
                    if versions?.newest.key.utf8.elementsEqual(version.key.utf8) != true {
                        finish()
                        versions = (version, nil)
                    }
                    if versions?.wanted == nil, version.modified <= time { versions?.wanted = version }
                }
                return true
            }
            finish()
        }
        return (changes, hadRepository)
    }

    private static let locks: String = "locks/"
}
