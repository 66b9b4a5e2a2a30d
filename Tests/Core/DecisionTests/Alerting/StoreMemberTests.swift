import Decision
import Domain
import OperatorAPI
import Testing

/// A member of etcd that does not work is shown, makes `ready` say no where a failover needs it, and is paged about.
struct StoreMemberTests {
    private static let witnessIsDead = "etcd member c1 in c does not answer"

    private func members(of cluster: Cluster) throws -> [ControllersView.StoreMemberEntry] {
        let view: ControllersView? =
            if case .controllers(let view)? = cluster.ask(.controllers)?.body { view } else { nil }
        return try #require(view?.storeMembers)
    }

    @Test(arguments: StoreMember.State.allCases)
    func onlyAHealthyMemberOutsideOfTheActiveRegionIsReady(state: StoreMember.State) throws {
        let cluster = Cluster.ofThree()
        cluster.probe { $0.members[0].state = state }
        let isHealthy = state == .healthy
        #expect(try cluster.readiness().isReady == isHealthy)
        #expect(try cluster.obstacles().contains { $0.contains("etcd member c1 in c") } != isHealthy)
        #expect(try members(of: cluster).map(\.state) == [state, .healthy, .healthy])
        #expect(
            cluster.controller.measures.text.contains(
                #"store_member_healthy{member="c1",region="c"} \#(isHealthy ? 1 : 0)"#
            )
        )
        cluster.run(for: .seconds(31))
        #expect(cluster.pages.count == (isHealthy ? 0 : 1))
    }

    @Test func deadMemberIsPagedOnceWithItsFixAndResolved() throws {
        let cluster = Cluster.ofThree()
        cluster.probe { $0.members[0].state = .unreachable }
        cluster.run(for: .seconds(15))
        #expect(cluster.pages.isEmpty, "it may be restarting")
        cluster.run(for: .seconds(400))
        #expect(cluster.pages.map(\.title) == [Self.witnessIsDead])
        let details = try #require(cluster.pages.first?.details)
        #expect(
            details[0].contains("systemctl start holdfast-etcd")
                && details[1].contains("the loss of a would end etcd's quorum")
        )
        cluster.restartController()
        cluster.probe { $0.members[0].state = .unreachable }
        cluster.run(for: .seconds(60))
        #expect(cluster.pages.count == 1, "a new leader repeats nothing")
        cluster.probe()
        cluster.run(for: .seconds(11))
        #expect(cluster.pages.map(\.severity) == [.page, .resolved])
        #expect(try cluster.readiness().isReady)
    }

    @Test func memberThatCrashesInALoopIsPagedToo() {
        let cluster = Cluster.ofThree()
        for _ in 0..<6 {
            cluster.probe { $0.members[0].state = .unreachable }
            cluster.run(for: .seconds(12))
            cluster.probe()
            cluster.run(for: .seconds(4))
        }
        #expect(cluster.pages.map(\.title) == [Self.witnessIsDead])
    }

    @Test func storeThatIsKeptSmallDoesNotResolveADeadMember() {
        let cluster = Cluster.ofThree()
        cluster.probe { $0.members[0].state = .unreachable }
        cluster.run(for: .seconds(31))
        cluster.handle(.storeTidied(failure: nil))
        cluster.run(for: .seconds(31))
        #expect(cluster.pages.map(\.severity) == [.page])
    }

    @Test func deadMemberOfTheActiveRegionIsPagedButStopsNoFailover() throws {
        let cluster = Cluster.ofThree()
        cluster.probe { $0.members[2].state = .unreachable }
        #expect(try cluster.readiness().isReady)
        #expect(try cluster.readiness().notes.contains { $0.hasPrefix("etcd member c3 in a does not answer") })
        cluster.run(for: .seconds(31))
        #expect(cluster.pages.map(\.title) == ["etcd member c3 in a does not answer"])
        cluster.probe { $0.members[2].state = .alarm }
        #expect(try cluster.obstacles() == ["etcd member c3 in a has raised an alarm"], "that stops all writes")
    }

    @Test func memberThatOnlyOneControllerMissesIsNotDown() throws {
        let cluster = Cluster.ofThree()
        cluster.peers["c2"]?.change = { $0.storeMembers[0].state = .unreachable }
        cluster.run(for: .seconds(60))
        #expect(try cluster.readiness().isReady && cluster.pages.isEmpty)
        #expect(try members(of: cluster).map(\.unreachedBy) == [["c2"], [], []])
    }

    @Test func survivorThatOnlyReachesTheActiveRegionsMemberIsAnObstacle() throws {
        let cluster = Cluster.ofThree()
        cluster.peers["c2"]?.change = {
            ($0.storeMembers[0].state, $0.storeMembers[1].state) = (.unreachable, .unlisted)
        }
        #expect(try cluster.obstacles() == ["controller c2 in b reaches no etcd member outside of a"])
    }

    @Test func survivingMembersHaveToReachEachOther() throws {
        let cluster = Cluster.ofThree()
        cluster.probe { $0.members[0].disconnectedPeers = ["c2"] }
        #expect(try cluster.readiness().isReady, "a connection in one direction is enough")
        cluster.probe { ($0.members[0].disconnectedPeers, $0.members[1].disconnectedPeers) = (["c2"], ["c1"]) }
        #expect(try cluster.obstacles().first?.contains("etcd members c1 in c and c2 in b are not connected") == true)
    }

    @Test func regionsComeFromHostsAndFirstEndpointsOrTheWorstIsAssumed() throws {
        let cluster = Cluster.ofThree()
        func own(_ probe: inout StoreProbe) { for index in 0..<3 { probe.members[index].name = "etcd-\(index)" } }
        cluster.probe(own)
        #expect(try members(of: cluster).map(\.region) == [nil, nil, nil])
        #expect(try cluster.readiness().isReady)
        cluster.probe {
            own(&$0)
            $0.members[2].state = .unreachable
        }
        #expect(try !cluster.readiness().isReady, "one of the other two may be in the active region")
        cluster.peers["c3"]?.change = { $0.storeMembers[2].isPreferred = true }
        cluster.probe {
            own(&$0)
            ($0.members[1].url, $0.members[2].state) = ("https://10.2.0.6:2379", .unreachable)
        }
        #expect(try members(of: cluster).map(\.region) == [nil, "b", "a"])
        #expect(try cluster.readiness().isReady)
    }

    @Test func lostWitnessIsOnePageThatNamesItsControllerAndMember() throws {
        let cluster = Cluster.ofThree()
        cluster.peers["c2"] = Peer(isOnline: false, grants: false)
        cluster.probe { $0.members[1].state = .unreachable }
        cluster.run(for: .seconds(90))
        #expect(cluster.shown.count == 1)
        let text = try #require(cluster.shown.first).details.joined(separator: "\n")
        #expect(text.contains("controller c2 in b is down") && text.contains("etcd member c2 in b does not answer"))
        #expect(!text.contains("agent.yaml"))
        cluster.peers["c2"] = Peer()
        cluster.run(for: .seconds(40))
        #expect(
            cluster.shown.last?.title == "Customers can use app: etcd member c2 in b does not answer",
            "its controller is back without it"
        )
    }

    @Test func withoutAQuorumThePageAndARefusedFailoverNameTheCause() throws {
        let cluster = Cluster.ofThree()
        cluster.kill("a")
        cluster.isStoreAnswering = false
        cluster.probe { probe in
            for (index, state) in [StoreMember.State.unreachable, .partitioned, .unreachable].enumerated() {
                probe.members[index].state = state
            }
        }
        cluster.run(for: .seconds(31))
        let page = try #require(cluster.shown.first { $0.title.hasSuffix("no decisions possible") }).details.joined(
            separator: "\n"
        )
        for message in [
            Self.witnessIsDead, "etcd member c3 in a does not answer", "a is down or cut off", "holdfast-etcd",
        ] {
            #expect(page.contains(message), "\(page)")
        }
        #expect(!page.contains("member c2"), "the survivor has no fault")
        let answer = try #require(
            cluster.ask(.move(MoveRequest(kind: .failover, application: "app", target: nil, reason: "now")))
        )
        #expect(
            answer.outcome == .noQuorumOrLeader && answer.message.contains("etcd has no quorum (\(Self.witnessIsDead)")
        )
    }

    @Test func etcdThatWasSetBackIsNotCalledSilent() {
        let cluster = Cluster.ofThree()
        cluster.isStoreAnswering = false
        cluster.probe { $0.damage = "etcd is older than what the controllers know" }
        cluster.run(for: .seconds(31))
        #expect(cluster.pages.first?.details.first?.hasPrefix("etcd is older") == true)
        #expect(cluster.writableRegions == ["a"])
    }
}
