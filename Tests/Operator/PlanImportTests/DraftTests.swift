import Domain
import PlanFile
import PlanImport
import Runbook
import Testing
import YAML

/// Reads a plan that must have no errors.
func linted(_ text: String) throws -> Plan {
    let reading = PlanFile.read(text: text, fileName: "shop.yaml")
    let plan = try #require(reading.plan, "\(reading.findings)")
    #expect(Lint.findings(in: plan).filter { $0.severity == .error }.map(\.message) == [])
    return plan
}

func draft(_ body: String, dumps: Dumps? = nil, answers: Answers = [:]) throws -> Draft {
    Draft(try #require(Source("# Shop DR plan\n\n\(body)\n")), path: "/dr.md", dumps: dumps, answers: answers)
}

/// The IDs of the scenarios and their steps, without the step that only gives context.
func outline(of draft: Draft) throws -> String {
    try linted(draft.plan).scenarios.map {
        "\($0.id): " + $0.runbook.map(\.id.rawValue).filter { $0 != "read-first" }.joined(separator: " ")
    }.joined(
        separator: "; "
    )
}

struct DraftTests {

    @Test(arguments: [nil, Dumps(directory: "/b", entries: [])]) func healthURLBecomesACheckToEnable(dumps: Dumps?)
        throws
    {
        let text = try draft(
            "## Restore\n1. Open https://a.example/upload\n2. Try https://a.example/healthz.",
            dumps: dumps
        ).plan
        #expect(try linted(text).check("web") == nil)
        #expect(
            try linted(text.replacing(/#\s(?=checks:|\s*web:)/, with: "")).check("web")?.with["url"]
                == "https://a.example/healthz"
        )
    }

    @Test func objectivesOfTheIntroductionBelongToThePlan() throws {
        let body = "RTO: 1 hour. RPO: 24 hours. Backups: `pg_dump -Fc shop`.\n## Server loss\n1. Rent\n2. Load"
        let draft = Draft(try #require(Source("# Shop recovery\n\n\(body)")), path: "/dr.md")
        #expect(draft.summary.objectives == ["rto": "1h", "rpo": "1d"])
    }

    @Test(arguments: [
        (
            "## Contents\n1. [A](#a)\n## Disk failure\n### Symptoms\n1. Slow\n### Steps\n1. Stop\n2. Stop",
            "disk-failure: stop stop-2"
        ),
        ("## Restore\n### Step 1: Stop\nNow.\n### Step 2: Load\n```sh\nload\n```", "restore: stop load"),
        ("## Restore\n### 1. Stop it\nNow.\n### 2. Load it\nThen.", "restore: stop-it load-it"),
        (
            "**Scenario A: Fire**\n\n**Step 1: Leave**\nNow.\n\n**Scenario B: Flood**\n1. Swim",
            "fire: leave; flood: swim"
        ),
        ("## Host loss\n```bash\n# 1. Order\norder\n# 2. Boot\nboot\n```", "host-loss: order boot"),
        (
            "## Host loss\n- Create one\n- Verify it\n## Backups\n```sh\npg_dump shop\n```",
            "host-loss: host-loss"
        ),
        ("## Host loss\n| Step | Action |\n|-|-|\n| 1 | Order |\n| 2 | Boot |", "host-loss: order boot"),
        ("## Risks\n| Scenario | Response |\n|-|-|\n| Fire | Leave |", "fire: fire"),
        ("## 🔥 Caída\r\n1. Größe prüfen\r\n## 恢复\r\n1. 停止", "caida: grosse-prufen; scenario-2: step-2"),
        ("## Failover\n- [ ] One\n- [ ] Two", "manual-failover: failover"),
        ("We hope for the best.", "recovery: follow-document"),
    ])
    func sectionsBecomeScenariosOfManualStepsInOrder(body: String, expected: String) throws {
        let draft = try draft(body)
        let plan = try linted(draft.plan)
        #expect(
            try outline(of: draft) == expected
        )
        #expect(plan.application == "shop")
        #expect(Lint.findings(in: plan).allSatisfy { $0.code == .noObjective })
        for steps in plan.scenarios.map(\.runbook) { #expect(steps.flatMap(\.needs) == steps.dropLast().map(\.id)) }
    }

    @Test(arguments: [
        "- **Recovery Time Objective (RTO)**: 1.5 hours\n- RPO: 5-15 min", "RTO/RPO: 1h 30m / 15m",
        "A 90-minute RTO and a 15-minute RPO.",
        "## RTO\n30 minutes - 90 minutes\n## RPO\n**Target: 15分钟**",
        "| | Dev | Production |\n|-|-|-|\n| RTO | 1 day | 90m |\n| RPO | 1 day | 15m |",
        "| Part | Actual RTO | RTO | RPO |\n|-|-|-|-|\n| Database | 3h | < 90 min | 15 min |",
        "RTO: 90m, RPO: 15m, MTD: 1h",
    ])
    func objectivesAreReadFromProseAndTables(body: String) throws {
        let objectives = try linted(draft(body).plan).objectives
        #expect(objectives.rto == .seconds(5400) && objectives.rpo == .seconds(900))
    }

    @Test func scenariosKeepTheirOwnObjectives() throws {
        let plan = try linted(
            draft(
                "## Goals\n| Case | RTO |\n|-|-|\n| Host loss | 2h |\n## Host loss\n1. Boot\n## Disk loss (RTO 1h)\n1. Swap"
            ).plan
        )
        #expect(plan.scenarios.map(\.objectives?.rto) == [.seconds(7200), .seconds(3600)])
        #expect(plan.objectives.rto == nil)
    }

    @Test(arguments: [
        "| Role | Name | Contact |\n|-|-|-|\n| DBA | Ada | ada@example.com, +1 555 0100 |",
        "- **DBA**: Ada (ada@example.com), +1 555 0100",
    ])
    func contactsAreReadFromTablesAndLists(body: String) throws {
        let contacts = try linted(draft("## Contacts\n\(body)").plan).communications.contacts
        #expect(
            contacts.map { [$0.role, $0.name, $0.email, $0.phone] } == [
                ["DBA", "Ada", "ada@example.com", "+1 555 0100"]
            ]
        )
    }

    @Test(arguments: [
        "PGPASSWORD=hunter2 psql shop", "psql postgres://ada:hunter2@db/shop",
        "curl 'https://a.example/?token=hunter2'", "-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----",
    ])
    func secretsReachNeitherOfTheFiles(code: String) throws {
        let draft = try draft("## Restore\n```sh\n\(code)\n```")
        #expect(!(draft.plan + (try #require(draft.commands))).contains("hunter2"))
        #expect(draft.summary.notes.first?.contains("line 5") == true)
    }

    @Test func bracesInInstructionsAreShownAsWritten() throws {
        let text = "Run `docker ps --format '{{.Names}}' **/a/**` for {{{application}}"
        let written = try #require(
            try linted(draft("## Restore\n1. \(text)").plan).scenarios[0].runbook[0].action.with["instructions"]?
                .scalarText
        )
        #expect(
            try Template(written).parts.map { if case .literal(let text) = $0 { text } else { "?" } }.joined()
                == "1. \(text)"
        )
    }

    @Test(arguments: [
        ("1. Do `make all`", false), ("1. Do `cd /srv`\n2. Do `make all`", true), ("1. Do `cp <dump> data`", true),
        ("```sh\nssh db\nmake all\n```", true),
    ])
    func hookThatCannotRunAsWrittenFailsFirst(body: String, fails: Bool) throws {
        let commands = try #require(try draft("## Restore\n\(body)").commands)
        let script = try #require(
            try Tree(yaml: commands)?.entries?.first?.value.entries?.last?.value.entries?.last?.value.text
        )
        #expect(script.hasPrefix("echo 'edit the hook") == fails)
    }

    @Test(arguments: [
        ("make all", "hook"), ("pg_restore -d shop x", "backup.restore"),
        ("sudo systemctl restart api", "service.restart"),
        ("curl -fsS https://shop.example/up", "http.verify"),
        ("aws ssm put-parameter --name /a --overwrite", "parameter.set"),
        ("aws cloudfront create-invalidation --paths '/a/*'", "cloudfront.invalidate"),
    ])
    func uncommentingASuggestionGivesAValidStep(command: String, kind: String) throws {
        let text = try draft("## Restore\n1. Do `\(command)`").plan.replacing(/uses: manual\n.*\n.*/, with: "")
            .replacing(/#\s(uses: (.*)\n *)#\s/) { $0.2 == kind ? $0.1 : $0.0 }
        #expect(try linted(text).scenarios[0].runbook[0].action.uses.name == kind)
    }

    @Test func dumpsAddADrillForTheNewestSeries() throws {
        let entries = [
            "backup.log", "shop-20261220.sql.gz.sha256", "globals.sql", "shop-20261220.sql.gz", "wiki-20261220.dump",
        ]
        let draft = try draft("## Restore test\n1. Try", dumps: Dumps(directory: "/dumps", entries: entries))
        let plan = try linted(draft.plan)
        #expect(plan.drills.map(\.scenario) == ["restore-test"] && plan.checks.count == 1)
        #expect(draft.commands?.contains(#"names: "shop-[0-9]*[0-9].sql.gz""#) == true)
        #expect(draft.summary.notes.first?.contains("not wiki-[0-9]*[0-9].dump") == true)
    }

    @Test(arguments: ["shop-staging-2026-12-21.dump", "shop-2026-12-21-staging.dump"])
    func aNewerDumpOfStagingIsNeitherChosenNorMatched(other: String) throws {
        let dumps = Dumps(directory: "/dumps", entries: [other, "shop-2026-12-20.dump"])
        let commands = try draft("## Restore test\n1. Try", dumps: dumps).commands
        #expect(commands?.contains(#"names: "shop-[0-9]*[0-9].dump""#) == true)
    }
}
