import Domain

/// The result of a move, or of its dry run.
package struct MoveView: Hashable, Codable, Sendable {
    package var application: ApplicationID
    package var source: RegionID
    package var target: RegionID?
    package var epoch: Epoch
    package var isDryRun: Bool
    package var denials: [Denial]
    /// The steps that run, in an order in which they may.
    package var steps: [StepID]
    /// Those of them that run before the source is fenced; `nil` if none does.
    package var stepsBeforeFence: [StepID]?
    /// How far the target is behind, which is what it loses unless `waitsForLastWrite`; `nil` if no check measures it.
    package var loss: LossEstimate?
    /// Whether the target takes over only when it has the source's last write; `nil` from a controller that does not say.
    package var waitsForLastWrite: Bool?
    /// How long it may have to wait, where guardians of the source cannot be heard, for the end of what a controller that was
    /// stopped by plan has left to them.
    package var longestWait: Duration?
    package var proposal: ProposalNumber?
    /// The execution that runs the steps before the fence; the proposal follows when it has succeeded.
    package var preparation: ExecutionID?

    package init(
        application: ApplicationID,
        source: RegionID,
        target: RegionID?,
        epoch: Epoch,
        isDryRun: Bool,
        denials: [Denial],
        steps: [StepID],
        stepsBeforeFence: [StepID]? = nil,
        loss: LossEstimate?,
        waitsForLastWrite: Bool? = nil,
        longestWait: Duration?,
        proposal: ProposalNumber?,
        preparation: ExecutionID? = nil
    ) {
        self.application = application
        self.source = source
        self.target = target
        self.epoch = epoch
        self.isDryRun = isDryRun
        self.denials = denials
        self.steps = steps
        self.stepsBeforeFence = stepsBeforeFence
        self.loss = loss
        self.waitsForLastWrite = waitsForLastWrite
        self.longestWait = longestWait
        self.proposal = proposal
        self.preparation = preparation
    }
}
