import Client
import ConfigurationFile
import Domain
import FoundationEssentials
import JournalFormat
import Ports
import StoreEtcd
import StoreSQLite
import TLS

/// Two operators let a remaining controller go on without a quorum (safety contract, 3.5): alone, from its own copy of
/// the journal.
struct BreakGlassRecovery {
    private let request: BreakGlassRequest
    private let file: ControllerFile

    init(_ request: BreakGlassRequest) throws(PortError) {
        self.request = request
        file = try ControllerFile.read(request.configuration)
    }

    func run() async throws(PortError) -> RestoreReport {
        let names = try request.operators.map { files throws(PortError) in try name(of: files) }
        guard Set(names).count == 2 else {
            throw PortError(
                .conditionFailed,
                "both certificates are of \(names.first ?? ""): this takes two operators"
            )
        }
        try await requireNoQuorum()
        let journal = FileManager.default.temporaryDirectory.path + "/holdfast-journal-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: journal) }
        let directory = StoreDirectory(file.dataDirectory.path)
        let found = try JournalRepair.exportGoodPrefix(from: directory, to: journal)
        if let damage = found.damage { throw PortError(.damaged, "\(directory): \(damage); restore a backup instead") }
        let restore = RestoreRequest(
            file: journal,
            configuration: request.configuration,
            controllers: [file.id],
            replaces: true,
            by: names,
            reason: "without a quorum: \(request.reason)",
            at: request.at
        )
        return try await ControllerRestore(restore).run()
    }

    /// An operator proves possession of the key by a handshake with this controller's own certificate.
    private func name(of files: OperatorFiles) throws(PortError) -> OperatorName {
        do throws(TLSError) {
            let holder = try TLSContext(
                .mutual(
                    identity: TLSConfiguration.Identity(certificateFile: files.certificate, keyFile: files.key),
                    trustFile: file.tls.trust.path
                )
            )
            let uris = try CertificateProof.prove(holder, to: try TLSContext(file.tls.mutualTLS)).peerURIs
            let identities = uris.compactMap { PeerIdentity(uri: $0, cluster: file.cluster) }
            if uris.count == 1, case .operator(let name, .act)? = identities.first { return name }
            throw TLSError(
                .peerRefused,
                "it is of \(uris.joined(separator: ", ")), not of an operator of \(file.cluster) who may act"
            )
        } catch {
            throw PortError(.conditionFailed, "\(files.certificate): \(error)")
        }
    }

    /// While there is a quorum, decisions must be made by it.
    private func requireNoQuorum() async throws(PortError) {
        guard let etcd = file.etcd else { return }
        let store = try EtcdRestore(try etcd.settings, cluster: file.cluster)
        let result: Result<EtcdRestore.Found, PortError>
        do throws(PortError) { result = .success(try await store.inspect(behind: .empty)) } catch {
            result = .failure(error)
        }
        store.close()
        switch result {
        case .success(.nothing): return
        case .success(.cluster):
            throw PortError(.conditionFailed, "etcd has a quorum and holds \(file.cluster): start \(file.id) as usual")
        case .failure(let error):
            throw PortError(
                .conditionFailed,
                "\(error.message). Remove etcd: from \(request.configuration), so that \(file.id) keeps the store alone, or name a new, "
                    + "empty etcd there"
            )
        }
    }
}
