import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast freeze`.
struct FreezeCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "freeze",
        abstract: "Suspends failovers and other actions, for one application or all.",
        discussion: """
            Use it during maintenance that Holdfast could mistake for a failure. During a freeze, no failover, runbook \
            or drill starts, even if the active region fails. Automatic restarts of a crashed database are suspended \
            too. A recovery that is already running continues, as do health checks, paging and split-brain protection.

            A running drill is cancelled. If a drill has already moved the application to another region, the \
            application stays there until the freeze ends.

            To undo: holdfast unfreeze, or let --for expire.
            """
    )

    @Argument(help: "The application; by default all.") var application: ApplicationID?
    @OptionGroup var reason: ReasonOptions
    @Option(name: .customLong("for"), help: "For how long, for example 2h; by default until holdfast unfreeze.")
    var duration: DurationArgument?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand {
        .freeze(
            application: application,
            reason: reason.reason,
            duration: duration?.duration
        )
    }
}

/// `holdfast unfreeze`.
struct UnfreezeCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "unfreeze",
        abstract: "Ends a freeze, allowing failovers and other actions again.",
        discussion: """
            If the active region has failed meanwhile, an automatic failover may start at once. A cluster-wide freeze \
            and an application's own freeze must be lifted separately.
            """
    )

    @Argument(help: "The application; by default ends a freeze of everything.") var application: ApplicationID?
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .unfreeze(application: application, reason: reason.reason) }
}
