import Client
import Domain
import OperatorAPI

/// Renders actions and reviews as text.
package enum FollowUpText {
    package static func lines(_ view: FollowUpsView, _ times: TimeText) -> [StyledText] {
        let actions =
            view.actions.isEmpty ? [StyledText("no open actions", .faint)] : table(view.actions, times).lines()
        return actions + (view.reviews.isEmpty ? [] : [StyledText()] + table(view.reviews, times).lines())
    }

    private static func table(_ actions: [PromisedAction], _ times: TimeText) -> Table {
        var table = Table("ACTION", "DUE", "OWNER", "INCIDENT", "WHAT")
        for action in actions {
            table.add(
                StyledText(action.id.rawValue),
                action.doneBy.map { StyledText("done, says \($0)", .good) } ?? due(action.due, times),
                StyledText(action.owner),
                StyledText(action.incident?.rawValue ?? "–"),
                StyledText(action.text)
            )
        }
        return table
    }

    private static func table(_ reviews: [FollowUpsView.Review], _ times: TimeText) -> Table {
        var table = Table("PLAN", "VERSION", "LAST REVIEW", "NEXT", "CHANGED SINCE")
        for review in reviews {
            table.add(
                StyledText(review.application.rawValue),
                StyledText("\(review.version)"),
                StyledText(lastReview(review, times)),
                review.due.map { due($0, times) } ?? StyledText("–", .faint),
                StyledText(review.changes.joined(separator: "; "))
            )
        }
        return table
    }

    package static func lastReview(_ review: FollowUpsView.Review, _ times: TimeText) -> String {
        guard let time = review.reviewedAt else { return "never" }
        let version = review.reviewedVersion.map { "version \($0)" } ?? ""
        return "\(version)\(review.reviewedBy.byline), \(times.relative(time))"
    }

    package static func due(_ time: Timestamp, _ times: TimeText) -> StyledText {
        StyledText(times.relative(time), time <= times.now ? .warning : .plain)
    }
}
