import Domain
import Testing

@testable import DNS
@testable import DNSProviders
@testable import NetworkFixtures

struct DNSUpdateTests {
    @Test func anUpdateSaysWhatNsupdateSays() throws {
        let theirs = try DNSMessage(decoding: bytes(nsupdateMessage))
        let snapshot = DNSRecordSnapshot(key: .a("www.example.com"), values: ["192.0.2.1"], ttl: nil, token: nil)
        let update = try DNSUpdate(of: [snapshot.change(to: ["198.51.100.7"], epoch: 2)], in: name("example.com"))
        #expect(theirs.opcode == .update)
        #expect(theirs.questions == [DNSQuestion(name: update.zone, type: .soa)])
        let alias = DNSRecord(
            name: try name("_holdfast.www.example.com"),
            type: .cname,
            recordClass: .none,
            ttl: 0,
            data: .empty
        )
        #expect(update.prerequisites == theirs.prerequisites + [alias])
        let clearing = DNSRecord(name: alias.name, type: .txt, recordClass: .any, ttl: 0, data: .empty)
        #expect(update.updates == theirs.updates[..<2] + [clearing] + theirs.updates[2...])
    }
}
