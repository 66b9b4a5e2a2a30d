import ConfigurationFile
import Domain
import Foundation
import Host
import NFTables
import TestSupport
import Testing

@testable import Fences
@testable import HostFixtures

/// Real connections between two network namespaces, through a real packet filter. Needs root, nft, ip and python3.
@Suite(AtMost(3)) struct NFTablesFenceTests {
    private let clock = SystemTime()
    /// A permission that ends soon, but not before a busy machine has used it.
    private static let short = Duration.seconds(4)
    private static let application: ApplicationID = "print-app.1"

    private func fence(
        _ hosts: TwoHosts,
        of application: ApplicationID = application,
        ports: [UInt16] = [5432, 6432],
        addresses: [String] = [],
        standbys: [String] = [],
        localPorts: [UInt16] = [],
        limit: Duration = .seconds(20)
    ) -> NFTablesFence {
        let definition = FenceDefinition(
            kind: .nftables,
            fenceTimeout: ConfiguredDuration(.seconds(60)),
            ports: ports,
            addresses: addresses,
            standbys: standbys,
            localPorts: localPorts,
            limit: ConfiguredDuration(limit)
        )
        return NFTablesFence(definition, for: application, in: hosts.filter, log: testLog)
    }

    private func soon(_ duration: Duration = .seconds(300)) -> Instant { clock.instant.advanced(by: duration) }

    private func withServer(
        on ports: [UInt16] = [5432, 6432, 8080],
        _ body: (TwoHosts, Background) async throws -> Void
    ) async throws {
        try await TwoHosts.with { hosts in
            let argv = hosts.onServer([python, "-c", NetworkScripts.server, ""] + ports.map(String.init))
            try await Background.with(argv) { server in
                #expect(await eventually { server.lines.count { $0.hasPrefix("listening") } == ports.count })
                try await body(hosts, server)
            }
        }
    }

    /// Whether the tables let a connection through, from the other host and from the server's own by either address.
    private func reach(_ hosts: TwoHosts, port: UInt16 = 5432) async -> [Bool] {
        await hosts.removeBackstops()
        let connect = [python, "-c", NetworkScripts.connect]
        let (near, far) = ("127.0.0.1:\(port)", "192.0.2.1:\(port)")
        async let others = sh(hosts.onClient(connect + [far]))
        async let own = sh(hosts.onServer(connect + [near, far]))
        return await [others, own].flatMap { $0.split(separator: " | ").map { $0 == "connected" } }
    }

    /// Whether the fence blocks every connection as soon as the permission has expired.
    private func isClosed(_ hosts: TwoHosts, port: UInt16 = 5432, after deadline: Instant) async throws -> Bool {
        try await clock.sleep(until: deadline)
        return await eventually { await reach(hosts, port: port) == [false, false, false] }
    }

    /// Safety contract, 3.9.
    @Test func aPermissionWithoutDeadlineReplacesALeaseAndIsReplacedByOne() async throws {
        try await withServer { hosts, _ in
            let fence = fence(hosts)
            let first = soon(Self.short)
            #expect(await fence.open(until: first))
            #expect(await fence.open(until: .never))
            try await clock.sleep(until: first)
            #expect(await reach(hosts) == [true, true, true])
            let last = soon(Self.short)
            #expect(await fence.open(until: last))
            #expect(try await isClosed(hosts, after: last))
        }
    }

    private func talk(_ hosts: TwoHosts, port: Int = 5432) -> [String] {
        hosts.onClient([python, "-c", NetworkScripts.talk, "192.0.2.1", "\(port)"])
    }

    /// When it sent the last acknowledged message, and when it noticed the disconnect.
    private func cut(_ talk: Background) async throws -> (last: Instant, end: Instant) {
        let line = try #require(await talk.line("cut"))
        let times = line.split(separator: " ").compactMap { Int($0) }.map { Instant(sinceBoot: .milliseconds($0)) }
        try #require(times.count == 2)
        return (times[0], times[1])
    }

    /// Whether what is said from now on is answered.
    private func goesOn(_ talk: Background) async -> Bool {
        let count = talk.lines.count
        // The first that comes now may have been on its way.
        return await eventually { talk.lines.count > count + 1 } && !talk.lines.contains { $0.hasPrefix("cut") }
    }

    @Test(arguments: [[], ["192.0.2.1", "127.0.0.0/8"]])
    func guardedPortsAreReachableOnlyWhileTheFenceIsOpen(addresses: [String]) async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts, addresses: addresses)
            #expect(fence.description.defect == nil)
            await fence.close()
            for port in [5432, 6432] as [UInt16] { #expect(await reach(hosts, port: port) == [false, false, false]) }
            #expect(await reach(hosts, port: 8080) == [true, true, true])
            #expect(await fence.open(until: soon()))
            for port in [5432, 6432] as [UInt16] { #expect(await reach(hosts, port: port) == [true, true, true]) }
            await fence.close()
            #expect(await reach(hosts) == [false, false, false])
        }
    }

    /// They still receive the last writes after the fence has stopped new ones.
    @Test func standbysReachWhatIsGuardedWhileTheFenceIsClosed() async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts, standbys: ["192.0.2.0/24", "2001:db8::/64"])
            await fence.close()
            #expect(await reach(hosts) == [true, false, false])
            #expect(await fence.open(until: soon()))
            try await Background.with(talk(hosts)) { standby in
                #expect(await standby.line("talking") != nil)
                await fence.close()
                #expect(await reach(hosts) == [true, false, false])
                #expect(await goesOn(standby), "no connection of theirs is cut")
            }
            #expect(await fence.closeAgain() == .wasClosed)
        }
    }

    @Test func onlyTheHostItselfReachesALocalPortWhileTheFenceIsClosed() async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts, localPorts: [5432])
            await fence.close()
            #expect(await reach(hosts) == [false, true, true])
            #expect(await reach(hosts, port: 6432) == [false, false, false])
            #expect(await fence.closeAgain() == .wasClosed)
        }
    }

    @Test func thePermissionExpiresByItselfAndCutsEstablishedConnections() async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts)
            await fence.close()
            let start = clock.instant
            let deadline = start + Self.short
            #expect(await fence.open(until: deadline))
            // The kernel counts from when it gets the update, and reads its clock every few milliseconds.
            let latest = deadline + (clock.instant - start) + .milliseconds(100)
            try await Background.with(talk(hosts)) { client in
                #expect(await client.line("talking") != nil)
                // From here on, nothing changes the fence.
                let end = try await cut(client)
                #expect(end.last <= latest, "it came through \((end.last - deadline).text) after the deadline")
                #expect(end.end > deadline - .milliseconds(100))
            }
            #expect(await reach(hosts) == [false, false, false])
        }
    }

    @Test func closingCutsAtOnceAndOnlyWhatIsGuarded() async throws {
        try await withServer { hosts, server throws in
            let fence = fence(hosts)
            #expect(await fence.open(until: soon()))
            try await Background.with(talk(hosts, port: 8080)) { bystander in
                try await Background.with(talk(hosts)) { client in
                    #expect(await client.line("talking") != nil)
                    #expect(await bystander.line("talking") != nil)
                    await fence.close()
                    let closed = clock.instant
                    let end = try await cut(client)
                    #expect(end.last <= closed)
                    #expect(await server.line("server lost") != nil)
                }
                #expect(await goesOn(bystander))
            }
        }
    }

    /// The fence names the container's address, and clients come by the host's.
    @Test func aContainerGetsNoWriteThroughThePortThatTheHostPublishes() async throws {
        try await TwoHosts.with { hosts in
            try await hosts.withContainer { onContainer in
                let fence = fence(hosts, addresses: ["172.18.0.2"])
                #expect(await fence.open(until: soon(.seconds(120))))
                let scratch = try Scratch()
                let go = scratch.file("go")
                try await Background.with(onContainer([python, "-u", "-c", NetworkScripts.listener])) { server in
                    #expect(await server.line("listening") != nil)
                    let writer = [python, "-u", "-c", NetworkScripts.writer, "192.0.2.1", "15432", go]
                    try await Background.with(hosts.onClient(writer)) { client in
                        #expect(await client.line("answered first") != nil)
                        await fence.close()
                        #expect(FileManager.default.createFile(atPath: go, contents: nil))
                        #expect(await client.line("cut") != nil)
                    }
                    #expect(server.lines.filter { $0.hasPrefix("received") } == ["received first"])
                }
            }
        }
    }

    @Test func renewalsCarryAConnectionOverTheDeadlineWithoutABlip() async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts)
            #expect(await fence.open(until: soon()))
            try await Background.with(talk(hosts)) { client in
                #expect(await client.line("talking") != nil)
                let first = soon(Self.short)
                #expect(await fence.open(until: first))
                for _ in 0..<50 { #expect(await fence.extend(until: soon()) == .inTime) }
                try await clock.sleep(until: first)
                #expect(await goesOn(client))
            }
        }
    }

    @Test func aShorterDeadlineTakesEffectToo() async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts)
            #expect(await fence.open(until: soon(.seconds(300))))
            let deadline = soon(Self.short)
            #expect(await fence.extend(until: deadline) == .inTime)
            #expect(try await isClosed(hosts, after: deadline))
        }
    }

    @Test func aNewProcessKeepsTheTableAndThePermissionOfItsPredecessor() async throws {
        try await withServer { hosts, _ throws in
            #expect(await fence(hosts).open(until: soon()))
            let successor = fence(hosts)
            #expect(await successor.extend(until: soon()) == .inTime)
            #expect(await reach(hosts) == [true, true, true])
            await successor.close()
            #expect(await reach(hosts) == [false, false, false])
        }
    }

    /// What makes guarded ports reachable behind the agent's back. The first does so to those of every application.
    private static let tampering = [
        "flush ruleset", "delete table TABLE", "flush table TABLE",
        "flush chain TABLE gate; flush chain TABLE from_server",
        "flush chain TABLE arriving; flush chain TABLE leaving",
        "insert rule TABLE gate accept; insert rule TABLE from_server accept",
        "add element TABLE lease { tcp }", "add table TABLE { flags dormant; }",
        // These cannot be repaired in place: the table has a different structure.
        "delete table TABLE; add table TABLE; add chain TABLE arriving; add chain TABLE leaving",
        "delete table TABLE; add table TABLE; add set TABLE lease { type inet_service; }",
    ]

    private func tamper(_ hosts: TwoHosts, _ statements: String, with application: ApplicationID = application) async {
        await sh(hosts.onServer(["nft", statements.replacing("TABLE", with: "inet holdfast_\(application)")]))
    }

    @Test func closedFenceThatWasOpenedByHandIsFoundAndClosedAgain() async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts)
            await fence.close()
            for tampering in Self.tampering {
                await tamper(hosts, tampering)
                #expect(await reach(hosts).contains(true), "\(tampering) opens it")
                #expect(await fence.closeAgain() == .wasOpen, "\(tampering) is found")
                #expect(await reach(hosts) == [false, false, false])
                #expect(await fence.closeAgain() == .wasClosed)
            }
        }
    }

    @Test func closingAgainLeavesAClosedFenceClosed() async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts, addresses: ["192.0.2.1", "127.0.0.0/8", "2001:db8::/32"])
            await fence.close()
            for _ in 0..<3 { #expect(await fence.closeAgain() == .wasClosed) }
            #expect(await fence.open(until: soon()))
            #expect(await reach(hosts) == [true, true, true])
        }
    }

    @Test func renewalRestoresRemovedRules() async throws {
        let ports = (0..<UInt16(Self.tampering.count)).map { 5000 + $0 }
        try await withServer(on: ports) { hosts, _ throws in
            var deadline = clock.instant
            for (port, tampering) in zip(ports, Self.tampering) {
                let application = ApplicationID("app-\(port)")
                let fence = fence(hosts, of: application, ports: [port])
                #expect(await fence.open(until: soon()))
                await tamper(hosts, tampering, with: application)
                deadline = soon(Self.short)
                #expect(await fence.extend(until: deadline) == .inTime, "\(tampering)")
            }
            for (port, tampering) in zip(ports, Self.tampering) {
                #expect(try await isClosed(hosts, port: port, after: deadline), "\(tampering) outlives the lease")
            }
        }
    }

    @Test func nothingIsOpenedForALeaseThatIsOver() async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts)
            await fence.close()
            #expect(await !fence.open(until: clock.instant))
            #expect(await reach(hosts) == [false, false, false])
        }
    }

    /// The kernel counts a timeout from the transaction: a thread that stood still would extend the permission beyond the lease.
    @Test func theKernelRefusesARenewalThatComesLate() async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts)
            await fence.close()
            let (ruleset, limit) = (fence.ruleset, Duration.milliseconds(50))
            try await hosts.commit(ruleset.beginningOfRenewal(within: limit))
            try await clock.sleep(until: soon(limit + PacketFilter.tick * 2))
            await #expect(throws: FilterFailure.self) {
                try await hosts.commit(ruleset.endOfRenewal(for: .seconds(300), of: ruleset.tables))
            }
            #expect(await reach(hosts) == [false, false, false])
        }
    }

    @Test func closingVoidsARenewalThatHasBegun() async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts)
            #expect(await fence.open(until: soon()))
            try await hosts.commit(fence.ruleset.beginningOfRenewal(within: .seconds(300)))
            await fence.close()
            await #expect(throws: FilterFailure.self) {
                try await hosts.commit(fence.ruleset.endOfRenewal(for: .seconds(300), of: fence.ruleset.tables))
            }
            #expect(await reach(hosts) == [false, false, false])
        }
    }

    @Test func aRenewalSaysThatThePermissionHadRunOut() async throws {
        try await withServer { hosts, _ throws in
            let fence = fence(hosts, limit: .seconds(1))
            let deadline = soon(Self.short)
            #expect(await fence.open(until: deadline))
            #expect(try await isClosed(hosts, after: deadline))
            #expect(await fence.extend(until: soon()) == .afterLapse)
            #expect(await fence.extend(until: soon()) == .inTime)
        }
    }

    /// Administrators save the ruleset for the next boot.
    @Test func nftLoadsWhatItListsOfTheFence() async throws {
        try await withServer { hosts, _ throws in
            await fence(hosts, addresses: ["192.0.2.1", "127.0.0.0/8", "2001:db8::/32"], standbys: ["198.51.100.7"])
                .close()
            let script = #"saved=$(nft list ruleset) && nft flush ruleset && echo "$saved" | nft -f -"#
            await sh(hosts.onServer(["sh", "-c", script]))
            #expect(await reach(hosts) == [false, false, false])
        }
    }

    @Test(arguments: [
        ("bad name", [UInt16(5432)], [String]()), ("printapp", [], []), ("printapp", [5432], ["db.example.com"]),
        ("printapp", [5432], ["192.0.2.1 }; flush ruleset"]), ("printapp", [5432], ["192.0.2.555"]),
        ("printapp", [5432], ["192.0.2.0/33"]),
    ])
    func settingsThatNFTablesCannotExpressAreADefect(application: String, ports: [UInt16], addresses: [String]) {
        let definition = FenceDefinition(
            kind: .nftables,
            fenceTimeout: ConfiguredDuration(.seconds(2)),
            ports: ports,
            addresses: addresses
        )
        let fence = NFTablesFence(definition, for: ApplicationID(application), log: testLog)
        #expect(fence.description.defect != nil)
    }

    @Test func aTrialOfTheInstallationChangesNothing() async throws {
        try await TwoHosts.with { hosts in
            #expect(await fence(hosts).tryInstallation() == nil)
            #expect(await sh(hosts.onServer(["sh", "-c", "nft list tables | wc -l"])) == "0")
        }
    }

    @Test func aFenceTimeoutShorterThanTheBoundIsADefect() throws {
        let definition = FenceDefinition(
            kind: .nftables,
            fenceTimeout: ConfiguredDuration(.milliseconds(400)),
            ports: [5432]
        )
        let defect = try #require(NFTablesFence(definition, for: "printapp", log: testLog).description.defect)
        #expect(defect.contains("limit 400ms + kernel timers 20ms"))
    }
}
