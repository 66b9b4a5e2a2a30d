import Foundation
import Host
import NFTables
import Synchronization
import TestSupport
import Testing

@testable import Fences
@testable import HostFixtures

/// Two hosts of a test's own, `server` at 192.0.2.1 and `client` at 192.0.2.2, joined by a cable.
struct TwoHosts: Sendable {
    let server: String
    let client: String
    /// The server's packet filter.
    let filter: FilterThread

    /// Runs the body between making the hosts and removing them.
    static func with(_ body: (TwoHosts) async throws -> Void) async throws {
        let name = "hf\(getpid())n\(count.add(1, ordering: .relaxed).newValue)"
        let thread = PriorityThread(named: name)
        let hosts = TwoHosts(server: name + "s", client: name + "c", filter: FilterThread(thread))
        await sh(["ip", "netns", "add", hosts.server])
        await sh(["ip", "netns", "add", hosts.client])
        try #require(await thread.run { NetworkNamespace.enter(hosts.server) })
        await sh(
            ["ip", "-n", hosts.server, "link", "add", "cable", "type", "veth", "peer", "cable", "netns", hosts.client]
        )
        for (host, address) in [(hosts.server, "192.0.2.1/24"), (hosts.client, "192.0.2.2/24")] {
            await sh(["ip", "-n", host, "addr", "add", address, "dev", "cable"])
            await sh(["ip", "-n", host, "link", "set", "cable", "up"])
            await sh(["ip", "-n", host, "link", "set", "lo", "up"])
        }
        do {
            try await body(hosts)
        } catch {
            await hosts.remove()
            throw error
        }
        await hosts.remove()
    }

    func onServer(_ argv: [String]) -> [String] { ["ip", "netns", "exec", server] + argv }
    func onClient(_ argv: [String]) -> [String] { ["ip", "netns", "exec", client] + argv }

    /// Leaves the server's tables as its only fence, until that is next closed or renewed.
    func removeBackstops() async {
        let script =
            "for d in $(ls /sys/class/net); do for h in ingress egress; do tc filter del dev $d $h pref 74; done; done"
        await sh(onServer(["sh", "-c", "\(script) || true"]))
    }

    func commit(_ changes: [Change]) async throws {
        try await filter.run { filter throws(FilterFailure) in try filter.commit(changes) }.get()
    }

    /// Gives the server a bridge with two containers: a database at 172.19.0.2 and an application at 172.19.0.3.
    func withBridge(_ body: (_ database: [String], _ application: [String]) async throws -> Void) async throws {
        let containers = [server + "2", server + "3"]
        var script = "ip link add br0 type bridge; ip addr add 172.19.0.1/24 dev br0; ip link set br0 up"
        for (number, name) in zip(2..., containers) {
            await sh(["ip", "netns", "add", name])
            script += """
                ; ip link add port\(number) type veth peer cable netns \(name); ip link set port\(number) master br0 up
                ip -n \(name) addr add 172.19.0.\(number)/24 dev cable; ip -n \(name) link set cable up
                """
        }
        await sh(onServer(["sh", "-ec", script]))
        let removal = ["sh", "-c", containers.map { "ip netns del \($0)" }.joined(separator: "; ")]
        do {
            try await body(["ip", "netns", "exec", containers[0]], ["ip", "netns", "exec", containers[1]])
        } catch {
            await sh(removal)
            throw error
        }
        await sh(removal)
    }

    /// Gives the server a container at 172.18.0.2, whose port 5432 it publishes as 15432, as Docker does.
    func withContainer(_ body: (_ onContainer: ([String]) -> [String]) async throws -> Void) async throws {
        let container = server + "d"
        await sh(["ip", "netns", "add", container])
        await sh(["ip", "-n", server, "link", "add", "inner", "type", "veth", "peer", "cable", "netns", container])
        for (host, link, address) in [(server, "inner", "172.18.0.1/24"), (container, "cable", "172.18.0.2/24")] {
            await sh(["ip", "-n", host, "addr", "add", address, "dev", link])
            await sh(["ip", "-n", host, "link", "set", link, "up"])
        }
        await sh(["ip", "-n", container, "route", "add", "default", "via", "172.18.0.1"])
        await sh(onServer(["sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"]))
        let publishing = """
            table ip docker {
                chain arriving { type nat hook prerouting priority dstnat; tcp dport 15432 dnat to 172.18.0.2:5432; }
            }
            """
        await sh(onServer(["nft", publishing]))
        do {
            try await body { ["ip", "netns", "exec", container] + $0 }
        } catch {
            await sh(["ip", "netns", "del", container])
            throw error
        }
        await sh(["ip", "netns", "del", container])
    }

    private func remove() async {
        await sh(["ip", "netns", "del", server])
        await sh(["ip", "netns", "del", client])
    }

    private static let count = Atomic(0)
}
