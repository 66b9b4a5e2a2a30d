import Domain
import OperatorAPI

extension ApplicationView {
    /// The briefing, or a placeholder if the controllers are too old to send one.
    package var effectiveBriefing: Briefing {
        if let briefing { return briefing }
        let next = Briefing.Next("to see what they know", "holdfast status \(application)")
        var placeholder = Briefing(
            .unknown,
            .action,
            headline: "\(application): the controllers are older than the console",
            next: next
        )
        placeholder.waitsFor = "an upgrade of the controllers"
        return placeholder
    }
}

extension StatusView {
    /// The open choices that this command line selects. Ending a cluster-wide freeze is a choice of several applications.
    package func choices(selectedBy words: [String]) -> [(application: ApplicationID, choice: Briefing.Choice)] {
        applications.flatMap { one in
            one.effectiveBriefing.choices.filter { $0.command.map(CommandText.words) == words }.map {
                (one.application, $0)
            }
        }
    }
}

/// A `holdfast` command line, as a briefing suggests it.
package enum CommandText {
    /// Its arguments, without the program name, the inputs and the reason.
    package static func words(of text: String) -> [String] {
        text.split(separator: " ").drop { $0 == "holdfast" }.prefix { $0 != "--reason" && $0 != "--input" }.map(
            String.init
        )
    }
}
