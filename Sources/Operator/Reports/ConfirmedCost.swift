import Domain
import OperatorAPI

/// The cost of an action and the epoch it starts from, as displayed to the operator. The form submits it back.
package struct ConfirmedCost: Sendable {
    /// `nil` if no estimate was displayed.
    private let loss: Duration?
    /// Set for a move.
    private let epoch: String?

    /// The greatest loss counts.
    package init(_ choices: [Briefing.Choice]) { self.init(loss: choices.compactMap(\.loss).max()) }

    package init(loss: Duration?) { (self.loss, epoch) = (loss, nil) }

    package init(_ move: MoveView) {
        (loss, epoch) = (move.waitsForLastWrite == true ? .zero : move.loss?.loss, "\(move.epoch)")
    }

    package init?(field: String?) {
        guard let parts = field?.split(separator: " ") else { return nil }
        (loss, epoch) = (parts.first.flatMap { Duration(text: String($0)) }, parts.dropFirst().first.map(String.init))
    }

    package var field: String { "\(loss?.roundedUp.text ?? "none") \(epoch ?? "")" }

    /// Why the operator must confirm again; `nil` if the cost is no worse now. Estimates fluctuate, and grow while a
    /// reason is typed.
    package func objection(to now: ConfirmedCost) -> String? {
        guard epoch == now.epoch else { return "The application has moved since you opened the page" }
        guard let loss else { return nil }
        guard let present = now.loss else { return "It is no longer known how many writes would be lost" }
        let isWorse = present > loss + max(.seconds(5), loss / 4)
        return isWorse ? "The loss of \(loss.roundedUp.text) has become \(present.roundedUp.text)" : nil
    }
}
