import Domain

// The member of etcd on the host of each of three controllers.
extension ControllerTopology {
    /// Not etcd's default ports, which Patroni or Kubernetes may be using on the same host.
    private static let ports = (client: 7424, peer: 7425)

    /// What the controller's part of a bundle begins with: its member of etcd.
    ///
    /// - Parameters:
    ///   - node: the controller.
    ///   - cluster: the cluster's name.
    ///   - files: the commands that write the member's certificates.
    /// - Returns: the part, so far without the controller.
    func member(of node: ControllerNode, in cluster: String, files: [String]) -> HostBundle.Part {
        let urls = [clientURL(node), peerURL(node), others(node).map(clientURL).joined(separator: ",")]
        return HostBundle.Part(
            program: .controller,
            functions: Self.functions + EtcdRevocationList.function,
            preparations: ["need_etcd"],
            commands: files + [
                HostBundle.makeEtcdRenewable,
                HostBundle.put("etcd.env", environment(of: node, in: cluster)),
                "replace_lost_member \(node.id) \(urls.map(ShellText.word).joined(separator: " "))",
                "start holdfast-etcd",
            ]
        )
    }

    /// A command for a controller's host that succeeds when all etcd members are healthy.
    var etcdHealth: String {
        "\(Self.etcdctl) --endpoints \(ShellText.word(all.map(clientURL).joined(separator: ","))) endpoint health"
    }

    func others(_ node: ControllerNode) -> [ControllerNode] { all.filter { $0 != node } }
    func clientURL(_ node: ControllerNode) -> String { "https://\(node.host.inURL):\(Self.ports.client)" }
    private func peerURL(_ node: ControllerNode) -> String { "https://\(node.host.inURL):\(Self.ports.peer)" }

    /// etcd.env. Members authenticate by certificate rather than by address, so neither a DNS outage nor NAT disrupts
    /// them.
    private func environment(of node: ControllerNode, in cluster: String) -> String {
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

    private static let etcdctl =
        "etcdctl --cacert /etc/holdfast/etcd-ca.crt --cert /etc/holdfast/etcd.crt --key /etc/holdfast/etcd.key"

    private static let functions = #"""

        # The distribution's own unit is kept from starting: it would be a second etcd, which no one needs.
        need_etcd() {
            [ -z "$root" ] || return 0
            if ! command -v etcd >/dev/null || ! command -v etcdctl >/dev/null; then
                command -v apt-get >/dev/null || fail "etcd is not installed: install etcd and etcdctl, 3.4 or newer, then run this again"
                echo "installing etcd"
                is_new=
                if has_systemd && ! command -v etcd >/dev/null; then is_new=yes; systemctl mask --quiet --runtime etcd; fi
                said=$({ apt-get update -q; DEBIAN_FRONTEND=noninteractive apt-get install -qy etcd-server etcd-client; } 2>&1) ||
                    fail "etcd cannot be installed: $(echo "$said" | tail -n 3)"
                if [ -n "$is_new" ]; then systemctl unmask --quiet --runtime etcd; systemctl disable --quiet etcd; fi
            fi
            case $(etcd --version) in
                'etcd Version: 3.'[0-3].*) fail "this host's etcd is too old: install 3.4 or newer, then run this again" ;;
            esac
        }

        members() { \#(etcdctl) --dial-timeout 5s --command-timeout 5s --endpoints "$@"; }

        # replace_lost_member NAME CLIENT-URL PEER-URL OTHERS: a member that has lost its data must not vote as if it had them.
        replace_lost_member() {
            if [ -n "$root" ] || [ -d /var/lib/holdfast/etcd/member/wal ]; then return; fi
            # In a new cluster no other member answers yet, or this one has never run.
            known=$(members "$4" member list 2>/dev/null) || return 0
            member=$(echo "$known" | grep -F ", $3, ") || member=
            case $member in
                *", $1, $3, ,"*) return ;;
                *", $1, $3, $2"*)
                    ! members "$2" endpoint status >/dev/null 2>&1 || fail "$1 runs on another host: run this bundle only on its own"
                    members "$4" member remove "${member%%,*}" >/dev/null
                    member=
                    ;;
            esac
            # etcd takes a new member only when the others have known each other for five seconds.
            tries=0
            until [ -n "$member" ] || member=$(members "$4" member add "$1" --peer-urls "$3" 2>&1); do
                [ $((tries += 1)) -lt 10 ] || fail "etcd does not take $1 back: $member"
                member='' && sleep 1
            done
            echo ETCD_INITIAL_CLUSTER_STATE=existing >"$folder/etcd-join.env"
            echo "$1 takes the place of its lost member of etcd"
        }

        """#
}

/// etcd-ca.crl. A bundle carries it as PEM and writes it as DER: etcd 3.4 and 3.5 read both, later versions only DER.
enum EtcdRevocationList {
    static let name = "etcd-ca.crl"
    private static let (plainPut, derPut) = ("put \(name) root <<", "put_der \(name) <<")

    /// The command that writes it.
    static func put(_ pem: String) -> String {
        HostBundle.put(name, pem).replacing(plainPut, with: derPut, maxReplacements: 1)
    }

    /// Updates the list in a bundle. A bundle from an earlier release, which wrote PEM, is converted to write DER.
    static func renew(in bundle: inout StoredBundle, with pem: String) {
        bundle.replace(name, with: pem)
        bundle.replace(command: plainPut, with: derPut, defining: HostBundle.certificateFunctions + function)
    }

    fileprivate static let function = #"""

        # put_der FILE: writes the PEM of standard input to the file as DER.
        put_der() {
            sed '/^-----/d' | base64 -d >"$folder/$1.new"
            if keeps_newer "$1"; then return; fi
            [ -e "$folder/$1" ] && [ "$(base64 "$folder/$1")" = "$(base64 "$folder/$1.new")" ] || changed=yes
            mv -f "$folder/$1.new" "$folder/$1"
        }

        """#
}
