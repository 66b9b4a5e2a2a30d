import Domain
import Ports
import Testing

@testable import PlanFile
@testable import PlanFixtures
@testable import Runbook

/// One wrong word in a plan, and the whole message about it: users read these.
struct MisspellingTests {
    @Test(arguments: [
        ("channels:", "chanels:", #"unknown key "chanels"; did you mean "channels"?"#),
        ("needs: warm", "need: warm", #"unknown key "need"; did you mean "needs"?"#),
        ("application: shop", "aplication: shop", #"unknown key "aplication"; did you mean "application"?"#),
        ("needs: warm", "colour: red", #"unknown key "colour"; write one of id, uses, with, needs, if, "#),
        ("uses: http,", "uses: htpp,", #"unknown kind of check "htpp"; did you mean "http"?"#),
        ("uses: hook,", "uses: rejoin,", #"unknown kind of step "rejoin"; did you mean "postgres.rejoin"?"#),
        ("uses: rfc2136", "uses: rfc2163", #"unknown kind of DNS provider "rfc2163"; did you mean "rfc2136"?"#),
        ("uses: webhook", "uses: pager", #"unknown kind of channel "pager"; write one of "#),
        ("hook: warm}", "hok: warm}", #"hook has no parameter "hok"; did you mean "hook"?"#),
        ("key_file: /etc/key", "keyfile: /etc/key", #"rfc2136 has no parameter "keyfile"; did you mean "key_file"?"#),
        ("needs: warm", "needs: wram", #"unknown step "wram"; did you mean "warm"?"#),
        ("record: public,", "record: pubic,", #"unknown record "pubic"; did you mean "public"?"#),
        (#"region: "{{target}}""#, "region: wset", #"unknown region "wset"; did you mean "west"?"#),
        (
            #"to: "{{target}}""#, #"to: "{target}""#,
            #"unknown region "{target}"; write {{target}}, with two braces each"#
        ),
        ("needs: warm", "needs: 'warm, dns'", #"unknown step "warm, dns"; write a list: [warm, dns]"#),
        ("verdict: [failed, unreachable]", "verdict: failed, unreachable", #"; for several values write [ONE, OTHER]"#),
        ("needs: warm", "needs: warm, if: steps.warm.sucess", "did you mean {{steps.warm.succeeded}}?"),
        ("hook: warm}", "hook: /opt/warm}", "not a path or a command"),
        ("west: 192.0.2.2", "wset: 192.0.2.2", #"unknown region "wset"; did you mean "west"?"#),
        (
            "verdict: [failed, unreachable]", "verdict: degraded, checks: wbe",
            #"unknown check "wbe"; did you mean "web"?"#
        ),
        ("{{region.endpoints.web}}", "{{region.endpoint.web}}", "did you mean {{region.endpoints.web}}?"),
        ("{{region.endpoints.web}}", "{{region.endpoints.wbe}}", #"no endpoint wbe in east, west; did you mean "web""#),
        (#"to: "{{target}}""#, #"to: "{{traget}}""#, "unknown value {{traget}}; did you mean {{target}}?"),
        ("needs: warm", "needs: warm, if: steps.wram.failed", #"has no step wram; did you mean "warm"?"#),
        ("communications:", "drills: {a: {scenario: failure, every: 7d}}\ncommunications:", #""region-failure"?"#),
        (
            "uses: hook, with: {region: \"{{target}}\", hook: warm}",
            "uses: s3.restore, with: {region: \"{{target}}\", service: assets, since: 2hours}",
            "must be a duration such as 2s, or a time such as 2026-12-20T02:00:00Z, or manifest"
        ),
        (
            "uses: hook, with: {region: \"{{target}}\", hook: warm}",
            "uses: cloudfront.move_alias, with: {region: \"{{target}}\", service: site, alias: 'https://www.example.com/'}",
            "must be a domain name such as www.example.com; write www.example.com"
        ),
        (
            "  channels:", "  announcements: {on-call: {text: texts/outage.txt, over: It is over.}}\n  channels:",
            #"recipients would read "texts/outage.txt"; for what is in that file write {file: texts/outage.txt}"#
        ),
        (
            "  channels:", "  on_call: {turns: [jane], zone: America/NewYork}\n  channels:",
            #"there is no time zone America/NewYork; did you mean "America/New_York"?"#
        ),
        (
            "uses: hook, with: {region: \"{{target}}\", hook: warm}",
            "uses: postgres.promote, with: {region: \"{{target}}\", database: main}",
            "add a scenario switchover that begins with postgres.fence of the source"
        ),
        (
            "application: shop", "application: shop\nobjectives:\n  rto:30m\n  rpo:5m",
            "must be a table, not a single value; write a space after the colon: rto: 30m"
        ),
        (
            "  north: {role: witness}", "north:\n    role: witness\n  south:\n    role: witness",
            "this line is indented by 2, and line 6 by 0; keys of one table need the same"
        ),
        (
            "  north: {role: witness}", "   north:\n     role: witness\n  south:\n    role: witness",
            "this line is indented by 3, and line 5 by 2; keys of one table need the same"
        ),
    ])
    func aWrongWordIsAnsweredWithTheRightOne(old: String, new: String, message: String) throws {
        let messages = try Self.messages(old, new)
        #expect(messages.contains { $0.contains(message) }, "\(messages)")
    }

    /// What agents have under names of their own is known to a controller only.
    @Test(arguments: [
        ("hook: warm}", "hook: wram}", #"no agent in west has the hook wram; did you mean "warm"?"#),
        (
            "uses: hook, with: {region: \"{{target}}\", hook: warm}",
            "uses: postgres.promote, with: {region: west, database: mian}",
            #"no agent in west has the database mian; did you mean "main"?"#
        ),
        (
            "checks:", "checks:\n  db: {uses: postgres, with: {database: mian}}",
            #"no agent in west has the database mian; did you mean "main"?"#
        ),
        ("hook: warm}", "hook: promote}", "no agent in west has the hook promote; add it to an agent.yaml there"),
        (
            "checks:", "checks:\n  assets: {uses: s3.bucket, with: {service: asets}}",
            #"no agent in west has the service asets, as a bucket of S3; did you mean "assets"?"#
        ),
        (
            "checks:", "checks:\n  host: {uses: parameter, with: {parameter: db-host}}",
            "no agent in west has the parameter db-host; add it to an agent.yaml there"
        ),
    ])
    func namesOfTheAgentsAreSuggestedToo(old: String, new: String, message: String) throws {
        let agents = (["east", "west", "north"] as [RegionID]).map { region in
            let hooks: [HookName] = ["warm", "postgres.promote.main", "s3.manifest.assets"]
            return LintFacts.Agent(id: "a", region: region, hooks: hooks, fence: nil)
        }
        let messages = try Self.messages(old, new, LintFacts(agents: agents))
        #expect(messages.contains { $0.contains(message) }, "\(messages)")
    }

    /// One wrong name is one mistake, though everything that follows from it is missing too.
    @Test(arguments: [
        ("west:", "wset:", #"regions.wset: no agent is in use in wset; did you mean "west"?"#),
        (
            "application: shop", "application: shpo",
            #"application: no agent can fence shpo; did you mean "shop"? If not, add fences.shpo to the agents' files"#
        ),
    ])
    func theNameOfARegionOrApplicationIsWrong(old: String, new: String, message: String) throws {
        let agents = (["east", "west", "north"] as [RegionID]).flatMap { region in
            ["1", "2"].map { number in
                let fence = FenceDescription(application: "shop", kind: "command", bound: .seconds(1))
                return LintFacts.Agent(
                    id: AgentID("\(region)-\(number)"),
                    region: region,
                    hooks: ["warm"],
                    fence: new.hasSuffix("shpo") ? nil : fence,
                    fencesWithoutPlan: ["shop"]
                )
            }
        }
        let reading = PlanFile.read(text: SamplePlan.text.replacing(old, with: new), fileName: "shop.yaml")
        let findings = Lint.findings(in: try #require(reading.plan), facts: LintFacts(agents: agents))
        #expect(findings.filter { $0.severity == .error }.map { "\($0.path): \($0.message)" } == [message])
    }

    @Test func aShortListMayHaveCommasInsteadOfBrackets() throws {
        let check =
            "checks:\n  api:\n    uses: tcp\n    with: {address: \"{{region.endpoints.web}}\"}\n    from: local, vantage"
        let text = try SamplePlan.text(replacing: "checks:", with: check)
        #expect(PlanFile.read(text: text, fileName: "x").plan?.check("api")?.from == [.local, .vantage])
    }

    private static func messages(_ old: String, _ new: String, _ facts: LintFacts = LintFacts()) throws -> [String] {
        let reading = PlanFile.read(text: try SamplePlan.text(replacing: old, with: new), fileName: "shop.yaml")
        return reading.findings.map(\.finding.message)
            + (reading.plan.map { Lint.findings(in: $0, facts: facts).map(\.message) } ?? [])
    }
}
