/// A directory that agent.yaml names, and that standbys replicate from the active region.
package struct DirectoryName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }

    /// The agent hook that promotes this host's copy.
    package var promoteHook: HookName { HookName("\(AgentStep.filesPromote.name).\(self)") }
}

extension AgentStep {
    static let filesPromoteEntry = CatalogEntry(
        meaning: "Stops replicating a directory into a region, and makes its copy the source for the others.",
        parameters: [
            .required("region", .region, "the region that takes over"),
            .required("directory", .agents(.directory), "its name in agent.yaml"),
            .optional("final_pass", .flag, "true: sync from the fenced source first, and fail if that is impossible"),
        ],
        actsOutside: true,
        isFenced: true,
        defaultTimeout: .seconds(300),
        needsFence: true,
        isSafeToRepeat: true,
        summary: { "Promotes the copy of the directory \($0["directory"]) in \($0["region"])." },
        agentArguments: { ["files", "promote", $0["directory"]] }
    )
}

extension CheckKind {
    static let filesReplicationTraits = Traits(
        entry: CatalogEntry(
            meaning: "Measures how far a standby's copy of a directory is behind the active region.",
            parameters: [.required("directory", .agents(.directory), "its name in agent.yaml")]
        ),
        subject: .directory,
        measure: .replicationLag,
        canMeasureLoss: true
    )
}
