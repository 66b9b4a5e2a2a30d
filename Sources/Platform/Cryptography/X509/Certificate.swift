import COpenSSL
import Domain
import Glibc

/// What a certificate says (X.509, RFC 5280), as plain values.
package struct Certificate: Hashable, Sendable {
    package let serial: CertificateSerial
    /// The subject as RFC 2253 writes it, for example `CN=agent a1`.
    package let subject: String
    /// The subject of the CA that issued it.
    package let issuer: String
    package let names: AlternativeNames
    package let validity: Validity
    /// Whether it may issue certificates itself.
    package let isAuthority: Bool
    /// The digest of the whole certificate in DER form: no two certificates share one.
    package let fingerprint: SHA256
    /// Set where its chain is known, and is that of a ``Renewal``.
    package var renews: Original?

    /// The identities in it; ours have exactly one.
    package var uris: [String] { names.uris }
    package var notAfter: Timestamp { validity.notAfter }

    /// Reads the first certificate of a PEM text.
    ///
    /// - Throws: ``CryptographyError`` when there is none or it is damaged.
    package init(pem: String) throws(CryptographyError) {
        guard let first = try Certificate.all(pem: Array(pem.utf8)).first else {
            throw CryptographyError(.malformed, "no certificate in PEM form")
        }
        self = first
    }

    /// Reads all certificates of a PEM text, in order; none is an empty list.
    ///
    /// - Throws: ``CryptographyError`` when one is damaged.
    package static func all(pem: [UInt8]) throws(CryptographyError) -> [Certificate] {
        var certificates: [Certificate] = []
        try PEM.readAll(pem, "a certificate", with: { PEM_read_bio_X509($0, nil, nil, nil) }) {
            certificate throws(CryptographyError) in
            defer { X509_free(certificate) }
            certificates.append(try Certificate(certificate))
        }
        return certificates
    }

    /// Reads an `X509` of libcrypto, which stays the caller's.
    ///
    /// - Throws: ``CryptographyError`` when its times or its encoding are damaged.
    package init(_ certificate: OpaquePointer) throws(CryptographyError) {
        guard let notBefore = Timestamp(X509_get0_notBefore(certificate)),
            let notAfter = Timestamp(X509_get0_notAfter(certificate)),
            let number = X509_get0_serialNumber(certificate)
        else { throw .malformed("a certificate without serial or times") }
        var digest = [UInt8](repeating: 0, count: SHA256.count)
        guard X509_digest(certificate, EVP_sha256(), &digest, nil) == 1, let fingerprint = SHA256(bytes: digest) else {
            throw .library("cannot digest a certificate")
        }
        serial = CertificateSerial(number)
        subject = try DistinguishedName.text(of: X509_get_subject_name(certificate))
        issuer = try DistinguishedName.text(of: X509_get_issuer_name(certificate))
        names = AlternativeNames(of: certificate)
        validity = Validity(notBefore: notBefore, notAfter: notAfter)
        isAuthority = X509_check_ca(certificate) == 1
        self.fingerprint = fingerprint
    }
}

/// The number by which a CA knows one of its certificates, and by which it revokes it.
package struct CertificateSerial: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The number, big end first, without leading zeros.
    let bytes: [UInt8]

    init(bytes: some Sequence<UInt8>) { self.bytes = Array(bytes.drop { $0 == 0 }) }

    /// A new random number of 128 bits.
    ///
    /// - Throws: ``CryptographyError`` when the system has no randomness.
    package static func random() throws(CryptographyError) -> CertificateSerial {
        LibCrypto.start()
        var bytes = [UInt8](repeating: 0, count: 16)
        guard RAND_bytes(&bytes, Int32(bytes.count)) == 1 else { throw .library("no random numbers") }
        return CertificateSerial(bytes: bytes)
    }

    /// Reads 1 to 40 hexadecimal digits of either case, with or without colons; `nil` for anything else.
    package init?(hex: some StringProtocol) {
        let digits = String(hex.filter { $0 != ":" })
        let even = digits.count.isMultiple(of: 2) ? digits : "0" + digits
        guard (1...40).contains(digits.count), let bytes = Hex.decode(even) else { return nil }
        self.init(bytes: bytes)
    }

    init(_ number: UnsafePointer<ASN1_INTEGER>) {
        let count = Int(ASN1_STRING_length(number))
        self.init(bytes: UnsafeBufferPointer(start: ASN1_STRING_get0_data(number), count: count))
    }

    /// Writes the number into an ASN.1 integer.
    func write(to number: UnsafeMutablePointer<ASN1_INTEGER>) -> Bool {
        guard let big = BN_bin2bn(bytes, Int32(bytes.count), nil) else { return false }
        defer { BN_free(big) }
        return BN_to_ASN1_INTEGER(big, number) != nil
    }

    /// Hexadecimal digits in upper case, two for each byte, as `openssl x509 -serial` prints them.
    package var hex: String { bytes.isEmpty ? "00" : Hex.encode(bytes).uppercased() }
    package var description: String { hex }

    package static func < (left: CertificateSerial, right: CertificateSerial) -> Bool {
        (left.bytes.count, left.hex) < (right.bytes.count, right.hex)
    }
}

/// The time in which a certificate is valid, both ends included; whole seconds.
package struct Validity: Hashable, Sendable {
    package let notBefore: Timestamp
    package let notAfter: Timestamp

    package init(notBefore: Timestamp, notAfter: Timestamp) {
        self.notBefore = notBefore
        self.notAfter = notAfter
    }

    /// Both ends as seconds since 1970.
    package init(notBefore: Int64, notAfter: Int64) {
        self.init(notBefore: Timestamp(seconds: notBefore), notAfter: Timestamp(seconds: notAfter))
    }

    package func contains(_ time: Timestamp) -> Bool { notBefore <= time && time <= notAfter }
}

extension Timestamp {
    init(seconds: Int64) { self.init(milliseconds: seconds * 1000) }

    /// Whole seconds since 1970, rounded down.
    private var seconds: Int { Int((Double(milliseconds) / 1000).rounded(.down)) }

    /// Reads a time of a certificate or a list; `nil` when there is none or it is damaged.
    init?(_ time: UnsafePointer<ASN1_TIME>?) {
        var fields = tm()
        guard let time, ASN1_TIME_to_tm(time, &fields) == 1 else { return nil }
        self.init(seconds: Int64(timegm(&fields)))
    }

    /// Passes the time to libcrypto, which copies it; `false` when it cannot be written.
    func withASN1(_ body: (UnsafeMutablePointer<ASN1_TIME>) -> Int32) -> Bool {
        guard let time = ASN1_TIME_set(nil, seconds) else { return false }
        defer { ASN1_STRING_free(time) }
        return body(time) == 1
    }
}
