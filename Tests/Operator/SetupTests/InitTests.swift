import Domain
import Foundation
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Setup

/// `holdfast init` and `holdfast add-host`.
struct InitTests {
    static let regions = [
        "--active", "us-east-1=10.1.0.5,10.1.0.6", "--standby", "us-west-2=10.2.0.5,10.2.0.6", "--witness",
        "eu-west-1=10.3.0.5,10.3.0.6",
    ]

    /// Runs `init` for the cluster acme with the application shop.
    func set(_ bench: Bench, _ options: [String] = Self.regions) async -> Bench.Run {
        await bench.run(["init", "acme", "--application", "shop", "--dir", bench.path("acme")] + options)
    }

    /// Every file below a folder, with its contents.
    func files(_ folder: String) throws -> [String: String] {
        var files: [String: String] = [:]
        for name in try FileManager.default.subpathsOfDirectory(atPath: folder) {
            files[name] = try? String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8)
        }
        return files
    }

    func mode(_ path: String) throws -> Int? {
        try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
    }

    @Test func scpGetsAddressesOfIPv6InBrackets() async throws {
        let places = ["--active", "a=2001:db8::5", "--standby", "b=b1", "--witness", "c=2001:db8:3::5"]
        let run = await set(try Bench(), places + ["--controllers", "1"])
        #expect(run.output.contains(#"scp holdfast-agent_*.deb "root@[$host]:" && ssh root@$host "#), "\(run.output)")
        #expect(
            run.output.contains(#"scp holdfast-controller_*.deb "root@[2001:db8:3::5]:" && ssh root@2001:db8:3::5 "#)
        )
    }

    @Test(arguments: [
        ([], #"["10.3.0.5", "10.1.0.6", "10.2.0.6"]"#), (["--controllers", "1"], #"["10.3.0.5"]"#),
        (["--controller", "eu-west-1=c.example.com"], #"["c.example.com"]"#),
        (
            ["--controller", "eu-west-1=c.example.com", "--controllers", "3"],
            #"["c.example.com", "10.1.0.6", "10.2.0.6"]"#
        ),
    ])
    func aSingleControllerIsAskedForAndWarnedOf(options: [String], controllers: String) async throws {
        let bench = try Bench()
        let run = await set(bench, Self.regions + options)
        let files = try files(bench.path("acme"))
        let isSingle = !controllers.contains(",")
        #expect(files["operator/config.yaml"] == "controllers: \(controllers)\n")
        #expect(run.error.contains("customers cannot write after 15 s") == isSingle)
        #expect(files["shop.yaml"]?.contains("ttl: 15s") == isSingle)
    }

    @Test func twoSitesGetOneControllerInTheStandby() async throws {
        let bench = try Bench()
        let run = await set(bench, ["--active", "a=h1", "--standby", "b=h2,h3", "--fencing", "confirmed"])
        #expect(run.error.contains("if its host is lost, nothing is monitored"), "\(run.error)")
        #expect(try files(bench.path("acme"))["operator/config.yaml"] == "controllers: [\"h3\"]\n")
    }

    @Test func watchOnlyBundlesTouchNothingOfTheApplication() async throws {
        let bench = try Bench()
        let run = await set(
            bench,
            Self.regions + ["--watch-only", "--postgres", "15", "--files", "/srv", "--job", "shop"]
        )
        #expect(run.code == 0 && !run.output.contains(/prepare-postgres|is closed/), "\(run.output)\(run.error)")
        #expect(try !files(bench.path("acme/hosts")).values.contains { $0.contains(/fences:|jobs:|rsync|psql/) })
    }

    @Test func takeOverThatNeedsAShellIsRefused() async throws {
        let run = await set(try Bench(), Self.regions + ["--take-over", "cd /srv && ./up 'a b'"])
        #expect(run.code == 2 && run.error.contains("in a script"), "\(run.error)")
    }

    // MARK: The first plan

    static let grid: [[String]] = {
        let places = [
            regions,
            ["--active", "a=10.1.0.5", "--standby", "b=10.2.0.5", "--witness", "c=10.3.0.5"],
            ["--active", "a=10.1.0.5", "--standby", "b=10.2.0.5", "--controller", "c=controller.example.com"],
            ["--active", "a=2001:db8::5,2001:db8::6", "--standby", "b=2001:db8:1::5,host-b2", "--witness", "c=h1,h2"],
            ["--active", "yes=east.example.com,e2", "--standby", "7=west.example.com,w2", "--witness", "c=h1,h2"],
        ]
        let pages = [
            [], ["--web", "8443/health?deep=1", "--start-time", "5m"],
            ["--writes", "5432,6432", "--web", "8080", "--needs-database"],
        ]
        let modes = [
            ["--active", "a=10.1.0.5", "--standby", "b=10.2.0.5", "--fencing", "confirmed"],
            regions + ["--files", "/srv/a", "--files", "/srv/b", "--job", "shop"],
        ]
        return places.flatMap { place in pages.map { place + $0 } } + modes
    }()

    @Test(arguments: grid)
    func lintWarnsOnlyOfWhatWasLeftOut(options: [String]) async throws {
        let bench = try Bench()
        try bench.write("key \"holdfast\" { secret \"c2VjcmV0\"; };\n", to: "dns.key")
        let takeOver = ["--take-over", "/opt/shop/take over \\now: #1"]
        let dns = ["--dns", "shop.example.com", "--dns-server", "ns1.example.net", "--dns-key", bench.path("dns.key")]
        let alerts = ["--alerts", "https://alerts.example.net/holdfast?team=shop&key=1"]
        let environment = bench.commandEnvironment(FakeTime(), FakeTerminal())
        for choice in 0..<16 {
            let (hasTakeOver, hasDNS, hasAlerts) = (choice & 1 > 0, choice & 2 > 0, choice & 4 > 0)
            let more =
                (hasTakeOver ? takeOver : []) + (hasDNS ? dns : []) + (hasAlerts ? alerts : [])
                + (choice & 8 > 0 ? ["--postgres", "15/main"] : [])
            let plan = try FirstPlan(await InitOptions.parse(["acme"] + options + more).outline(in: environment).first)
            let left = (hasTakeOver || hasDNS ? [] : ["clients-not-led"]) + (hasAlerts ? [] : ["nobody-told"])
            #expect(Set(plan.warnings.map(\.code.rawValue)) == Set(left), "\(more): \(plan.text)")
        }
    }

    @Test(arguments: [
        ([String](), true, "5s"), (["--start-time", "1s"], true, "5s"), (["--start-time", "30s"], true, "30s"),
        (["--controllers", "1"], false, ""), (["--fencing", "confirmed", "--start-time", "1s"], false, "1s"),
        (["--timings", "standard"], true, "5s"), (["--timings", "tolerant"], false, ""),
    ])
    func fastTimingsAlwaysComeWithARestartGrace(options: [String], isFast: Bool, grace: String) async throws {
        let bench = try Bench()
        #expect(await set(bench, Self.regions + options).code == 0)
        let text = try String(contentsOfFile: bench.path("acme/shop.yaml"), encoding: .utf8)
        #expect(text.contains("fence_timeout") == isFast && text.contains("down_after") == isFast)
        #expect(text.contains(grace.isEmpty ? "unreachable]}" : "restart_grace: \(grace)}"))
    }

    @Test(arguments: ["standard", "tolerant"])
    func onlyTolerantTimingsAreStoredForLaterApplications(preset: String) async throws {
        let bench = try Bench()
        #expect(await set(bench, Self.regions + ["--timings", preset]).code == 0)
        let text = try String(contentsOfFile: bench.path("acme/set-up.json"), encoding: .utf8)
        #expect(text.contains(preset) == (preset == "tolerant"))
    }

    @Test func timingsAreRefusedForAnExistingPlan() throws {
        let options = try InitOptions.parse(["acme", "--timings", "tolerant"])
        #expect(throws: (any Error).self) { try MonitoredHosts.refusePlanSettings(in: options) }
    }

    /// Operators read it there first.
    @Test func thePlanOfTheGuideIsTheOneOfInit() async throws {
        let bench = try Bench()
        #expect(await set(bench, Self.regions + ["--postgres", "15/main"]).code == 0)
        let text = try String(contentsOfFile: bench.path("acme/shop.yaml"), encoding: .utf8)
        let page = try #require(try Guide().pages.first { $0.file.path.hasSuffix("start/failover.md") })
        #expect(page.code.contains(text.split(separator: "\n").joined(separator: "\n")), "\(text)")
    }

    @Test func theGuideShowsTheChecksOfAnApplicationThatNeedsItsDatabase() async throws {
        let bench = try Bench()
        let run = await set(
            bench,
            Self.regions + ["--postgres", "15/main", "--web", "3000/api/healthz", "--needs-database"]
        )
        #expect(run.code == 0 && run.error.contains("no step starts the application"), "\(run.error)")
        let text = try String(contentsOfFile: bench.path("acme/shop.yaml"), encoding: .utf8)
        let checks = try #require(text.split(separator: "\n\n").first { $0.hasPrefix("checks:") })
        let page = try #require(try Guide().pages.first { $0.file.path.hasSuffix("integrations/applications.md") })
        #expect(page.code.contains(checks), "\(text)")
        #expect(text.contains(#"host: "10.2.0.5:3000""#) && text.contains("restart_grace: 2m}"))
    }

    @Test func sectionsInCommentsAreValidOnceTheyAreUncommented() async throws {
        let bench = try Bench()
        #expect(await set(bench).code == 0)
        let lines = try String(contentsOfFile: bench.path("acme/shop.yaml"), encoding: .utf8)
            .split(separator: "\n", omittingEmptySubsequences: false)
        let step = try #require(lines.first { $0.contains("{id: dns") }).dropFirst("#   ".count)
        var whole = ""
        var isSection = false
        for line in lines {
            isSection =
                ["# dns:", "# communications:"].contains { line.hasPrefix($0) } || isSection && line.hasPrefix("#")
            if line.contains("id: verify") { whole += "      \(step)\n" }
            whole += "\(isSection ? line.dropFirst(2) : line)\n"
            if line.contains("id: verify") { whole += "        needs: dns\n" }
        }
        try bench.write(whole, to: "whole.yaml")
        let lint = await bench.run(["plan", "lint", bench.path("whole.yaml")])
        #expect(lint.code == 0 && !lint.output.contains(" warning: "), "\(lint.output)\n\(whole)")
    }

    // MARK: The directory

    @Test func operatorsFilesWorkAsTheyAre() async throws {
        let bench = try Bench([FakeController { _ in Samples.emptyStatus }])
        #expect(await set(bench).code == 0)
        let run = await bench.run(["status", "--config", bench.path("acme/operator/config.yaml")])
        #expect(run.code == 0, "\(run.error)")
    }

    @Test(arguments: [false, true])
    func filesOfAnotherClusterAreNotReplaced(isThere: Bool) async throws {
        let home = try Scratch()
        let bench = try Bench(environment: ["HOME": home.path])
        let folder = home.file(".config/holdfast")
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        if isThere { try home.write(".config/holdfast/config.yaml", "") }
        let made = await set(bench)
        #expect(made.output.contains("install -D -m 600 -t ~/.config/holdfast") == !isThere)
        #expect(made.output.contains("export HOLDFAST_CONFIG=") == isThere)
    }

    @Test(arguments: [("a/b-1.yaml", "a/b-1.yaml"), ("my plans", "'my plans'"), ("it's", #"'it'\''s'"#), ("", "''")])
    func wordsForAShellAreQuotedWhereTheyMustBe(text: String, word: String) {
        #expect(ShellText.word(text) == word)
    }

    @Test func aClusterThatIsThereStaysAsItIs() async throws {
        let bench = try Bench()
        #expect(await set(bench).code == 0)
        let before = try files(bench.path("acme"))
        let again = await set(bench)
        #expect(again.code == 3)
        #expect(again.error.contains("holdfast add-host"))
        #expect(try files(bench.path("acme")) == before)
    }

    @Test func anAddedHostGetsWhatItsRegionHasAndChangesNothingElse() async throws {
        let bench = try Bench()
        #expect(await set(bench).code == 0)
        let before = try files(bench.path("acme"))
        let run = await bench.run(["add-host", "us-east-1=10.1.0.7", "--dir", bench.path("acme")])
        #expect(run.code == 0, "\(run.error)")
        let after = try files(bench.path("acme"))
        let agent = "agent-us-east-1-10.1.0.7"
        #expect(
            Set(after.keys.filter { before[$0] == nil && !$0.hasPrefix("hosts.d/10.1.0.7/") }) == [
                "hosts/10.1.0.7", "pki/issued/\(agent).crt", "pki/issued/\(agent).key",
            ]
        )
        #expect(before.filter { $0.key != "pki/index.json" }.allSatisfy { after[$0.key] == $0.value })
        #expect(after["hosts/10.1.0.7"]?.contains("shop: {ports: [5432]}") == true)

        let again = await bench.run(["add-host", "us-east-1=10.1.0.8,10.1.0.7", "--dir", bench.path("acme")])
        #expect(again.code == 3)
        let advice = "10.1.0.7 was added before, and nothing is changed; to set it up: ssh root@10.1.0.7 sh < "
        #expect(again.error.contains(advice + bench.path("acme/hosts/10.1.0.7")), "\(again.error)")
        #expect(try files(bench.path("acme")) == after)
        try FileManager.default.removeItem(atPath: bench.path("acme/hosts/10.1.0.7"))
        let deleted = await bench.run(["add-host", "us-east-1=10.1.0.7", "--dir", bench.path("acme")])
        #expect(deleted.error.contains("holdfast pki issue agent us-east-1 10.1.0.7 --renew"), "\(deleted.error)")
        let elsewhere = await bench.run(["add-host", "us-north-1=10.4.0.7", "--dir", bench.path("acme")])
        #expect(elsewhere.code == 1)
        #expect(elsewhere.error.contains("agents/us-north-1.yaml"))
    }

    @Test func aRenewedBundleHasOtherCertificatesAndIsOtherwiseTheSame() async throws {
        let bench = try Bench()
        #expect(await set(bench).code == 0)
        var expected = try bench.model(of: "10.1.0.6")
        let run = await bench.run(["add-host", "us-east-1=10.1.0.6", "--renew", "--dir", bench.path("acme")])
        #expect(run.code == 0, "\(run.error)")
        let renewed = try files(bench.path("acme"))
        for (program, holder) in [("agent", "agent-us-east-1-10.1.0.6"), ("controller", "controller-c2")] {
            for name in ["crt", "key"] {
                let issued = try #require(renewed["pki/issued/\(holder).\(name)"])
                #expect(expected.file("\(program).\(name)") != issued)
                expected.replace("\(program).\(name)", with: issued)
            }
        }
        for name in ["etcd.crt", "etcd.key", "etcd-issuer.crt", "etcd-issuer.key"] {
            let issued = try #require(try bench.model(of: "10.1.0.6").file(name))
            #expect(expected.file(name) != issued)
            expected.replace(name, with: issued)
        }
        try ClusterDirectory(path: bench.path("acme")).save(expected)
        #expect(try files(bench.path("acme")) == renewed)
    }

    @Test func etcdTrustsNoCertificateOfAnAgentOrAnOperator() async throws {
        let bench = try Bench()
        #expect(await set(bench).code == 0)
        func isTrusted(_ file: String) throws -> Bool {
            let authority = bench.path("acme/pki/etcd/ca.crt")
            return try Program(
                "openssl",
                "verify",
                "-no_check_time",
                "-CAfile",
                authority,
                bench.path("acme/\(file).crt")
            ).status == 0
        }
        #expect(try isTrusted("pki/etcd/issued/controller-c2"))
        #expect(try !isTrusted("pki/issued/agent-us-east-1-10.1.0.6") && !isTrusted("operator/operator"))
    }

    // MARK: Answers

    @Test func questionsAndOptionsGiveTheSamePlan() async throws {
        let lines = [
            "acme", "shop", "us-east-1=10.1.0.5, 10.1.0.6", "us-west-2", "us-west-2=10.2.0.5,10.2.0.6",
            "eu-west-1=10.3.0.5,10.3.0.6", "", "2", "", "", "", "15/main", "5432/", " 8080/health ", "maybe", "Yes", "",
            "",
            "", "", "/srv/a /srv/b/", "", "shop",
        ]
        let bench = try Bench(terminal: { FakeTerminal(isInteractive: true, lines: lines) })
        let asked = await bench.run(["init", "--dir", bench.path("acme")])
        #expect(asked.code == 0, "\(asked.output)\(asked.error)")
        let reported = try Bench()
        #expect(
            await set(
                reported,
                Self.regions + [
                    "--web", "8080/health", "--postgres", "15", "--needs-database", "--files", "/srv/a", "--files",
                    "/srv/b",
                ]
            ).code
                == 0
        )
        let paths = ["shop.yaml", "agents/us-east-1.yaml", "operator/config.yaml"]
        let (first, second) = (try files(bench.path("acme")), try files(reported.path("acme")))
        for path in paths { #expect(first[path] == second[path] && first[path] != nil) }
    }

    @Test func anInterruptedInterviewWritesNothing() async throws {
        let bench = try Bench(terminal: { FakeTerminal(isInteractive: true, lines: ["acme", ""]) })
        let run = await bench.run(["init", "--dir", bench.path("acme")])
        #expect(run.code == 1)
        #expect(!FileManager.default.fileExists(atPath: bench.path("acme")))
    }

    @Test(arguments: [
        (["--active", "10.1.0.5"], "--active: write REGION=HOST"),
        (["--active", "a=10.1.0.5:80"], "without a port"),
        (["--active", "a=10.1.0.5", "--standby", "b=10.1.0.5"], "named twice"),
        (["--active", "a=h1", "--standby", "a=h2"], "another role"),
        (["--active", "a=h1", "--standby", "b=h2"], "--controller: there is no witness"),
        (["--active", "a=h1", "--standby", "b=h2", "--controller", "a=h1"], "would fail with a"),
        (["--active", "a=h1", "--standby", "b=h2", "--controller", "c=h1"], "h1 is in a region that serves"),
        (regions + ["--controllers", "2"], "--controllers: write 3, or 1"),
        (regions + ["--postgres", "main"], "--postgres: write VERSION/CLUSTER"),
        (regions + ["--postgres", "15/a b; rm"], "--postgres: write VERSION/CLUSTER"),
        (regions + ["--postgres", "14/main"], "15 or newer"),
        (regions + ["--writes", "80"], "no failover would succeed"),
        (regions + ["--web", "health"], "--web: write PORT"),
        (regions + ["--start-time", "soon"], "--start-time: write a duration"),
        (regions + ["--start-time", "6m"], "--start-time: write at most 5m"),
        (regions + ["--fencing", "none"], "--fencing: write lease or confirmed"),
        (regions + ["--timings", "fast"], "--timings: write standard or tolerant"),
        (regions + ["--timings", "standard", "--controllers", "1"], "--timings standard needs three controllers"),
        (["--timings", "tolerant", "--kubernetes"], "--kubernetes has its own timings"),
        (regions + ["--files", "uploads"], "--files: write an absolute path"),
        (regions + ["--files", "/srv", "--files", "/srv/a"], "/srv/a is part of another"),
        (regions + ["--files-exclude", "/log"], "needs --files"),
        (regions + ["--job", "a b"], "--job: write the name"),
        (["--active", "a=h1", "--standby", "b=h2", "--fencing", "confirmed", "--controllers", "3"], "no witness"),
        (
            ["--active", "a=h1", "--standby", "b=h2", "--fencing", "confirmed", "--controller", "a=h1"],
            "would fail with a"
        ),
        (regions + ["--writes", "0"], "--writes: "),
        (regions + ["--dns-server", "ns1"], "--dns is missing"),
        (regions + ["--dns", "shop.example.com", "--dns-server", "ns1"], "--dns-key: "),
        (regions + ["--alerts", "me@example.com"], "--alerts: write a URL"),
    ])
    func aWrongAnswerIsExplainedAndWritesNothing(options: [String], reason: String) async throws {
        let bench = try Bench()
        let run = await set(bench, options)
        #expect(run.code == 2)
        #expect(run.error.contains(reason), "\(run.error)")
        #expect(!FileManager.default.fileExists(atPath: bench.path("acme")))
    }

    @Test func lintsErrorsAreThoseOfInit() async throws {
        let bench = try Bench()
        try bench.write("secret \"c2VjcmV0\";", to: "dns.key")
        let dns = ["--dns", "shop.example.com", "--dns-server", "10.1.0.5", "--dns-key", bench.path("dns.key")]
        let run = await set(bench, Self.regions + dns)
        #expect(run.code == 2)
        #expect(run.error.contains("the primary is in us-east-1"), "\(run.error)")
    }
}
