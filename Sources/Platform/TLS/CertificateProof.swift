import Cryptography
import NIOCore

/// Verifies the holder of a certificate without a network connection: the holder completes an in-memory handshake with
/// a peer of the cluster.
package enum CertificateProof {
    /// Returns the holder's identity.
    ///
    /// - Parameters:
    ///   - holder: the certificate and the key to prove.
    ///   - judge: the side whose trust and revocation lists apply.
    /// - Returns: the verified handshake: the certificate comes from a trusted CA and is valid, and the holder has its
    ///   key.
    /// - Throws: ``TLSError`` with the reason why it is refused.
    package static func prove(_ holder: TLSContext, to judge: TLSContext) throws(TLSError) -> TLSHandshakeCompleted {
        let client = try TLSSession(context: holder, role: .client(expecting: nil))
        let server = try TLSSession(context: judge, role: .server)
        var isDone = false
        for _ in 0..<maxFlights where !isDone {
            _ = try client.handshake()
            pass(from: client, to: server)
            isDone = try server.handshake()
            pass(from: server, to: client)
        }
        guard isDone else { throw TLSError(.peerRefused, "the handshake does not finish") }
        let completed = try server.completed()
        guard !judge.isRevoked(completed.peer) else { throw TLSError(.peerRefused, "the certificate is revoked") }
        return completed
    }

    /// TLS 1.3 needs three.
    private static let maxFlights = 8

    private static func pass(from sender: TLSSession, to receiver: TLSSession) {
        while var bytes = sender.wire.takeOutbound() { receiver.wire.receive(&bytes) }
    }
}
