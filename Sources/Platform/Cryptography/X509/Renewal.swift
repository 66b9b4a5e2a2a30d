import COpenSSL
import Domain

/// Certificate renewal without the root key.
///
/// The *original* is the certificate that the root issued and an operator installed. Its holder generates a new key, and signs that
/// with the original's key: the *endorsement*. An *issuer*, an intermediate CA on the controllers, then certifies the new key under
/// the original's names. The holder presents four certificates: the renewed one, the issuer, the original and the endorsement.
///
/// Peers accept an issuer's signature only together with the last two. So an issuer's key cannot create or take over an identity,
/// and revoking the original revokes all its renewals. Other TLS implementations see an ordinary chain, and ignore the rest (RFC 8446,
/// section 4.4.2).
package enum Renewal {
    /// The URI that marks an intermediate CA as an issuer.
    package static let issuerURI: String = "urn:holdfast:renewal-issuer"
    private static let chainLength: Int = 4

    /// The request to certify `key`: the original and the endorsement, in PEM form.
    ///
    /// - Parameters:
    ///   - key: the key of the renewed certificate.
    ///   - pem: the original, or a renewed chain that contains it.
    ///   - originalKey: the original's key.
    /// - Returns: text that holds no secret.
    /// - Throws: ``CryptographyError`` when there is no certificate, or the key is not its key.
    package static func request(for key: PrivateKey, renewing pem: [UInt8], originalKey: PrivateKey)
        throws(CryptographyError) -> String
    {
        let isRenewed: Bool = original(in: try Certificate.all(pem: pem)) != nil
        return try withCertificates(in: pem) { chain throws(CryptographyError) in
            guard let original = isRenewed ? chain[2] : chain.first,
                X509_check_private_key(original, originalKey.pointer) == 1
            else {
                throw .malformed("the installed key does not belong to the installed certificate")
            }
            let endorsement = try CertificateDraft(
                subject: "key endorsement",
                validity: try Certificate(original).validity,
                publicKey: key.pointer
            )
            try endorsement.sign(issuer: original, key: originalKey)
            return try text(of: [original, endorsement.pointer])
        }
    }

    /// The original in a chain that has the form of a renewed one. No signature is checked.
    package static func original(in chain: [Certificate]) -> Certificate? {
        chain.count == chainLength && !chain[2].isAuthority && chain[2].names == chain[0].names ? chain[2] : nil
    }

    /// Applies the rules for issuers to a peer's certificate.
    ///
    /// - Parameters:
    ///   - path: the `X509`s from the peer's certificate to the root, which libssl has verified.
    ///   - presented: the `X509`s that the peer sent.
    /// - Returns: the original; `nil` if no issuer is involved.
    /// - Throws: ``CryptographyError`` when an issuer has signed anything but a renewal of an agent or a controller.
    package static func verify(path: [OpaquePointer], presented: [OpaquePointer]) throws(CryptographyError)
        -> Certificate?
    {
        // The one nearest to the root counts: an issuer could sign another issuer of the same name.
        guard path.count > 2, let depth = path.lastIndex(where: isIssuer) else { return nil }
        defer { ERR_clear_error() }
        guard depth == 1, presented.count == chainLength else {
            throw CryptographyError(.mismatch, "the renewal issuer signed it, but it is not a renewal")
        }
        let original = try Certificate(presented[2])
        guard X509_verify(presented[2], X509_get0_pubkey(path[2])) == 1,
            original.names == AlternativeNames(of: path[0]),
            X509_verify(presented[3], X509_get0_pubkey(presented[2])) == 1,
            EVP_PKEY_eq(X509_get0_pubkey(presented[3]), X509_get0_pubkey(path[0])) == 1
        else { throw CryptographyError(.mismatch, "it does not match the certificate that it claims to renew") }
        guard original.uris.count == 1, original.uris.allSatisfy(isRenewable) else {
            throw CryptographyError(.mismatch, "only certificates of agents and controllers can be renewed")
        }
        return original
    }

    /// Whether the `X509` is marked as an issuer.
    package static func isIssuer(_ certificate: OpaquePointer) -> Bool {
        AlternativeNames(of: certificate).uris.contains(issuerURI)
    }

    private static func isRenewable(_ uri: String) -> Bool {
        let cluster: Substring = uri.split(separator: "/").dropFirst().first ?? ""
        return switch PeerIdentity(uri: uri, cluster: String(cluster)) {
        case .agent, .controller: true
        case .operator, nil: false
        }
    }

    fileprivate static func withCertificates(
        in pem: [UInt8],
        _ body: ([OpaquePointer]) throws(CryptographyError) -> String
    ) throws(CryptographyError) -> String {
        var certificates: [OpaquePointer] = []
        defer { certificates.forEach(X509_free) }
        try PEM.readAll(pem, "a certificate", with: { PEM_read_bio_X509($0, nil, nil, nil) }) {
            certificates.append($0)
        }
        return try body(certificates)
    }

    fileprivate static func text(of certificates: [OpaquePointer]) throws(CryptographyError) -> String {
        let bytes: [UInt8] = try PEM.write("a certificate") { memory in
            certificates.allSatisfy { PEM_write_bio_X509(memory, $0) == 1 } ? 1 : 0
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension CertificateAuthority {
    /// Whether every TLS implementation accepts an intermediate CA below this one. Roots of earlier releases forbid it.
    package var allowsIntermediates: Bool { X509_get_pathlen(pointer) != 0 }

    /// Issues an intermediate CA with a new key. It is valid as long as this CA, so it never expires first.
    ///
    /// - Throws: ``CryptographyError`` when libcrypto refuses.
    package func issueIntermediate(name: String, uris: [String]) throws(CryptographyError) -> IssuedCertificate {
        let key: PrivateKey = try PrivateKey.generate()
        let draft = try CertificateDraft(
            subject: name,
            validity: certificate.validity,
            publicKey: key.pointer
        )
        try draft.addExtension(NID_subject_key_identifier, "hash", issuer: pointer)
        try draft.addExtension(NID_authority_key_identifier, "keyid:always", issuer: pointer)
        try draft.addExtension(NID_basic_constraints, "critical,CA:TRUE,pathlen:0", issuer: pointer)
        try draft.addExtension(NID_key_usage, "critical,keyCertSign", issuer: pointer)
        try AlternativeNames(uris: uris).add(to: draft.pointer)
        try draft.sign(issuer: pointer, key: signingKey)
        return try draft.issued(with: key)
    }

    /// Answers a request from the holder of `current` with the renewed chain in PEM form.
    ///
    /// The new certificate ends one lifetime from now. It begins when the original did, so a wrong clock cannot postdate it.
    ///
    /// - Throws: ``CryptographyError`` when the request is not for that certificate, or this CA expires no later than it.
    package func renew(_ current: Certificate, request: String, at now: Timestamp) throws(CryptographyError) -> String {
        guard certificate.notAfter > max(now, current.notAfter) else {
            throw CryptographyError(.mismatch, "the CA expires on \(certificate.notAfter): rotate to a new one")
        }
        return try Renewal.withCertificates(in: Array(request.utf8)) { pair throws(CryptographyError) in
            guard pair.count == 2, try Certificate(pair[0]).fingerprint == current.original.fingerprint,
                X509_verify(pair[1], X509_get0_pubkey(pair[0])) == 1, let key = X509_get0_pubkey(pair[1])
            else {
                throw .malformed(
                    "a renewal request must hold the sender's original certificate and a key signed with it"
                )
            }
            let validity = Validity(
                notBefore: current.validity.notBefore,
                notAfter: min(now + current.original.lifetime, certificate.notAfter)
            )
            let draft = try CertificateDraft(subject: "renewal", validity: validity, publicKey: key)
            guard X509_set_subject_name(draft.pointer, X509_get_subject_name(pair[0])) == 1 else {
                throw .library("cannot name a certificate")
            }
            try sign(draft, for: current.names)
            return try Renewal.text(of: [draft.pointer, pointer] + pair)
        }
    }
}

extension Certificate {
    /// What a renewed certificate inherits from the one that the root issued.
    package struct Original: Hashable, Sendable {
        package let serial: CertificateSerial
        package let issuer: String
        let fingerprint: SHA256
        package let lifetime: Duration
    }

    /// The certificate that this one renews, or else itself.
    package var original: Original {
        renews
            ?? Original(
                serial: serial,
                issuer: issuer,
                fingerprint: fingerprint,
                lifetime: notAfter - validity.notBefore
            )
    }

    /// Renewal begins with half of the lifetime left.
    package func isDueForRenewal(at now: Timestamp) -> Bool { notAfter - now < original.lifetime / 2 }

    /// With a quarter left, a working renewal would have replaced it.
    package func isOverdueForRenewal(at now: Timestamp) -> Bool { notAfter - now < original.lifetime / 4 }
}
