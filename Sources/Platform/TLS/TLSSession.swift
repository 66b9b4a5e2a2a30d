import COpenSSL
import Cryptography
import Domain
import Glibc
import NIOCore

/// The TLS of one connection between two buffers, independent of network and time.
///
/// It belongs to one event loop.
final class TLSSession {
    /// How reading ended.
    enum ReadEnd: Equatable {
        /// Everything available was read.
        case wantsMore
        /// The peer sent close_notify: nothing more will come.
        case closed
        case failed(TLSError)
    }

    let context: TLSContext
    private let expectedName: ServerName?
    let wire = Wire()
    /// Why the peer's certificate was refused.
    private var refusal: String?
    /// That certificate, if it helps operators to find the fix.
    private var refused: RefusedCertificate?
    /// Problems that the verification accepted although they should be fixed.
    private var warnings: [TLSWarning] = []
    /// The certificate that the peer's renews.
    private var original: Certificate?
    let ssl: OpaquePointer

    /// Prepares a connection; nothing is sent before ``handshake()``.
    ///
    /// - Throws: ``TLSError`` with the code `configuration` when the context does not suit the role.
    init(context: TLSContext, role: TLSRole) throws(TLSError) {
        self.context = context
        switch role {
        case .server: expectedName = nil
        case .client(let name): expectedName = name
        }
        try context.checkFits(role)
        guard let ssl = SSL_new(context.pointer) else { throw .takeFromQueue(refusal: nil) }
        self.ssl = ssl
        guard let bio = wire.makeBIO() else { throw .takeFromQueue(refusal: nil) }
        SSL_set_bio(ssl, bio, bio)
        // Index 0 is the application's own (`SSL_set_app_data`).
        SSL_set_ex_data(ssl, 0, Unmanaged.passUnretained(self).toOpaque())
        try take(role)
    }

    deinit { SSL_free(ssl) }

    private func take(_ role: TLSRole) throws(TLSError) {
        switch role {
        case .server: SSL_set_accept_state(ssl)
        case .client: SSL_set_connect_state(ssl)
        }
        let isTaken: Bool
        switch expectedName {
        case .host(let name):
            SSL_set_hostflags(ssl, UInt32(X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS))
            isTaken = SSL_set1_host(ssl, name) == 1 && holdfast_SSL_set_tlsext_host_name(ssl, name) == 1
        case .address(let address):
            isTaken = X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), address) == 1
        case nil:
            isTaken = true
        }
        guard isTaken else { throw .takeFromQueue(refusal: nil) }
    }

    /// Continues the handshake as far as the received bytes allow; `true` when it is finished.
    func handshake() throws(TLSError) -> Bool {
        ERR_clear_error()
        let result = SSL_do_handshake(ssl)
        if result == 1 { return true }
        guard SSL_get_error(ssl, result) == SSL_ERROR_WANT_READ else {
            var error = TLSError.takeFromQueue(refusal: refusal)
            if error.code == .peerRefused { error.refused = refused }
            throw error
        }
        return false
    }

    /// Appends everything that can be decrypted.
    func read(into plaintext: inout ByteBuffer) -> ReadEnd {
        while true {
            ERR_clear_error()
            var result: Int32 = 0
            plaintext.writeWithUnsafeMutableBytes(minimumWritableBytes: 512) { space in
                result = SSL_read(ssl, space.baseAddress, Int32(clamping: space.count))
                return max(0, Int(result))
            }
            if result > 0 {
                // Another call would only find that there is no more.
                guard wire.inbound.readableBytes > 0 || SSL_has_pending(ssl) == 1 else { return .wantsMore }
                continue
            }
            switch SSL_get_error(ssl, result) {
            case SSL_ERROR_WANT_READ: return .wantsMore
            case SSL_ERROR_ZERO_RETURN: return .closed
            default: return .failed(.takeFromQueue(refusal: refusal))
            }
        }
    }

    /// Encrypts all of the bytes into the wire.
    func write(_ plaintext: ByteBuffer) throws(TLSError) {
        var rest = plaintext
        while rest.readableBytes > 0 {
            ERR_clear_error()
            let result = rest.readWithUnsafeReadableBytes { bytes in
                let result = SSL_write(ssl, bytes.baseAddress, Int32(clamping: bytes.count))
                return (max(0, Int(result)), result)
            }
            // The buffer takes everything, and renegotiation is off, so a write never has to wait.
            guard result > 0 else { throw .takeFromQueue(refusal: refusal) }
        }
    }

    /// Writes close_notify into the buffer.
    func sendCloseNotify() {
        ERR_clear_error()
        SSL_shutdown(ssl)
        ERR_clear_error()
    }

    /// The first four bytes of the server's random value are its time, as they were in every version before TLS 1.3
    /// (RFC 5246, 7.4.1.2).
    private var serverTime: Timestamp {
        var bytes = [UInt8](repeating: 0, count: 4)
        SSL_get_server_random(ssl, &bytes, bytes.count)
        return Timestamp(milliseconds: bytes.reduce(0) { $0 << 8 | Int64($1) } * 1000)
    }

    /// The result of the handshake.
    func completed() throws(TLSError) -> TLSHandshakeCompleted {
        guard let pointer = SSL_get0_peer_certificate(ssl) else {
            throw TLSError(.peerRefused, "the peer shows no certificate")
        }
        do {
            var peer = try Certificate(pointer)
            peer.renews = original?.original
            return TLSHandshakeCompleted(
                peer: peer,
                version: String(cString: SSL_get_version(ssl)),
                warnings: warnings,
                serverTime: serverTime
            )
        } catch {
            throw TLSError(.peerRefused, "the peer's certificate cannot be read: \(error)")
        }
    }
}

extension TLSSession {
    /// Evaluates each libssl verification error for the peer's certificate, and records it as a message.
    static let verification: SSL_verify_cb = { isFine, store in
        // The last call accepts the peer's own certificate.
        guard isFine != 1 || X509_STORE_CTX_get_error_depth(store) == 0 else { return 1 }
        let ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx())
        guard let store, let ssl, let data = SSL_get_ex_data(OpaquePointer(ssl), 0) else { return 0 }
        let session = Unmanaged<TLSSession>.fromOpaque(data).takeUnretainedValue()
        let verdict: Int32 =
            if isFine == 1 { session.judgeRenewal(store) } else if TLSSession.isIssuerBelowOldRoot(store) {
                X509_V_OK
            } else {
                session.judge(X509_STORE_CTX_get_error(store), X509_STORE_CTX_get_current_cert(store))
            }
        if verdict != X509_V_OK { session.noteRefused(X509_STORE_CTX_get0_cert(store), verdict) }
        X509_STORE_CTX_set_error(store, verdict)
        return verdict == X509_V_OK ? 1 : 0
    }

    /// Applies the rules of ``Renewal`` to a certificate that libssl has accepted.
    private func judgeRenewal(_ store: OpaquePointer) -> Int32 {
        do throws(CryptographyError) {
            original = try Renewal.verify(
                path: Self.elements(of: X509_STORE_CTX_get0_chain(store)),
                presented: Self.elements(of: X509_STORE_CTX_get0_untrusted(store))
            )
        } catch {
            refusal = "the peer's certificate is refused: \(error.message)"
            return X509_V_ERR_CERT_REJECTED
        }
        guard let original, context.isRevoked(original) else { return X509_V_OK }
        refusal = reason(against: original, X509_V_ERR_CERT_REVOKED)
        return X509_V_ERR_CERT_REVOKED
    }

    /// Roots of earlier releases allow no intermediate CA. An issuer that such a root has signed is exempt, so that turning renewal
    /// on needs no new root on every host. RFC 5280 (section 6.1) does not require a trust anchor's constraints to be applied.
    private static func isIssuerBelowOldRoot(_ store: OpaquePointer) -> Bool {
        let path: [OpaquePointer] = elements(of: X509_STORE_CTX_get0_chain(store))
        return X509_STORE_CTX_get_error(store) == X509_V_ERR_PATH_LENGTH_EXCEEDED && path.count == 3
            && Renewal.isIssuer(path[1])
    }

    private static func elements(of stack: OpaquePointer?) -> [OpaquePointer] {
        (0..<max(0, OPENSSL_sk_num(stack))).compactMap { OpaquePointer(OPENSSL_sk_value(stack, $0)) }
    }

    /// The result for libssl, which it also sends to the peer: its own error code, or none.
    private func judge(_ problem: Int32, _ pointer: OpaquePointer?) -> Int32 {
        guard let pointer, let certificate = try? Certificate(pointer) else {
            refusal = "the peer's certificate is refused: \(Self.text(of: problem))"
            return problem
        }
        // A list that libssl rejects, for example after a CA got a new key, still says what is revoked.
        let error = context.isRevoked(certificate) ? X509_V_ERR_CERT_REVOKED : problem
        guard let warning = warning(about: certificate, error) else {
            refusal = reason(against: certificate, error)
            return error
        }
        if !warnings.contains(warning) { warnings.append(warning) }
        return X509_V_OK
    }

    /// Records whose certificate was refused. libssl has checked its signature before its validity period, and a
    /// revoked one is in our own lists.
    private func noteRefused(_ pointer: OpaquePointer?, _ error: Int32) {
        guard let pointer, let certificate = try? Certificate(pointer) else { return }
        let validity = certificate.validity
        let fault: CertificateFault? =
            switch error {
            case X509_V_ERR_CERT_HAS_EXPIRED: .expired(validity.notAfter)
            case X509_V_ERR_CERT_NOT_YET_VALID: .notValidBefore(validity.notBefore)
            case X509_V_ERR_CERT_REVOKED: .revoked
            case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
                X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT,
                X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE, X509_V_ERR_CERT_SIGNATURE_FAILURE:
                .foreign
            default: nil
            }
        refused = fault.map { RefusedCertificate(uris: certificate.uris, fault: $0) }
    }

    /// An overdue, early or missing list must not cut off a whole cluster. What it revokes stays refused.
    private func warning(about certificate: Certificate, _ error: Int32) -> TLSWarning? {
        let list = context.revocationLists.first { $0.issuer == certificate.issuer }
        let file = context.configuration.revocationListFile ?? ""
        switch error {
        case X509_V_ERR_CRL_HAS_EXPIRED:
            return (list?.nextUpdate).map {
                .revocationListOverdue(file: file, issuer: certificate.issuer, since: $0)
            }
        case X509_V_ERR_CRL_NOT_YET_VALID:
            return (list?.thisUpdate).map { .revocationListEarly(file: file, issuer: certificate.issuer, until: $0) }
        case X509_V_ERR_UNABLE_TO_GET_CRL:
            return .noRevocationList(file: file, issuer: certificate.issuer)
        default:
            return nil
        }
    }

    private func reason(against certificate: Certificate, _ error: Int32) -> String {
        let name = certificate.uris.first ?? certificate.subject
        let who = "certificate of \(name) (serial \(certificate.serial))"
        return switch error {
        case X509_V_ERR_CERT_HAS_EXPIRED:
            "\(who) expired on \(certificate.notAfter)"
        case X509_V_ERR_CERT_NOT_YET_VALID:
            "\(who) is not valid before \(certificate.validity.notBefore): check the clocks"
        case X509_V_ERR_CERT_REVOKED:
            "\(who) is revoked by \(context.configuration.revocationListFile ?? "a revocation list")"
        case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
            X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT,
            X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE, X509_V_ERR_CERT_SIGNATURE_FAILURE:
            "\(who) was issued by \(certificate.issuer), which \(context.trustText) does not know"
        case X509_V_ERR_HOSTNAME_MISMATCH, X509_V_ERR_IP_ADDRESS_MISMATCH:
            "\(who) is for \(Self.list(certificate.names)), not for \(expectedName?.description ?? "us")"
        case X509_V_ERR_INVALID_PURPOSE:
            "\(who) is not issued for this side of a connection"
        default:
            "\(who) is refused: \(Self.text(of: error))"
        }
    }

    private static func list(_ names: AlternativeNames) -> String {
        let all = names.dnsNames + names.addresses
        // The certificate of a large site may contain hundreds.
        let shown = all.prefix(5).joined(separator: ", ")
        return all.isEmpty ? "no host" : all.count > 5 ? "\(shown) and \(all.count - 5) more" : shown
    }

    private static func text(of error: Int32) -> String { String(cString: X509_verify_cert_error_string(Int(error))) }
}

/// The name that a server's certificate must contain.
package enum ServerName: Hashable, Sendable, CustomStringConvertible {
    /// A host name. It also tells the server which of its certificates is wanted (SNI, RFC 6066).
    case host(String)
    /// An IP address, without brackets.
    case address(String)

    /// Distinguishes addresses from host names, and removes a trailing dot and brackets. `nil` if it is neither.
    package init?(_ text: String) {
        let bare = text.hasPrefix("[") && text.hasSuffix("]") ? String(text.dropFirst().dropLast()) : text
        var bytes = [UInt8](repeating: 0, count: 16)
        if inet_pton(AF_INET, bare, &bytes) == 1 || inet_pton(AF_INET6, bare, &bytes) == 1 {
            self = .address(bare)
            return
        }
        let host = text.hasSuffix(".") ? String(text.dropLast()) : text
        // The longest name in the DNS (RFC 1035). libssl would end the name at a NUL.
        guard (1...253).contains(host.utf8.count), host.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            return nil
        }
        self = .host(host)
    }

    package var description: String {
        switch self {
        case .host(let name): name
        case .address(let address): address
        }
    }
}
