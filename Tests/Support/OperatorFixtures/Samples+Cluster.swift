import Domain
import OperatorAPI

/// Agents and controllers.
extension Samples {
    static let emptyStatus = OperatorAnswer(.done, "", body: .status(status([])))

    static var backups: BackupSetView {
        var set = BackupSetView(application: "printapp", region: "us-east-1", name: "main")
        (set.agent, set.listedAt) = ("east-1", ago(12))
        let points: [RecoveryPoint] = [
            RecoveryPoint(backup: "monday", time: ago(90_000)),
            RecoveryPoint(backup: "<tuesday>", time: ago(7200), until: ago(40), bytes: 5_250_000_000),
        ]
        set.show(RecoveryPointList(points, omitted: 3))
        set.tests = [.init(backup: "monday", at: ago(80_000), execution: "printapp-3")]
        return set
    }

    /// `c4` takes the place of `c1`, which has not ended its grants yet.
    static let controllers = ControllersView(
        asked: "c2",
        process: 7,
        leader: "c2",
        leaderSince: now,
        term: 12,
        position: 4711,
        setVersion: 2,
        controllers: [
            .init(id: "c1", role: .leaving, isThere: true, votes: ["printapp"], hasEndedOldGrants: false),
            .init(id: "c2", role: .member, isThere: true, votes: ["printapp"], hasEndedOldGrants: true),
            .init(id: "c3", role: .member, isThere: false, votes: [], hasEndedOldGrants: false),
            .init(id: "c4", role: .joining, isThere: true, votes: [], hasEndedOldGrants: nil),
            .init(id: "c5", role: .outside, isThere: true, votes: [], hasEndedOldGrants: nil),
        ],
        storeMembers: [
            .init(
                StoreMember(id: "8e9e05c52164694d", name: "c1", url: "https://10.1.0.6:7424", state: .healthy),
                region: "us-east-1",
                unreachedBy: ["c2"],
                disconnectedFrom: [],
                problem: nil
            ),
            .init(
                StoreMember(id: "91bc3c398fb3c146", name: "c2", url: "https://10.2.0.6:7424", state: .healthy),
                region: nil,
                unreachedBy: [],
                disconnectedFrom: [],
                problem: nil
            ),
            .init(
                StoreMember(id: "fd422379fda50e48", name: "c3", url: "https://10.3.0.5:7424", state: .unreachable),
                region: "eu-west-1",
                unreachedBy: [],
                disconnectedFrom: [],
                problem: "etcd member c3 in eu-west-1 does not answer: on its host, run systemctl start holdfast-etcd"
            ),
        ]
    )

    private static let openLease = LeaseReport(
        application: "printapp",
        highestEpoch: 4,
        fencedSince: nil,
        remaining: .milliseconds(4100),
        margin: 0
    )

    static let agents = [
        AgentStateView(
            agent: "e1",
            region: "us-east-1",
            isConnected: false,
            isDrained: false,
            version: "0.3.0",
            heardAgo: .seconds(95),
            loopLag: .milliseconds(2),
            fences: [
                FenceDescription(
                    application: "printapp",
                    kind: "command",
                    bound: .seconds(9),
                    defect: "the unit has no WatchdogSec"
                )
            ],
            leases: [openLease],
            hooks: ["promote", "redeploy"],
            checks: [
                CheckReport(
                    application: "printapp",
                    check: "api",
                    subject: "us-east-1",
                    status: .down,
                    latest: Observation(outcome: .failed, summary: "HTTP 503", took: .milliseconds(12)),
                    age: .milliseconds(300),
                    badFor: .seconds(14),
                    hasBeenUp: true
                )
            ]
        ),
        AgentStateView(
            agent: "w1",
            region: "us-west-2",
            isConnected: true,
            isDrained: true,
            version: nil,
            heardAgo: nil,
            loopLag: nil,
            fences: [],
            leases: [],
            hooks: [],
            checks: []
        ),
        AgentStateView(
            agent: "w2",
            region: "us-west-2",
            isConnected: true,
            isDrained: false,
            version: "0.3.0",
            heardAgo: .milliseconds(300),
            loopLag: nil,
            fences: [],
            leases: [openLease],
            hooks: [],
            checks: [
                CheckReport(
                    application: "printapp",
                    check: "backups",
                    subject: "us-west-2",
                    status: .unknown,
                    latest: Observation(outcome: .notRun, summary: "the host's clock is wrong", took: .zero),
                    age: .milliseconds(300),
                    badFor: nil,
                    hasBeenUp: false
                )
            ]
        ),
    ]
}
