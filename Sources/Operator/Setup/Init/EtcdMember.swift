import Domain

// The member of etcd on the host of each of three controllers.
extension ControllerTopology {
    /// Not etcd's default ports, which Patroni or Kubernetes may be using on the same host.
    private static let ports = (client: 7424, peer: 7425)

    /// A script for a controller's host that succeeds when all etcd members are healthy.
    var etcdHealth: String {
        HostScript.etcd.calling("members", all.map(clientURL).joined(separator: ","), "endpoint", "health")
    }

    func others(_ node: ControllerNode) -> [ControllerNode] { all.filter { $0 != node } }
    func clientURL(_ node: ControllerNode) -> String { "https://\(node.host.inURL):\(Self.ports.client)" }
    private func peerURL(_ node: ControllerNode) -> String { "https://\(node.host.inURL):\(Self.ports.peer)" }

    /// etcd.env. Members authenticate by certificate rather than by address, so neither a DNS outage nor NAT disrupts
    /// them.
    func environment(of node: ControllerNode, in cluster: String) -> String {
        """
        ETCD_NAME=\(node.id)
        ETCD_DATA_DIR=/var/lib/holdfast/etcd
        ETCD_INITIAL_CLUSTER=\(all.map { "\($0.id)=\(peerURL($0))" }.joined(separator: ","))
        ETCD_INITIAL_CLUSTER_TOKEN=holdfast-\(cluster)
        ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:\(Self.ports.client)
        ETCD_ADVERTISE_CLIENT_URLS=\(clientURL(node))
        ETCD_LISTEN_PEER_URLS=https://0.0.0.0:\(Self.ports.peer)
        ETCD_INITIAL_ADVERTISE_PEER_URLS=\(peerURL(node))
        # These two suit round trips of up to 140 ms between regions. Raise both for longer ones.
        ETCD_HEARTBEAT_INTERVAL=100
        ETCD_ELECTION_TIMEOUT=1000
        ETCD_PRE_VOTE=true
        ETCD_AUTO_COMPACTION_RETENTION=1h
        ETCD_QUOTA_BACKEND_BYTES=2147483648
        ETCD_SNAPSHOT_COUNT=10000
        ETCD_CERT_FILE=/etc/holdfast/etcd.crt
        ETCD_KEY_FILE=/etc/holdfast/etcd.key
        ETCD_TRUSTED_CA_FILE=/etc/holdfast/etcd-ca.crt
        ETCD_CLIENT_CRL_FILE=/etc/holdfast/etcd-ca.crl
        ETCD_CLIENT_CERT_AUTH=true
        ETCD_PEER_CERT_FILE=/etc/holdfast/etcd.crt
        ETCD_PEER_KEY_FILE=/etc/holdfast/etcd.key
        ETCD_PEER_TRUSTED_CA_FILE=/etc/holdfast/etcd-ca.crt
        ETCD_PEER_CRL_FILE=/etc/holdfast/etcd-ca.crl
        ETCD_PEER_CLIENT_CERT_AUTH=true
        # /usr/bin/holdfast-etcd gives this option the name that the installed etcd knows.
        ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION=true

        """
    }
}

/// The etcd.env of a member.
struct EtcdSettings {
    let text: String

    static let fileName: String = "etcd.env"
    /// A bundle carries it as PEM and writes it as DER: etcd 3.4 and 3.5 read both, later versions only DER.
    static let revocationList: String = "etcd-ca.crl"

    var name: String { self["ETCD_NAME"] }
    var clientURL: String { self["ETCD_ADVERTISE_CLIENT_URLS"] }
    var peerURL: String { self["ETCD_INITIAL_ADVERTISE_PEER_URLS"] }

    /// The client URLs of the other members, which have the same ports.
    var otherClients: String {
        let port: Substring = clientURL.split(separator: ":").last ?? ""
        return self["ETCD_INITIAL_CLUSTER"].matches(of: /([^,=]+)=([^,]+):\d+/).filter { $0.1 != name }
            .map { "\($0.2):\(port)" }.joined(separator: ",")
    }

    private subscript(key: String) -> String {
        text.split(separator: "\n").last { $0.hasPrefix("\(key)=") }.map { String($0.dropFirst(key.count + 1)) } ?? ""
    }
}
