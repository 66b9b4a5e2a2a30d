import Domain

/// Puts a DNS message together.
struct DNSWriter {
    private(set) var bytes: [UInt8] = []
    private var places = DNSNamePlaces()

    mutating func octets(_ more: some Sequence<UInt8>) { bytes += more }

    mutating func number16(_ number: UInt16) { bytes += [UInt8(number >> 8), UInt8(truncatingIfNeeded: number)] }

    mutating func number32(_ number: UInt32) {
        number16(UInt16(number >> 16))
        number16(UInt16(truncatingIfNeeded: number))
    }

    /// The lower 48 bits.
    mutating func number48(_ number: UInt64) {
        number16(UInt16(truncatingIfNeeded: number >> 32))
        number32(UInt32(truncatingIfNeeded: number))
    }

    /// A name in full: what is signed has no second form.
    mutating func name(_ name: DNSName) {
        labels(name.labels[...])
        bytes.append(0)
    }

    /// A name in a message, with a pointer to an earlier copy.
    mutating func shortenedName(_ name: DNSName) {
        let (new, pointer) = places.shorten(name, at: bytes.count)
        labels(new)
        if let pointer { number16(0xC000 | pointer) } else { bytes.append(0) }
    }

    private mutating func labels(_ labels: ArraySlice<[UInt8]>) {
        for label in labels {
            bytes.append(UInt8(truncatingIfNeeded: label.count))
            bytes += label
        }
    }

    /// Octets after their number in 16 bits.
    mutating func counted16(_ more: [UInt8]) throws(DNSFormatError) {
        number16(try Self.count(more.count, "octets of data"))
        bytes += more
    }

    /// Writes the length in 16 bits, then the data of `write`.
    mutating func counted16(
        _ write: (inout DNSWriter) throws(DNSFormatError) -> Void
    ) throws(DNSFormatError) {
        let start = bytes.count
        number16(0)
        try write(&self)
        let length = try Self.count(bytes.count - start - 2, "octets of data")
        bytes.replaceSubrange(start..<(start + 2), with: [UInt8(length >> 8), UInt8(truncatingIfNeeded: length)])
    }

    /// A count as it is written.
    static func count(_ count: Int, _ what: String) throws(DNSFormatError) -> UInt16 {
        guard let number = UInt16(exactly: count) else { throw DNSFormatError("\(count) \(what) are too many") }
        return number
    }

    mutating func record(_ record: DNSRecord) throws(DNSFormatError) {
        // A signature is taken off before the rest is verified, so its names stay whole.
        if record.type == .tsig { name(record.name) } else { shortenedName(record.name) }
        number16(record.type.number)
        number16(record.recordClass.number)
        number32(record.ttl)
        try counted16 { writer throws(DNSFormatError) in try writer.recordData(record.data) }
    }

    private mutating func recordData(_ data: DNSRecordData) throws(DNSFormatError) {
        switch data {
        case .address(let address): octets(address.octets)
        case .nameServer(let target), .alias(let target): shortenedName(target)
        case .startOfAuthority(let authority):
            shortenedName(authority.primary)
            shortenedName(authority.mailbox)
            for number in [authority.serial] + authority.timers { number32(number) }
        case .text(let strings):
            for string in strings {
                guard let length = UInt8(exactly: string.count) else {
                    throw DNSFormatError("a text of \(string.count) octets is too long: 255 is the most")
                }
                octets([length] + string)
            }
        case .signature(let signature): try tsig(signature)
        case .opaque(let bytes): octets(bytes)
        }
    }

    private mutating func tsig(_ signature: TSIGRecord) throws(DNSFormatError) {
        name(signature.algorithm)
        number48(signature.timeSigned)
        number16(signature.fudge)
        try counted16(signature.code)
        number16(signature.originalID)
        number16(signature.error.number)
        try counted16(signature.other)
    }
}

/// The places of names in a DNS message, so that none has to be written twice (RFC 1035, 4.1.4).
private struct DNSNamePlaces: Sendable {
    /// Of each name, and of each end of one.
    private var places: [ArraySlice<[UInt8]>: UInt16] = [:]
    /// A pointer has 14 bits.
    private static let last = 0x3FFF

    /// The shortest form of a name at a place of the message; remembers its place.
    ///
    /// - Returns: the labels to write, and the place of the rest; `nil` if no part of the name is in the message, or no rest is left.
    mutating func shorten(_ name: DNSName, at position: Int) -> (labels: ArraySlice<[UInt8]>, pointer: UInt16?) {
        var (rest, position) = (name.labels[...], position)
        while let first = rest.first {
            if let pointer = places[rest] { return (name.labels[..<rest.startIndex], pointer) }
            if position <= Self.last { places[rest] = UInt16(position) }
            position += 1 + first.count
            rest.removeFirst()
        }
        return (name.labels[...], nil)
    }
}

extension DNSMessage {
    /// The message as it is sent, without its length.
    ///
    /// - Throws: ``DNSFormatError`` when it is longer than a message may be.
    package func encoded() throws(DNSFormatError) -> [UInt8] {
        var writer = DNSWriter()
        writer.number16(id)
        writer.number16(flags)
        writer.number16(try DNSWriter.count(questions.count, "questions"))
        for section in [answers, authorities, additionals] {
            writer.number16(try DNSWriter.count(section.count, "records"))
        }
        for question in questions {
            writer.shortenedName(question.name)
            writer.number16(question.type.number)
            writer.number16(question.questionClass.number)
        }
        for record in answers + authorities + additionals { try writer.record(record) }
        guard writer.bytes.count <= Self.maxSize else {
            throw DNSFormatError("a message of \(writer.bytes.count) octets is too long: \(Self.maxSize) is the most")
        }
        return writer.bytes
    }

    private var flags: UInt16 {
        (isResponse ? 0x8000 : 0) | UInt16(opcode.number) << 11 | (isAuthoritative ? 0x0400 : 0)
            | (isTruncated ? 0x0200 : 0) | (recursionDesired ? 0x0100 : 0) | responseCode.number & 0xF
    }
}
