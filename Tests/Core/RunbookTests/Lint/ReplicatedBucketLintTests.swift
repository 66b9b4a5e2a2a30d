import Testing

@Suite struct ReplicatedBucketLintTests {
    @Test(arguments: [
        (true, ["east"], 1), (true, ["east", "east"], 1), (true, ["east", "west"], 0), (false, ["east"], 0),
    ])
    func aReplicatedBucketIsRestoredInBothRegions(isReplicated: Bool, regions: [String], warnings: Int) throws {
        let found = try Self.sample(isReplicated: isReplicated, restoring: regions).findings()
        #expect(found.count { $0 == "warning replica-not-restored scenarios.content.runbook[0]" } == warnings)
    }

    static func sample(isReplicated: Bool, restoring regions: [String]) -> LintSample {
        let check = "  bucket: {uses: s3.bucket, with: {service: assets, replicated: \(isReplicated)}}\n"
        let steps = regions.enumerated().map {
            "{id: s\($0), uses: s3.restore, with: {region: \($1), service: assets, since: 2h}}"
        }
        let scenario = "\nscenarios:\n  content: {runbook: [\(steps.joined(separator: ", "))]}\n"
        return LintSample("\nchecks:\n", "\nchecks:\n\(check)", and: [["\nscenarios:\n", scenario]])
    }
}
