import Domain
import Host
import Ports
import TestSupport
import Testing

@testable import StoreEtcd
@testable import StoreFixtures

/// Votes that share a transaction, or race with each other (safety contract, 3.1 rule 3).
@Suite(.serialized) struct EtcdVoteTests {
    /// The leader c1, with open proposals, and the store of c2, which has no watch: it misses all that follows its
    /// registration. It reaches etcd through the proxy first.
    private func withProposals(
        of applications: [ApplicationID],
        _ test: (Scene, EtcdCoordinationStore, LosingProxy) async throws -> Void
    ) async throws {
        let server = try EtcdServer.shared.get()
        let proxy = try LosingProxy(to: server.port)
        defer { proxy.close() }
        try await EtcdServer.shared.withStore(controllers: ["c1", "c2", "c3"]) { leader in
            let scene = try await Scene(leader)
            try await scene.append(
                applications.flatMap { application -> [JournalEvent] in
                    var proposal = Proposal.shop(1)
                    proposal.application = application
                    return [
                        .failover(.epochCreated(application: application, epoch: 1, region: "east")),
                        .failover(.proposalOpened(proposal)),
                    ]
                }
            )
            _ = try await leader.perform(.register("c3", at: .somewhere))
            var settings = try EtcdSettings(endpoints: [proxy.endpoint, server.endpoint])
            settings.timeLimit = .seconds(30)
            let follower = try await EtcdCoordinationStore.opened(
                settings,
                cluster: leader.keys.cluster,
                controller: "c2",
                copy: MemoryJournalCopy(),
                initialControllers: [],
                time: SystemTime(),
                logger: .silent
            )
            _ = try await follower.register("c2", at: .somewhere)
            await #expect(throws: Never.self) { try await test(scene, follower, proxy) }
            await follower.close()
        }
    }

    private func vote(of controller: ControllerID, on application: ApplicationID) -> Vote {
        Vote(controller: controller, process: 1, sequence: 1, application: application, epoch: 1, proposal: 1)
    }

    private func closing(_ application: ApplicationID) -> JournalEvent {
        .failover(.proposalClosed(application: application, number: 1, reason: "test"))
    }

    @Test func hundredsOfConcurrentVotesEachGetTheirOwnResult() async throws {
        let applications = (0..<200).map { ApplicationID("app-\($0)") }
        let closed: Set<ApplicationID> = ["app-0", "app-77", "app-199"]
        try await withProposals(of: applications) { scene, follower, _ in
            try await scene.append(closed.map(closing))
            let stores: [ControllerID: any CoordinationStore] = ["c1": scene.store, "c2": follower]
            await withTaskGroup(of: Void.self) { group in
                for application in applications {
                    for (controller, store) in stores {
                        group.addTask {
                            let isStored = (try? await store.cast(vote(of: controller, on: application))) != nil
                            #expect(isStored != closed.contains(application), "\(application)")
                        }
                    }
                }
            }
            let stored = try await follower.readState().state.snapshot.applications
            for application in applications {
                #expect(stored[application]?.votes.count == (closed.contains(application) ? 0 : 2))
            }
        }
    }

    @Test(arguments: [false, true])
    func refusalInABatchIsCertainUnlessAResponseWasLost(isLost: Bool) async throws {
        try await withProposals(of: ["a", "b", "c"]) { scene, follower, proxy in
            try await scene.append([closing("b")])
            if isLost { proxy.set(.losing) }
            let failures = await follower.failures(ofCasting: ["a", "b", "c"].map { vote(of: "c2", on: $0) })
            let expected: [PortError.Code?] = [nil, isLost ? .outcomeUnknown : .conditionFailed, nil]
            #expect(failures.map { $0?.code } == expected)
            let image = try await follower.readState()
            #expect(image.state.snapshot.applications["a"]?.votes.count == 1)
            #expect(image.state.snapshot.applications["b"]?.votes.count == 0)
            #expect(image.revision(of: .application("a")) == image.revision(of: .application("c")))
        }
    }

    @Test(arguments: ["c1", "c3"] as [ControllerID])
    func voteAfterAnUnseenVoteNeedsNoRetry(first: ControllerID) async throws {
        try await withProposals(of: ["a"]) { scene, follower, _ in
            try await scene.store.cast(vote(of: first, on: "a"))
            let attempt = try await follower.attempt(.cast(vote(of: "c2", on: "a")), on: follower.known())
            if case .done = attempt {} else { Issue.record("the first attempt failed") }
            let stored = try await follower.readState().state.snapshot.applications["a"]?.votes
            #expect(stored == [first: vote(of: first, on: "a"), "c2": vote(of: "c2", on: "a")])
        }
    }

    @Test func voteNeverRestoresThePeersWithdrawnVote() async throws {
        try await withProposals(of: ["a"]) { scene, follower, _ in
            try await scene.store.cast(vote(of: "c1", on: "a"))
            _ = try await scene.store.withdraw(scene.process, application: "a", epoch: 1)
            try await follower.cast(vote(of: "c2", on: "a"))
            let stored = try await follower.readState().state.snapshot.applications["a"]?.votes
            #expect(stored == ["c2": vote(of: "c2", on: "a")])
        }
    }
}
