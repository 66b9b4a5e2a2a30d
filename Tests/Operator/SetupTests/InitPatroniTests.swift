import AgentFile
import Domain
import Foundation
import PlanFile
import Runbook
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Setup

/// `holdfast init --patroni` and `holdfast deploy`. `deploy/dev/suite patroni` runs them on real clusters.
struct InitPatroniTests {
    private static let places = [
        "--patroni", "--active", "east=10.1.0.5", "--standby", "west=10.2.0.4,10.2.0.5", "--witness",
        "third=10.3.0.5,10.3.0.6",
    ]

    /// Patroni runs on the hosts 5 and 6 of both regions, beside PgBouncer, and the second one leads.
    private func bench(_ change: @escaping @Sendable (String, inout PatroniSurvey) -> Void = { _, _ in }) throws
        -> Bench
    {
        try Bench(hosts: { host, _ in
            var survey = PatroniSurvey()
            (survey.name, survey.config, survey.user) = ("pg-\(host)", "/etc/patroni/it's.yml", "postgres")
            (survey.system, survey.isStandbyCluster, survey.databases) = (
                "7", host.hasPrefix("10.2."), ["postgres", "shop"]
            )
            survey.members = [5, 6].map { "\(host.dropLast())\($0)" }.map {
                PatroniSurvey.Member(name: "pg-\($0)", host: $0, port: 5432, isLeader: $0.hasSuffix("6"))
            }
            change(host, &survey)
            let text = String(decoding: (try? JSONEncoder().encode(survey)) ?? Data(), as: UTF8.self)
            return HostAnswer(
                hasSucceeded: true,
                lines: ["<<<"] + (host.hasSuffix("4") ? ["null"] : [text, "6432"]) + [">>>"]
            )
        })
    }

    private func agent(on host: String, _ bench: Bench) throws -> YAMLDocument {
        try bench.model(of: host).agentDocument()
    }

    @Test(arguments: [
        [], ["--web", "8080/", "--needs-database"], ["--watch-only"],
        ["--repository", "sftp:b:/shop", "--job", "shop"],
    ])
    func thePlanPassesLint(options: [String]) async throws {
        let bench = try bench()
        let run = await InitTests().set(bench, Self.places + options)
        try #require(run.code == 0, "\(run.error)")
        let text = try TextFile.read(bench.path("acme/shop.yaml"))
        for source in [text, try FirstPlan.provisional(text, in: "shop.yaml")] {
            let plan = try #require(PlanFile.read(text: source, fileName: "shop.yaml").plan)
            #expect(Lint.findings(in: plan).filter { $0.severity == .error }.map(\.message) == [])
            #expect(plan.isWatchOnly == (source != text || options == ["--watch-only"]))
        }
        #expect(text.contains("supervise: true") == (options != ["--watch-only"]) && text.contains("mode: automatic"))
    }

    @Test func membersThatWereNotNamedAreSetUpToo() async throws {
        let bench = try bench()
        _ = await InitTests().set(bench, Self.places)
        let member = try agent(on: "10.1.0.6", bench).tree
        let patroni = try #require(member["databases"]?["main"]?["patroni"])
        #expect(patroni["config"]?.text == "/etc/patroni/it's.yml")
        #expect(patroni["source"]?["hosts"]?.items?.map(\.text) == ["10.2.0.5", "10.2.0.6"])
        #expect(member["fences"]?["shop"]?["ports"]?.items?.map(\.text) == ["5432", "6432"])
        #expect(try agent(on: "10.2.0.4", bench).entries("databases").isEmpty)
        let setUp = try #require(try ClusterDirectory(path: bench.path("acme")).setUp())
        #expect(setUp.primary == "10.1.0.6")
        #expect(setUp.hosts.filter { $0.controller != nil }.map(\.address).contains("10.2.0.4"))
    }

    @Test(arguments: [
        (["postgres", "orders"], [], "The database orders is backed up"),
        (["billing", "postgres", "shop"], [], "name it with --database"),
        (["billing", "postgres", "shop"], ["--database", "billing"], "The database billing is backed up"),
    ])
    func noDatabaseIsLeftOutOfTheBackupsUnasked(found: [String], options: [String], said: String) async throws {
        let bench = try bench { _, survey in survey.databases = found }
        let run = await InitTests().set(bench, Self.places + ["--repository", "sftp:b:/shop"] + options)
        #expect((run.output + run.error).contains(said), "\(run.output)\(run.error)")
    }

    @Test(arguments: [
        "not a standby cluster", "--active must name", "different names", "no leader", "different Patroni clusters",
    ])
    func clustersThatCannotBeMovedAreRefused(reason: String) async throws {
        let bench = try bench { host, survey in
            switch reason {
            case "not a standby cluster": survey.system = String(host.prefix(4))
            case "--active must name": survey.isStandbyCluster.toggle()
            case "different Patroni clusters": if host == "10.1.0.5" { survey.name = "stranger" }
            case _:
                if reason == "different names" { survey.name = String(host.suffix(1)) }
                survey.members = survey.members.map {
                    let name = reason == "no leader" ? $0.name : String($0.host.suffix(1))
                    return .init(
                        name: name,
                        host: $0.host,
                        port: $0.port,
                        isLeader: $0.isLeader && reason != "no leader"
                    )
                }
            }
        }
        let places =
            reason == "different Patroni clusters"
            ? Self.places.map { $0 == "east=10.1.0.5" ? "east=10.1.0.6,10.1.0.5" : $0 } : Self.places
        let run = await InitTests().set(bench, places)
        #expect(run.code == 3 && !TextFile.exists(bench.path("acme")), "\(run.error)")
        #expect(run.error.contains(reason == "different Patroni clusters" ? "10.1.0.5" : reason), "\(run.error)")
    }

    @Test func deployChangesNothingUnlessEveryHostIsReached() async throws {
        let bench = try Bench()
        _ = await InitTests().set(bench, InitTests.regions + ["--postgres", "15/main"])
        let run = await bench.run(["deploy", "--dir", bench.path("acme")])
        #expect(
            run.code == 1 && run.error.contains("no route to host") && run.error.contains("nothing was changed"),
            "\(run.error)"
        )
    }
}
