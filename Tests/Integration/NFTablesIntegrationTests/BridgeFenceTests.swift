import ConfigurationFile
import Domain
import Host
import TestSupport
import Testing

@testable import Fences
@testable import HostFixtures

/// Two containers on one bridge: their frames never reach the host's IP stack, unless br_netfilter hands them over.
@Suite(AtMost(2)) struct BridgeFenceTests {
    private let clock = SystemTime()
    private let talk = [python, "-c", NetworkScripts.talk, "172.19.0.2", "5432"]

    private func withOpenFence(
        naming addresses: [String],
        bridgeCallsIP: Bool = false,
        _ body: (NFTablesFence, _ application: [String]) async throws -> Void
    ) async throws {
        try await TwoHosts.with { hosts in
            try await hosts.withBridge { database, application in
                let setting = "/proc/sys/net/bridge/bridge-nf-call-iptables"
                await sh(
                    hosts.onServer(["sh", "-c", "[ ! -e \(setting) ] || echo \(bridgeCallsIP ? 1 : 0) >\(setting)"])
                )
                let definition = FenceDefinition(
                    kind: .nftables,
                    fenceTimeout: ConfiguredDuration(.seconds(60)),
                    ports: [5432],
                    addresses: addresses,
                    limit: ConfiguredDuration(.seconds(20))
                )
                let fence = NFTablesFence(definition, for: "shop", in: hosts.filter, log: testLog)
                #expect(await fence.open(until: clock.instant + .seconds(300)))
                try await Background.with(database + [python, "-c", NetworkScripts.server, "", "5432"]) { server in
                    #expect(await server.line("listening") != nil)
                    try await body(fence, application)
                }
            }
        }
    }

    @Test(arguments: [false, true])
    func closingCutsAContainerOffFromItsNeighbour(bridgeCallsIP: Bool) async throws {
        try await withOpenFence(naming: ["172.19.0.2"], bridgeCallsIP: bridgeCallsIP) { fence, application in
            let connect = application + [python, "-c", NetworkScripts.connect, "172.19.0.2:5432"]
            try await Background.with(application + talk) { client in
                #expect(await client.line("talking") != nil)
                await fence.close()
                let closed = clock.instant.sinceBoot.wholeMilliseconds
                let words = try #require(await client.line("cut")).split(separator: " ")
                #expect(try #require(Int64(words[1])) <= closed && words.last == "ConnectionResetError")
            }
            #expect(await sh(connect) == "refused")
            #expect(await fence.open(until: clock.instant + .seconds(300)))
            #expect(await sh(connect) == "connected")
        }
    }
}
