import COpenSSL

/// The SHA-256 digest of some bytes (FIPS 180-4).
package struct SHA256: Hashable, Sendable, CustomStringConvertible {
    /// The number of bytes of a digest.
    package static let count = 32

    // Fetched once: a fetch for each digest would look the algorithm up in the providers again and again.
    // An EVP_MD never changes after it was fetched, so threads may share it.
    nonisolated(unsafe) private static let algorithm = {
        LibCrypto.start()
        return EVP_MD_fetch(nil, "SHA256", nil)
    }()

    /// The 32 bytes.
    package let bytes: [UInt8]

    /// Computes the digest of the bytes.
    package init(of bytes: some Sequence<UInt8>) {
        let digest = bytes.withContiguousStorageIfAvailable { Self.digest($0) }
        self.bytes = digest ?? Array(bytes).withUnsafeBufferPointer { Self.digest($0) }
    }

    /// A digest that was computed before; `nil` unless there are 32 bytes.
    package init?(bytes: some Collection<UInt8>) {
        guard bytes.count == Self.count else { return nil }
        self.bytes = Array(bytes)
    }

    /// Reads what ``hex`` writes; `nil` unless there are 64 hexadecimal digits.
    package init?(hex: some StringProtocol) {
        guard let bytes = Hex.decode(hex) else { return nil }
        self.init(bytes: bytes)
    }

    /// 64 hexadecimal digits in lower case.
    package var hex: String { Hex.encode(bytes) }
    package var description: String { hex }

    private static func digest(_ bytes: UnsafeBufferPointer<UInt8>) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: count) { buffer, written in
            let success = EVP_Digest(bytes.baseAddress, bytes.count, buffer.baseAddress, nil, algorithm, nil)
            // Without SHA-256 there is neither a journal nor TLS, so stopping is the only safe answer.
            precondition(success == 1, "libcrypto cannot compute SHA-256: fix the system's OpenSSL configuration")
            written = count
        }
    }
}

/// A checksum that some services require (RFC 1321). It provides no security.
package enum MD5 {
    /// The 16 bytes; `nil` if the system's OpenSSL does not allow it, as in FIPS mode.
    package static func digest(of bytes: [UInt8]) -> [UInt8]? {
        LibCrypto.start()
        var digest = [UInt8](repeating: 0, count: 16)
        return EVP_Digest(bytes, bytes.count, &digest, nil, EVP_md5(), nil) == 1 ? digest : nil
    }
}

/// Message authentication codes with a shared key (RFC 2104).
package enum HMAC {
    /// The hash function inside. SHA-1 is here for old TSIG keys only (RFC 8945).
    package enum Algorithm: String, Hashable, Sendable, CaseIterable {
        case sha1, sha256, sha384, sha512

        fileprivate var digest: OpaquePointer? {
            switch self {
            case .sha1: EVP_sha1()
            case .sha256: EVP_sha256()
            case .sha384: EVP_sha384()
            case .sha512: EVP_sha512()
            }
        }
    }

    /// The full code of a message, 20 to 64 bytes as the algorithm has it.
    ///
    /// - Throws: ``CryptographyError`` when the system's policy forbids the algorithm or the key.
    package static func code(
        of message: [UInt8],
        key: Secret,
        using algorithm: Algorithm
    ) throws(CryptographyError) -> [UInt8] {
        LibCrypto.start()
        var code = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
        var count: UInt32 = 0
        let bytes = key.bytes
        guard COpenSSL.HMAC(algorithm.digest, bytes, Int32(bytes.count), message, message.count, &code, &count) != nil
        else { throw .library("no HMAC with \(algorithm.rawValue)") }
        return Array(code.prefix(Int(count)))
    }

    /// Whether the full code belongs to the message, compared in constant time.
    ///
    /// - Throws: ``CryptographyError`` as ``code(of:key:using:)`` does.
    package static func isValid(
        _ code: [UInt8],
        of message: [UInt8],
        key: Secret,
        using algorithm: Algorithm
    ) throws(CryptographyError) -> Bool {
        areEqualInConstantTime(code, try self.code(of: message, key: key, using: algorithm))
    }
}
