import AWS
import AgentFile
import Domain
import Driver
import HTTP
import Host
import Ports

/// The objects below a prefix of an S3 bucket.
package struct BucketStore: BackupStore {
    package let prefix: String
    private let bucket: S3Bucket
    private let aws: AWSClient

    package init(_ definition: BackupDefinition.Bucket, over web: WebClient) {
        prefix = definition.own.backupFolder
        bucket = S3Bucket(
            definition.own.bucket,
            region: definition.shared.regionCode,
            endpoint: definition.shared.origin
        )
        aws = definition.shared.makeClient(of: "s3", over: web)
    }

    package var description: String { "s3://\(bucket.name)/\(prefix)" }

    package func location(seenFrom _: String) -> BackupListing.Location? { .remote }

    package func list(_ filter: StoreFilter, within limit: Duration) async throws(PortError) -> [StoredFile] {
        var files: [StoredFile] = []
        do throws(BackupFault) {
            try await asking(until: SystemTime().instant + limit) { client async throws(AWSFailure) in
                try await client.list(prefix) { page throws(AWSFailure) in
                    files += page.objects.files(below: prefix).filter {
                        !$0.key.hasSuffix("/") && filter.admits($0.name)
                    }
                    return files.count <= BackupFacts.maxListed
                }
            }
        } catch {
            throw PortError(error.isOurs ? .unavailable : .damaged, error.message)
        }
        try requireListable(files)
        return files
    }

    package func read(_ key: String, _ range: Range<Int64>, until deadline: Instant) async throws(BackupFault)
        -> [UInt8]
    {
        try await asking(until: deadline) { client async throws(AWSFailure) in try await client.read(key, range) }
    }

    package func client(until deadline: Instant) -> S3Client { S3Client(bucket: bucket, aws: aws, deadline: deadline) }

    package func asking<Value>(until deadline: Instant, _ work: (S3Client) async throws(AWSFailure) -> Value)
        async throws(BackupFault) -> Value
    {
        do throws(AWSFailure) { return try await work(client(until: deadline)) } catch {
            throw BackupFault(message: "\(self): \(error.message)", isOurs: error.isOurs)
        }
    }
}

extension [S3Page.Object] {
    /// Those that can be read at once.
    package func files(below prefix: String) -> [StoredFile] {
        filter { !$0.isInGlacier }.map {
            StoredFile(
                key: $0.key,
                name: String($0.key.dropFirst(prefix.count)),
                bytes: $0.bytes,
                modified: $0.modified
            )
        }
    }
}
