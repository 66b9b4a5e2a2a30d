import Client
import Cryptography
import Domain

// What bundles carry for automatic renewal.
extension ClusterDirectory {
    /// The commands that install the issuer on a controller; none while renewal is off.
    func issuerCommands() throws(CommandFailure) -> [String] {
        guard pki.hasIssuer else { return [] }
        return [
            HostBundle.put("issuer.key", try read("\(pki.issuerFile).key"), owner: "holdfast"),
            HostBundle.put("issuer.crt", try read("\(pki.issuerFile).crt")),
        ]
    }

    /// A new certificate for an etcd member, and its issuer: file names and contents, in the order in which to write them.
    ///
    /// Under the CA of an earlier release etcd would refuse an issuer. The certificate then lasts as long as that CA.
    func etcdCertificates(of member: ControllerID, names: AlternativeNames, _ now: Timestamp) throws(CommandFailure)
        -> [(name: String, text: String)]
    {
        let own: PKIDirectory = etcdAuthority
        let renews: Bool = try own.change { _, authority in authority.allowsIntermediates }
        let days: Int? = renews ? nil : Int((try own.certificate().notAfter - now) / CertificateLifetime.day)
        let issued: (certificate: String, key: String) = try issue(
            .controller(member),
            names: names,
            by: own,
            days: days,
            now
        )
        let files: [(name: String, text: String)] = [("etcd.crt", issued.certificate), ("etcd.key", issued.key)]
        guard renews else { return files }
        let issuer: IssuedCertificate = try own.issueIntermediate(for: member)
        return files + [("etcd-issuer.key", issuer.keyPEM.text), ("etcd-issuer.crt", issuer.certificatePEM)]
    }

    /// Gives a controller's bundle the issuer if it lacks it, and a new certificate for etcd if that lasts only a year.
    func renewIssuers(in bundle: inout StoredBundle, _ now: Timestamp) throws(CommandFailure) {
        if bundle.file("issuer.crt") == nil {
            let next: String = "put controller.crt root <<"
            bundle.text.replace(next, with: (try issuerCommands() + [next]).joined(separator: "\n        "))
        }
        guard bundle.file("etcd-issuer.crt") != nil, let pem = bundle.file("etcd.crt") else { return }
        let old: Certificate = try CommandFailure.wrapping { () throws(CryptographyError) in try Certificate(pem: pem) }
        guard let entry = try etcdAuthority.index().certificates.first(where: { $0.serial == old.serial.hex }) else {
            throw CommandFailure(.failed, "\(bundle.path) has a certificate that \(etcdAuthority.path) has not issued")
        }
        for file in try etcdCertificates(of: ControllerID(entry.name), names: old.names, now) {
            bundle.replace(file.name, with: file.text)
        }
    }
}

extension HostBundle {
    /// The shell functions that keep an old bundle from undoing a renewal or a revocation.
    static let certificateFunctions: String = #"""
        foreign='' superseded=''

        # issued_at FILE: the first time in a certificate or a revocation list, PEM or DER, as a number.
        issued_at() {
            if grep -q '^-----BEGIN' "$1"; then sed -n '/^-----END/q; /^-----BEGIN/,$p' "$1" | sed 1d | base64 -di; else cat "$1"; fi |
                LC_ALL=C grep -aoE '[0-9]{12}Z' | sed -n '1s/Z//p'
        }

        # keeps_newer FILE: discards FILE.new if the host has a later certificate or list. Keys stay with their certificates.
        keeps_newer() {
            # Nothing is kept from another host or another CA.
            case $1 in host | ca.crt) [ "$(cat "$folder/$1" 2>/dev/null)" = "$(cat "$folder/$1.new")" ] || foreign=yes ;; esac
            [ -e "$folder/$1" ] && [ -z "$foreign" ] || return 1
            case $1 in
                agent.key | controller.key | etcd.key | etcd-issuer.*) [ "$superseded" = "${1%%[.-]*}.crt" ] || return 1 ;;
                agent.crt | controller.crt | etcd.crt | *ca.crl)
                    # A renewed chain contains the certificate that it renews.
                    case $(tr -d '\0' <"$folder/$1") in ?*"$(tr -d '\0' <"$folder/$1.new")"?*) rm "$folder/$1.new"; return ;; esac
                    [ "$(issued_at "$folder/$1")" -gt "$(issued_at "$folder/$1.new")" ] 2>/dev/null || return 1
                    # A certificate is useless without its key.
                    case $1 in *.crt) [ -e "$folder/${1%.crt}.key" ] || return 1 ;; esac
                    superseded=$1
                    echo "$folder/$1 is newer than the one in this bundle, and is kept"
                    ;;
                *) return 1 ;;
            esac
            rm "$folder/$1.new"
        }

        """#

    /// The command that moves etcd.crt to the only place in /etc/holdfast where the controller may write, and leaves a link.
    static let makeEtcdRenewable: String = #"""
        if [ -e "$folder/etcd-issuer.key" ] && ! [ -L "$folder/etcd.crt" ]; then
                    mkdir -p "$folder/renewed"
                    chown --reference="$folder/etcd-issuer.key" "$folder/renewed"
                    ln -fT "$folder/etcd.crt" "$folder/renewed/etcd.crt"
                    ln -sfT renewed/etcd.crt "$folder/etcd.crt.link"
                    mv -fT "$folder/etcd.crt.link" "$folder/etcd.crt"
                fi
        """#
}
