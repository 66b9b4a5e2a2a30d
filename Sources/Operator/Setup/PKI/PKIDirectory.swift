import Client
import Cryptography
import Domain
import FoundationEssentials
import Glibc
import Ports

/// The directory in which a cluster's authority lives:
///
/// - `ca.crt`, what everyone trusts; `ca.key`, for its owner only; `ca.crl`, what is revoked
/// - `issued/KIND-NAME.crt` and `.key`
/// - `issuer.crt` and `.key`, with which controllers renew certificates
/// - `index.json`, what was issued and revoked
struct PKIDirectory: Hashable, Sendable {
    let path: String

    var certificateFile: String { "\(path)/ca.crt" }
    var keyFile: String { "\(path)/ca.key" }
    var listFile: String { "\(path)/ca.crl" }
    var indexFile: String { "\(path)/index.json" }
    var lockFile: String { "\(path)/.lock" }

    /// How a new revocation list reaches the hosts. A copy of etcd's would replace Holdfast's own, which has the same name.
    var listDistribution: String {
        let own: String? = try? TextFile.read(certificateFile)
        guard TextFile.exists("\(path)/../index.json"), (try? TextFile.read("\(path)/../etcd/ca.crt")) == own else {
            return "copy \(listFile) to every host"
        }
        return "renew each controller's setup script (add-host --renew), and run them one at a time"
    }

    /// Makes the directory with a new authority and an empty revocation list.
    func create(cluster: String, days: Int, now: Timestamp) throws(CommandFailure) {
        guard !TextFile.exists(indexFile), !TextFile.exists(keyFile) else {
            throw CommandFailure(.refused, "\(path) already has an authority: choose another directory")
        }
        try makeFolders()
        try withLock { () throws(CommandFailure) in
            try CommandFailure.wrapping { () throws(CryptographyError) in
                let validity = Validity(
                    notBefore: now + (.zero - CertificateLifetime.clockSkew),
                    notAfter: now + CertificateLifetime.day * days
                )
                let authority = try CertificateAuthority.create(name: "\(cluster) authority", validity: validity)
                try PEMFile.create(keyFile, authority.keyPEM)
                try PEMFile.create(certificateFile, authority.certificatePEM, access: .everyone)
            }
            var index = PKIIndex(cluster: cluster)
            try writeList(of: &index, signedBy: try authority(), days: CertificateLifetime.revocationList, now: now)
        }
    }

    /// Reads and changes the index under an exclusive lock.
    func change<Result>(
        _ body: (inout PKIIndex, CertificateAuthority) throws(CommandFailure) -> Result
    ) throws(CommandFailure) -> Result {
        guard TextFile.exists(indexFile) else { throw missing }
        return try withLock { () throws(CommandFailure) in
            var index = try index()
            return try body(&index, try authority())
        }
    }

    func index() throws(CommandFailure) -> PKIIndex {
        guard TextFile.exists(indexFile) else { throw missing }
        let text = try TextFile.read(indexFile)
        do {
            let index = try JSONDecoder().decode(PKIIndex.self, from: Data(text.utf8))
            guard index.version == 1 else {
                throw CommandFailure(.failed, "\(indexFile) was written by a newer version: use that version")
            }
            return index
        } catch let failure as CommandFailure {
            throw failure
        } catch {
            throw CommandFailure(.failed, "\(indexFile) is damaged (\(error)): restore it from a backup")
        }
    }

    func write(_ index: PKIIndex) throws(CommandFailure) {
        let text = try JSONText.text(of: index) + "\n"
        try CommandFailure.wrapping { () throws(CryptographyError) in
            try PEMFile.replace(indexFile, text, access: .everyone)
        }
    }

    /// Writes the next revocation list, the index first: a number is never used twice.
    func writeList(
        of index: inout PKIIndex,
        signedBy authority: CertificateAuthority,
        days: Int,
        now: Timestamp
    ) throws(CommandFailure) {
        index.revocationListNumber += 1
        try write(index)
        let (revoked, number) = (index.revocations, index.revocationListNumber)
        try CommandFailure.wrapping { () throws(CryptographyError) in
            let list = try authority.revocationList(
                revoked: revoked,
                number: number,
                thisUpdate: now,
                nextUpdate: now + CertificateLifetime.day * days
            )
            try PEMFile.replace(listFile, list, access: .everyone)
        }
    }

    func certificate() throws(CommandFailure) -> Certificate {
        try CommandFailure.wrapping { () throws(CryptographyError) in
            try Certificate(pem: try TextFile.readPEM(certificateFile))
        }
    }

    /// When the next revocation list is due; `nil` without a list.
    func listEnd() throws(CommandFailure) -> Timestamp? {
        guard TextFile.exists(listFile) else { return nil }
        return try CommandFailure.wrapping { () throws(CryptographyError) in
            try RevocationList.all(pem: try PEMFile.read(listFile)).first?.nextUpdate
        }
    }

    private func authority() throws(CommandFailure) -> CertificateAuthority {
        try CommandFailure.wrapping { () throws(CryptographyError) in
            try CertificateAuthority(
                certificatePEM: try TextFile.readPEM(certificateFile),
                keyPEM: Secret(try PEMFile.read(keyFile))
            )
        }
    }

    private var missing: CommandFailure {
        CommandFailure(
            .failed,
            "\(path) has no authority: name its directory with --dir, or create a new authority with holdfast pki init"
        )
    }
}

extension PKIDirectory {
    /// Creates the directory and `issued` in it, accessible only to the owner.
    func makeFolders() throws(CommandFailure) {
        do {
            try FileManager.default.createDirectory(
                atPath: "\(path)/issued",
                withIntermediateDirectories: true,
                attributes: [.posixPermissions: 0o700]
            )
        } catch {
            throw CommandFailure(.failed, "cannot create \(path)/issued: \(error.systemReason)")
        }
    }

    /// Takes an exclusive lock. Concurrent commands would lose each other's entries, and a certificate that is missing
    /// from the index can never be revoked.
    func withLock<Result>(_ body: () throws(CommandFailure) -> Result) throws(CommandFailure) -> Result {
        let file = open(lockFile, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else {
            throw CommandFailure(.failed, "cannot open \(lockFile): \(String(cString: strerror(errno)))")
        }
        defer { close(file) }
        guard flock(file, LOCK_EX | LOCK_NB) == 0 else {
            throw CommandFailure(.failed, "another command is using \(path): try again when it has ended")
        }
        // Closing is not enough: a newly forked child holds the descriptor until it calls exec.
        defer { flock(file, LOCK_UN) }
        return try body()
    }
}

/// An authority's record of every certificate that it has issued or revoked.
struct PKIIndex: Hashable, Codable {
    struct Entry: Hashable, Codable {
        var serial: String
        var kind: CertificateHolder.Kind
        /// An agent's region.
        var region: RegionID?
        var name: String
        /// The path relative to the authority's directory, without the extension `.crt` or `.key`.
        var file: String
        var issuedAt: Timestamp
        var expiresAt: Timestamp
        var revokedAt: Timestamp?
        /// `nil` unless the holder is an operator with a restricted role.
        var may: OperatorRole?
        /// The intermediate CA with which an etcd member renews this certificate.
        var issuerSerial: String?

        var roleSuffix: String { may.map { " (may \($0.rawValue))" } ?? "" }
    }

    /// The version of the file format.
    var version = 1
    var cluster: String
    /// The number of the last revocation list; it only grows (RFC 5280, 5.2.3).
    var revocationListNumber: Int64 = 0
    var certificates: [Entry] = []

    init(cluster: String) { self.cluster = cluster }

    /// The entries of the next revocation list.
    var revocations: [Revocation] {
        certificates.flatMap { entry -> [Revocation] in
            guard let time = entry.revokedAt else { return [] }
            return [entry.serial, entry.issuerSerial].compactMap { $0.flatMap { CertificateSerial(hex: $0) } }.map {
                Revocation(serial: $0, revokedAt: time)
            }
        }
    }
}
