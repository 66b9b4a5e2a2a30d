import TestSupport
import Testing

/// `holdfast init --from`, with the real programs. Each test blocks a thread, so they take turns.
@Suite(.serialized) struct InitFromStandaloneTests {
    private static let singleSite = """
        version: 1
        application: shop
        regions: {main: {role: active}}
        detection: {report_every: 200ms, confirm: 1s, recover: 1s}
        checks:
          up: {uses: hook, with: {hook: up}, critical: true, every: 1s, timeout: 900ms}
        scenarios:
          rehearse:
            runbook: [{id: load, uses: hook, with: {region: main, hook: load}, verifies: true}]
        drills:
          weekly: {scenario: rehearse, every: 7d}

        """

    private static let twoRegions = """
        version: 1
        application: shop
        regions: {east: {role: active}, west: {role: standby}}
        detection: {report_every: 200ms, confirm: 1s, recover: 1s}
        checks:
          up: {uses: hook, with: {hook: up}, critical: true, every: 1s, timeout: 900ms, from: [local, vantage]}
        scenarios:
          region-failure:
            when: {region: active, verdict: [failed, unreachable]}
            mode: automatic # one day
            runbook: [{id: start, uses: hook, with: {region: "{{target}}", hook: start}}]

        """

    private static let hooks = "hooks:\n  up: {command: [\"true\"]}\n"
    private static let initialise = "holdfast init acme --from shop.yaml --active 127.0.0.1"
    private static let bothRegions = "--active 127.0.0.2 --standby 127.0.0.3 --controller office=127.0.0.1"

    @Test func oneServerKeepsItsHistoryAndPassesADrill() async throws {
        let desk = try Workstation(plan: Self.singleSite, commands: Self.hooks + "  load: {command: [./bin/load]}\n")
        try desk.succeed("mkdir bin; echo 'cat rows.sql >>loaded' >bin/lib.sh; echo 42 >rows.sql; touch unrelated")
        _ = try desk.scratch.script("bin/load", #". "$(dirname "$0")/lib.sh""#)
        try desk.succeed("holdfast drill run shop.yaml weekly; rm loaded")
        #expect(try desk.succeed(Self.initialise).contains("files bin/lib.sh, bin/load, rows.sql."))
        let refused = try desk.run("holdfast drill run shop.yaml weekly")
        #expect(refused.status != 0 && refused.output.contains(desk.scratch.file("acme")), "\(refused.output)")
        #expect(try desk.run(Self.initialise + " --dir other").output.contains("has already moved"))
        try desk.succeed("shellcheck acme/history acme/hosts/*; rm -r bin rows.sql .holdfast")

        try desk.installPackages(on: "127.0.0.1")
        let (history, bundle) = ("ssh root@127.0.0.1 sh < acme/history", "ssh root@127.0.0.1 sh < acme/hosts/127.0.0.1")
        #expect(try desk.run(bundle).output.contains("the controller has no journal"))
        #expect(try desk.run("holdfast check").output.contains("next:\n\(history)"))
        try desk.succeed("\(history); \(bundle)")
        #expect(try desk.run(history).output.contains("already has a journal"))
        #expect(try desk.succeed(bundle).contains("nothing changed"))
        try await desk.withCluster(agents: "127.0.0.1") {
            try await desk.wait(for: "holdfast check | grep 'plan apply acme/shop.yaml'")
            try desk.succeed("holdfast plan apply acme/shop.yaml --reason test")
            try await desk.wait(for: "holdfast check && holdfast ready")
            #expect(try desk.succeed("holdfast drill list").contains("shop-1"))
            try await desk.wait(for: "holdfast drill run shop weekly --reason test")
            try desk.succeed("holdfast executions follow shop-2; holdfast report shop-1")
        }
        #expect(desk.scratch.text("127.0.0.1/etc/holdfast/commands/loaded") == "42\n")
    }

    @Test func twoRegionsStayWhereTheyMovedAndGetNoLeases() async throws {
        let commands = "  start: {run: \"true\"}\nregions: {east: {hooks: {start: {run: touch back}}}}\n"
        let desk = try Workstation(plan: Self.twoRegions, commands: Self.hooks + commands)
        try desk.succeed("holdfast run shop.yaml region-failure --source-stopped east")
        let output = try desk.succeed(
            "mkdir sub; holdfast init acme --dir sub/../acme --from shop.yaml \(Self.bothRegions)"
        )
        #expect(desk.scratch.text(".holdfast/shop/moved") == desk.scratch.file("acme") + "\n")
        #expect(output.contains("west as the active region") && output.contains("fencing: none"), "\(output)")
        let plan = try #require(desk.scratch.text("acme/shop.yaml"))
        #expect(plan.contains("mode: approval # one day") && plan.contains("\nfencing: none\n"))
        try desk.installPackages(on: "127.0.0.1", "127.0.0.2", "127.0.0.3")
        try desk.succeed("ssh root@127.0.0.1 sh <acme/history; cd acme/hosts; for h in *; do ssh root@$h sh <$h; done")
        try await desk.withCluster(agents: "127.0.0.2", "127.0.0.3") {
            try await desk.wait(for: "holdfast check | grep 'plan apply acme/shop.yaml'")
            try desk.succeed("holdfast plan apply acme/shop.yaml --reason test")
            try await desk.wait(for: "holdfast check")
            #expect(try desk.succeed("holdfast ready").contains("west → east"))
            try desk.succeed("holdfast failback shop --reason test; holdfast executions follow shop-2")
        }
        #expect(desk.scratch.exists("127.0.0.2/etc/holdfast/commands/back"))
    }

    @Test func eachHostGetsItsOwnCommandsAndFiles() throws {
        let commands = """
              load:
                ssh: deploy@127.0.0.2
                timeout: 5m
                run: |
                  echo "$HOME: #1"
                  end of agent.yaml
              build: {command: [terraform, -chdir=infra, "a: b"]}
            databases: {main: {dsn_file: main.dsn}}
            backups: {nightly: {directory: dumps}}
            """
        let desk = try Workstation(plan: Self.singleSite, commands: Self.hooks + commands)
        try desk.succeed("mkdir infra dumps; umask 077; echo password=secret >main.dsn")
        let output = try desk.succeed(Self.initialise + ",127.0.0.2")
        for part in ["infra is not carried over", "must have \(desk.scratch.path)/dumps", "without a history"] {
            #expect(output.contains(part), "\(output)")
        }
        try desk.installPackages(on: "127.0.0.1", "127.0.0.2")
        try desk.succeed("cd acme/hosts; for h in *; do ssh root@$h sh <$h; done")
        let first = try #require(desk.scratch.text("127.0.0.1/etc/holdfast/agent.yaml"))
        #expect(first.contains("dsn_file: commands/main.dsn") && first.contains(#""a: b"]"#) && !first.contains("load"))
        #expect(try desk.succeed("stat -c %a */etc/holdfast/commands/*") == "600\n")
        let second = """
            hooks:
              up:
                command: ["true"]
                directory: commands
                timeout: "24h"
              load:
                timeout: 5m
                run: |
                  cd
                  echo "$HOME: #1"
                  end of agent.yaml
                user: deploy

            """
        #expect(try desk.succeed("sed 1d 127.0.0.2/etc/holdfast/agent.yaml") == second)
    }

    @Test func aRunningOrOpenExecutionIsRefused() throws {
        let hook = "  load: {run: \"\(Self.initialise) 2>during; false\"}\n"
        let desk = try Workstation(plan: Self.singleSite, commands: Self.hooks + hook)
        #expect(try desk.run("holdfast run shop.yaml rehearse").status != 0)
        #expect(desk.scratch.text("during")?.contains("is in use") == true)
        let open = try desk.run(Self.initialise).output
        #expect(!desk.scratch.exists("acme") && !desk.scratch.exists(".holdfast/shop/moved"))
        let abort = try #require(open.firstMatch(of: /shop-1 is still open.* run (holdfast .*)/), "\(open)").1
        try desk.succeed("\(abort); \(Self.initialise)")
    }

    @Test(arguments: [
        ("--active 127.0.0.2", "", "add --standby west=HOST"),
        ("--active est=127.0.0.2", "", "no active region est"),
        ("--active 127.0.0.2 --standby 127.0.0.3", "", "name a host outside east and west"),
        (bothRegions + " --writes 5432", "", "--writes is for a new plan"),
        (bothRegions + " --controllers 3", "", "add-controllers"),
        (bothRegions + " --state-dir typo", "", "there is no journal in"),
        (bothRegions + " --dir tools", "", "is there already"),
        (bothRegions, "timout: 5m", "timout"),
        (bothRegions, "ssh: root@127.0.0.9", "hooks.start runs on 127.0.0.9, which gets no agent"),
        (bothRegions, "ssh: root@127.0.0.2", "agents would lack hooks"),
    ])
    func aMistakeLeavesThePlanStandalone(options: String, key: String, message: String) throws {
        let desk = try Workstation(plan: Self.twoRegions, commands: Self.hooks + "  start: {run: date, \(key)}\n")
        let result = try desk.run("holdfast init acme --from shop.yaml \(options)")
        #expect(result.status != 0 && result.output.contains(message), "\(result.output)")
        #expect(!desk.scratch.exists("acme") && !desk.scratch.exists(".holdfast/shop/moved"))
    }
}
