import Driver
import AWS
import AgentFile
import AgentState
import Domain
import HTTP
import Host
import Ports
import PostgresDriver

/// Puts a new read replica in the place of an old instance of Amazon RDS that another one has replaced. The old one is kept under
/// another name, and stopped.
///
/// It can be interrupted at any moment and run again: each time it reads the current state, and takes the next step.
struct RDSRejoin: DatabaseWork {
    private let client: RDSClient
    private let source: RDSClient
    private let handover: RDSHandover
    private let isMultiAZ: Bool
    private let context: StepContext

    /// - Throws: ``PortError/Code/rejected`` when agent.yaml does not name the other instance.
    init(of rds: DatabaseDefinition.RDS, named name: DatabaseName, _ context: StepContext) throws(PortError) {
        guard let source = rds.sourceClient else {
            let remedy = "write there which instance takes its place after a move"
            throw PortError(.rejected, "databases.\(name).rds.source is missing: \(remedy)")
        }
        let account = RDSAccount(service: rds.shared, source: rds.own.source, web: WebClient())
        client = RDSClient(rds.own.instance, at: rds.shared, over: account.web)
        handover = RDSHandover(account: account, inheritsRetention: true, context: context)
        isMultiAZ = rds.own.isMultiAZ == true
        self.source = source
        self.context = context
    }

    /// - Throws: ``PortError/Code/rejected``, with the reason why it gets no replica in its place.
    func run() async throws(PortError) {
        try await naming(name) {
            // An instance that must not be replaced need not wait for the other one.
            try requireInactive()
            var wasThere: Bool = false
            try await context.wait(.provisioning) { () async throws(AWSFailure) in try await advance(&wasThere) }
        }
    }

    /// Whether it is done; `nil` if that is unknown.
    func isDone() async -> Bool? {
        await context.inspect(name) {
            let instances = try await currentInstances()
            if let own = instances.own, instances.isFollowing, own.isAvailable, instances.lacking == nil,
                instances.kept == nil || !own.isApplyingParameters && !own.awaitsRestart
            {
                report(instances)
                return true
            }
            context.print("not done: \(instances.own?.summary ?? "there is no instance \(name)")")
            return false
        }
    }

    private var name: String { client.instance.name }

    // MARK: Current state

    private struct Instances {
        /// The instance with the name of the old one.
        var own: RDSInstance.State?
        /// The old one under its new name.
        var kept: RDSInstance.State?
        /// The one that accepts writes.
        var primary: RDSInstance.State
        var region: String

        var isFollowing: Bool { own?.source == primary.reference(in: region) }

        /// The parameter group that the replica does not have yet.
        var lacking: String? { kept?.parameterGroup.flatMap { $0 == own?.parameterGroup ? nil : $0 } }
    }

    private func currentInstances() async throws(AWSFailure) -> Instances {
        let (primary, all) = (try await source.state(), try await client.states())
        return Instances(
            own: all.first { $0.name == name },
            // Their names end with a time.
            kept: all.filter { $0.tags[RDSNames.keptTag] == name && $0.name != name }.max { $0.name < $1.name },
            primary: primary,
            region: client.instance.region
        )
    }

    // MARK: Steps

    /// Does what comes next.
    ///
    /// - Parameter wasThere: whether the old instance has been seen. While it is renamed, RDS may show it by neither name.
    /// - Returns: what it waits for; `nil` when all is done.
    /// - Throws: why that cannot be done.
    private func advance(_ wasThere: inout Bool) async throws(AWSFailure) -> String? {
        let instances = try await currentInstances()
        wasThere = wasThere || instances.own != nil || instances.kept != nil
        try requireInactive()
        if let source = instances.primary.source {
            throw AWSFailure(
                "\(instances.primary.name) takes no writes, because it replicates from \(source): promote it first"
            )
        }
        guard let own = instances.own else {
            if wasThere, instances.kept == nil { return "waiting for the old instance under its new name" }
            return try await replace(instances)
        }
        return instances.isFollowing ? try await finish(own, instances) : try await retire(own, instances)
    }

    /// Gives the old instance another name.
    private func retire(_ own: RDSInstance.State, _ instances: Instances) async throws(AWSFailure) -> String {
        if let objection = own.objection(to: instances.primary, in: instances.region) { throw AWSFailure(objection) }
        guard !own.isBeingRenamed else { return "waiting for the new name of the old instance" }
        guard own.isAvailable else { return "waiting for the old instance: \(own.status)" }
        guard instances.primary.isAvailable else {
            return "waiting for \(instances.primary.name): \(instances.primary.status)"
        }
        // The copy may take hours, and the primary should not stay unprotected for that long.
        if own.tags[RDSNames.keptTag] == nil {
            await handover.protect(instances.primary, like: own, within: Self.maxHandover)
            try requireInactive()
        }
        let kept = RDSNames.kept(name, at: SystemTime().wall)
        try await client.tag(own, [RDSNames.keptTag: name])
        _ = try await client.rename(own, to: kept)
        return "the old instance becomes \(kept), and keeps what was written only there"
    }

    /// Stops the old instance, and makes the new one.
    private func replace(_ instances: Instances) async throws(AWSFailure) -> String {
        guard let kept = instances.kept else {
            let remedy =
                "correct instance or region in agent.yaml, or make a replica of \(instances.primary.name) with this name"
            throw AWSFailure("there is no instance \(name) in \(instances.region): \(remedy)")
        }
        guard kept.isAvailable || ["stopping", "stopped"].contains(kept.status) else {
            return "waiting for \(kept.name): \(kept.status)"
        }
        await client.stop(kept, print: context.print)
        var permission: String?
        if let request = source.instance.permitting(replica: client.instance, of: instances.primary, like: kept) {
            permission = try await source.presign(request)
        }
        _ = try await client.ask(
            client.instance.replicating(instances.primary, like: kept, isMultiAZ: isMultiAZ, by: permission)
        )
        return "making a replica of \(instances.primary.name)"
    }

    /// Waits for the new replica, and gives it the old one's parameter group.
    private func finish(_ own: RDSInstance.State, _ instances: Instances) async throws(AWSFailure) -> String? {
        guard !own.hasFailed else {
            throw AWSFailure("the new replica cannot be used (\(own.status)): delete it, and run this again")
        }
        guard own.isAvailable else {
            if let kept = instances.kept { await client.stop(kept, print: context.print) }
            return "copying everything from \(instances.primary.name): \(own.status)"
        }
        if own.isApplyingParameters { return "waiting for its parameter group" }
        if let group = instances.lacking {
            do throws(AWSFailure) {
                _ = try await client.ask(client.instance.setting(parameterGroup: group))
                return "it gets the parameter group \(group)"
            } catch {
                guard !error.isTransient else { throw error }
                context.print("it keeps the parameter group \(own.parameterGroup ?? "of its source"): \(error.message)")
            }
        } else if own.awaitsRestart, instances.kept != nil {
            _ = try await client.ask(client.instance.restarting)
            return "restarting it with its parameter group"
        }
        if let kept = instances.kept { await handover.protect(instances.primary, like: kept, within: Self.maxHandover) }
        report(instances)
        return nil
    }

    private func report(_ instances: Instances) {
        if let kept = instances.kept {
            context.output("kept", kept.name)
            if kept.isAvailable {
                context.print("\(kept.name) still runs, and has what was written only there: stop it")
            }
            context.print("\(kept.name) costs money until you delete it: holdfast ready shows how")
        }
        context.print("\(name) follows \(instances.primary.name)")
    }

    // MARK: Conditions

    /// An instance that may write under the lease is not replaced (rule S1).
    /// Where both instances are in one region, either may accept writes under its lease.
    private func requireInactive() throws(AWSFailure) {
        guard source.instance.region != client.instance.region else { return }
        let application: ApplicationID?
        do throws(PortError) { application = try leased() } catch { throw AWSFailure(error.message) }
        guard let application else { return }
        throw AWSFailure(
            "this host holds the write lease of \(application), so the database of this region takes writes"
        )
    }

    /// A manual run does not say whose data the instance has, so any application counts.
    private func leased() throws(PortError) -> ApplicationID? {
        let records: [LeaseRecord]
        if let origin = context.origin {
            records = try LeaseRecord.read(context.directories.leaseFile(origin.application)).map { [$0] } ?? []
        } else {
            records = LeaseRecord.readAll(in: context.directories.runtime)
        }
        return records.first { $0.end > SystemTime().instant }?.lease?.application
    }

    /// RDS may still be busy with the primary, after the backup for the new replica.
    private static let maxHandover: Duration = .seconds(120)
}

extension RDSInstance.State {
    /// When it was last promoted; `nil` if never by Holdfast.
    var promotion: Timestamp? { tags[Self.promotionTag].flatMap { Timestamp($0) } }

    static let promotionTag = RDSInstance.ownTags + "promoted"

    /// Nothing else shows which of two instances has the newer data.
    func wasPromoted(after other: RDSInstance.State) -> Bool {
        promotion.map { time in other.promotion.map { $0 < time } ?? true } ?? false
    }

    /// Why it cannot be replaced by a replica of that instance, which accepts writes too.
    fileprivate func objection(to primary: RDSInstance.State, in region: String) -> String? {
        // After a restore, replicas still follow the instance that was taken out of production.
        if let source, !RDSNames.isPredecessor(source, of: primary.name) {
            return "it is a replica of \(source), not of \(primary.name): delete it, or correct source in agent.yaml"
        }
        let others = replicas.filter { $0 != primary.reference(in: region) }
        if !others.isEmpty {
            return
                "\(others.joined(separator: ", ")) still replicates from it: delete that, and create it again from \(primary.name)"
        }
        guard source != nil || primary.wasPromoted(after: self) else {
            return """
                \(primary.name) was not promoted after it, so it may be the one that serves. Only if you have promoted \(primary.name) by other \
                means, give that the tag \(Self.promotionTag) with the time, such as \(SystemTime().wall)
                """
        }
        if primary.backupDays == 0 {
            return "\(primary.name) has no automatic backups, without which RDS makes no replica"
        }
        if primary.features.contains(.managedSecret) {
            return
                "\(primary.name) has a managed master secret, with which RDS makes no replica: set a password until it has one"
        }
        return status == "stopped" ? "it is stopped, and RDS renames only what runs: start it first" : nil
    }
}
