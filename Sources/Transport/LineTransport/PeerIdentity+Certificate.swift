import Domain

extension PeerIdentity {
    /// Reads a peer's identity from the URIs of its certificate.
    ///
    /// - Throws: a refusal unless there is exactly one, of this cluster (SPIFFE X.509-SVID, section 2).
    init(uris: [String], cluster: String) throws(Refusal) {
        guard uris.count == 1, let identity = uris.first.flatMap({ PeerIdentity(uri: $0, cluster: cluster) }) else {
            let found = uris.isEmpty ? "none" : uris.joined(separator: ", ")
            throw Refusal(
                .wrongIdentity,
                "a certificate must have one URI of the form spiffe://\(cluster)/agent/REGION/ID, …/operator/NAME or "
                    + "…/controller/ID, but this one has \(found.withoutControlCharacters)"
            )
        }
        self = identity
    }
}
