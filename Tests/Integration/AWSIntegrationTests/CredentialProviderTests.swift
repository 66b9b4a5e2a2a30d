import Cryptography
import Domain
import HTTP
import Host
import MockAWS
import TestSupport
import Testing

@testable import AWS

/// Which AWS credentials an agent uses when its own file names none.
struct CredentialProviderTests {
    private func provider(_ environment: [String: String]) -> CredentialProvider {
        CredentialProvider(
            .environment,
            in: "us-east-1",
            over: WebClient(),
            environment.merging(["HOME": "/nowhere"]) { $1 }
        )
    }

    /// The service has to answer within a second, for which a busy machine may take longer.
    private func lent(by provider: CredentialProvider, at now: Timestamp) async throws -> AWSCredentials {
        for _ in 0..<60 {
            do throws(AWSFailure) { return try await provider.credentials(at: now) } catch {
                guard error.isTransient else { throw error }
            }
        }
        return try await provider.credentials(at: now)
    }

    @Test func instanceUsesTheCredentialsOfItsRole() async throws {
        let aws = try LocalAWS()
        let place = ["AWS_EC2_METADATA_SERVICE_ENDPOINT": aws.endpoint]
        let provider = provider(place)
        let lent = try await lent(by: provider, at: Timestamp(milliseconds: 0))
        #expect(lent.accessKey == "test-key" && lent.sessionToken == Secret("test-session-token"))
        let own = place.merging(["AWS_ACCESS_KEY_ID": "AKIA1", "AWS_SECRET_ACCESS_KEY": "one"]) { $1 }
        let named = try await self.provider(own).credentials(at: Timestamp(milliseconds: 0))
        #expect(named.accessKey == "AKIA1", "what is named counts first")
    }

    /// moto lends them for a day.
    @Test func temporaryCredentialsAreUsedUntilTheyExpire() async throws {
        var aws: LocalAWS? = try LocalAWS()
        let provider = provider(["AWS_EC2_METADATA_SERVICE_ENDPOINT": aws?.endpoint ?? ""])
        let now = SystemTime().wall
        let lent = try await lent(by: provider, at: now)
        aws = nil
        #expect(try await provider.credentials(at: now + .seconds(86_400 - 60)) == lent)
        await #expect(throws: AWSFailure.self) { try await provider.credentials(at: now + .seconds(86_400 + 3600)) }
        provider.giveBack()
        await #expect(throws: AWSFailure.self) { try await provider.credentials(at: now) }
    }

    /// Prints credentials that expire at nine, and counts its runs; without the file `works` it fails.
    private func lender(in scratch: Scratch) throws -> CredentialProvider {
        try scratch.write("works", "")
        let answer =
            #"{"Version": 1, "AccessKeyId": "AKIA1", "SecretAccessKey": "one", "Expiration": "2026-12-21T10:00:00+01:00"}"#
        let path = try scratch.script(
            "lend",
            "echo >>\(scratch.file("runs"))\ntest -e \(scratch.file("works")) && echo '\(answer)'"
        )
        try scratch.write("config", "[default]\ncredential_process = \(path)\n")
        return provider(["AWS_CONFIG_FILE": scratch.file("config"), "AWS_EC2_METADATA_DISABLED": "true"])
    }

    @Test func oneRequestRenewsForAll() async throws {
        let scratch = try Scratch()
        let provider = try lender(in: scratch)
        let now = try #require(Timestamp("2026-12-21T08:00:00.000Z"))
        let keys = try await withThrowingTaskGroup(of: String.self) { group in
            for _ in 0..<20 { group.addTask { try await provider.credentials(at: now).accessKey } }
            return try await group.reduce(into: Set<String>()) { $0.insert($1) }
        }
        #expect(keys == ["AKIA1"])
        #expect(scratch.text("runs") == "\n")
    }

    @Test func credentialsAreRenewedBeforeTheyExpireAndUsedUntilThen() async throws {
        let scratch = try Scratch()
        let provider = try lender(in: scratch)
        try scratch.write("runs", "")
        let rows: [(time: String, works: Bool, runs: Int, isLent: Bool)] = [
            ("08:00:00", true, 1, true), ("08:44:00", true, 1, true), ("08:46:00", false, 2, true),
            ("08:46:10", false, 2, true), ("08:59:00", false, 3, true), ("09:01:00", false, 4, false),
        ]
        for row in rows {
            if !row.works { try? scratch.remove("works") }
            let now = try #require(Timestamp("2026-12-21T\(row.time).000Z"))
            let lent = try? await provider.credentials(at: now)
            #expect((lent != nil) == row.isLent, "\(row.time)")
            #expect(scratch.text("runs")?.count == row.runs, "\(row.time)")
        }
    }

    /// The name of the service exists at the proxy only.
    @Test func tokenServiceIsAskedThroughAProxy() async throws {
        let aws = try LocalAWS()
        let scratch = try Scratch()
        try scratch.write("token", "web-identity-1\n")
        let environment = [
            "HOME": "/nowhere", "AWS_WEB_IDENTITY_TOKEN_FILE": scratch.file("token"), "AWS_ROLE_ARN": LocalAWS.role,
            "AWS_ENDPOINT_URL_STS": "http://sts.example.invalid",
        ]
        let web = WebClient(proxies: Proxies(["HTTP_PROXY": aws.endpoint]))
        let provider = CredentialProvider(.environment, in: "us-east-1", over: web, environment)
        #expect(try await provider.credentials(at: SystemTime().wall).sessionToken != nil)
    }

    @Test func missingCredentialsErrorNamesThePlacesToSetThem() async throws {
        let place = "http://127.0.0.1:\(freePort())"
        let refusal = await #expect(throws: AWSFailure.self) {
            try await provider(["AWS_EC2_METADATA_SERVICE_ENDPOINT": place]).credentials(at: Timestamp(milliseconds: 0))
        }
        #expect(refusal?.message.contains("or give the instance a role (\(place): ") == true)
    }
}
