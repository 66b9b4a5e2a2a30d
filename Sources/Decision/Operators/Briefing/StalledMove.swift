import Domain
import OperatorAPI

// A move whose target is lost cannot be finished, so operators are offered another region instead.
extension Briefer {
    /// The briefing of a move that is open or unfinished, revised if its target is lost.
    func withWayOut(_ briefing: Briefing) -> Briefing {
        guard let verdict, [.failed, .unreachable].contains(verdict) else { return briefing }
        var revised = briefing
        revised.wrong.insert(verdict.plainly(active), at: 0)
        return revised
    }
}
