import ArgumentParser
import Client
import PlanFile

/// `holdfast plan schema`: works without a controller.
struct PlanSchemaCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schema",
        abstract: "Prints the JSON Schema of plans, for completion and validation in an editor.",
        discussion: """
            Save it beside the plan with holdfast plan schema > plan.schema.json, and begin the plan with this line:

            # yaml-language-server: $schema=plan.schema.json
            """
    )

    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        environment.terminal.write(try JSONText.text(of: PlanSchema.json) + "\n")
    }
}
