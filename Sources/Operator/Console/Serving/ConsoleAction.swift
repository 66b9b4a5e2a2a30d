import ArgumentParser
import Client
import Domain
import HTTPAPI
import OperatorAPI
import Reports

/// What a button does. It is a command line that the CLI's own parser reads, so it does the same as the command shown
/// next to it.
struct ConsoleAction: Sendable {
    /// The arguments, without `holdfast` and without the operator's input.
    let words: [String]
    let command: OperatorCommand
    /// As it would be typed.
    let line: String
    /// What the command's help says.
    let help: String
    let field: Field?
    /// The values of `--input`.
    let inputs: [String: String]

    /// The input that the operator provides.
    enum Field: Sendable {
        case reason
        /// The last argument.
        case text
    }

    /// - Parameters:
    ///   - text: a command line. Any reason in it is dropped.
    ///   - written: the reason or text, if the command takes one.
    ///   - inputs: the values of `--input`.
    ///   - root: the `holdfast` command, which parses the text.
    /// - Throws: if it is not a mutating command, or the input is invalid.
    init(_ text: String, written: String = "WHY", inputs: [String: String] = [:], root: any ParsableCommand.Type)
        throws(CommandFailure)
    {
        words = CommandText.words(of: text)
        field =
            switch words.prefix(2) {
            case ["incidents", "ack"]: nil
            case ["incidents", "note"], ["incidents", "hand-over"]: .text
            case _: .reason
            }
        self.inputs = inputs
        var rest: [String] = inputs.sorted(by: <).flatMap { ["--input", "\($0)=\($1)"] }
        let last: [String] =
            switch field {
            case nil: [String]()
            case .text: written.hasPrefix("-") ? ["--", written] : [written]
            case .reason: written.hasPrefix("-") ? ["--reason=\(written)"] : ["--reason", written]
            }
        rest += last
        let parsed: any ParsableCommand
        do { parsed = try root.parseAsRoot(words + rest) } catch {
            throw CommandFailure(.usage, root.message(for: error))
        }
        guard let request = (parsed as? any OperatorCommandSource)?.request else {
            throw CommandFailure(.usage, "the console has no button for holdfast \(text): type it")
        }
        let configuration = type(of: parsed).configuration
        command = request
        line = (["holdfast"] + (words + rest).map(ShellText.word)).joined(separator: " ")
        help = "\(configuration.abstract) \(configuration.discussion.prefix { $0 != "\n" })"
    }

    var text: String { words.joined(separator: " ") }

    /// `nil` if the command has no dry run.
    var dryRunLine: String? {
        switch command {
        case .move, .runWithOptions, .undo: "\(line) --dry-run"
        case _: nil
        }
    }

    var move: MoveRequest? { if case .move(let request) = command { request } else { nil } }

    /// The open choices that this action selects. Ending a cluster-wide freeze is a choice of several applications.
    func choices(in status: StatusView?) -> [(application: ApplicationID, choice: Briefing.Choice)] {
        status?.choices(selectedBy: words) ?? []
    }

    /// The button's label. It names the action, and is never "OK".
    var label: String {
        switch command {
        case .answer(_, let isApproved, _, _): isApproved ? "Yes, go on" : "No, do not go on"
        case .retry(_, let step, _, _): "Retry \(step)"
        case .skip(_, let step, _, _): "Skip \(step)"
        case .abort(let execution, _): "Abort the runbook \(execution)"
        case .move(let move): "\(move.kind.act) \(move.application)\(move.target.map { " to \($0)" } ?? "")"
        case .freeze(let application, _, _): "Freeze \(application?.rawValue ?? "all applications")"
        case .unfreeze(let application, _): "End the freeze of \(application?.rawValue ?? "all applications")"
        case .pause(let application, _, _): "Pause \(application?.rawValue ?? "all applications")"
        case .resume(let application, _): "Resume \(application?.rawValue ?? "all applications")"
        case .declare(let application, let region, _): "Declare \(application) active in \(region)"
        case .adoptDNS(_, let group, _, _): "Adopt the DNS records \(group)"
        case .drill(let drill, let application, _, _): "Run the drill \(drill) of \(application) now"
        case .drain(let agent, _): "Drain \(agent)"
        case .undrain(let agent, _, _): "Take \(agent) back into use"
        case .reviewPlan(let application, _): "Record your review of the plan of \(application)"
        case .finishAction(let action, _): "Record that \(action) is done"
        case .runWithOptions(let run): run.restoreOnly ? "Restore a copy" : "Run \(run.scenario)"
        case .undo(let execution, _, _, _): "Undo the restore of \(execution)"
        case .acknowledge: "Acknowledge"
        case .note: "Add the note"
        case .handOver: "Hand over"
        case .resolve(let incident, _): "Resolve \(incident)"
        case _: "Run holdfast \(text)"
        }
    }
}

extension MoveRequest.Kind {
    var act: String {
        switch self {
        case .failover: "Fail over"
        case .switchover: "Switch over"
        case .failback: "Fail back"
        }
    }
}
