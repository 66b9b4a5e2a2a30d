import Domain
import Foundation
import OperatorAPI
import Ports
import Synchronization
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures

/// `holdfast check` and the refusals of `holdfast add-controllers`. Tests/testbed/suites/packages/cluster.py has both on real hosts.
struct SetUpTests {
    /// What hosts and controllers say.
    private final class Testbed: Sendable {
        struct State {
            var files: [String: [String]] = [:]
            /// `nil` while no controller answers.
            var controllers: [ControllerID]?
            var agents: [AgentID] = []
            var ready: [ReadinessView] = []
            var scripts = 0
        }

        let state = Mutex(State())

        func answer(_ command: OperatorCommand) throws(PortError) -> OperatorAnswer {
            let state = state.withLock { $0 }
            guard let online = state.controllers else { throw PortError(.unavailable, "connection refused") }
            var controllers = Samples.controllers
            controllers.controllers = online.map {
                .init(id: $0, role: .member, isThere: true, votes: [], hasEndedOldGrants: nil)
            }
            let agents = state.agents.map { id in
                var agent = Samples.agents[0]
                (agent.agent, agent.isConnected) = (id, true)
                return agent
            }
            let body: OperatorView =
                switch command {
                case .controllers: .controllers(controllers)
                case .someAgents: .agents(agents)
                case .status: .status(Samples.status([]))
                default: .readiness(state.ready)
                }
            return OperatorAnswer(.done, "", body: body)
        }
    }

    private struct Report: Decodable {
        let isGuarded: Bool
        let next: String?
        let notes: [String]
    }

    private static let hosts = ["10.1.0.5", "10.1.0.6", "10.2.0.5", "10.2.0.6", "10.3.0.5", "10.3.0.6"]
    private let testbed = Testbed()
    private let home: Scratch
    private let bench: Bench

    init() async throws {
        let testbed = testbed
        home = try Scratch()
        bench = try Bench(
            [FakeController { command throws(PortError) in try testbed.answer(command) }],
            hosts: { host, _ in
                let files = testbed.state.withLock { state in
                    state.scripts += 1
                    return state.files[host]
                }
                return HostAnswer(hasSucceeded: files != nil, lines: files ?? ["Permission denied (publickey)."])
            },
            environment: ["HOME": home.path]
        )
        try bench.write("key \"holdfast\" { secret \"c2VjcmV0\"; };\n", to: "dns.key")
        let dns = ["--dns", "shop.example.com", "--dns-server", "ns1.example.net", "--dns-key", bench.path("dns.key")]
        let run = await InitTests().set(bench, InitTests.regions + dns + ["--postgres", "15/main"])
        #expect(run.code == 0, "\(run.error)")
    }

    private func check() async throws -> Report {
        let run = await bench.run(["check", "--dir", bench.path("acme"), "--output", "json"])
        let report = try JSONDecoder().decode(
            Report.self,
            from: Data(run.output.replacing(bench.path(""), with: "").utf8)
        )
        #expect(run.code == (report.isGuarded ? 0 : 1), "\(run.error)")
        return report
    }

    private func put(_ file: String, on hosts: [String]) {
        testbed.state.withLock { state in for host in hosts { state.files[host, default: []].append(file) } }
    }

    private func enable(on hosts: [String]) {
        for unit in ["agent", "controller"] {
            put("/etc/systemd/system/multi-user.target.wants/holdfast-\(unit).service", on: hosts)
        }
    }

    private func configureOperator() throws {
        try FileManager.default.createDirectory(atPath: home.file(".config"), withIntermediateDirectories: true)
        try FileManager.default.copyItem(atPath: bench.path("acme/operator"), toPath: home.file(".config/holdfast"))
    }

    @Test func eachCheckNamesWhatIsLeftToDo() async throws {
        #expect(try await check().notes.count { $0.contains("Permission denied") } == 6)
        put("/usr/bin/holdfast-agent", on: Self.hosts.dropLast())
        #expect(try await check().next?.hasPrefix("scp holdfast-agent_*.deb root@10.3.0.6: && ") == true)
        put("/usr/bin/holdfast-agent", on: Self.hosts)
        #expect(
            try await check().next?.hasPrefix("for host in 10.3.0.5 10.1.0.6 10.2.0.6; do scp holdfast-con") == true
        )
        put("/usr/bin/holdfast-controller", on: Self.hosts)
        #expect(try await check().next == "install -D -m 600 -t ~/.config/holdfast acme/operator/*")
        try configureOperator()
        #expect(try await check().next == "ssh root@10.1.0.5 sh -s prepare-postgres < acme/hosts/10.1.0.5")
        put("/etc/holdfast/postgres-prepared", on: ["10.1.0.5"])
        enable(on: ["10.3.0.5", "10.1.0.6", "10.2.0.6"])
        let rest = "for host in 10.3.0.6 10.2.0.5; do ssh root@$host sh < acme/hosts/$host || break; done"
        #expect(try await check().next == rest)

        // No port is closed to customers while no controller could open it.
        enable(on: Array(Self.hosts.dropFirst()))
        #expect(try await check().next?.contains("holdfast-controller --check") == true)
        testbed.state.withLock {
            ($0.controllers, $0.agents) = (["c1", "c2", "c3"], Self.hosts.dropFirst().map { AgentID($0) })
        }
        let last =
            #"holdfast controllers && ssh root@10.1.0.5 sh < acme/hosts/10.1.0.5 && holdfast plan apply acme/shop.yaml --reason "first plan""#
        #expect(try await check().next == last)

        var ready = ReadinessView(application: "shop", active: "us-east-1", target: "us-west-2", obstacles: [])
        ready.obstacles = [
            .init(
                "DNS is not adopted",
                remedy: .run("holdfast dns adopt shop public --reason WHY"),
                unadopted: "public"
            )
        ]
        testbed.state.withLock { ($0.agents, $0.ready) = (Self.hosts.map { AgentID($0) }, [ready]) }
        #expect(try await check().next == #"holdfast dns adopt shop public --reason "first plan""#)
        testbed.state.withLock { $0.ready[0].obstacles = [.init("frozen", remedy: .run("holdfast unfreeze"))] }
        #expect(try await check().next == "holdfast unfreeze")
        testbed.state.withLock { $0.ready[0].obstacles = [] }
        #expect(try await check().isGuarded)
    }

    @Test func aDirectoryOfAnOlderVersionIsLedToReady() async throws {
        try FileManager.default.removeItem(atPath: bench.path("acme/set-up.json"))
        let run = await bench.run(["check", "--dir", bench.path("acme")])
        #expect(run.code == 2 && run.error.contains("holdfast ready"), "\(run.error)")
    }

    @Test(arguments: [
        (["a=10.1.0.6"], "acme", "name two hosts"),
        (["a=10.1.0.6", "b=10.2.0.6"], "", "not the directory of this cluster"),
        (["a=10.1.0.6", "b=10.2.0.6"], "acme", "several controllers already"),
    ])
    func addingControllersIsRefusedBeforeAHostIsTouched(hosts: [String], directory: String, reason: String) async throws
    {
        try configureOperator()
        testbed.state.withLock { $0.controllers = ["c1", "c2", "c3"] }
        let run = await bench.run(["add-controllers", "--dir", bench.path(directory), "--reason", "test"] + hosts)
        #expect(run.error.contains(reason), "\(run.error)")
        #expect(testbed.state.withLock { $0.scripts } == 0)
    }
}
