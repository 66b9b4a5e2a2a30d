import AgentFile
import Domain
import Driver
import Ports

/// A cluster's dynamic configuration, and the patches that change its role (Patroni 4.1, "Dynamic Configuration Settings").
///
/// Under the key `holdfast`, which Patroni ignores, steps record how far they have come. So any member can go on.
struct PatroniConfiguration: Sendable {
    /// What Holdfast last did to the cluster.
    enum Phase: String {
        case promoted
        /// Nothing exists only here that is not saved, so Patroni may rewind its members. Ends when they all follow.
        case demoted
        case following
    }

    private let json: JSON
    private var mark: JSON? { json["holdfast"] }

    init(_ json: JSON) { self.json = json }

    var isStandbyCluster: Bool { ["host", "port", "restore_command"].contains { json["standby_cluster"]?[$0] != nil } }
    var sourceHosts: [String] {
        json["standby_cluster"]?["host"]?.string?.fields(separatedBy: ",").map(\.trimmed) ?? []
    }
    var sourceSlot: String? { json["standby_cluster"]?["primary_slot_name"]?.string }
    var usesSlots: Bool { json["postgresql"]?["use_slots"] != false }
    var isSynchronous: Bool { ![nil, false, "off", "false", .null].contains(json["synchronous_mode"]) }
    /// Whether a primary without a replica commits nothing.
    var isStrict: Bool { isSynchronous && json["synchronous_mode_strict"] == true }
    /// `nil` unless Patroni writes pg_hba.conf from this configuration.
    var accessRules: [JSON]? { json["postgresql"]?["pg_hba"]?.elements }

    var phase: Phase? { mark?["phase"]?.string.flatMap(Phase.init) }
    /// The end of the acknowledged WAL, after a fence.
    var fencedAt: LogPosition? { mark?["lsn"]?.string.flatMap { LogPosition($0) } }
    /// Whether its members are being copied, because rewinding them would be wrong or has failed.
    var isCopying: Bool { phase == .demoted && json["postgresql"]?["use_pg_rewind"] == false }

    var loopWait: Duration { seconds("loop_wait") ?? .seconds(10) }
    var ttl: Duration { seconds("ttl") ?? .seconds(30) }
    /// From the loss of a leader's host to the promotion of a replica.
    var electionTime: Duration { ttl + loopWait }
    /// How long Patroni tries to restart a crashed leader before it elects another.
    var startTimeout: Duration { seconds("primary_start_timeout") ?? seconds("master_start_timeout") ?? .seconds(300) }

    private func seconds(_ key: String) -> Duration? {
        (json[key]?.int ?? json[key]?.string.flatMap { Int($0) }).map { .seconds(min(max($0, 0), 3600)) }
    }

    func wasPromoted(in epoch: Epoch) -> Bool {
        phase == .promoted && mark?["epoch"]?.int == Int(clamping: epoch.rawValue)
    }

    /// - Throws: ``PortError/Code/rejected`` if Patroni would not act, or a later move has changed the cluster (rule S3).
    func requireChangeable(by context: StepContext) throws(PortError) {
        if json["pause"] == true { throw PortError(.rejected, Self.pause) }
        // The epochs of a new Holdfast cluster begin again, so an old mark must not count.
        guard let own = context.origin?.epoch, let epoch = mark?["epoch"]?.int, epoch > own.rawValue,
            mark?["at"]?.int ?? 0 > context.startedAt.milliseconds
        else { return }
        throw PortError(.rejected, "epoch \(epoch) has changed the Patroni cluster, and the request is of epoch \(own)")
    }

    static let pause: String = "Patroni is paused, and changes no role; end that with patronictl resume"

    // MARK: Patches

    func promotion(of definition: PatroniDefinition, by context: StepContext) -> JSON {
        // Such as restore_command, which the cluster needs again as a standby.
        let kept: [String: JSON] = (json["standby_cluster"]?.members ?? [:]).filter {
            !["host", "port", "primary_slot_name"].contains($0.key)
        }
        var patch: [String: JSON] = settling(as: .promoted, by: context, adding: ["standby_cluster": .object(kept)])
        patch["standby_cluster"] = .null
        if let slot = definition.source.slot, usesSlots { patch["slots"] = [slot: ["type": "physical"]] }
        return .object(patch)
    }

    /// Patroni rewinds by default only if told to, and rewinds wrongly if it cannot tell two timelines apart. So that
    /// setting is chosen here, and the cluster's own applies again afterwards. Without `hasSlot`, the source is followed
    /// without its slot, which only a promotion adds.
    func demotion(
        to source: PatroniDefinition.Source,
        hasSlot: Bool = true,
        rewinds: Bool,
        at end: LogPosition? = nil,
        by context: StepContext
    )
        -> JSON
    {
        var section: [String: JSON] = isStandbyCluster ? [:] : mark?["standby_cluster"]?.members ?? [:]
        section.merge(Self.address(of: source)) { $1 }
        if let slot = source.slot, usesSlots {
            section["primary_slot_name"] = hasSlot ? .text(slot) : sourceSlot.map { _ in .null }
        }
        var own: [String: JSON] = stamp(.demoted, by: context)
        own["lsn"] = end.map { .text($0.description) } ?? .null
        if phase != .demoted { own["use_pg_rewind"] = json["postgresql"]?["use_pg_rewind"] ?? "unset" }
        var patch: [String: JSON] = [
            "standby_cluster": .object(section), "postgresql": ["use_pg_rewind": .boolean(rewinds)],
            "holdfast": .object(own),
        ]
        // Nothing would read from it. Below a missing key, Patroni would store the null and take it for a slot.
        if let slot = source.slot, json["slots"]?[slot] != nil { patch["slots"] = [slot: .null] }
        return .object(patch)
    }

    func completion(by context: StepContext) -> JSON { .object(settling(as: .following, by: context)) }

    /// With several hosts, Patroni follows whichever of them takes writes.
    static func address(of source: PatroniDefinition.Source) -> [String: JSON] {
        ["host": .text(source.hosts.joined(separator: ",")), "port": .integer(Int(source.serverPort))]
    }

    private func settling(as next: Phase, by context: StepContext, adding more: [String: JSON] = [:]) -> [String: JSON]
    {
        let own: [String: JSON] = stamp(next, by: context).merging(more) { $1 }
        guard phase == .demoted, let earlier = mark?["use_pg_rewind"] else { return ["holdfast": .object(own)] }
        return [
            "holdfast": .object(own.merging(["use_pg_rewind": .null, "lsn": .null]) { $1 }),
            "postgresql": ["use_pg_rewind": earlier == "unset" ? .null : earlier],
        ]
    }

    private func stamp(_ phase: Phase, by context: StepContext) -> [String: JSON] {
        guard let epoch = context.origin?.epoch else { return ["phase": .text(phase.rawValue)] }
        return [
            "phase": .text(phase.rawValue), "epoch": .integer(Int(clamping: epoch.rawValue)),
            "at": .integer(Int(context.startedAt.milliseconds)),
        ]
    }
}
