import Cryptography
import Testing

@testable import AWS

/// Where credentials are looked for, as the AWS command line does it.
struct CredentialSearchTests {
    /// A situation, and what is found there: an origin, or words of the error.
    struct Row: CustomTestStringConvertible, Sendable {
        let testDescription: String
        var environment: [String: String] = [:]
        var credentials = ""
        var config = ""
        var origin: CredentialOrigin?
        var error = ""

        init(
            _ name: String,
            _ environment: [String: String] = [:],
            credentials: String = "",
            config: String = "",
            is origin: CredentialOrigin? = nil,
            error: String = ""
        ) {
            testDescription = name
            (self.environment, self.credentials, self.config) = (environment, credentials, config)
            (self.origin, self.error) = (origin, error)
        }
    }

    private static func keys(_ name: String, _ token: String? = nil) -> CredentialOrigin {
        .keys(AWSCredentials(accessKey: name, secretKey: Secret("s"), sessionToken: token.map { Secret($0) }))
    }

    private static func pair(_ name: String) -> String { "aws_access_key_id = \(name)\naws_secret_access_key = s\n" }

    private static func role(_ region: String = "us-west-2") -> AssumedRole {
        AssumedRole(arn: "arn:r", service: TokenService(in: region))
    }

    private static let instance = CredentialOrigin.instance("http://169.254.169.254")
    private static let identity = ["AWS_WEB_IDENTITY_TOKEN_FILE": "/token", "AWS_ROLE_ARN": "arn:r"]

    private static let found = [
        Row("nothing at all", is: instance),
        Row("a file", credentials: "[default]\n\(pair("A"))", is: keys("A")),
        Row(
            "a file before the configuration",
            credentials: "[default]\n\(pair("A"))",
            config: "[default]\n\(pair("B"))",
            is: keys("A")
        ),
        Row(
            "a profile",
            ["AWS_PROFILE": "x"],
            config: "[profile x]\n\(pair("B"))[default]\n\(pair("A"))",
            is: keys("B")
        ),
        Row(
            "a profile in quotation marks",
            ["AWS_PROFILE": "a b"],
            config: "[profile \"a b\"]\n\(pair("B"))",
            is: keys("B")
        ),
        Row(
            "comments, capitals, colons, Windows lines, other tables",
            credentials: "\u{FEFF}# mine\r\n[default]\r\nAWS_ACCESS_KEY_ID: A\r\ns3 =\r\n  aws_access_key_id = no\r\n"
                + "aws_secret_access_key=s\r\naws_session_token = t=/+\r\n",
            is: keys("A", "t=/+")
        ),
        Row("a region only", config: "[default]\nregion = us-west-2\n", is: instance),
        Row(
            "a program",
            config: "[default]\ncredential_process = /bin/x --y\n",
            is: .command("/bin/x --y", at: "config:1")
        ),
        Row(
            "a role, with everything",
            config: "[default]\nregion = eu-west-1\nrole_arn = arn:r\nsource_profile = base\nexternal_id = e\n"
                + "role_session_name = me\nduration_seconds = 900\n[profile base]\n\(pair("B"))",
            is: .role(
                AssumedRole(
                    arn: "arn:r",
                    sessionName: "me",
                    externalID: "e",
                    duration: "900",
                    service: TokenService(in: "eu-west-1")
                ),
                by: keys("B")
            )
        ),
        Row(
            "a role of a role",
            credentials: "[c]\n\(pair("C"))",
            config:
                "[default]\nrole_arn = arn:r\nsource_profile = b\n[profile b]\nrole_arn = arn:r\nsource_profile = c\n",
            is: .role(role(), by: .role(role(), by: keys("C")))
        ),
        Row(
            "a role by its own keys",
            credentials: "[default]\n\(pair("A"))role_arn = arn:r\nsource_profile = default\n",
            is: .role(role(), by: keys("A"))
        ),
        Row(
            "a role by the instance",
            config: "[default]\nrole_arn = arn:r\ncredential_source = Ec2InstanceMetadata\n",
            is: .role(role(), by: instance)
        ),
        Row("a web identity", identity, is: .webIdentity(role(), tokenFile: "/token")),
        Row(
            "a web identity before a file",
            identity,
            credentials: "[default]\n\(pair("A"))",
            is: .webIdentity(role(), tokenFile: "/token")
        ),
        Row(
            "a web identity of a profile",
            config: "[default]\nrole_arn = arn:r\nweb_identity_token_file = /t\n",
            is: .webIdentity(role(), tokenFile: "/t")
        ),
        Row(
            "the region of the environment",
            identity.merging(["AWS_REGION": "eu-west-3", "AWS_DEFAULT_REGION": "eu-west-1"]) { $1 },
            config: "[default]\nregion = eu-west-2\n",
            is: .webIdentity(role("eu-west-3"), tokenFile: "/token")
        ),
        Row(
            "a container",
            ["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "/v2/x", "AWS_CONTAINER_AUTHORIZATION_TOKEN": "t"],
            is: .container(ContainerService(url: "http://169.254.170.2/v2/x", authorization: .text(Secret("t"))))
        ),
        Row(
            "a container of Kubernetes",
            [
                "AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://169.254.170.23/v1",
                "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "/t",
            ],
            is: .container(ContainerService(url: "http://169.254.170.23/v1", authorization: .file("/t")))
        ),
        Row("IPv6", ["AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE": "IPv6"], is: .instance("http://[fd00:ec2::254]")),
    ]

    private static let refused = [
        Row("no instance wanted", ["AWS_EC2_METADATA_DISABLED": "true"], error: "there are no credentials"),
        Row(
            "a wrong profile",
            ["AWS_PROFILE": "x"],
            credentials: "[y]",
            error: "there is no profile x in credentials or config"
        ),
        Row(
            "half of the keys",
            credentials: "\n[default]\naws_access_key_id = A\n",
            error: "credentials:2 has no credentials: write"
        ),
        Row(
            "a person's sign-in",
            ["AWS_PROFILE": "me"],
            config: "[profile me]\nsso_session = acme\n",
            error: "config:1: the profile me needs an interactive sign-in (sso_session): use one with keys, role_arn"
        ),
        Row(
            "a person's code",
            config: "[default]\nrole_arn = arn:r\nsource_profile = b\nmfa_serial = m\n",
            error: "needs an interactive MFA code (mfa_serial)"
        ),
        Row(
            "a role without keys",
            config: "[default]\nrole_arn = arn:r\n",
            error: "write either source_profile or credential_source"
        ),
        Row(
            "a role of a missing profile",
            config: "[default]\nrole_arn = arn:r\nsource_profile = b\n",
            error: "has the source_profile b, which has no credentials"
        ),
        Row(
            "roles in a circle",
            config:
                "[default]\nrole_arn = arn:r\nsource_profile = b\n[profile b]\nrole_arn = arn:r\nsource_profile = default\n",
            error: "is its own source_profile in the end"
        ),
        Row(
            "credentials over the network",
            ["AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://192.0.2.1/x"],
            error: "AWS_CONTAINER_CREDENTIALS_FULL_URI would show credentials"
        ),
    ]

    @Test(arguments: found + refused)
    func credentialsAreFoundWhereTheCommandLineFindsThem(_ row: Row) {
        let profiles = SharedProfiles([("credentials", row.credentials), ("config", row.config)])
        let search = CredentialSearch(environment: row.environment, profiles: profiles, region: "us-west-2")
        let result = Result { () throws(AWSFailure) in
            try search.origin(profile: row.environment["AWS_PROFILE"] ?? "default")
        }
        switch result {
        case .success(let origin): #expect(origin == row.origin)
        case .failure(let error): #expect(!row.error.isEmpty && error.message.contains(row.error), "\(error.message)")
        }
    }

    @Test func keysOfTheEnvironmentCountOnlyTogether() throws {
        func keys(_ environment: [String: String]) throws(AWSFailure) -> CredentialOrigin? {
            try CredentialSearch(environment: environment, region: "us-west-2").environmentKeys()
        }
        #expect(
            try keys(["AWS_ACCESS_KEY_ID": "A", "AWS_SECRET_ACCESS_KEY": "s", "AWS_SESSION_TOKEN": ""])
                == Self.keys("A")
        )
        #expect(try keys(["AWS_ACCESS_KEY_ID": "", "AWS_PROFILE": "x"]) == nil)
        #expect(throws: AWSFailure.self) { try keys(["AWS_ACCESS_KEY_ID": "A"]) }
    }

    private static let services: [(TokenService, String, String)] = [
        (TokenService(in: "us-west-2"), "https://sts.us-west-2.amazonaws.com", "us-west-2"),
        (TokenService(in: "cn-north-1"), "https://sts.cn-north-1.amazonaws.com.cn", "cn-north-1"),
        (TokenService(in: "us-west-2", isLegacy: true), "https://sts.amazonaws.com", "us-east-1"),
        (TokenService(in: "eu-south-1", isLegacy: true), "https://sts.eu-south-1.amazonaws.com", "eu-south-1"),
        (TokenService(in: "us-west-2", endpoint: "https://x/", isLegacy: true), "https://x", "us-west-2"),
    ]

    @Test(arguments: services)
    func eachRegionHasATokenServiceOfItsOwn(_ service: TokenService, _ origin: String, _ region: String) {
        #expect(service.origin == origin && service.region == region)
    }

    @Test func servicesInChinaHaveAnotherDomain() {
        #expect(StoredParameter("/x", region: "cn-north-1").reading.url == "https://ssm.cn-north-1.amazonaws.com.cn/")
        #expect(
            Route53(for: "cn-north-1").zone("Z1").url == "https://route53.amazonaws.com.cn/2013-04-01/hostedzone/Z1"
        )
        #expect(Route53(for: "eu-west-1").region == "us-east-1")
    }

    private static let lines: [(String, [String])] = [
        ("/bin/x  --user me", ["/bin/x", "--user", "me"]),
        (#""/opt/my x" 'a "b"' c\ d"#, ["/opt/my x", #"a "b""#, "c d"]),
        (#"x "$HOME \"y\" \z" '' *"#, ["x", #"$HOME "y" \z"#, "", "*"]), ("", []),
    ]

    @Test(arguments: lines)
    func commandIsSplitButNotExpanded(_ line: String, _ words: [String]) {
        #expect(CredentialCommand(line: line, place: "x").words == words)
    }
}
