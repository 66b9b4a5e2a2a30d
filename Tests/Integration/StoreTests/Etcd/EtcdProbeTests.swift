import Domain
import Foundation
import Host
import Ports
import TestSupport
import Testing

@testable import StoreEtcd
@testable import StoreFixtures

/// What probes find in a real etcd, and what a store does about a clone of its controller and about an etcd that was set back.
struct EtcdProbeTests {
    /// Probes until the members are in these states.
    @discardableResult
    private func expect(
        _ states: [StoreMember.State],
        of prober: inout MemberProber,
        sourceLocation: SourceLocation = #_sourceLocation
    ) async throws -> [StoreMember] {
        for _ in 0..<30 where prober.members.map(\.state) != states { await prober.probe() }
        try #require(prober.members.map(\.state) == states, "\(prober.members)", sourceLocation: sourceLocation)
        return prober.members
    }

    private func withProber(_ endpoints: [String], _ test: (inout MemberProber) async throws -> Void) async throws {
        let client = try EtcdClient(EtcdSettings(endpoints: endpoints))
        defer { client.close() }
        var prober = MemberProber(client, reading: Data("any".utf8), time: SystemTime())
        try await test(&prober)
    }

    @Test func everyMemberIsFoundHealthyUnlistedDeadOrWithoutAQuorum() async throws {
        try await withEtcdMembers { etcd in
            try await withProber(Array(etcd.endpoints.prefix(2))) { prober in
                let members = try await expect([.healthy, .healthy, .unlisted], of: &prober)
                #expect(members.map(\.name) == ["m0", "m1", "m2"] && members.map(\.url) == etcd.endpoints)
                #expect(members.map(\.isPreferred) == [true, false, false])
                #expect(prober.clockOffsets.count == 2)
            }
            try await etcd.kill(1)
            // It is dead from the first probe on, and named otherwise than it advertises itself.
            let endpoints = etcd.endpoints.enumerated().map {
                $0 == 1 ? $1.replacing("127.0.0.1", with: "localhost") : $1
            }
            try await withProber(endpoints) { prober in
                let members = try await expect([.healthy, .unreachable, .healthy], of: &prober)
                #expect(members[1].name == "m1" && members[1].detail?.contains(endpoints[1]) == true)
                try await etcd.kill(2)
                #expect(
                    try await expect([.partitioned, .unreachable, .unreachable], of: &prober).map(\.name) == [
                        "m0", "m1", "m2",
                    ]
                )
            }
        }
    }

    @Test func followersReportTheirPeersAndTheLeaderNone() async throws {
        try await withEtcdMembers { etcd in
            let client = try EtcdClient(etcd.settings())
            defer { client.close() }
            try await eventually("two followers have two peers each") {
                var counts: [Int] = []
                for endpoint in etcd.endpoints { counts.append(await client.metrics(at: endpoint)?.peers?.count ?? -1) }
                return counts.sorted() == [-1, 2, 2]
            }
        }
    }

    @Test func databaseNearItsQuotaIsFoundAndThenTheAlarm() async throws {
        let peer = freePort()
        let server = try EtcdServer(
            ports: (freePort(), peer),
            arguments: ["--initial-cluster", "solo=http://127.0.0.1:\(peer)", "--quota-backend-bytes", "\(1 << 20)"]
        )
        defer { server.remove() }
        try await server.waitUntilReady()
        let value = Data(repeating: 7, count: 20_000).base64EncodedString()
        func fill() async -> Bool { (try? await server.post("kv/put", #"{"key":"AQ==","value":"\#(value)"}"#)) != nil }
        let client = try EtcdClient(server.longTimeoutSettings())
        defer { client.close() }
        try await withProber([server.endpoint]) { try await expect([.healthy], of: &$0) }
        try await eventually("it is almost full") {
            guard await client.metrics(at: server.endpoint)?.overuse == nil else { return true }
            return await !fill()
        }
        #expect(await client.metrics(at: server.endpoint)?.overuse?.hasSuffix("of its quota are used") == true)
        try await eventually("it is full") { await !fill() }
        try await withProber([server.endpoint]) { prober in
            let members = try await expect([.alarm], of: &prober)
            #expect(members.first?.detail == "NOSPACE")
        }
    }

    // MARK: Clones, and snapshots

    private func store(
        _ server: EtcdServer,
        cluster: String,
        instance: String? = nil,
        time: any TimeSource = SystemTime()
    ) throws
        -> EtcdCoordinationStore
    {
        try EtcdCoordinationStore(
            try server.longTimeoutSettings(),
            cluster: cluster,
            controller: "c1",
            instance: instance,
            copy: MemoryJournalCopy(),
            initialControllers: ["c1"],
            time: time,
            logger: .silent
        )
    }

    @Test func cloneIsRefusedWhileTheOriginalIsOnline() async throws {
        let server = try EtcdServer.shared.get()
        try await server.waitUntilReady()
        let (cluster, time) = ("test-\(UUID().uuidString)", ManualTime())
        let original = try store(server, cluster: cluster, instance: "original")
        let clone = try store(server, cluster: cluster, instance: "clone", time: time)
        _ = try await original.register("c1", at: .init(region: "east"))
        let process = try await original.register("c1", at: .init(region: "east", address: "10.1.0.6:7420")).process
        try await original.publish(Publication(number: 1, opinions: [], instance: "original"), by: process)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await original.keepSession() }
            group.addTask {
                while true {
                    try await Task.sleep(for: .milliseconds(10))
                    time.advance(by: .seconds(5))
                }
            }
            let refusal = await #expect(throws: PortError.self) {
                try await clone.register("c1", at: .init(region: "east"))
            }
            #expect(
                refusal?.code == .rejected
                    && refusal?.message.contains("two hosts run as controller c1, and the other one at 10.1.0.6")
                        == true
            )
            let term = try await original.campaign(process)
            #expect(term != nil, "it is still the newest process")
            group.cancelAll()
        }
        let successor = try store(server, cluster: cluster, instance: "original", time: time)
        #expect(
            try await successor.register("c1", at: .init(region: "east")).process.process == 3,
            "after a crash, at once"
        )
        #expect(
            try await clone.register("c1", at: .init(region: "east")).process.process == 4,
            "no other is online now"
        )
        for store in [original, clone, successor] { await store.close() }
    }

    /// A restore may raise the revision (`--bump-revision`), or other writes may have.
    @Test(arguments: [0, 20])
    func etcdThatWasSetBackMakesTheStoreUnavailableAndSaysWhy(laterWrites: Int) async throws {
        let ports = (freePort(), freePort())
        let server = try EtcdServer(ports: ports)
        defer { server.remove() }
        try await server.waitUntilReady()
        let store = try store(server, cluster: "older")
        let scene = try await Scene(store)
        let snapshot = server.directory + "-snapshot"
        try server.signal(SIGSTOP)
        try FileManager.default.copyItem(atPath: server.directory, toPath: snapshot)
        try server.signal(SIGCONT)
        for note in 1...3 { try await scene.append([.noted("\(note)")]) }
        try await server.kill()
        let restored = try EtcdServer(ports: ports, directory: snapshot)
        defer { restored.remove() }
        try await eventually("the older etcd answers") {
            (try? await restored.post("kv/range", #"{"key":"AA=="}"#)) != nil
        }
        for _ in 0..<laterWrites { try await restored.post("kv/put", #"{"key":"AQ==","value":"AQ=="}"#) }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await store.probeMembers() }
            try await eventually("the probe notices it") { store.probe?.damage?.hasPrefix("etcd is older") == true }
            group.cancelAll()
        }
        let refusal = await #expect(throws: PortError.self) { try await store.campaign(scene.process) }
        #expect(refusal?.code == .unavailable, "the controller has to run on, to renew leases and to page")
        #expect(refusal?.message.contains("holdfast control-plane restore") == true)
        await store.close()
    }
}
