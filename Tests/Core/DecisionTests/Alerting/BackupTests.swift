import Decision
import Domain
import Testing

/// Faulty backups are reported early, and never block a failover.
@Suite struct BackupTests {
    private static func cluster(
        measures: CheckDefinition.Measure? = nil,
        owners: [AgentID] = ["a1", "a2", "b1", "b2"]
    ) -> Cluster {
        let plan = Plan.example().adding("backups", "backup", with: ["backup": "main"], measures: measures)
        let hooks = owners.map { ($0, [BackupAction.test.hook(for: "main")]) }
        let cluster = Cluster.healthy(plan, more: Dictionary(uniqueKeysWithValues: hooks))
        cluster.run(for: .seconds(20))
        return cluster
    }

    private static func loss(_ cluster: Cluster) -> LossEstimate? {
        guard case .objectives(let views)? = cluster.ask(.objectives)?.body else { return nil }
        return views.first?.targets.first?.loss
    }

    private static func pages(_ cluster: Cluster, _ message: String) -> [Notification] {
        cluster.pages.filter { $0.severity == .page && $0.title.contains(message) }
    }

    @Test func backupsThatAreFaultyArePagedOnce() throws {
        let cluster = Self.cluster()
        #expect(cluster.pages.isEmpty)
        cluster.backups.bad = ["b"]
        _ = try #require(cluster.run(atMost: .seconds(10)) { !Self.pages(cluster, "the backups fail").isEmpty })
        cluster.run(for: .seconds(60))
        let pages = Self.pages(cluster, "the backups fail")
        #expect(
            pages.count == 1 && pages.first?.details.dropLast(2) == ["b, agent b1: too old", "b, agent b2: too old"]
        )
        cluster.backups.bad = []
        _ = try #require(cluster.run(atMost: .seconds(10)) { cluster.pages.last?.severity == .resolved })
    }

    /// They grow old because their source is gone.
    @Test func oldBackupsHoldNoFailover() {
        let cluster = Self.cluster()
        cluster.backups.bad = ["b"]
        cluster.run(for: .seconds(10))
        cluster.kill("a")
        #expect(cluster.run(atMost: .seconds(30)) { cluster.epoch == 2 } != nil)
    }

    @Test func unreplicatedBucketDoesNotBlockAFailover() {
        for (kind, isHeld) in [("s3.bucket", false), ("hook", true)] {
            var plan = Plan.example()
            plan.checks[1].uses = Use(stringLiteral: kind)
            let cluster = Cluster.healthy(plan)
            cluster.unready = ["b"]
            cluster.run(for: .seconds(10))
            cluster.kill("a")
            #expect((cluster.run(atMost: .seconds(30)) { cluster.epoch == 2 } == nil) == isHeld, "\(kind)")
        }
    }

    @Test func oneAgentOfARegionThatSeesTheBackupsIsEnough() {
        for (owners, pages): ([AgentID], Int) in [(["a2", "b1"], 0), (["a2"], 1)] {
            let cluster = Self.cluster(owners: owners)
            cluster.run(for: .seconds(120))
            #expect(Self.pages(cluster, "the check backups cannot be run").count == pages)
        }
    }

    /// Without a standby, a failover brings back what the newest backup has.
    @Test func withoutAStandbyTheAgeOfBackupsIsThePossibleLoss() throws {
        let cluster = Self.cluster(measures: .replicationLag)
        cluster.backups.loss = 600
        cluster.run(for: .seconds(5))
        let loss = try #require(Self.loss(cluster))
        #expect(loss.origin == .backup && loss.loss >= .seconds(600) && loss.loss < .seconds(610))
        cluster.backups.loss = 1200
        cluster.backups.bad = ["a", "b"]
        _ = try #require(cluster.run(atMost: .seconds(60)) { !Self.pages(cluster, "the loss of a").isEmpty })
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        #expect(cluster.epoch == 1, "20 minutes are more than the objective")
    }

    /// Their age was paged and resolved; now they are missing.
    @Test func otherFaultsOfBackupsArePagedToo() throws {
        let cluster = Self.cluster(measures: .replicationLag)
        cluster.backups.loss = 1200
        _ = try #require(cluster.run(atMost: .seconds(60)) { !Self.pages(cluster, "the loss of a").isEmpty })
        cluster.backups.bad = ["a", "b"]
        cluster.run(for: .seconds(30))
        #expect(Self.pages(cluster, "the backups fail").isEmpty, "it is the same trouble")
        cluster.backups.loss = 60
        _ = try #require(cluster.run(atMost: .seconds(30)) { !Self.pages(cluster, "the backups fail").isEmpty })
    }

    /// With a standby, a failover does not need the backups.
    @Test func withAStandbyBackupAgeDoesNotAffectFailover() throws {
        var plan = Plan.measured()
        plan.checks.append(CheckDefinition(id: "backups", uses: "backup", every: .milliseconds(500)))
        let cluster = Cluster.healthy(plan)
        cluster.gauges = ["b": 1]
        cluster.backups.loss = 600
        cluster.run(for: .seconds(5))
        let loss = try #require(Self.loss(cluster))
        #expect(loss.origin == nil && loss.loss < .seconds(5))
    }
}
