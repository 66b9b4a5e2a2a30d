import COpenSSL
import Domain

/// Issues the certificates of a cluster and revokes them.
///
/// What it holds inside libcrypto never changes after `init`, so it may pass between threads.
package final class CertificateAuthority: @unchecked Sendable {
    /// What the CA's own certificate says.
    package let certificate: Certificate
    let pointer: OpaquePointer
    let signingKey: PrivateKey

    /// Opens a CA.
    ///
    /// - Throws: ``CryptographyError`` when a text is damaged, the certificate is not a CA's, or the key is not its
    ///   key.
    package init(certificatePEM: String, keyPEM: Secret) throws(CryptographyError) {
        let certificate = try Certificate(pem: certificatePEM)
        guard certificate.isAuthority else {
            throw CryptographyError(.mismatch, "the certificate of \(certificate.subject) is not an authority's")
        }
        self.certificate = certificate
        signingKey = try PrivateKey(pem: keyPEM)
        let memory = try PEM.copy(Array(certificatePEM.utf8), "a certificate")
        defer { BIO_free(memory) }
        guard let pointer = PEM_read_bio_X509(memory, nil, nil, nil) else { throw .malformed("not a certificate") }
        self.pointer = pointer
        guard X509_check_private_key(pointer, signingKey.pointer) == 1 else {
            ERR_clear_error()
            throw CryptographyError(.mismatch, "the key is not the key of the authority \(certificate.subject)")
        }
    }

    deinit { X509_free(pointer) }

    /// Makes a new authority: a key and a certificate that is signed with it and allows one intermediate CA.
    ///
    /// - Throws: ``CryptographyError`` when the name cannot be one or libcrypto refuses.
    package static func create(name: String, validity: Validity) throws(CryptographyError) -> IssuedCertificate {
        let key = try PrivateKey.generate()
        let draft = try CertificateDraft(subject: name, validity: validity, publicKey: key.pointer)
        try draft.addExtension(NID_subject_key_identifier, "hash", issuer: draft.pointer)
        try draft.addExtension(NID_basic_constraints, "critical,CA:TRUE,pathlen:1", issuer: draft.pointer)
        try draft.addExtension(NID_key_usage, "critical,keyCertSign,cRLSign", issuer: draft.pointer)
        try draft.sign(issuer: draft.pointer, key: key)
        return try draft.issued(with: key)
    }

    /// Issues a certificate with a new key, for both sides of a connection.
    ///
    /// - Throws: ``CryptographyError`` when a name cannot be one, or the certificate would outlive the CA.
    package func issue(_ request: CertificateRequest) throws(CryptographyError) -> IssuedCertificate {
        guard request.validity.notAfter <= certificate.notAfter else {
            throw CryptographyError(
                .malformed,
                "\(request.name) would outlive its authority, which expires on \(certificate.notAfter): use fewer --days"
            )
        }
        let key = try PrivateKey.generate()
        let draft = try CertificateDraft(subject: request.name, validity: request.validity, publicKey: key.pointer)
        try sign(draft, for: request.names)
        return try draft.issued(with: key)
    }

    /// Completes the certificate of a peer.
    func sign(_ draft: CertificateDraft, for names: AlternativeNames) throws(CryptographyError) {
        try draft.addExtension(NID_subject_key_identifier, "hash", issuer: pointer)
        try draft.addExtension(NID_authority_key_identifier, "keyid:always", issuer: pointer)
        try draft.addExtension(NID_basic_constraints, "critical,CA:FALSE", issuer: pointer)
        try draft.addExtension(NID_key_usage, "critical,digitalSignature", issuer: pointer)
        try draft.addExtension(NID_ext_key_usage, "clientAuth,serverAuth", issuer: pointer)
        try names.add(to: draft.pointer)
        try draft.sign(issuer: pointer, key: signingKey)
    }

    /// Makes a revocation list in PEM form: it says of every certificate in `revoked` that it is not valid any more,
    /// so `revoked` holds those of the list before as well.
    ///
    /// `number` must be greater than that of the list before (RFC 5280, section 5.2.3); `nextUpdate` is when the next
    /// list is due, and a list past it warns.
    ///
    /// - Throws: ``CryptographyError`` when the list would end before it begins or libcrypto refuses.
    package func revocationList(
        revoked: [Revocation],
        number: Int64,
        thisUpdate: Timestamp,
        nextUpdate: Timestamp
    ) throws(CryptographyError) -> String {
        let draft = try RevocationListDraft(issuer: pointer, number: number)
        try draft.setTimes(thisUpdate: thisUpdate, nextUpdate: nextUpdate)
        for revocation in revoked { try draft.add(revocation) }
        return try draft.signed(with: signingKey)
    }
}

/// What a CA is asked to put into a certificate.
package struct CertificateRequest: Hashable, Sendable {
    /// The common name, for display; nothing is decided by it.
    package let name: String
    package let names: AlternativeNames
    package let validity: Validity

    package init(name: String, names: AlternativeNames, validity: Validity) {
        self.name = name
        self.names = names
        self.validity = validity
    }
}

/// A new certificate with its new key, as they go into files.
package struct IssuedCertificate: Sendable {
    package let certificatePEM: String
    /// PKCS #8, not encrypted: for a file that only its owner may read.
    package let keyPEM: Secret
    package let certificate: Certificate
}

/// A certificate that is being made and has no signature yet.
final class CertificateDraft {
    let pointer: OpaquePointer

    /// Starts a certificate, version 3, with a new random serial.
    init(subject: String, validity: Validity, publicKey: OpaquePointer) throws(CryptographyError) {
        guard validity.notBefore < validity.notAfter else {
            throw CryptographyError(.malformed, "\(subject): a certificate must end after it begins")
        }
        guard let pointer = X509_new() else { throw .library("cannot make a certificate") }
        self.pointer = pointer
        let serial = try CertificateSerial.random()
        let isFilled =
            X509_set_version(pointer, Int(X509_VERSION_3)) == 1
            && serial.write(to: X509_get_serialNumber(pointer))
            && validity.notBefore.withASN1 { X509_set1_notBefore(pointer, $0) }
            && validity.notAfter.withASN1 { X509_set1_notAfter(pointer, $0) }
            && X509_set_pubkey(pointer, publicKey) == 1
        guard isFilled else { throw .library("cannot make a certificate") }
        try DistinguishedName.add(commonName: subject, to: X509_get_subject_name(pointer))
    }

    deinit { X509_free(pointer) }

    /// Adds an extension in OpenSSL's configuration text; `text` is always ours, never from outside.
    func addExtension(_ kind: Int32, _ text: String, issuer: OpaquePointer) throws(CryptographyError) {
        var context = X509V3_CTX()
        X509V3_set_ctx(&context, issuer, pointer, nil, nil, 0)
        guard let value = X509V3_EXT_conf_nid(nil, &context, kind, text) else {
            throw .library("cannot make the extension \(text)")
        }
        defer { X509_EXTENSION_free(value) }
        guard X509_add_ext(pointer, value, -1) == 1 else { throw .library("cannot add the extension \(text)") }
    }

    /// Signs the certificate in the name of the issuer.
    func sign(issuer: OpaquePointer, key: PrivateKey) throws(CryptographyError) {
        guard X509_set_issuer_name(pointer, X509_get_subject_name(issuer)) == 1,
            X509_sign(pointer, key.pointer, EVP_sha256()) > 0
        else { throw .library("cannot sign a certificate") }
    }

    func issued(with key: PrivateKey) throws(CryptographyError) -> IssuedCertificate {
        let text = try PEM.write("a certificate") { PEM_write_bio_X509($0, pointer) }
        return IssuedCertificate(
            certificatePEM: String(decoding: text, as: UTF8.self),
            keyPEM: try key.pem(),
            certificate: try Certificate(pointer)
        )
    }
}
