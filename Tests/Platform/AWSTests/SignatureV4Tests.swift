import Cryptography
import Domain
import Testing

@testable import AWS

/// The examples that AWS has published.
struct SignatureV4Tests {
    private func signature(of request: AWSRequest, _ signature: SignatureV4, at time: String) throws -> String {
        let signed = try signature.sign(request, at: try #require(Timestamp(time)))
        let proof = try #require(signed.headers.last { $0.name == "authorization" }?.value)
        return String(proof.suffix(64))
    }

    /// Amazon S3 API Reference, "Signature Calculations for the Authorization Header".
    @Test(
        arguments: [
            (
                "/test.txt", [], ["range": "bytes=0-9"],
                "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"
            ),
            ("/", [("lifecycle", "")], [:], "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543"),
            (
                "/", [("prefix", "J"), ("max-keys", "2")], [:],
                "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"
            ),
        ] as [(String, [(String, String)], [String: String], String)]
    )
    func signaturesMatchTheExamplesOfS3(
        path: String,
        query: [(String, String)],
        headers: [String: String],
        expected: String
    ) throws {
        let body = AWSRequest.Pair("x-amz-content-sha256", SignatureV4.emptyBody)
        let request = AWSRequest(
            origin: "https://examplebucket.s3.amazonaws.com",
            path: path,
            query: query.map { AWSRequest.Pair($0, $1) },
            headers: headers.map { AWSRequest.Pair($0, $1) } + [body]
        )
        let credentials = AWSCredentials(
            accessKey: "AKIAIOSFODNN7EXAMPLE",
            secretKey: Secret("wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY")
        )
        let signer = SignatureV4(credentials: credentials, region: "us-east-1", service: "s3")
        #expect(try signature(of: request, signer, at: "2013-05-24T00:00:00.000Z") == expected)
    }

    /// The AWS Signature Version 4 test suite.
    @Test(
        arguments: [
            ("get-vanilla", "/", [], [], "5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31"),
            ("get-utf8", "/ሴ", [], [], "8318018e0b0f223aa2bbf98705b62bb787dc9c0e678f255a891fd03141be5d85"),
            (
                "get-space", "/example space/", [], [],
                "652487583200325589f1fba4c7e578f72c47cb61beeca81406b39ddec1366741"
            ),
            (
                "get-unreserved", "/-._~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz", [], [],
                "07ef7494c76fa4850883e2b006601f940f8a34d404d0cfa977f52a65bbf5f24f"
            ),
            (
                "get-vanilla-query-order-key-case", "/", [("Param2", "value2"), ("Param1", "value1")], [],
                "b97d918cfa904a5beff61c982a1b6f458b799221646efd99d3219ec94cdf2500"
            ),
            (
                "get-vanilla-query-order-encoded", "/", [("Param-3", "Value3"), ("Param", "Value2"), ("ሴ", "Value1")],
                [],
                "371d3713e185cc334048618a97f809c9ffe339c62934c032af5a0e595648fcac"
            ),
            (
                "get-header-value-trim", "/", [], [("My-Header1", " value1"), ("My-Header2", " \"a   b   c\"")],
                "acc3ed3afb60bb290fc8d2dd0098b9911fcaa05412b367055dee359757a9c736"
            ),
        ] as [(String, String, [(String, String)], [(String, String)], String)]
    )
    func signaturesMatchTheTestSuiteOfAWS(
        name: String,
        path: String,
        query: [(String, String)],
        headers: [(String, String)],
        expected: String
    ) throws {
        let request = AWSRequest(
            origin: "https://example.amazonaws.com",
            path: path,
            query: query.map { AWSRequest.Pair($0, $1) },
            headers: headers.map { AWSRequest.Pair($0, $1) }
        )
        #expect(try signature(of: request, signer(), at: "2015-08-30T12:36:00.000Z") == expected, "\(name)")
    }

    /// Its `post-vanilla` and `post-x-www-form-urlencoded`.
    @Test(
        arguments: [
            ([], "", "5da7c1a2acd57cee7505fc6676e4e544621c30862966e37dddb68e92efbe5d6b"),
            (
                [AWSRequest.Pair("Content-Type", "application/x-www-form-urlencoded")], "Param1=value1",
                "ff11897932ad3f4e8b18135d722051e5ac45fc38421b1da7b9d196a0fe09473a"
            ),
        ]
    )
    func headersAndBodyAreSigned(headers: [AWSRequest.Pair], body: String, expected: String) throws {
        let origin = "https://example.amazonaws.com"
        let request = AWSRequest(.post, origin: origin, path: "/", headers: headers, body: Array(body.utf8))
        #expect(try signature(of: request, signer(), at: "2015-08-30T12:36:00.000Z") == expected)
    }

    /// Its `get-vanilla-with-session-token`.
    @Test func temporaryKeysAreSentWithTheirToken() throws {
        let token = "6e86291e8372ff2a2260956d9b8aae1d763fbf315fa00fa31553b73ebf194267"
        let request = AWSRequest(origin: "https://example.amazonaws.com", path: "/")
        let made = try signature(of: request, signer(token: token), at: "2015-08-30T12:36:00.000Z")
        #expect(made == "07ec1639c89043aa0e3e2de82b96708f198cceab042d4a97044c66dd9f74e7f8")
    }

    private func signer(token: String? = nil) -> SignatureV4 {
        let credentials = AWSCredentials(
            accessKey: "AKIDEXAMPLE",
            secretKey: Secret("wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"),
            sessionToken: token.map { Secret($0) }
        )
        return SignatureV4(credentials: credentials, region: "us-east-1", service: "service")
    }

    /// As botocore signs it.
    @Test func presignedURLMatchesThatOfBotocore() throws {
        let query = [
            ("Action", "CreateDBInstanceReadReplica"), ("Version", "2014-10-31"), ("DestinationRegion", "us-east-1"),
            ("SourceDBInstanceIdentifier", "arn:aws:rds:us-west-2:123456789012:db:printapp-db-replica"),
            ("KmsKeyId", "key-1"),
        ]
        let request = AWSRequest(
            origin: "https://rds.us-west-2.amazonaws.com",
            path: "/",
            query: query.map { AWSRequest.Pair($0, $1) }
        )
        let credentials = AWSCredentials(
            accessKey: "AKIDEXAMPLE",
            secretKey: Secret("wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"),
            sessionToken: Secret("token/1=")
        )
        let signer = SignatureV4(credentials: credentials, region: "us-west-2", service: "rds")
        let time = try #require(Timestamp("2026-12-21T23:15:02.000Z"))
        let url = try signer.presign(request, at: time, for: .seconds(3600))
        #expect(url.hasPrefix("https://rds.us-west-2.amazonaws.com/?Action=CreateDBInstanceReadReplica&"))
        #expect(url.contains("&X-Amz-Expires=3600&X-Amz-Security-Token=token%2F1%3D&"))
        #expect(url.hasSuffix("&X-Amz-Signature=4a92d3738b945c24ef4ba9ee3823de7d3fba5d10d428c2fecd24ab1acf182931"))
    }
}
