import Cryptography
import Domain
import Foundation
import LineTransport
import Ports
import TLS
import TestSupport
import Testing

@testable import CertificateRenewal
@testable import TransportFixtures

struct RenewalTests {
    private let cluster: TestCluster
    private let issuer: CertificateAuthority
    private let issuerPEM: String
    private let now = Timestamp(milliseconds: Int64(Date().timeIntervalSince1970) * 1000)

    init() throws {
        cluster = try TestCluster()
        let made = try cluster.authority.issueIntermediate(name: "issuer", uris: [Renewal.issuerURI])
        issuer = try CertificateAuthority(certificatePEM: made.certificatePEM, keyPEM: made.keyPEM)
        issuerPEM = made.certificatePEM
    }

    private var renewedFile: String { "\(cluster.path)/renewed.pem" }

    private func install(_ peer: PeerIdentity = .agent) throws -> TLSConfiguration {
        var configuration = try cluster.issue(peer)
        configuration.identity = configuration.identity.map {
            .init(certificateFile: $0.certificateFile, keyFile: $0.keyFile, renewedFile: renewedFile)
        }
        return configuration
    }

    @discardableResult
    private func renew(_ configuration: TLSConfiguration) async throws -> TLSContext {
        let context = try TLSContext(configuration)
        let own = try #require(context.certificate)
        try await context.renew(.quiet, sign: { try issuer.renew(own, request: $0, at: own.notAfter) })
        return try TLSContext(configuration)
    }

    private func refusal(of holder: TLSContext) throws -> String? {
        let judge = try TLSContext(cluster.issue(.controller))
        do throws(TLSError) { _ = try CertificateProof.prove(holder, to: judge) } catch { return error.message }
        return nil
    }

    @Test func revokingTheOriginalCoversEveryRenewal() async throws {
        let agent = try install()
        let original = try #require(try TLSContext(agent).certificate)
        try await renew(agent)
        let second = try await renew(agent)
        #expect(second.certificate?.names == original.names && second.certificate?.subject == original.subject)
        #expect(second.certificate?.notAfter == original.notAfter + original.original.lifetime * 2)
        #expect(try refusal(of: second) == nil)
        try cluster.revokeFirst()
        #expect(try refusal(of: second)?.contains("(serial \(original.serial)) is revoked") == true)
        await #expect(throws: TLSError.self) { try await renew(agent) }
    }

    @Test func anOperatorsCertificateIsNeverRenewed() async throws {
        let error = await #expect(throws: TLSError.self) { try await renew(install(.operator)) }
        #expect(error?.message.contains("only certificates of agents and controllers") == true)
        #expect(!FileManager.default.fileExists(atPath: renewedFile))
    }

    enum Evidence: CaseIterable {
        case nothing, otherIdentity, otherKey, otherEndorser, ownOriginal
    }

    @Test(arguments: Evidence.allCases)
    func theIssuerAloneCannotCertifyAnIdentity(evidence: Evidence) throws {
        let victim = try #require(try cluster.issue(.agent).identity)
        let own = try #require(try cluster.issue(.controller).identity)
        let model = try #require(try Certificate.all(pem: PEMFile.read(victim.certificateFile)).first)
        let made = try issuer.issue(CertificateRequest(name: "made", names: model.names, validity: model.validity))
        let key = try PrivateKey(pem: made.keyPEM)
        func request(_ key: PrivateKey, by holder: TLSConfiguration.Identity) throws -> String {
            try Renewal.request(
                for: key,
                renewing: PEMFile.read(holder.certificateFile),
                originalKey: PrivateKey(pem: Secret(PEMFile.read(holder.keyFile)))
            )
        }
        let rest =
            switch evidence {
            case .nothing: ""
            case .otherIdentity: try request(key, by: own)
            case .otherKey: try request(.generate(), by: victim)
            case .otherEndorser:
                try String(contentsOfFile: victim.certificateFile, encoding: .utf8) + made.certificatePEM
            case .ownOriginal:
                try Renewal.request(for: key, renewing: Array(made.certificatePEM.utf8), originalKey: key)
            }
        try PEMFile.create(renewedFile, made.certificatePEM + issuerPEM + rest + made.keyPEM.text, access: .ownerOnly)
        let holder = try TLSContext(
            .mutual(identity: .init(certificateFile: renewedFile, keyFile: renewedFile), trustFile: cluster.trustFile)
        )
        #expect(try refusal(of: holder)?.contains(evidence == .nothing ? "not a renewal" : "claims to renew") == true)
    }

    @Test func aNewlyInstalledCertificateWinsOverARenewedOne() async throws {
        #expect(try await renew(install()).certificate?.renews != nil)
        #expect(try TLSContext(install()).certificate?.renews == nil)
    }

    @Test func leftoversOfACrashAndADamagedFileAreReplaced() async throws {
        for suffix in ["", ".new", ".candidate", ".candidate.new"] {
            try PEMFile.create(renewedFile + suffix, "-----BEGIN CERTIFICATE-----\nMIIB", access: .ownerOnly)
        }
        #expect(try await renew(install()).certificate?.renews != nil)
    }

    @Test func changedFilesAreUsedOnlyIfTheyWork() throws {
        let agent = try install()
        let (context, files) = (try TLSContext(agent), try #require(agent.identity))
        func copy(_ other: TLSConfiguration) throws {
            let source = try #require(other.identity)
            #expect(rename(source.certificateFile, files.certificateFile) == 0)
            #expect(throws: TLSError.self) { try context.hasUsableNewerFiles() }
            #expect(rename(source.keyFile, files.keyFile) == 0)
        }
        #expect(try !context.hasUsableNewerFiles())
        let expired = Validity(notBefore: now + .seconds(-100), notAfter: now + .seconds(-50))
        for wrong in [
            try cluster.issue(.controller), try cluster.issue(uris: context.certificate?.uris ?? [], valid: expired),
        ] {
            try copy(wrong)
            #expect(throws: (any Error).self) { try context.hasUsableNewerFiles() }
        }
        try copy(cluster.issue(.agent))
        #expect(try context.hasUsableNewerFiles())
    }

    @Test func expiryIsReportedOnceRenewalIsOverdueOrTheCAExpires() throws {
        let context = try TLSContext(install())
        let own = try #require(context.certificate)
        #expect(context.upcomingExpiry(of: own, isRenewing: false, at: now) == own.notAfter)
        #expect(context.upcomingExpiry(of: own, isRenewing: true, at: now + .seconds(-3600)) == nil)
        #expect(
            context.upcomingExpiry(of: own, isRenewing: true, at: now + .seconds(3600)) == issuer.certificate.notAfter
        )
        #expect(context.upcomingExpiry(of: own, isRenewing: true, at: now + .seconds(50_000)) == own.notAfter)
    }

    @Test func anAgentRenewsAtAControllerUnlessItIsRevoked() async throws {
        let (tls, clock) = (ReloadableTLS(try TLSContext(install())), WallClock(now + .seconds(60)))
        try await TestServer.run(in: cluster, clock: clock) { test in
            let client = AgentClient(
                .init(
                    cluster: TestCluster.name,
                    controllers: [NetworkAddress(host: "127.0.0.1", port: test.server.port)]
                ),
                tls: tls,
                clock: clock,
                random: SystemRandomNumberGenerator(),
                logger: .quiet,
                hello: AgentHello(process: 1, version: "test", hooks: [], fences: [])
            )
            let certificates = AgentCertificates(of: client, tls: tls, clock: clock, logger: .quiet)
            let off = await #expect(throws: PortError.self) { try await certificates.renewIfDue() }
            #expect(off?.message.contains("enable-renewal") == true)
            test.server.issuer.authority = issuer
            try await certificates.renewIfDue()
            let renewed = try #require(tls.current.certificate)
            #expect(renewed.notAfter == clock.now.wall + renewed.original.lifetime)
            try cluster.revokeFirst()
            try test.server.reloadTLS()
            clock.set(renewed.notAfter + .seconds(-60))
            await #expect(throws: PortError.self) { try await certificates.renewIfDue() }
            _ = try await test.events.first("the refusal") { $0 == .certificateShown(.agent, .revoked) }
        }
    }
}
