import Cryptography
import Domain

/// A key shared with a DNS server (RFC 8945).
package struct TSIGKey: Sendable {
    package let name: DNSName
    package let algorithm: TSIGAlgorithm
    package let secret: Secret

    package init(name: DNSName, algorithm: TSIGAlgorithm, secret: Secret) {
        self.name = name
        self.algorithm = algorithm
        self.secret = secret
    }

    /// How far the two clocks may be apart, in seconds (RFC 8945, 10: the recommended value).
    package static let fudge: UInt16 = 300
}

/// The algorithms that a key may have (RFC 8945, 6).
package enum TSIGAlgorithm: String, Hashable, Sendable, CaseIterable {
    case sha1 = "hmac-sha1"
    case sha256 = "hmac-sha256"
    case sha384 = "hmac-sha384"
    case sha512 = "hmac-sha512"

    /// The algorithm as it is named in a record.
    var name: DNSName { DNSName(labels: [Array(rawValue.utf8)]) ?? .root }

    var hash: HMAC.Algorithm {
        switch self {
        case .sha1: .sha1
        case .sha256: .sha256
        case .sha384: .sha384
        case .sha512: .sha512
        }
    }
}

/// The data of a TSIG record (RFC 8945, 4.2).
package struct TSIGRecord: Hashable, Sendable {
    package var algorithm: DNSName
    /// Seconds since 1970, 48 bits.
    package var timeSigned: UInt64
    /// Seconds by which the receiver's clock may be off.
    package var fudge: UInt16
    package var code: [UInt8]
    package var originalID: UInt16
    package var error: DNSResponseCode
    /// With BADTIME: the server's time.
    package var other: [UInt8]

    package init(
        algorithm: DNSName,
        timeSigned: UInt64,
        fudge: UInt16,
        code: [UInt8],
        originalID: UInt16,
        error: DNSResponseCode,
        other: [UInt8]
    ) {
        self.algorithm = algorithm
        self.timeSigned = timeSigned
        self.fudge = fudge
        self.code = code
        self.originalID = originalID
        self.error = error
        self.other = other
    }
}

extension TSIGKey {
    /// A message with its signature.
    package struct Signed: Hashable, Sendable {
        package let bytes: [UInt8]
        /// The signature's code: the answer's signature covers it, so that an answer belongs to one request only.
        package let code: [UInt8]
    }

    /// Signs a request (RFC 8945, 5.1).
    ///
    /// - Parameters:
    ///   - message: a request without signature.
    ///   - seconds: now, in seconds since 1970.
    /// - Returns: the octets to send, and the code in them.
    /// - Throws: ``DNSFormatError`` for a message that is too long, or an error of the system's libcrypto.
    package func sign(_ message: DNSMessage, at seconds: UInt64) throws -> Signed {
        var record = TSIGRecord(
            algorithm: algorithm.name,
            timeSigned: seconds,
            fudge: Self.fudge,
            code: [],
            originalID: message.id,
            error: .noError,
            other: []
        )
        record.code = try code(of: try message.encoded(), record, answering: nil)
        var signed = message
        signed.additionals.append(
            DNSRecord(name: name, type: .tsig, recordClass: .any, ttl: 0, data: .signature(record))
        )
        return Signed(bytes: try signed.encoded(), code: record.code)
    }

    /// The code of a message without its signature (RFC 8945, 4.3).
    func code(of message: [UInt8], _ record: TSIGRecord, answering request: [UInt8]?) throws -> [UInt8] {
        var input = DNSWriter()
        if let request { try input.counted16(request) }
        input.octets(message)
        input.name(name)
        input.number16(DNSClassCode.any.number)
        input.number32(0)
        input.name(record.algorithm)
        input.number48(record.timeSigned)
        input.number16(record.fudge)
        input.number16(record.error.number)
        try input.counted16(record.other)
        return try HMAC.code(of: input.bytes, key: secret, using: algorithm.hash)
    }
}

/// The result of checking the signature of an answer.
package enum TSIGVerdict: Hashable, Sendable {
    /// The server knows the key, and the answer is to this request.
    case valid(TSIGRecord)
    /// There is no signature, or one without a code: servers answer so when they do not accept the request's (RFC 8945, 5.2).
    case unsigned(TSIGRecord?)
    /// There is one, and it is wrong.
    case invalid(String)
}

extension TSIGKey {
    /// Verifies an answer (RFC 8945, 5.3).
    ///
    /// - Parameters:
    ///   - bytes: the answer as it was received.
    ///   - request: the code of the request's signature; `nil` verifies a request itself.
    ///   - seconds: now, in seconds since 1970.
    /// - Returns: the verdict on the signature.
    /// - Throws: ``DNSFormatError`` for invalid data, or an error of the system's libcrypto.
    package func verify(_ bytes: [UInt8], answering request: [UInt8]?, at seconds: UInt64) throws -> TSIGVerdict {
        let (message, lastRecord) = try DNSMessage.decode(bytes)
        let records = message.answers + message.authorities + message.additionals
        guard records.contains(where: { $0.type == .tsig }) else { return .unsigned(nil) }
        guard let last = message.additionals.last, case .signature(let record) = last.data,
            records.filter({ $0.type == .tsig }).count == 1
        else { return .invalid("the signature is not the last record") }
        guard last.recordClass == .any, last.ttl == 0 else { return .invalid("the signature has a class or a TTL") }
        guard !record.code.isEmpty else { return .unsigned(record) }
        guard last.name == name, record.algorithm == algorithm.name else {
            return .invalid("it is signed with another key, \(last.name) \(record.algorithm)")
        }
        let expected = try code(
            of: Self.withoutSignature(bytes, lastRecord, record.originalID, message.additionals.count),
            record,
            answering: request
        )
        guard areEqualInConstantTime(record.code, expected) else { return .invalid("its signature does not match") }
        // An answer to a request with a wrong time carries that same time; the server's own is in `other`.
        let distance = max(record.timeSigned, seconds) - min(record.timeSigned, seconds)
        guard record.error == .badTime || distance <= UInt64(record.fudge) else {
            return .invalid("it was signed \(distance) s away from this clock")
        }
        return .valid(record)
    }

    /// The octets before the signature, with the first id and the number of additional records as they were signed.
    private static func withoutSignature(_ bytes: [UInt8], _ end: Int, _ id: UInt16, _ additionals: Int) -> [UInt8] {
        var header = DNSWriter()
        header.number16(id)
        header.octets(bytes[2..<10])
        header.number16(UInt16(truncatingIfNeeded: additionals - 1))
        return header.bytes + bytes[12..<end]
    }
}

extension TSIGRecord {
    /// The server's time in seconds since 1970: with BADTIME what it adds, else when it signed.
    package var serverTime: UInt64? {
        guard error == .badTime else { return timeSigned }
        var reader = DNSReader(other)
        return other.count == 6 ? try? reader.number48() : nil
    }
}
