import Domain
import OperatorAPI

/// What an order would cost and where it would start from, as a page has it. The form sends it back with the press.
package struct ConfirmedCost: Sendable {
    /// `nil` where no figure stands there.
    private let loss: Duration?
    /// Of a move.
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

    /// Why the person has to look again; `nil` if it is no worse now. Estimates waver, and grow while a reason is typed.
    package func objection(to now: ConfirmedCost) -> String? {
        guard epoch == now.epoch else { return "The application has moved since you opened the page" }
        guard let loss else { return nil }
        guard let present = now.loss else { return "It is no longer known how many writes would be lost" }
        let isWorse = present > loss + max(.seconds(5), loss / 4)
        return isWorse ? "The loss of \(loss.text) has become \(present.roundedUp.text)" : nil
    }
}
