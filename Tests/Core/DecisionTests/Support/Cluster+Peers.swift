import Decision
import Domain
import OperatorAPI
import Testing

/// Another controller beside the real one. It grants and publishes what that does, with the changes that a test makes.
struct Peer {
    var isOnline = true
    var grants = true
    var publishesExpiries = true
    /// Its verdicts, if they differ from those of c1.
    var opinions: [VerdictOpinion]?
    var change: (inout ControllerHealth) -> Void = { _ in }
}

extension Cluster {
    /// The real controller c1 leads in the witness region; c2 is in the standby b, and c3 in the active region a. Each has a member of etcd.
    static func ofThree(_ plan: Plan = .example(), more: [AgentID: [HookName]] = [:]) -> Cluster {
        let cluster = Cluster.healthy(plan, more: more)
        cluster.addPeers(
            ["c2": ControllerPlace(region: "b", address: "10.2.0.6:7420"), "c3": ControllerPlace(region: "a")],
            beside: "c"
        )
        cluster.probe()
        cluster.run(for: .seconds(40))
        return cluster
    }

    /// The result of the next probe of etcd, which the peers publish too.
    func probe(_ change: (inout StoreProbe) -> Void = { _ in }) {
        var probe = StoreProbe(
            members: ["c1", "c2", "c3"].map {
                StoreMember(id: $0, name: $0, url: "https://\($0):7424", state: .healthy)
            }
        )
        change(&probe)
        handle(.storeProbed(probe))
        run(for: .milliseconds(300))
    }

    func readiness() throws -> ReadinessView {
        let views: [ReadinessView]? = if case .readiness(let views)? = ask(.ready)?.body { views } else { nil }
        return try #require(views?.first)
    }

    func obstacles() throws -> [String] { try readiness().obstacles.map(\.reason) }
}
