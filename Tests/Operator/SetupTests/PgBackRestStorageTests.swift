import Testing

@testable import Setup

struct PgBackRestStorageTests {
    private func storage(_ location: String, version: Int = 45) throws(ArchivingObstacle) -> PgBackRestStorage {
        let variables: [String: String] = ["AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "se=cret"]
        return try PgBackRestStorage(
            location,
            PgBackRestStorage.Context(minorVersion: version, home: "/nonexistent", variables: variables, savedKey: "")
        )
    }

    @Test(arguments: [
        ("local:/mnt/nas/", "path=/mnt/nas/pgbackrest"),
        ("s3:s3.amazonaws.com/acme", "path=/pgbackrest s3-endpoint=s3.us-east-1.amazonaws.com s3-uri-style=host"),
        ("s3:s3.eu-west-1.amazonaws.com/a.b/shop", "s3-bucket=a.b s3-region=eu-west-1 s3-uri-style=path"),
        ("s3:https://minio:9000/acme/a/b", "path=/a/b/pgbackrest s3-endpoint=minio storage-port=9000"),
        ("s3://minio/acme", "s3-endpoint=minio s3-key=id s3-key-secret=se=cret"),
    ])
    func resticLocationsBecomeOptionsOfPgBackRest(location: String, expected: String) throws {
        let options: [String] = try storage(location).options.map { "\($0.key)=\($0.value)" }
        #expect(expected.split(separator: " ").map(String.init).filter { !options.contains($0) } == [])
    }

    @Test(arguments: [
        ("rest:https://host/shop", 59, "kind of location"), ("sftp:host:relative", 59, "kind of location"),
        ("s3:http://minio/acme", 45, "only by HTTPS"), ("sftp:host:/srv", 45, "before 2.48"),
        ("sftp:host:/srv", 59, "no SSH key"),
    ])
    func unusableLocationsAreRefusedWithTheirReason(location: String, version: Int, reason: String) {
        let obstacle: ArchivingObstacle? = #expect(throws: ArchivingObstacle.self) {
            try storage(location, version: version)
        }
        #expect(obstacle?.reason.contains(reason) == true)
    }

    @Test func aBucketMovesToTheRegionThatS3Names() throws {
        let guess: PgBackRestStorage = try storage("s3:s3.amazonaws.com/acme")
        let moved: PgBackRestStorage? = guess.redirected(by: "<Error><Region>eu-west-1</Region></Error>")
        #expect(try moved == storage("s3:s3.eu-west-1.amazonaws.com/acme"))
        #expect(guess.redirected(by: "x-amz-bucket-region: us-east-1") == nil)
    }
}
