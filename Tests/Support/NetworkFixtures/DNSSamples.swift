import Cryptography
import Domain
import Ports
import Testing

@testable import DNS

extension DNSRecordKey {
    static func a(_ name: String) -> DNSRecordKey { DNSRecordKey(name: name, type: .a) }
    static func aaaa(_ name: String) -> DNSRecordKey { DNSRecordKey(name: name, type: .aaaa) }
    static func cname(_ name: String) -> DNSRecordKey { DNSRecordKey(name: name, type: .cname) }
}

extension DNSRecordSnapshot {
    /// The change from this to new values under a token of the epoch.
    func change(to values: [String], epoch: Epoch, region: RegionID = "us-west-2") -> DNSChange {
        DNSChange(expected: self, values: values, ttl: .seconds(5), token: .of(epoch, region))
    }
}

extension DNSToken {
    static func of(_ epoch: Epoch, _ region: RegionID) -> DNSToken {
        DNSToken(application: "printapp", epoch: epoch, region: region)
    }
}

func name(_ text: String) throws -> DNSName { try #require(DNSName(text)) }

func bytes(_ hex: String) throws -> [UInt8] { try #require(Hex.decode(hex.filter { !$0.isWhitespace })) }

/// What `nsupdate` of BIND 9.18 sends, signed with the key of `SignatureTests` at 1795396303.
let nsupdateMessage = """
    e9b028000001000200030001076578616d706c6503636f6d000006000103777777c00c00010001000000000004c000020109 \
    5f686f6c6466617374c01d001000fe000000000000c01d000100ff000000000000c01d00010001000000050004c6336407c0 \
    310010000100000005002a29763d313b6170703d7072696e746170703b65706f63683d323b726567696f6e3d75732d776573 \
    742d320d686f6c64666173742d746573740000fa00ff00000000003d0b686d61632d7368613235360000006b0392cf012c00 \
    2074b373fb80b73d783147125db6643b150fcfc7c9f3cad398905c8bdc01e217d8e9b000000000
    """
