import ArgumentParser
import Domain
import OperatorAPI

/// `holdfast plan review`.
struct PlanReviewCommand: OrderCommand {
    static let configuration = CommandConfiguration(
        commandName: "review",
        abstract: "Says that you have reviewed the applied plan of an application.",
        discussion: """
            The journal keeps who reviewed which version. holdfast actions shows when the next review is due, as often as the plan \
            says under reviews.
            """
    )

    @Argument(help: "The application, as in its plan.") var application: ApplicationID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var order: OperatorCommand { .reviewPlan(application, reason: reason.reason) }
}
