import Client
import Cryptography
import Domain

/// What is to be issued.
struct CertificateSpec {
    var holder: CertificateHolder
    /// Without names and addresses, a controller keeps those of its last certificate.
    var dnsNames: [String] = []
    var addresses: [String] = []
    /// `nil` means one year, or until the authority expires if that is sooner.
    var days: Int?
    /// Whether files of the same name are replaced.
    var isRenewal: Bool
}

extension PKIDirectory {
    /// Issues a certificate with a new key.
    ///
    /// The index is written first, so that the certificate can be revoked even if the rest fails.
    func issue(_ spec: CertificateSpec, now: Timestamp) throws(CommandFailure) -> PKIIndex.Entry {
        try change { (index, authority) throws(CommandFailure) in
            let holder = spec.holder
            let file = "issued/\(holder.title)"
            try checkFree(file, spec, index)
            var names = try hosts(for: spec, after: index.certificates.last { $0.file == file })
            names.uris = [holder.identity.uri(cluster: index.cluster)]
            let request = CertificateRequest(
                name: holder.title,
                names: names,
                validity: Self.validity(spec, authority, now)
            )
            let issued = try CommandFailure.wrapping { () throws(CryptographyError) in try authority.issue(request) }
            let entry = PKIIndex.Entry(
                serial: issued.certificate.serial.hex,
                kind: holder.kind,
                region: holder.region,
                name: holder.name,
                file: file,
                issuedAt: now,
                expiresAt: issued.certificate.notAfter,
                may: holder.narrowRole
            )
            index.certificates.append(entry)
            try write(index)
            try CommandFailure.wrapping { () throws(CryptographyError) in
                try PEMFile.replace("\(path)/\(file).key", issued.keyPEM.text, access: .ownerOnly)
                try PEMFile.replace("\(path)/\(file).crt", issued.certificatePEM, access: .everyone)
            }
            return entry
        }
    }

    /// The role of the operator's last certificate, because a renewal must not widen it.
    func role(of name: OperatorName) throws(CommandFailure) -> OperatorRole {
        try index().certificates.last { $0.kind == .operator && $0.name == name.rawValue }?.may ?? .act
    }

    /// The names and addresses of a certificate that was issued here, as its file has them.
    func names(of entry: PKIIndex.Entry) throws(CommandFailure) -> AlternativeNames {
        try CommandFailure.wrapping { () throws(CryptographyError) in
            try Certificate(pem: try TextFile.readPEM("\(path)/\(entry.file).crt")).names
        }
    }

    private func hosts(
        for spec: CertificateSpec,
        after last: PKIIndex.Entry?
    ) throws(CommandFailure) -> AlternativeNames {
        let given = AlternativeNames(dnsNames: spec.dnsNames, addresses: spec.addresses)
        guard let last, last.kind == .controller, spec.dnsNames.isEmpty, spec.addresses.isEmpty else { return given }
        do throws(CommandFailure) {
            return try names(of: last)
        } catch {
            let advice = "name the controller's hosts with --dns and --ip"
            throw CommandFailure(error.outcome, "the last certificate is gone (\(error.message)): \(advice)")
        }
    }

    private func checkFree(_ file: String, _ spec: CertificateSpec, _ index: PKIIndex) throws(CommandFailure) {
        let holder = spec.holder
        let last = index.certificates.last { $0.file == file }
        guard let last else {
            guard !TextFile.exists("\(path)/\(file).crt") else {
                throw CommandFailure(.refused, "\(path)/\(file).crt is not in the index: move it away first")
            }
            let places = index.certificates.filter { $0.name == holder.name }.compactMap(\.region?.rawValue)
            if spec.isRenewal, let region = holder.region, let suggestion = region.rawValue.suggestion(among: places) {
                throw CommandFailure(.refused, "\(holder.name) has no certificate in \(region) to renew; \(suggestion)")
            }
            return
        }
        // `agent-a-b-c` may belong to region a-b or a. One holder's files must never replace another's.
        guard (last.kind, last.region, last.name) == (holder.kind, holder.region, holder.name) else {
            throw CommandFailure(.refused, "\(file).crt belongs to another holder (\(last.name)): choose another name")
        }
        guard spec.isRenewal || last.revokedAt != nil else {
            let advice = "use --renew for another one; the old one stays valid until it expires or is revoked"
            throw CommandFailure(.refused, "\(holder.title) has a certificate already: \(advice)")
        }
    }

    private static func validity(
        _ spec: CertificateSpec,
        _ authority: CertificateAuthority,
        _ now: Timestamp
    ) -> Validity {
        let start = now + (.zero - CertificateLifetime.clockSkew)
        if let days = spec.days { return Validity(notBefore: start, notAfter: now + CertificateLifetime.day * days) }
        let end = now + CertificateLifetime.day * CertificateLifetime.issued
        return Validity(notBefore: start, notAfter: min(end, authority.certificate.notAfter))
    }

    /// Revokes a certificate, by its serial or its file, optionally with all others of its holder, and writes the next list.
    func revoke(_ subject: String, all: Bool, now: Timestamp) throws(CommandFailure) -> PKIIndex.Entry {
        let serial = try serial(of: subject)
        return try change { (index, authority) throws(CommandFailure) in
            guard let place = index.certificates.firstIndex(where: { $0.serial == serial.hex }) else {
                throw CommandFailure(.failed, "\(serial) was not issued here: see holdfast pki list")
            }
            // Revoking twice is not an error: the first attempt may have failed to write the list.
            for (other, entry) in index.certificates.enumerated()
            where other == place || all && entry.file == index.certificates[place].file {
                index.certificates[other].revokedAt = entry.revokedAt ?? now
            }
            try writeList(of: &index, signedBy: authority, days: CertificateLifetime.revocationList, now: now)
            return index.certificates[place]
        }
    }

    private func serial(of subject: String) throws(CommandFailure) -> CertificateSerial {
        if TextFile.exists(subject) {
            return try CommandFailure.wrapping { () throws(CryptographyError) in
                let pem: String = try TextFile.readPEM(subject)
                if let original = Renewal.original(in: try Certificate.all(pem: Array(pem.utf8))) {
                    return original.serial
                }
                return try Certificate(pem: pem).serial
            }
        }
        guard let serial = CertificateSerial(hex: subject) else {
            let advice = "name the .crt file in issued/, or a serial of holdfast pki list"
            throw CommandFailure(.usage, "\(subject) is neither a file nor a serial: \(advice)")
        }
        return serial
    }
}

/// Who a certificate is for.
struct CertificateHolder: Hashable, Sendable {
    enum Kind: String, Hashable, Codable, Sendable {
        case agent
        case controller
        case `operator`
    }

    let identity: PeerIdentity

    var kind: Kind {
        switch identity {
        case .agent: .agent
        case .controller: .controller
        case .operator: .operator
        }
    }

    var region: RegionID? {
        switch identity {
        case .agent(let region, _): region
        case .controller, .operator: nil
        }
    }

    var name: String {
        switch identity {
        case .agent(_, let id): id.rawValue
        case .controller(let id): id.rawValue
        case .operator(let name, _): name.rawValue
        }
    }

    /// `nil` unless the holder is an operator with a restricted role.
    var narrowRole: OperatorRole? { if case .operator(_, let role) = identity, role < .act { role } else { nil } }

    /// The display name and file name: `agent-us-east-1-a1`, `controller-a`, `operator-ann`.
    var title: String { ([kind.rawValue] + (region.map { [$0.rawValue] } ?? []) + [name]).joined(separator: "-") }

    /// Where the files belong.
    var place: String {
        switch kind {
        case .agent: "the agent's host"
        case .controller: "the controller's host"
        case .operator: "\(name)'s own machine"
        }
    }

    /// Where the program looks for them there, without `.crt` or `.key`.
    var defaultFile: String {
        switch kind {
        case .agent, .controller: "/etc/holdfast/\(kind.rawValue)"
        case .operator: "~/.config/holdfast/operator"
        }
    }
}
