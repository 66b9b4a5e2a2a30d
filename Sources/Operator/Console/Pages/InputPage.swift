import Client
import Domain
import OperatorAPI
import Reports
import Runbook

/// Asks for the inputs of a scenario. It precedes the confirmation, so that what runs is what the dry run has shown.
struct InputPage {
    private let action: ConsoleAction
    private let inputs: [ScenarioInput]
    private let problem: String?
    private var backups: [BackupSetView] = []
    private let back: String
    private let view: RenderContext

    /// `nil` if the action needs no inputs, or has valid ones.
    init?(_ action: ConsoleAction, of scenario: Scenario?, back: String?, _ cluster: Cluster, _ view: RenderContext)
        async throws(CommandFailure)
    {
        let run = RunRequest(action.command)
        guard let application = run?.application ?? action.move?.application else { return nil }
        // This form puts its values into a URL, so secrets are asked for with the confirmation.
        guard let scenario, let inputs = scenario.inputs?.filter({ $0.isSecret != true }), !inputs.isEmpty else {
            return nil
        }
        var problem: String?
        if !action.inputs.isEmpty {
            do throws(CommandFailure) {
                let given: [String: String] = try await cluster.resolvingTimes(
                    in: action.inputs,
                    of: scenario,
                    application
                )
                do throws(InvalidInputs) { _ = try inputs.values(from: given) } catch { problem = error.message }
            } catch {
                guard error.outcome == .usage else { throw error }
                problem = error.message
            }
            guard problem != nil else { return nil }
        }
        (self.action, self.inputs, self.problem, self.back, self.view) = (
            action, inputs, problem, view.places.own(back), view
        )
        if !scenario.runbook.untilRestored.isEmpty || scenario.restores?.isEmpty == false {
            backups = try await cluster.ask(.recoveryPoints(application))
        }
    }

    var page: Page {
        let points: [HTML] = RecoveryPointText.lines(backups, view.times).map { "\(HTML($0))\n" }
        let table: HTML = #"<h2>Recovery points</h2><pre tabindex="0">\#(each: points)</pre>"#
        let error: HTML? = problem.map { #"<p class="lead bad">\#(text: $0.asSentence).</p>"# }
        let main: HTML = """
            <h1>\(text: action.label)</h1>\(maybe: error)\
            <form id="inputs"><input type="hidden" name="order" value="\(text: action.text)">\
            <input type="hidden" name="back" value="\(text: back)">\(each: InputFields.editable(inputs, values: action.inputs))\
            <button>Show the dry run</button></form>\(table, if: !backups.isEmpty)\
            <p>\(view.link("Back, and do nothing", to: back))</p>
            """
        return Page(title: action.label, main: main, isLive: false, hasFields: true)
    }
}
