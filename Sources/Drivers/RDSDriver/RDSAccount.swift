import AWS
import AgentFile
import Domain
import HTTP
import Host

/// Reaches RDS in any region with the credentials of one entry of agent.yaml.
struct RDSAccount: Sendable {
    let service: AWSServiceDefinition
    /// Its region may have another endpoint.
    var source: RDSDefinition.Source?
    let web: WebClient

    func client(_ name: String, in region: String, until deadline: Instant) -> RDSClient {
        var regional: AWSServiceDefinition = service
        regional.region = region
        if let source, source.region == region, region != service.region { regional = service.leading(to: source) }
        return RDSClient(name, at: regional, over: web, within: deadline - SystemTime().instant)
    }

    /// The source of a replica, or else the other instance that agent.yaml names, or else the source before its promotion.
    func peer(of instance: RDSInstance.State?) -> RDSLocation? {
        if instance?.source == nil, let source { return RDSLocation(source.instance, from: source.region) }
        let reference: String? = instance?.source ?? instance?.tags[RDSNames.sourceTag]
        return reference.map { RDSLocation($0, from: service.regionCode) }
    }

    /// The replication that gives a primary's backups the retention and the key that the old one's had.
    func replication(
        of primary: RDSInstance.State,
        to region: String,
        after old: RDSInstance.State,
        until deadline: Instant
    ) async -> RDSInstance.BackupReplication {
        let holder: RDSClient = client(old.name, in: region == old.region ? primary.region : region, until: deadline)
        let backups: [RDSBackup]? = try? await holder.pages(holder.instance.readingBackups, holder.instance.backups)
        return .init(of: primary, to: region, after: old, like: backups?.first { $0.resource == old.resource })
    }
}

/// The identifier and the region of an instance.
struct RDSLocation: Hashable, Sendable {
    let name: String
    let region: String

    /// Reads an ARN, or an identifier in that region.
    init(_ reference: String, from region: String) {
        name = (reference.split(separator: ":").last ?? "").lowercased()
        self.region = RDSInstance.region(ofARN: reference) ?? region
    }
}
