import Domain

/// A resource record, in the meaning its section gives it.
package struct DNSRecord: Hashable, Sendable {
    package var name: DNSName
    package var type: DNSTypeCode
    package var recordClass: DNSClassCode
    /// Seconds.
    package var ttl: UInt32
    package var data: DNSRecordData

    package init(name: DNSName, type: DNSTypeCode, recordClass: DNSClassCode, ttl: UInt32, data: DNSRecordData) {
        self.name = name
        self.type = type
        self.recordClass = recordClass
        self.ttl = ttl
        self.data = data
    }
}

/// A question, or the zone of an update.
package struct DNSQuestion: Hashable, Sendable {
    package var name: DNSName
    package var type: DNSTypeCode
    package var questionClass: DNSClassCode

    package init(name: DNSName, type: DNSTypeCode, questionClass: DNSClassCode = .internet) {
        self.name = name
        self.type = type
        self.questionClass = questionClass
    }
}

package enum DNSRecordData: Hashable, Sendable {
    case address(InternetAddress)
    case nameServer(DNSName)
    case alias(DNSName)
    case startOfAuthority(DNSStartOfAuthority)
    /// Strings of at most 255 octets each.
    case text([[UInt8]])
    case signature(TSIGRecord)
    /// Data that this codec does not decode, and the empty data of an update's conditions and deletions.
    case opaque([UInt8])

    package static let empty = DNSRecordData.opaque([])
}

/// The data of a SOA record (RFC 1035, 3.3.13).
package struct DNSStartOfAuthority: Hashable, Sendable {
    package var primary: DNSName
    package var mailbox: DNSName
    package var serial: UInt32
    /// Refresh, retry, expire and minimum, in seconds.
    package var timers: [UInt32]

    package init(primary: DNSName, mailbox: DNSName, serial: UInt32, timers: [UInt32]) {
        self.primary = primary
        self.mailbox = mailbox
        self.serial = serial
        self.timers = timers
    }

    static let timerCount = 4
}

/// The target of an `HTTPS` or `SVCB` record (RFC 9460).
package struct DNSServiceBinding: Hashable, Sendable {
    /// The host that serves; `nil` for the record's own name.
    package let host: DNSName?
    /// Addresses that clients may use without resolving them (`ipv4hint`, `ipv6hint`).
    package private(set) var hints: [InternetAddress] = []

    /// Reads the data of a record; `nil` for what is none.
    package init?(_ data: [UInt8]) {
        var reader = DNSReader(data)
        do {
            _ = try reader.number16()
            let name = try reader.name()
            host = name == .root ? nil : name
            while !reader.isAtEnd {
                let (key, value) = (try reader.number16(), try reader.octets(Int(try reader.number16())))
                guard let length = Self.lengths[key] else { continue }
                for start in stride(from: 0, to: value.count, by: length) {
                    guard let hint = InternetAddress(octets: Array(value[start...].prefix(length))) else { return nil }
                    hints.append(hint)
                }
            }
        } catch {
            return nil
        }
    }

    /// Of one address, by the number of the parameter that has a list of them.
    private static let lengths: [UInt16: Int] = [4: 4, 6: 16]
}
