import Domain
import PlanImport
import Testing

/// A draft does and promises no more than its document.
struct ScopeTests {
    @Test(arguments: [
        "1. Goals\n\nBe quick.\n\n2. Stores\n2.1 Ledger\n\nLoad the dump\n\n2.2 Photos\n\nRevert the bucket",
        "1. Tietokanta\n\nPalauta kopio.\n\n2. Kuvat\n\nPalauta levy.",
        "## Recovery\n1. Scope\n   The shop.\n2. Ledger recovery\n   - Load it\n3. Photo recovery\n   - Copy them",
    ])
    func numberedChaptersAreOneFlaggedChoice(body: String) throws {
        let draft = try draft(body)
        #expect(draft.plan.contains("REVIEW: These may be chapters") && draft.plan.contains("only what applies"))
        #expect(try outline(of: draft).split(separator: " ").count == 2)
    }

    @Test func numberedInstructionsWithTextBetweenThemStaySteps() throws {
        #expect(try outline(of: draft("1. Stop\n\nIt is slow.\n\n2. Load\n\nSo is this.")).hasSuffix(": stop load"))
    }

    @Test(arguments: [
        "aws s3api get-object --bucket b --key k --version-id 7 out", "aws s3api restore-object --bucket b --key k",
        "aws ssm put-parameter --name /a --value 1", "aws cloudfront create-invalidation --invalidation-batch file://a",
        "aws lambda update-alias --function-version 3 --routing-config x", "aws lambda update-alias --description x",
        "aws lambda update-function-configuration --timeout 9", "nsupdate ttl.txt",
        "aws route53 change-resource-record-sets --change-batch file://mail.json",
        "aws route53 change-resource-record-sets --change-batch file://undo-failover.json",
        "pg_restore -ct orders -d shop x", "pg_restore --schema-only -d shop x", "psql shop < grants.sql",
        "psql -l | gzip",
        "restic restore latest --include /a", "restic restore latest:/a", "restic restore latest --dry-run",
        "pgbackrest restore --db-include=a", "pgbackrest restore --type=standby", "systemctl --user restart api",
        "ssh spare\nsystemctl restart api", "if ! up; then\nsystemctl restart api\nfi", "pg_isready || pg_ctl promote",
        "echo pg_ctl promote",
    ])
    func noBuiltInIsOfferedForANarrowerCommand(command: String) throws {
        #expect(try !draft("## Restore\n```sh\n\(command)\n```").plan.contains("Built in"))
    }

    @Test(arguments: [
        ("aws cloudfront create-invalidation --paths '/a/*' '/b/*'", #"paths: ["/a/*", "/b/*"]"#),
        ("aws lambda update-alias --function-version $GOOD", "version: VERSION"),
        ("aws rds restore-db-instance-to-point-in-time --restore-time $T", "to: TIME_OR_BACKUP"),
        ("pgbackrest restore --set=a", "to: TIME_OR_BACKUP"), ("restic restore 1f2e", "to: TIME_OR_BACKUP"),
        ("aws route53 change-resource-record-sets --change-batch file://failover.json", "only the batch's records"),
    ])
    func builtInKeepsTheLimitsOfItsCommand(command: String, limit: String) throws {
        #expect(try draft("## Restore\n```sh\n\(command)\n```").plan.contains(limit))
    }

    @Test(arguments: [
        "### Ledger\n| Metric | Value |\n|-|-|\n| RPO | 2 min |", "| Part | RPO |\n|-|-|\n| Ledger | 2 min |",
        "RPO: 2 min at normal load",
    ])
    func objectiveOfAComponentOrConditionIsOnlyACandidate(text: String) throws {
        let draft = try draft("## Site loss\n1. Move\n\n\(text)\n## Disk loss\n1. Swap")
        #expect(try linted(draft.plan).scenarios.allSatisfy { $0.objectives?.rpo == nil })
        #expect(draft.summary.objectives.isEmpty && draft.plan.contains("Candidates: 2m"))
    }

    @Test(arguments: [("Site loss", true), ("Failback", false)])
    func failbackPhaseIsOptionalExceptInAFailback(title: String, isOptional: Bool) throws {
        let plan = try draft("## \(title)\n### Phase 1: Move\n1. Stop\n### Phase 2: Failback\n1. Sync\n2. Switch").plan
        #expect(plan.contains("REVIEW: This failback") == isOptional)
        #expect(plan.contains("only what applies") == isOptional)
    }
}
