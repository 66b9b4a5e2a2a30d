import Domain

/// Decodes a DNS message octet by octet. With any input it ends, and it never reads past the end.
struct DNSReader {
    private let bytes: [UInt8]
    /// Where the next octet is.
    private(set) var position: Int
    /// Where this part ends: the message, or the data of a record in it.
    private let end: Int

    init(_ bytes: [UInt8]) {
        self.bytes = bytes
        position = 0
        end = bytes.count
    }

    private init(_ bytes: [UInt8], from start: Int, to end: Int) {
        self.bytes = bytes
        position = start
        self.end = end
    }

    var isAtEnd: Bool { position >= end }

    private mutating func octet() throws(DNSFormatError) -> UInt8 {
        guard position < end else { throw DNSFormatError("the message ends in the middle, at octet \(position)") }
        defer { position += 1 }
        return bytes[position]
    }

    mutating func octets(_ count: Int) throws(DNSFormatError) -> [UInt8] {
        guard count <= end - position else {
            throw DNSFormatError("the message ends in the middle: \(count) octets are missing at octet \(position)")
        }
        defer { position += count }
        return Array(bytes[position..<(position + count)])
    }

    private mutating func rest() throws(DNSFormatError) -> [UInt8] { try octets(end - position) }

    mutating func number16() throws(DNSFormatError) -> UInt16 { UInt16(truncatingIfNeeded: try number(octets: 2)) }
    mutating func number32() throws(DNSFormatError) -> UInt32 { UInt32(truncatingIfNeeded: try number(octets: 4)) }
    mutating func number48() throws(DNSFormatError) -> UInt64 { try number(octets: 6) }

    private mutating func number(octets count: Int) throws(DNSFormatError) -> UInt64 {
        try octets(count).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// A reader of the next octets alone; names in it may still point back into the whole message.
    private mutating func part(_ count: Int) throws(DNSFormatError) -> DNSReader {
        guard count <= end - position else {
            throw DNSFormatError("a record at octet \(position) says it is longer than the message")
        }
        defer { position += count }
        return DNSReader(bytes, from: position, to: position + count)
    }

    /// A name, compressed or not (RFC 1035, 4.1.4). Each pointer must lead further back than the last, so none can loop.
    mutating func name() throws(DNSFormatError) -> DNSName {
        var labels: [[UInt8]] = []
        var length = 1
        var earliest = position
        var cursor = self
        var hasJumped = false
        while true {
            let first = try cursor.octet()
            switch first {
            case 0:
                if !hasJumped { position = cursor.position }
                guard let name = DNSName(labels: labels) else { throw DNSFormatError("a name is too long") }
                return name
            case 1...0x3F:
                length += 1 + Int(first)
                guard length <= DNSName.maxNameLength else { throw DNSFormatError("a name is too long") }
                labels.append(try cursor.octets(Int(first)))
            case 0xC0...0xFF:
                let target = Int(first & 0x3F) << 8 | Int(try cursor.octet())
                if !hasJumped { position = cursor.position }
                hasJumped = true
                guard target < earliest else { throw DNSFormatError("a name points forward, to octet \(target)") }
                earliest = target
                cursor = DNSReader(bytes, from: target, to: bytes.count)
            case _: throw DNSFormatError("a name has a label of an unknown kind, \(first)")
            }
        }
    }

    fileprivate mutating func question() throws(DNSFormatError) -> DNSQuestion {
        DNSQuestion(
            name: try name(),
            type: DNSTypeCode(try number16()),
            questionClass: DNSClassCode(try number16())
        )
    }

    fileprivate mutating func records(_ count: UInt16, last: inout Int) throws(DNSFormatError) -> [DNSRecord] {
        var records: [DNSRecord] = []
        for _ in 0..<count {
            last = position
            records.append(try record())
        }
        return records
    }

    private mutating func record() throws(DNSFormatError) -> DNSRecord {
        let name = try name()
        let type = DNSTypeCode(try number16())
        let recordClass = DNSClassCode(try number16())
        let ttl = try number32()
        var data = try part(Int(try number16()))
        let content = try data.recordData(type)
        guard data.isAtEnd else {
            throw DNSFormatError("the data of a record of \(name) is longer than its type allows")
        }
        return DNSRecord(name: name, type: type, recordClass: recordClass, ttl: ttl, data: content)
    }

    /// Records without data are the conditions and deletions of an update, of any type.
    private mutating func recordData(_ type: DNSTypeCode) throws(DNSFormatError) -> DNSRecordData {
        switch type {
        case _ where isAtEnd: return .empty
        case .a: return .address(.v4(try octets(4)))
        case .aaaa: return .address(.v6(try octets(16)))
        case .ns: return .nameServer(try name())
        case .cname: return .alias(try name())
        case .soa:
            let (primary, mailbox, serial) = (try name(), try name(), try number32())
            var timers: [UInt32] = []
            for _ in 0..<DNSStartOfAuthority.timerCount { timers.append(try number32()) }
            return .startOfAuthority(
                DNSStartOfAuthority(primary: primary, mailbox: mailbox, serial: serial, timers: timers)
            )
        case .txt:
            var strings: [[UInt8]] = []
            while !isAtEnd { strings.append(try octets(Int(try octet()))) }
            return .text(strings)
        case .tsig: return .signature(try tsig())
        case _: return .opaque(try rest())
        }
    }

    private mutating func tsig() throws(DNSFormatError) -> TSIGRecord {
        let algorithm = try name()
        let (timeSigned, fudge) = (try number48(), try number16())
        let code = try octets(Int(try number16()))
        let originalID = try number16()
        let error = DNSResponseCode(try number16())
        return TSIGRecord(
            algorithm: algorithm,
            timeSigned: timeSigned,
            fudge: fudge,
            code: code,
            originalID: originalID,
            error: error,
            other: try octets(Int(try number16()))
        )
    }
}

extension DNSMessage {
    /// Reads a message. Any octets may be given: it ends, and never traps.
    package init(decoding bytes: [UInt8]) throws(DNSFormatError) { self = try DNSMessage.decode(bytes).message }

    /// The message, and where its last record begins: a signature covers what stands before it.
    static func decode(_ bytes: [UInt8]) throws(DNSFormatError) -> (message: DNSMessage, lastRecord: Int) {
        var reader = DNSReader(bytes)
        var message = DNSMessage(id: try reader.number16(), opcode: .query, questions: [])
        message.setFlags(try reader.number16())
        let counts = [
            try reader.number16(), try reader.number16(), try reader.number16(), try reader.number16(),
        ]
        // Nothing is reserved by these counts: each question and each record takes octets of the message.
        for _ in 0..<counts[0] { message.questions.append(try reader.question()) }
        var lastRecord = reader.position
        message.answers = try reader.records(counts[1], last: &lastRecord)
        message.authorities = try reader.records(counts[2], last: &lastRecord)
        message.additionals = try reader.records(counts[3], last: &lastRecord)
        guard reader.isAtEnd else { throw DNSFormatError("octets follow the message at octet \(reader.position)") }
        return (message, lastRecord)
    }

    private mutating func setFlags(_ flags: UInt16) {
        isResponse = flags & 0x8000 != 0
        opcode = DNSOpcode(UInt8(truncatingIfNeeded: flags >> 11))
        isAuthoritative = flags & 0x0400 != 0
        isTruncated = flags & 0x0200 != 0
        recursionDesired = flags & 0x0100 != 0
        responseCode = DNSResponseCode(flags & 0xF)
    }
}
