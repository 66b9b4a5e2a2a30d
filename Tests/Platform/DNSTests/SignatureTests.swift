import Cryptography
import Domain
import Testing

@testable import DNS
@testable import NetworkFixtures

@Suite struct SignatureTests {
    static let key = TSIGKey(
        name: DNSName("holdfast-test") ?? .root,
        algorithm: .sha256,
        secret: Secret("01234567890123456789012345678901")
    )
    private let signedAt: UInt64 = 1_795_396_303

    @Test func theCodeIsTheOneThatBINDComputes() throws {
        let octets = try bytes(nsupdateMessage)
        guard case .valid(let record) = try Self.key.verify(octets, answering: nil, at: signedAt) else {
            Issue.record("the signature of nsupdate is not accepted")
            return
        }
        #expect(record.timeSigned == signedAt)
        #expect(record.algorithm.description == "hmac-sha256.")
        // Each octet is covered: the id, the name of the algorithm and the letter case of names are compared otherwise.
        for position in octets.indices where position > 1 {
            var changed = octets
            changed[position] ^= 1
            let verdict = try? Self.key.verify(changed, answering: nil, at: signedAt)
            #expect(verdict != .valid(record), "octet \(position)")
        }
    }

    @Test func aSignatureIsValidOnlyWithinItsTimeWindow() throws {
        let octets = try bytes(nsupdateMessage)
        for (seconds, isValid) in [(300, true), (301, false), (-300, true), (-301, false)] {
            let verdict = try Self.key.verify(octets, answering: nil, at: UInt64(Int(signedAt) + seconds))
            if case .valid = verdict { #expect(isValid, "\(seconds)") } else { #expect(!isValid, "\(seconds)") }
        }
    }

    @Test(arguments: TSIGAlgorithm.allCases)
    func anAnswerBelongsToOneRequestAndOneKey(_ algorithm: TSIGAlgorithm) throws {
        let key = TSIGKey(name: try name("K.example"), algorithm: algorithm, secret: Secret("secret"))
        let request = DNSMessage(id: 7, opcode: .query, questions: [DNSQuestion(name: .root, type: .soa)])
        let signed = try key.sign(request, at: signedAt)
        let verdict = try key.verify(signed.bytes, answering: nil, at: signedAt)
        guard case .valid = verdict else {
            Issue.record("\(verdict)")
            return
        }
        #expect(
            try key.verify(signed.bytes, answering: signed.code, at: signedAt)
                == .invalid("its signature does not match")
        )
        let other = TSIGKey(name: key.name, algorithm: algorithm, secret: Secret("Secret"))
        #expect(
            try other.verify(signed.bytes, answering: nil, at: signedAt) == .invalid("its signature does not match")
        )
        #expect(try key.verify(try request.encoded(), answering: nil, at: signedAt) == .unsigned(nil))
    }

    @Test func aSignatureMustBeTheLastAndTheOnlyOne() throws {
        let signed = try Self.key.sign(DNSMessage(id: 7, opcode: .query, questions: []), at: signedAt)
        let message = try DNSMessage(decoding: signed.bytes)
        let signature = try #require(message.additionals.last)
        let other = DNSRecord(name: .root, type: .txt, recordClass: .any, ttl: 0, data: .empty)
        var (twice, middle, elsewhere) = (message, message, message)
        twice.additionals = [signature, signature]
        middle.additionals = [signature, other]
        (elsewhere.answers, elsewhere.additionals) = ([signature], [])
        for message in [twice, middle, elsewhere] {
            let verdict = try Self.key.verify(message.encoded(), answering: nil, at: signedAt)
            #expect(verdict == .invalid("the signature is not the last record"))
        }
    }
}
