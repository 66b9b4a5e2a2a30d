import Domain
import Testing

@testable import AWS

/// What is read of the answers of S3 and of stores like it.
struct S3AnswerTests {
    private func read(_ inside: String) -> S3Page? {
        let head = #"<?xml version="1.0" encoding="UTF-8"?>"#
        let list = #"<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">\#(inside)</ListBucketResult>"#
        return S3Page(Array("\(head)\n\(list)".utf8))
    }

    @Test func keysAreDecodedOnlyWhereTheStoreHasEncodedThem() {
        let folder = "<CommonPrefixes><Prefix>03:00+01:00 at 5%/</Prefix></CommonPrefixes>"
        #expect(read(folder)?.prefixes == ["03:00+01:00 at 5%/"])
    }

    @Test(arguments: [("Enabled", true), ("Suspended", false)])
    func suspendedVersioningKeepsOnlyOldVersions(status: String, areNewOnesKept: Bool) {
        let answer = Array("<VersioningConfiguration><Status>\(status)</Status></VersioningConfiguration>".utf8)
        #expect(S3VersionPage.areKept(answer) && S3VersionPage.areStillKept(answer) == areNewOnesKept)
    }

    @Test func aListHasObjectsAndFolders() throws {
        let page = try #require(
            read(
                """
                <Name>b</Name><EncodingType>url</EncodingType><Prefix/><KeyCount>3</KeyCount><IsTruncated>true</IsTruncated>
                <NextContinuationToken>1/a&amp;b==</NextContinuationToken>
                <Contents><Key>main/a+b%2Bc%E1%88%B4</Key><LastModified>2026-12-17T19:11:15.250Z</LastModified>
                <ETag>&quot;d4&quot;</ETag><Size>5000000000</Size></Contents>
                <Contents><Key>x</Key><LastModified>2026-12-17T19:11:15Z</LastModified><Size>0</Size>
                <StorageClass>GLACIER</StorageClass></Contents>
                <CommonPrefixes><Prefix>main/one/</Prefix></CommonPrefixes>
                """
            )
        )
        #expect(page.objects.map(\.key) == ["main/a b+cሴ", "x"])
        #expect(page.objects.map(\.bytes) == [5_000_000_000, 0])
        #expect(page.objects.map(\.modified.description) == ["2026-12-17T19:11:15.250Z", "2026-12-17T19:11:15.000Z"])
        #expect(page.objects.map(\.isInGlacier) == [false, true])
        #expect(page.prefixes == ["main/one/"] && page.next == "1/a&b==")
    }

    /// What cannot be read must not pass for what is not there.
    @Test(
        arguments: [
            "<Contents><Key>x</Key><Size>1</Size></Contents>", "<IsTruncated>true</IsTruncated>",
            "<EncodingType>url</EncodingType><Contents><Key>x%</Key><LastModified>2026-12-17T19:11:15Z</LastModified><Size>1</Size></Contents>",
            "<CommonPrefixes/>", "<Contents>", "<",
        ]
    )
    func incompleteListIsRejected(inside: String) {
        #expect(read(inside) == nil)
        #expect(read("<IsTruncated>false</IsTruncated>") != nil)
    }

    @Test func answerThatIsNotAListIsRejected() {
        #expect(S3Page(Array("<html><body>hello</body></html>".utf8)) == nil)
        #expect(S3Page([]) == nil)
        #expect(S3Page(Array(String(repeating: "<a>", count: 100_000).utf8)) == nil)
    }

    @Test(
        arguments: [
            (404, "<Code>NoSuchBucket</Code>", nil, "there is no bucket acme", false),
            (
                403, "<Code>SignatureDoesNotMatch</Code><StringToSign>x</StringToSign>", nil,
                "the credentials are refused (SignatureDoesNotMatch): check the access key, its secret "
                    + "and the clock of this host", true
            ),
            (
                403, "<Code>AccessDenied</Code>", "eu-west-1",
                "the credentials do not allow this (AccessDenied): s3:ListBucket and s3:GetObject are needed",
                true
            ),
            (
                403,
                """
                <Code>RequestTimeTooSkewed</Code><RequestTime>20261217T101500Z</RequestTime>
                <ServerTime>2026-12-17T12:15:00Z</ServerTime>
                """, nil, "the clock of this host is wrong: 20261217T101500Z here, 2026-12-17T12:15:00Z at the service",
                true
            ),
            (301, "", "us-west-2", "the bucket is in another region: write region: us-west-2", true),
            (
                400, "<Code>AuthorizationHeaderMalformed</Code><Region>us-west-2</Region>", nil,
                "the bucket is in another region: write region: us-west-2", true
            ),
            (
                403, "<Code>InvalidObjectState</Code><StorageClass>GLACIER</StorageClass>", nil,
                "it lies in an archive (InvalidObjectState): restore it with S3's RestoreObject, which takes hours",
                false
            ),
            (
                400, "<Code>InvalidToken</Code>", nil,
                "the credentials are refused (InvalidToken): check the access key, its secret "
                    + "and the clock of this host", true
            ),
            (
                503, "<Code>SlowDown</Code><Message>Reduce it.</Message>", nil,
                "the service answers SlowDown: Reduce it.", false
            ),
        ] as [(Int, String, String?, String, Bool)]
    )
    func refusalIsOneLine(status: Int, inside: String, region: String?, message: String, isOurs: Bool) {
        let answer = Array("<Error>\(inside)</Error>".utf8)
        let failure = AWSFailure(status: status, answer, region: region, from: S3Bucket("acme", region: "eu-west-1"))
        #expect(failure.message == message && failure.isOurs == isOurs)
        #expect(failure.isTransient == (status == 503))
        #expect(failure.isArchived == inside.contains("InvalidObjectState"))
    }

    @Test(
        arguments: [
            (S3Bucket("acme", region: "eu-west-1"), "https://acme.s3.eu-west-1.amazonaws.com/a%20b/c"),
            (S3Bucket("acme.example", region: "eu-west-1"), "https://s3.eu-west-1.amazonaws.com/acme.example/a%20b/c"),
            (S3Bucket("acme", region: "x", endpoint: "http://[::1]:9000"), "http://[::1]:9000/acme/a%20b/c"),
        ]
    )
    func aBucketIsInTheHostOrInThePath(bucket: S3Bucket, url: String) {
        let request = bucket.read("a b/c", 0..<10)
        #expect(request.url == url)
        #expect(request.headers.contains(AWSRequest.Pair("range", "bytes=0-9")))
    }
}
