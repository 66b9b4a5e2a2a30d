import AWS
import AgentFile
import Domain
import Driver
import HTTP
import PostgreSQL

/// The instance of a drill. It has a name and a tag of its own, so that IAM can allow drills without allowing switches.
struct RDSTestCopy: Sendable {
    private let instance: RDSRestore

    init(of rds: BackupDefinition.RDS, _ context: RestoreContext, over web: WebClient) {
        instance = RDSRestore(
            definition: rds.own,
            client: RDSClient(RDSNames.test(of: rds.own.name), at: rds.shared, over: web),
            tag: (RDSNames.testTag, rds.own.name),
            directories: context.directories,
            print: context.print
        )
    }

    func restore(_ request: RestoreRequest, as login: ConnectionString?) async throws(AWSFailure) -> RestoredCopy {
        try await instance.delete(waits: true)
        let catalog = try await RDSCatalog(of: instance.definition, asking: instance.client)
        let source: RDSCatalog.Source = try catalog.source(for: request.target, request.selection)
        instance.print("restoring \(source.backup.instance) as it was at \(request.selection.reaches)")
        let settings: RDSInstance.RestoreSettings = try await instance.settings(
            for: source.backup,
            isReplacement: false
        )
        let restored: RDSInstance.State = try await instance.create(from: source, with: settings)
        if let place = try await instance.connect(to: restored, as: login) {
            instance.print("verifying \(restored.name)")
            try await instance.verify(request.queries, at: place)
        }
        var copy = RestoredCopy(connection: restored.address ?? "")
        copy.backup = source.backup.snapshot ?? source.backup.instance
        return copy
    }

    func discard() async throws(AWSFailure) {
        do throws(AWSFailure) { try await instance.delete(waits: false) } catch {
            instance.print("the restored instance is left to the next test, and costs money: \(error.message)")
            throw error
        }
    }
}
