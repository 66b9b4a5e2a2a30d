import ArgumentParser
import Domain
import OperatorAPI

/// What a button does. It is a command line, read as the command line reads it, so it does the same as the command beside it.
struct ConsoleOrder: Sendable {
    /// Without `holdfast`, and without what the person writes.
    let words: [String]
    let command: OperatorCommand
    /// As it would be typed.
    let line: String
    /// What the command's help says.
    let help: String
    let field: Field?

    /// What a person writes for it.
    enum Field: Sendable {
        case reason
        /// The last argument.
        case text
    }

    /// - Parameters:
    ///   - text: a command line; a reason in it is left out.
    ///   - written: the reason or the text, where it has one.
    /// - Throws: if it is no order, or what was written is wrong.
    init(_ text: String, written: String = "WHY") throws(CommandFailure) {
        words = Self.words(of: text)
        field =
            switch words.prefix(2) {
            case ["incidents", "ack"]: nil
            case ["incidents", "note"], ["incidents", "hand-over"]: .text
            case _: .reason
            }
        let rest =
            switch field {
            case nil: [String]()
            case .text: written.hasPrefix("-") ? ["--", written] : [written]
            case .reason: written.hasPrefix("-") ? ["--reason=\(written)"] : ["--reason", written]
            }
        let parsed: any ParsableCommand
        do { parsed = try HoldfastCommand.parseAsRoot(words + rest) } catch {
            throw CommandFailure(.usage, HoldfastCommand.message(for: error))
        }
        guard let order = (parsed as? any OrderCommand)?.order ?? (parsed as? any MoveCommand).map({ .move($0.move) })
        else { throw CommandFailure(.usage, "the console has no button for holdfast \(text): type it") }
        let configuration = type(of: parsed).configuration
        command = order
        line = (["holdfast"] + (words + rest).map(ShellText.word)).joined(separator: " ")
        help = "\(configuration.abstract) \(configuration.discussion.prefix { $0 != "\n" })"
    }

    static func words(of text: String) -> [String] {
        text.split(separator: " ").drop { $0 == "holdfast" }.prefix { $0 != "--reason" }.map(String.init)
    }

    var text: String { words.joined(separator: " ") }

    var move: MoveOrder? { if case .move(let order) = command { order } else { nil } }

    /// Its side of a choice that is open now.
    func choice(in status: StatusView?) -> Briefing.Choice? {
        status?.applications.flatMap(\.told.choices).first { $0.command.map(Self.words) == words }
    }

    /// On its button: the act, never "OK".
    var label: String {
        switch command {
        case .answer(_, let isApproved, _): isApproved ? "Yes, go on" : "No, do not go on"
        case .retry(_, let step, _): "Retry \(step)"
        case .skip(_, let step, _): "Skip \(step)"
        case .abort(let execution, _): "Abort \(execution)"
        case .move(let order): "Move \(order.application)\(order.target.map { " to \($0)" } ?? "")"
        case .freeze(let application, _, _): "Freeze \(application?.rawValue ?? "all applications")"
        case .unfreeze(let application, _): "End the freeze of \(application?.rawValue ?? "all applications")"
        case .declare(let application, let region, _): "Declare \(application) active in \(region)"
        case .adoptDNS(_, let group, _, _): "Adopt the DNS records \(group)"
        case .acknowledge: "Acknowledge"
        case .note: "Add the note"
        case .handOver: "Hand over"
        case .resolve(let incident, _): "Resolve \(incident)"
        case _: "Run holdfast \(text)"
        }
    }
}

/// What a person was told that an order would lose, when they pressed its button.
struct SeenLoss: Sendable {
    /// `nil` where no figure stood there.
    let loss: Duration?

    init(_ loss: Duration?) { self.loss = loss }

    init?(field: String?) {
        guard let field else { return nil }
        loss = Int32(field).map { .seconds($0) }
    }

    var field: String { loss.map { "\(($0.wholeMilliseconds + 999) / 1000)" } ?? "none" }

    /// Why the person has to look again; `nil` if it is no worse now. Estimates waver by a little from second to second.
    func objection(to now: Duration?) -> String? {
        guard let loss else { return nil }
        guard let now else { return "It is no longer known how many writes would be lost" }
        let isWorse = now > loss + max(.seconds(2), loss / 10)
        return isWorse ? "The loss of \(loss.text) has become \(now.roundedUp.text)" : nil
    }
}
