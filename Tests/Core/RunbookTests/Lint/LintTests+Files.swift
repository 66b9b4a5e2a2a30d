extension LintTests {
    static let fileSamples = [
        LintSample(
            "checks:\n",
            "checks:\n  files: {uses: files.replication, with: {directory: uploads}}\n",
            "warning files-not-promoted scenarios.region-failure.runbook"
        ),
        LintSample(
            "uses: hook,",
            "uses: files.promote,",
            and: [["hook: warm", "directory: uploads, final_pass: true"]],
            "warning files-not-measured scenarios.region-failure.runbook[0].with.directory",
            "warning final-pass scenarios.region-failure.runbook[0].with"
        ),
    ]
}
