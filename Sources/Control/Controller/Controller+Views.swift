import Decision
import Domain
import OperatorAPI
import Ports

/// A query that visits every agent or every application.
struct ViewRequest: Sendable {
    let command: OperatorCommand
    let name: OperatorName
    let number: RequestNumber
    let queuedAt: Instant
}

// Views come last: no command waits for one, and they are shed first (safety contract, 3.15).
extension Controller {
    func answerViews() async {
        for await view in views.items {
            let now: Moment = ports.time.now
            guard let machine, now.instant - view.queuedAt < Self.maxViewWait else {
                let message: String = "controller \(settings.id) is overloaded: try again, or ask another controller"
                reply(OperatorAnswer(.noQuorumOrLeader, message), to: view.number)
                continue
            }
            let event: ControllerMachine.Event = .asked(view.number, by: view.name, view.command)
            for case .answer(let number, let answer) in await Self.effects(of: event, in: machine, at: now) {
                reply(answer, to: number)
            }
        }
    }

    /// By then its client has probably given up and asked again.
    private static var maxViewWait: Duration { .seconds(10) }

    /// Queries a copy of the state machine, off the actor.
    private static func effects(
        of question: ControllerMachine.Event,
        in machine: ControllerMachine,
        at now: Moment
    ) async -> [ControllerMachine.Effect] {
        var copy: ControllerMachine = machine
        let outcome: ControllerMachine.Outcome = copy.handle(question, at: now)
        return outcome.immediate + outcome.afterCommit
    }
}
